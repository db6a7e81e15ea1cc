// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol
import QuotedText
package import Session
package import Tables
import TextFormats

/// A file of deposit wallets: a table with a header, or else the seed data of one wallet on each line.
package struct DepositList: Sendable {
    private static let encodedHeadings = ["seeddatabase64", "database64"]
    private static let headings =
        ["seeddata", "data", "customer", "customerid", "customernumber", "userid"] + encodedHeadings
    /// A deposit's own amount, transaction, note or sender changes nothing about its sweep.
    private static let harmlessHeadings =
        ["id", "balance", "amount", "transaction", "transactionid", "txid", "txhash", "hash", "memo", "note", "notes"]
        + ["address", "wallet", "walletaddress", "from", "fromaddress", "sender", "senderaddress", "refundaddress"]
    /// These are harmless where they repeat the sweep's terms.
    private static let headingsOfTerms = [
        "asset", "currency", "symbol", "token", "coin", "chain", "chainid", "network", "type", "seedtype",
    ]
    /// A sweep keeps a result for each in memory.
    static let mostRows = 250_000

    package private(set) var deposits: [Deposit] = []
    /// Of the column with the seed data; nil if the file has no header.
    package private(set) var heading: String?
    /// Whether the seed data is taken as it is, because it's a range or the user vouches for it.
    let isExact: Bool
    /// Whether the seed data was in base64, which spreadsheets leave alone.
    private(set) var isEncoded = false
    private var addressColumns: [AddressColumn] = []
    /// The seed data that a spreadsheet may have changed, each with the places of the addresses in its row.
    private var suspects: [(data: String, addressPlaces: [Int])] = []

    /// nil unless the text is a range, such as `1-5000`.
    package init?(range text: String) throws(CommandFailure) {
        guard let numbers = try Self.numbers(inRange: text) else { return nil }
        isExact = true
        deposits = numbers.map { Deposit(exact: $0) }
    }

    /// - Parameter terms: the sweep's symbol, chain and seed type, which other columns may repeat.
    package init(
        file: [UInt8], choices: ColumnChoices = ColumnChoices(), terms: [String] = [], isExact: Bool = false
    ) throws(CommandFailure) {
        self.isExact = isExact
        try choices.requireMeanings(among: Self.headings, listed: "data or data_base64")
        let text = try SavedTable.utf8(of: file)
        let starts = SavedTable.possibleStarts(of: text).filter { Self.isHeader($0, choices: choices) }
        // With the wrong separator, `customer;id` would read as one heading.
        if let start = starts.first(where: { $0.header.cells.count > 1 }) ?? starts.first {
            try choices.requireApplicable(to: start.header)
            try read(start, choices: choices, terms: Set(terms.map(\.lettersAndDigits)))
        } else if choices.isEmpty {
            for line in try Self.lines(in: text) { add(line, beside: []) }
        } else {
            throw .failed(
                "The list has no header with a column for the seed data.",
                hint: "Name the column with --column HEADING=data.")
        }
    }

    /// Whether there is a column for ``confirmation(by:)`` to compare.
    package var hasAddresses: Bool { !addressColumns.isEmpty }

    /// How far a file's own addresses confirm its seed data.
    package enum Confirmation: Equatable, Sendable {
        case everyRow, noRow
        case someRows(firstUnchecked: Int)
    }

    /// - Parameter derived: the addresses of the wallet with this seed data.
    /// - Throws: if the address in a row isn't that of its seed data, or if a spreadsheet may have changed seed data
    ///   that no address confirms.
    package func confirmation(by derived: (String) -> [String]) throws(CommandFailure) -> Confirmation {
        var confirming: [AddressColumn] = []
        for column in addressColumns where try column.confirms(derived) { confirming.append(column) }
        try requireUnchanged(unlessAddressAt: Set(confirming.map(\.place)))
        guard confirming.allSatisfy({ $0.firstEmptyRow != nil }) else { return .everyRow }
        return confirming.first?.firstEmptyRow.map(Confirmation.someRows) ?? .noRow
    }

    private func requireUnchanged(unlessAddressAt places: Set<Int>) throws(CommandFailure) {
        // One long number that has all its digits shows that the others weren't rounded.
        let hasKeptDigits = deposits.contains { $0.data.isLongNumber && !$0.data.isRoundedNumber }
        let changed = suspects.filter {
            places.isDisjoint(with: $0.addressPlaces) && !(hasKeptDigits && $0.data.isRoundedNumber)
        }
        guard let first = changed.first else { return }
        let more = changed.count > 1 ? " The same applies to \(changed.count - 1) more." : ""
        throw .failed(
            "The seed data \(first.data.shown) may have been changed by a spreadsheet, and would then name the wrong "
                + "wallet.\(more)",
            hint: "Export the file again, and don't save it in a spreadsheet. \(Self.waysToConfirm)")
    }

    /// - Parameter cells: those of its row.
    private mutating func add(_ data: String, beside cells: [String]) {
        guard !isExact, !isEncoded else { return deposits.append(Deposit(exact: data)) }
        deposits.append(Deposit(saved: data))
        guard data.isSpreadsheetOutput || data.isRoundedNumber else { return }
        suspects.append((data, cells.indices.filter { cells[$0].withoutTextFormula.isPayableAddress }))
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
            case nil, .ignored, .accepted: break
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
        isEncoded = Self.encodedHeadings.contains(meaning)
        // A title has several words.
        for row in start.above where !row[place].isEmpty && !row[place].contains(" ") && !row[0].hasPrefix("sep=") {
            throw Self.failure(in: row.number, "This row may be a deposit, but it is above the header.")
        }
        var unread = UnreadColumn.all(in: start.header, read: [place], choices: choices) { heading, _ in
            if (Self.harmlessHeadings + Self.headings).contains(heading) { return HarmlessHeadings.anyCell }
            guard Self.headingsOfTerms.contains(heading) else { return nil }
            return { cell, _ in cell.isEmpty || terms.contains(cell.lettersAndDigits) }
        }
        addressColumns = unread.map { AddressColumn(place: $0.place, heading: $0.heading) }
        for row in start.table {
            guard deposits.count < Self.mostRows else { throw Self.tooLong }
            if let flaw = start.flaw(of: row) { throw Self.failure(in: row.number, flaw) }
            if row[place].contains(where: \.isNewline)
                || row.innerLines.contains(where: { $0.contains(start.separator) })
            {
                throw Self.failure(in: row.number, SavedTable.mergedRows)
            }
            let data = try seedData(in: row, at: place)
            add(data, beside: row.cells)
            unread.record(row)
            for index in addressColumns.indices { addressColumns[index].record(row, data: data) }
        }
        for index in unread.indices { addressColumns[index].isHarmless = !unread[index].needsDecision }
        addressColumns.removeAll { !$0.isCandidate }
        unread.removeAll { column in addressColumns.contains { $0.place == column.place } }
        let step = "Every row is used, so first delete any that must not be."
        if let failure = unread.failure("No wallet was read.", before: step, choices: choices) { throw failure }
    }

    private func seedData(in row: SavedTable.Row, at place: Int) throws(CommandFailure) -> String {
        let cell = row[place].withoutTextFormula
        guard isEncoded else {
            guard !cell.isEmpty else { throw Self.failure(in: row.number, "The seed data is missing.") }
            return cell
        }
        let digits = Array(cell.utf8)
        guard let bytes = Base64.decode(digits.span), let data = String(validating: bytes, as: UTF8.self) else {
            throw Self.failure(in: row.number, "The seed data must be UTF-8 text in base64.")
        }
        return data
    }

    private static func lines(in bytes: [UInt8]) throws(CommandFailure) -> [String] {
        guard let text = String(validating: bytes, as: UTF8.self) else {
            throw .failed("The list is not UTF-8 text.", hint: "Save it as \"CSV UTF-8\".")
        }
        let all = text.split(maxSplits: mostRows, whereSeparator: \.isNewline)
        guard all.dropFirst(mostRows).joined().allSatisfy(\.isWhitespace) else { throw tooLong }
        let lines = all.filter { !$0.allSatisfy(\.isWhitespace) }.map(String.init)
        if let long = lines.first(where: { $0.utf8.count > Limits.seedDataBytes.upperBound }) {
            throw .failed("The line \(long.shown) is too long to be seed data.")
        }
        // The space would name another wallet, which is empty.
        for line in lines where line.first?.isWhitespace == true || line.last?.isWhitespace == true {
            throw .failed(
                "The line \(line.shown) begins or ends with a space.",
                hint: "Remove the space. If it really is part of the seed data, use --data.")
        }
        return lines
    }

    private static var tooLong: CommandFailure {
        .failed("The list has more than \(String(mostRows).withThousands) rows.", hint: "Split it into several files.")
    }

    private static func failure(in row: Int, _ sentence: String) -> CommandFailure {
        .failed("Row \(row): \(sentence)")
    }
}
