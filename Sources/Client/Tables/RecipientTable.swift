// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Networks
import QuotedText
package import RuleAnalysis
package import Session
import TextFormats

/// The recipients in a file with the columns `name` and `address`, and perhaps `chain` and `memo`.
package struct RecipientTable {
    /// One recipient. Its name and address aren't validated yet.
    package struct Row {
        /// As a spreadsheet counts.
        package let number: Int
        package let name: String
        package let address: String
        package let chain: ChainWord?
        package let memo: String?
    }

    private enum Column: String, ColumnRole {
        case name, address, chain, memo

        static let required = [Self.name, .address]

        var headings: [String] {
            switch self {
            case .name: ["name", "recipientname", "suppliername", "vendorname"]
            case .address: ["address", "walletaddress", "recipientaddress"]
            case .chain: ["chain", "chainid", "network", "blockchain"]
            case .memo: ["memo", "destinationtag"]
            }
        }

        var remark: String { "" }

        func isNamed(by heading: String) -> Bool { headings.contains(heading.lettersAndDigits) }

        func rivals(among columns: [ColumnSample]) -> [ColumnSample] { columns }

        func rank(of column: ColumnSample) -> Int? {
            let fits =
                switch self {
                case .name: HarmlessHeadings.isPayee(column.heading)
                case .address: column.hasOnly(\.isPayableAddress)
                case .chain: column.hasOnly { !$0.isQuantity && RecipientTable.chain(named: $0) != nil }
                case .memo: false
                }
            return fits ? 0 : nil
        }
    }

    /// Far more than the rules can hold.
    private static let mostRows = 10_000

    package private(set) var rows: [Row] = []
    /// If there is any, no one may be added.
    package private(set) var faults: [RowFault] = []
    private let start: SavedTable.Start
    private let places: [Column: Int]

    /// - Parameter chain: for rows that don't name one. A row that names another is a fault.
    /// - Throws: if the file has no clear header, an unclear column, or no rows.
    package init(file: [UInt8], choices: ColumnChoices, chain: ChainWord?) throws(CommandFailure) {
        let text = try SavedTable.utf8(of: file)
        guard let layout = try TableLayout<Column>.find(in: text, choices: choices, mostRows: Self.mostRows) else {
            throw .failed(
                "The table has no header row with the columns name and address.",
                hint: "Add name,address as the first row, or name your own headings with --column HEADING=name and "
                    + "--column HEADING=address.")
        }
        start = layout.start
        places = layout.places
        for row in start.above where row.cells.contains(where: Self.resemblesAddress) {
            faults.append(.init(row: row.number, "This row looks like a recipient, but it is above the header."))
        }
        let written = layout.rows
        guard !written.isEmpty else { throw .failed("The table has no recipients below its header.") }
        guard written.count <= Self.mostRows else { throw .failed("The table has more than \(Self.mostRows) rows.") }
        let step =
            "Every row is added, for any asset of its rules, so first delete any that must not be. Name a memo that "
            + "payments need with --column HEADING=memo."
        if let refusal = try layout.refusal(.init(outcome: "No one was added.", step: step)) { throw refusal.failure }
        let namesChains = written.contains {
            cell(.chain, in: $0) != nil && cell(.address, in: $0)?.hasPrefix("0x") == true
        }
        for row in written {
            do throws(RowFault) {
                let recipient = try read(row, on: chain)
                if namesChains, recipient.chain == nil, recipient.address.hasPrefix("0x") {
                    throw RowFault(
                        row: row.number, "The chain column is empty, unlike in other rows. Fill it in.")
                }
                rows.append(recipient)
            } catch {
                faults.append(error)
            }
        }
    }

    // MARK: Rows

    private static func resemblesAddress(_ cell: String) -> Bool {
        cell.split { !$0.isLetter && !$0.isNumber }.contains { $0.count >= 25 && $0.contains(where: \.isNumber) }
    }

    /// An exchange wouldn't credit `104,577` or `104577.0` to the customer `104577`.
    private static func isFormattedNumber(_ memo: String) -> Bool {
        if memo.isInScientificNotation { return true }
        let isNumeric = memo.allSatisfy { $0.isNumber || $0.isWhitespace || ".,'’".contains($0) }
        return isNumeric && !memo.allSatisfy { $0.isASCII && $0.isNumber }
    }

    /// nil if it is empty.
    private func cell(_ column: Column, in row: SavedTable.Row) -> String? {
        guard let text = places[column].map({ row[$0].withoutTextFormula }), !text.isEmpty else { return nil }
        return text
    }

    private func read(_ row: SavedTable.Row, on given: ChainWord?) throws(RowFault) -> Row {
        func fault(_ sentence: String) -> RowFault { RowFault(row: row.number, sentence) }
        if let flaw = start.flaw(of: row) { throw fault(flaw) }
        if row.innerLines.contains(where: { Self.resemblesAddress(String($0)) }) { throw fault(SavedTable.mergedRows) }
        let marks = row[0].comment.marks
        guard marks.isEmpty else {
            throw fault("This row begins with \(marks.shown), so it may be commented out. Delete the row or the mark.")
        }
        guard let name = cell(.name, in: row) else { throw fault("The name column is empty.") }
        guard let address = cell(.address, in: row) else { throw fault("The address column is empty.") }
        let memo = cell(.memo, in: row)
        if let memo, Self.isFormattedNumber(memo) {
            throw fault("A spreadsheet may have reformatted the memo \(memo.shown). Format the column as text.")
        }
        var chain = given
        if let word = cell(.chain, in: row) {
            guard let own = Self.chain(named: word) else {
                throw fault("renclave doesn't recognize the chain \(word.shown). Use a name such as base, or an ID.")
            }
            if let given, !given.agrees(with: own) { throw fault("This row is for \(own), but --chain is \(given).") }
            chain = own
        }
        // No one could type a name with a no-break space.
        let spaced = name.split(whereSeparator: \.isWhitespace).joined(separator: " ")
        return Row(number: row.number, name: spaced, address: address, chain: chain, memo: memo)
    }

    /// Beside other chains in a column, `Ethereum` means that one chain, and not every EVM chain.
    fileprivate static func chain(named word: String) -> ChainWord? {
        let plain = word.lettersAndDigits
        let known = EVMChain.all.first { $0.word.lettersAndDigits == plain || $0.name.lettersAndDigits == plain }
        return ChainWord(known.map { "\($0.identifier)" } ?? word)
    }
}
