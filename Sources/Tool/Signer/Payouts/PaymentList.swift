// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Session
import TextFormats

/// The payments in a file with the columns `id`, `to`, `amount` and perhaps `note`.
package struct PaymentList: Sendable {
    /// One payment, as `POST payments` takes it.
    package struct Row: Equatable, Sendable {
        /// As a spreadsheet counts.
        package let number: Int
        package let id: String
        package let to: String
        package let amount: String
        package let note: String?

        package init(number: Int, id: String, to: String, amount: String, note: String?) {
            self.number = number
            self.id = id
            self.to = to
            self.amount = amount
            self.note = note
        }
    }

    /// What is wrong with a row.
    package struct Fault: Error, Equatable, Sendable {
        package let row: Int
        package let sentence: String

        package init(row: Int, _ sentence: String) {
            self.row = row
            self.sentence = sentence
        }
    }

    /// The most payments in a list. With the longest ids and notes, they fit into one request to the signer.
    package static let mostRows = 10_000

    package private(set) var rows: [Row] = []
    /// If there is any, nothing may be paid.
    package private(set) var faults: [Fault] = []
    /// The headings of the columns that are not read.
    package private(set) var otherColumns: [String] = []

    /// A list of one.
    package init(_ row: Row) {
        rows = [row]
    }

    /// Reads a file.
    ///
    /// - Throws: if it has no header, no payments, or too many.
    package init(file: [UInt8]) throws(CommandFailure) {
        var (header, table, above) = try Header.find(in: SavedTable.utf8(of: file))
        otherColumns = header.others
        for row in above where header.holdsPayment(row.cells) {
            faults.append(Fault(row: row.number, "It looks like a payment, but stands above the header."))
        }
        var written: [SavedTable.Row] = []
        while let row = table.next() {
            written.append(row)
            guard written.count <= Self.mostRows else {
                throw .failed("The list has more than \(Self.mostRows) payments.", hint: "Split it into several files.")
            }
        }
        guard !written.isEmpty else { throw .failed("The list has no payments below its header.") }
        // `1.500` is clear only where other amounts have a decimal point, and none a decimal comma.
        let marks = Set(written.compactMap { try? TypedAmount(header.cell(.amount, in: $0.cells)).decimalMark })
        var firstRows: [String: Int] = [:]
        for row in written {
            let identifier = header.cell(.id, in: row.cells)
            do throws(Fault) {
                if let first = firstRows[identifier], !identifier.isEmpty {
                    throw Fault(row: row.number, "The id \(identifier.shown) is also in row \(first).")
                }
                firstRows[identifier] = row.number
                rows.append(try header.read(row, pointIsDecimal: marks == ["."]))
            } catch {
                faults.append(error)
            }
        }
    }
}

/// The row that names the columns.
private struct Header {
    enum Column: String, CaseIterable {
        case id, to, amount, note

        static let required = [Self.id, .to, .amount]
    }

    /// A title, or Excel's `sep=;`, may stand above the header.
    private static let mostRowsAbove = 20

    private let headings: [String]
    private let places: [Column: Int]
    private let separator: Character

    /// The header, the table after it, and the rows above it. The separator is the one with which a header is found.
    static func find(in text: [UInt8]) throws(CommandFailure) -> (Header, SavedTable, above: [SavedTable.Row]) {
        guard !text.starts(with: [0x50, 0x4B, 3, 4]), !text.starts(with: [0xD0, 0xCF, 0x11, 0xE0]) else {
            throw .failed("The list is a spreadsheet's own file.", hint: "Save it as \"CSV UTF-8\".")
        }
        for separator in ",;\t|".utf8 {
            var (table, above) = (SavedTable(text, separator: separator), [SavedTable.Row]())
            while above.count <= mostRowsAbove, let row = table.next() {
                if let header = try Header(row, separator: separator) { return (header, table, above) }
                above.append(row)
            }
        }
        throw .failed(
            "The list has no header with the columns id, to and amount.",
            hint: "Begin it with the row id,to,amount,note. Commas, semicolons or tabs separate the cells.")
    }

    private init?(_ row: SavedTable.Row, separator: UInt8) throws(CommandFailure) {
        let found = row.cells.enumerated().compactMap { place, text in
            Column(rawValue: text.lowercased()).map { ($0, place) }
        }
        let places = Dictionary(found) { first, _ in first }
        guard Column.required.allSatisfy({ places[$0] != nil }) else { return nil }
        guard places.count == found.count else { throw .failed("The header in row \(row.number) has a column twice.") }
        if let flaw = row.flaw { throw .failed("The header in row \(row.number) cannot be read. \(flaw)") }
        self.places = places
        self.separator = Character(Unicode.Scalar(separator))
        headings = row.cells
    }

    var others: [String] { headings.filter { !$0.isEmpty && Column(rawValue: $0.lowercased()) == nil } }

    /// Empty if the row ends before it.
    func cell(_ column: Column, in cells: [String]) -> String {
        guard let place = places[column], place < cells.count else { return "" }
        return cells[place]
    }

    /// Whether cells that are not read as a payment have the form of one, so that it would be left out unnoticed.
    func holdsPayment(_ cells: [String]) -> Bool {
        let amount = cell(.amount, in: cells).drop { $0 == "\"" }
        return !cell(.id, in: cells).isEmpty && !cell(.to, in: cells).isEmpty && amount.first?.isNumber == true
    }

    func read(_ row: SavedTable.Row, pointIsDecimal: Bool) throws(PaymentList.Fault) -> PaymentList.Row {
        func fault(_ sentence: String) -> PaymentList.Fault { PaymentList.Fault(row: row.number, sentence) }
        if let flaw = row.flaw ?? flaw(inLayoutOf: row) { throw fault(flaw) }
        for column in Column.required where cell(column, in: row.cells).isEmpty {
            throw fault("The column \(column.rawValue) is empty.")
        }
        let (identifier, written) = (cell(.id, in: row.cells), cell(.amount, in: row.cells))
        guard !identifier.isInScientificNotation else {
            throw fault("The id \(identifier.shown) is a number that a spreadsheet has shortened. Format ids as text.")
        }
        guard !identifier.unicodeScalars.contains(where: \.disguisesID) else {
            throw fault("The id \(identifier.shown) has a character that cannot be seen. Type the id again.")
        }
        let amount: TypedAmount
        do {
            amount = try TypedAmount(written, pointIsDecimal: pointIsDecimal)
        } catch {
            throw fault("The amount \(written.shown) \(error.words).")
        }
        let note = cell(.note, in: row.cells).split { $0.isNewline || $0 == "\t" }.joined(separator: " ")
        return PaymentList.Row(
            number: row.number, id: identifier, to: cell(.to, in: row.cells), amount: amount.text,
            note: note.isEmpty ? nil : note)
    }

    private func flaw(inLayoutOf row: SavedTable.Row) -> String? {
        let width = headings.lastIndex { !$0.isEmpty }.map { $0 + 1 } ?? 0
        guard row.cells.dropFirst(width).allSatisfy(\.isEmpty) else {
            return "It has more cells than the header. Put a cell with \(String(separator).quoted) in quotation marks."
        }
        let hidesRow = row.innerLines.contains { line in
            holdsPayment(line.split(separator: separator, omittingEmptySubsequences: false).map(String.init))
        }
        return hidesRow ? "A quotation mark joins it with the next rows. Remove the mark." : nil
    }
}

extension Unicode.Scalar {
    /// An invisible character, an unusual space, or an accent apart from its letter. With one, an id looks like an id
    /// that was paid, but is a new one.
    fileprivate var disguisesID: Bool {
        !isVisible || properties.isWhitespace && self != " " || (0x300...0x36F).contains(value)
    }
}

extension String {
    /// A cell in a message: short, and unable to steer a terminal.
    package var shown: String {
        let start = cut(toScalars: 130)
        return start.quoted + (start.utf8.count < utf8.count ? "…" : "")
    }
}
