// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import QuotedText
package import Session
package import Tables
import TextFormats

/// A file of deposit wallets: a table with a header, or else the seed data of one wallet on each line.
package struct DepositList: Sendable {
    private static let encodedHeadings = ["seeddatabase64", "database64"]
    private static let headings =
        ["seeddata", "data", "customer", "customerid", "customernumber", "userid"] + encodedHeadings
    /// A deposit's own address, transaction or memo changes nothing about its sweep.
    private static let decidingKinds: [UnknownColumn.Kind] = [.state, .chain, .symbol, .setting]

    package private(set) var deposits: [Deposit] = []
    /// Of the column with the seed data; nil if the file has no header.
    package private(set) var heading: String?

    /// - Parameter terms: the sweep's symbol, chain and seed type, which other columns may repeat.
    package init(file: [UInt8], choices: ColumnChoices = ColumnChoices(), terms: [String] = []) throws(CommandFailure) {
        try choices.requireMeanings(among: Self.headings, listed: "data or data_base64")
        let text = try SavedTable.utf8(of: file)
        let starts = SavedTable.possibleStarts(of: text).filter { Self.isHeader($0, choices: choices) }
        // With the wrong separator, `customer;id` would read as one heading.
        if let start = starts.first(where: { $0.header.cells.count > 1 }) ?? starts.first {
            try choices.requireApplicable(to: start.header)
            try read(start, choices: choices, terms: Set(terms.map(\.lettersAndDigits)))
        } else if choices.isEmpty {
            deposits = try Self.lines(in: text).map { Deposit(saved: $0) }
        } else {
            throw .failed(
                "The list has no header with a column for the seed data.",
                hint: "Name the column with --column HEADING=data.")
        }
    }

    /// The columns that could have the seed data.
    private static func columns(in header: SavedTable.Row, choices: ColumnChoices) -> [(place: Int, meaning: String)] {
        let applied = choices.applied(to: header)
        var chosen: [(place: Int, meaning: String)] = []
        var named = chosen
        for (place, heading) in header.cells.map(\.lettersAndDigits).enumerated() {
            switch applied[place] {
            case .meaning(let meaning): chosen.append((place, meaning))
            case nil where headings.contains(heading): named.append((place, heading))
            case nil, .ignored: break
            }
        }
        return chosen.isEmpty ? named : chosen
    }

    /// Lines of seed data, such as `customer|1042`, must not be taken for a header.
    private static func isHeader(_ start: SavedTable.Start, choices: ColumnChoices) -> Bool {
        guard let place = columns(in: start.header, choices: choices).first?.place else { return false }
        guard choices.isEmpty else { return true }
        guard start.header.cells.count > 1 else { return start.above.isEmpty }
        let hasNumber = start.header.cells.contains { !$0.isEmpty && $0.allSatisfy(\.isNumber) }
        let neighbors = start.above + start.table.prefix(1)
        return !hasNumber && !neighbors.contains { $0[place] == start.header[place] }
    }

    private mutating func read(
        _ start: SavedTable.Start, choices: ColumnChoices, terms: Set<String>
    ) throws(CommandFailure) {
        let (columns, names) = (Self.columns(in: start.header, choices: choices), ColumnChoices.names(in: start.header))
        let (place, meaning) = columns[0]
        guard columns.count == 1 else {
            throw .failed(
                "Both \(names[place].shown) and \(names[columns[1].place].shown) could be the seed data.",
                hint: "Choose one with --column HEADING=data.")
        }
        heading = names[place]
        // A title has several words.
        for row in start.above where !row[place].isEmpty && !row[place].contains(" ") && !row[0].hasPrefix("sep=") {
            throw Self.failure(in: row.number, "This row may be a deposit, but it is above the header.")
        }
        let rows = Array(start.table)
        for row in rows {
            if let flaw = start.flaw(of: row) { throw Self.failure(in: row.number, flaw) }
            if row[place].contains(where: \.isNewline)
                || row.innerLines.contains(where: { $0.contains(start.separator) })
            {
                throw Self.failure(in: row.number, SavedTable.mergedRows)
            }
            deposits.append(try Self.deposit(in: row, at: place, isEncoded: Self.encodedHeadings.contains(meaning)))
        }
        let applied = choices.applied(to: start.header)
        for other in names.indices where other != place && applied[other] == nil {
            let column = UnknownColumn(names[other], at: other, in: rows) { text, _ in
                terms.contains(text.lettersAndDigits)
            }
            guard let doubt = column.doubt(among: Self.decidingKinds) else { continue }
            throw Self.failure(
                in: doubt.row, doubt.finding,
                hint: "Delete the rows that don't belong to this sweep, then add \(doubt.ignoreOption)")
        }
    }

    private static func deposit(
        in row: SavedTable.Row, at place: Int, isEncoded: Bool
    ) throws(CommandFailure) -> Deposit {
        let cell = row[place].withoutTextFormula
        guard isEncoded else {
            guard !cell.isEmpty else { throw failure(in: row.number, "The seed data is missing.") }
            return Deposit(saved: cell)
        }
        let digits = Array(cell.utf8)
        guard let bytes = Base64.decode(digits.span), let data = String(validating: bytes, as: UTF8.self) else {
            throw failure(in: row.number, "The seed data must be UTF-8 text in base64.")
        }
        return Deposit(exact: data)
    }

    private static func lines(in bytes: [UInt8]) throws(CommandFailure) -> [String] {
        guard let text = String(validating: bytes, as: UTF8.self) else {
            throw .failed("The list is not UTF-8 text.", hint: "Save it as \"CSV UTF-8\".")
        }
        let lines = text.split(whereSeparator: \.isNewline).filter { !$0.allSatisfy(\.isWhitespace) }.map(String.init)
        // The space would name another wallet, which is empty.
        for line in lines where line.first?.isWhitespace == true || line.last?.isWhitespace == true {
            throw .failed(
                "The line \(line.shown) begins or ends with a space.",
                hint: "Remove the space. If it really is part of the seed data, use --data.")
        }
        return lines
    }

    private static func failure(in row: Int, _ sentence: String, hint: String? = nil) -> CommandFailure {
        .failed("Row \(row): \(sentence)", hint: hint)
    }
}
