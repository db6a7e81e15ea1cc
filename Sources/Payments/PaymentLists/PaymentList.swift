// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import QuotedText
package import Session
package import SignerAPI
package import Tables
import TextFormats

/// The payments in a file with the columns `id`, `to`, `amount` and perhaps `note`, under any usual heading.
package struct PaymentList {
    /// What is wrong with a row.
    package typealias Fault = RowFault

    /// One payment, as `POST payments` takes it.
    package struct Row: Equatable, Sendable {
        /// As a spreadsheet counts.
        package let number: Int
        package let id: String
        /// A name, or an address without its chain's prefix.
        package internal(set) var to: String
        package let amount: String
        package let note: String?
        /// The chain, if the list names one. It must be one of the signer's.
        package var network: String?
        /// The paying address, if the list names one.
        package var sender: String?
        /// The token's contract, if the list names one. It must be that of the amount's symbol.
        package var token: String?

        package init(number: Int, id: String, to: String, amount: String, note: String?) {
            self.number = number
            self.id = id
            self.to = to
            self.amount = amount
            self.note = note
        }
    }

    /// The most payments in a list. With the longest ids and notes, they fit into one request to the signer.
    package static let mostRows = ListToCheck.mostRows

    package private(set) var rows: [Row] = []
    /// If there is any, nothing may be paid.
    package internal(set) var faults: [Fault] = []
    /// The headings of the columns that are not read. None of them decides a payment.
    package private(set) var otherColumns: [String] = []
    /// One message for the faults that are about whole columns. No row is read then.
    package private(set) var unclearColumns: CommandFailure?
    /// The heading of the IDs, if it is one such as `Reference`, and no option has confirmed it.
    package private(set) var guessedIDHeading: String?
    /// By row number. Only the journal can tell whether these may be paid.
    package private(set) var markedRows: [Int: MarkedRow] = [:]
    /// By row number. The journal remembers them, to tell whether an ID comes again with the same row.
    package private(set) var details: [Int: RowDetails] = [:]
    private(set) var otherRecipients: [OtherRecipient] = []
    var rivalIDs: [RivalID] = []
    /// The names of the columns that `--may-repeat` gives.
    var repeatable: Set<String> = []
    /// nil for a single payment.
    private(set) var header: ListHeader?

    /// A list of one, from the command line.
    package init(id: String, to: String, amount: String, note: String?) {
        // The signer trims the id, after it has looked this spelling up: earlier releases stored it as given.
        var row = Row(number: 1, id: id, to: to.trimmed, amount: amount, note: note)
        do {
            try row.readChainPrefixes()
            rows = [row]
        } catch {
            faults = [error]
        }
    }

    /// Adds a fault for each row that looks commented out. Call this before paying.
    ///
    /// - Parameter checked: the signer's response for ``rows``.
    package mutating func refuseMarkedRows(given checked: CheckedList) {
        for (row, entry) in zip(rows, checked.payments) where entry.error == nil {
            let flaw = markedRows[row.number]?.flaw(isJournaled: entry.payment != nil, isSettled: entry.forecast == nil)
            if let flaw { faults.append(Fault(row: row.number, flaw)) }
        }
    }

    /// Gives a chain to each row. A row that names another one is a fault.
    package mutating func require(chain: String) {
        for place in rows.indices {
            if let own = rows[place].network, ChainName(own) != ChainName(chain) {
                faults.append(
                    Fault(
                        row: rows[place].number,
                        "This row is for the chain \(own.shown), but --chain specifies a different one."))
            }
            rows[place].network = chain
        }
    }

    /// Reads a file.
    ///
    /// - Parameters:
    ///   - asset: the symbol for all amounts.
    ///   - isToCancel: other columns then don't matter.
    /// - Throws: if it has no header, no payments, or too many.
    package init(
        file: [UInt8], choices: ColumnChoices = ColumnChoices(), asset: String? = nil, isToCancel: Bool = false
    ) throws(CommandFailure) {
        var choices = choices
        choices.asset = asset
        let header = try ListHeader.find(in: SavedTable.utf8(of: file), choices: choices)
        try self.init(header, exempting: { _ in isToCancel })
    }

    /// The file's list again, without regard to the other columns of some rows, such as those that are paid.
    ///
    /// - Parameter isExempt: gets a row's number.
    package func exempting(_ isExempt: @escaping (Int) -> Bool) throws(CommandFailure) -> PaymentList {
        guard let header else { return self }
        return try PaymentList(header, exempting: isExempt)
    }

    private init(_ header: ListHeader, exempting isExempt: @escaping (Int) -> Bool) throws(CommandFailure) {
        self.header = header
        otherColumns = header.others
        for row in header.start.above where header.holdsPayment(row.cells) || header.hidesPayment(row) {
            faults.append(Fault(row: row.number, "This row looks like a payment, but it is above the header."))
        }
        let written = header.layout.rows
        guard written.count <= Self.mostRows else {
            throw .failed("The list has more than \(Self.mostRows) payments.", hint: "Split it into several files.")
        }
        guard !written.isEmpty else { throw .failed("The list has no payments below its header.") }
        guessedIDHeading = header.guessedIDHeading
        if let refusal = try header.refusal(exempting: isExempt) {
            unclearColumns = refusal.failure
            faults += refusal.faults
        }
        // Until the columns are clear, each row could repeat the same fault.
        if unclearColumns == nil { read(written, under: header) }
    }

    private mutating func read(_ written: [SavedTable.Row], under header: ListHeader) {
        markedRows = MarkedRow.find(in: written, under: header)
        details = RowDetails.find(in: written, under: header.start.header, except: header.termPlaces)
        otherRecipients = header.otherRecipients
        rivalIDs = header.rivalIDs
        let splitAmounts = header.flawsOfSplitAmounts(in: written)
        // `1.500` is clear only where other amounts have a decimal point, and none a decimal comma. Spreadsheets
        // separate cells with semicolons in just those countries where it means 1500.
        let marks = Set(written.compactMap { try? TypedAmount(header.amount(in: $0.cells)).decimalMark })
        let pointIsDecimal = marks == ["."] && header.start.separator != ";"
        var firstRows: [String: Int] = [:]
        for row in written {
            let identifier = header.cell(.id, in: row.cells)
            do throws(Fault) {
                if let first = firstRows[identifier], !identifier.isEmpty {
                    throw Fault(row: row.number, "The ID \(identifier.shown) is already used in row \(first).")
                }
                firstRows[identifier] = row.number
                if let flaw = splitAmounts[row.number] { throw Fault(row: row.number, flaw) }
                rows.append(try header.read(row, pointIsDecimal: pointIsDecimal))
            } catch {
                faults.append(error)
            }
        }
    }

    /// Why an id may not be the one that a person means.
    static func flaw(ofID id: String) -> String? {
        if id.isInScientificNotation {
            return "The ID \(id.shown) is a number that a spreadsheet has shortened. Format the ID column as text."
        }
        // With an invisible character or an unusual space, an id looks like one that was paid, but is a new one.
        guard id.unicodeScalars.contains(where: { !$0.isVisible || $0.properties.isWhitespace && $0 != " " }) else {
            return nil
        }
        return "The ID \(id.shown) contains an invisible character. Retype the ID."
    }
}
