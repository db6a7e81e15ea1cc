// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import AuditReports

/// The form of a CSV file.
struct SpreadsheetOptions: ParsableArguments {
    @Flag(help: "Write CSV for a spreadsheet: times become dates, and IDs stay text.")
    var spreadsheet = false

    @Flag(help: "Like --spreadsheet, but with semicolons and decimal commas, as in German or French.")
    var decimalComma = false

    var form: CSVForm { decimalComma ? .decimalComma : spreadsheet ? .spreadsheet : .plain }
}
