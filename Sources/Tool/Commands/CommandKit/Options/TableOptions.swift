// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import Glibc
import QuotedText
package import Session
package import Tables

/// How a command reads a CSV file.
package struct TableOptions: ParsableArguments {
    @Option(help: ArgumentHelp("Ignore a column of the file. Can be repeated.", valueName: "heading"))
    var ignore: [String] = []

    @Option(
        help: ArgumentHelp("Say what a column of the file contains. Can be repeated.", valueName: "heading=meaning"))
    var column: [String] = []

    @Option(
        help: ArgumentHelp(
            "Accept a value in a column, such as a status. Any other value stops the file. Can be repeated.",
            valueName: "heading=value"))
    var accept: [String] = []

    package init() {}

    /// Refuses these options without the one that names the file.
    package func validate(file: String?, option: String = "--file") throws {
        guard file != nil || ignore.isEmpty && column.isEmpty && accept.isEmpty else {
            throw ValidationError("--column, --accept and --ignore require \(option).")
        }
    }

    /// What the options say about the columns.
    package func choices() throws(CommandFailure) -> ColumnChoices {
        try ColumnChoices(ignoring: ignore, meanings: column, accepting: accept)
    }

    /// Unlike the tool's other files, a list may be in UTF-16, which spreadsheets call "Unicode text".
    package func contents(of file: String, in session: CommandSession) throws(CommandFailure) -> [UInt8] {
        do throws(SecretInputError) {
            if MemberFiles.isStandardInput(file) { return try session.input.read(limit: MemberFiles.limit) }
            // The path is copied for the call.
            let number = unsafe open(file, O_RDONLY | O_CLOEXEC | O_NOCTTY)
            guard number >= 0 else { throw .unreadable(errno) }
            defer { _ = close(number) }
            return try FileDescriptor(number: number).read(limit: MemberFiles.limit)
        } catch {
            throw error.failure(of: "The list \(file.quoted)", limit: MemberFiles.limit)
        }
    }
}
