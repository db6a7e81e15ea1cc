// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import QuotedText
package import Session
import TextFormats

/// Reads the rows of a table that a spreadsheet has saved as text (RFC 4180), with any of the usual line ends.
package struct SavedTable: Sequence, IteratorProtocol {
    /// A row that is not empty.
    package struct Row {
        /// From 1, with the empty rows, as a spreadsheet counts.
        package let number: Int
        /// Without their quotes and the white space around them.
        package var cells: [String] = []
        /// The places of the cells that were in quotation marks.
        package var quotedPlaces: Set<Int> = []
        /// What follows a line break inside quotes. After a stray quote, these are the next rows.
        package var innerLines: [Substring] = []
        /// Why the cells cannot be trusted, as a sentence.
        var flaw: String?

        /// Empty if the row ends before it.
        package subscript(place: Int) -> String { place < cells.count ? cells[place] : "" }
    }

    /// A row that may be the header.
    package struct Start {
        package let above: [Row]
        package let header: Row
        /// The rows below it.
        package let table: SavedTable

        package var separator: Character { Character(Unicode.Scalar(table.separator)) }

        /// Why the cells of a row below it cannot be trusted.
        package func flaw(of row: Row) -> String? {
            if let flaw = row.flaw { return flaw }
            let width = header.cells.lastIndex { !$0.isEmpty }.map { $0 + 1 } ?? 0
            guard !row.cells.dropFirst(width).allSatisfy(\.isEmpty) else { return nil }
            return """
                This row has more cells than the header. If a cell contains \(String(separator).quoted), put it in \
                quotation marks.
                """
        }
    }

    /// The characters that can separate cells.
    package static let separators = ",;\t|"
    /// The error for a quotation mark that is never closed in its row.
    package static let mergedRows =
        "A quotation mark merges this row with the rows below it. Remove the quotation mark."
    /// A title, or Excel's `sep=;`, may stand above the header.
    private static let mostRowsAbove = 20
    /// No list needs more, and a file of separators must not fill the memory.
    private static let mostCells = 256
    /// Far more than any id, name or note has. After a stray quotation mark, the rest of the file would be one cell.
    private static let mostCellBytes = 16_384
    /// A failed download leaves a login page, whose lines would all be valid seed data.
    private static let documentOpenings = ["<", "%pdf-", "{\\rtf"]
    private static let quote = UInt8(ascii: "\"")

    let separator: UInt8
    private var rest: ArraySlice<UInt8>
    private var rowCount = 0

    /// - Parameter text: from ``utf8(of:)``.
    init(_ text: [UInt8], separator: UInt8) {
        self.separator = separator
        rest = text[...]
    }

    /// The text of a file in UTF-8 or UTF-16, without its byte order mark.
    package static func utf8(of file: [UInt8]) throws(CommandFailure) -> [UInt8] {
        guard !file.starts(with: [0x50, 0x4B, 3, 4]), !file.starts(with: [0xD0, 0xCF, 0x11, 0xE0]) else {
            throw .failed(
                "The list is a spreadsheet file, not a CSV file.",
                hint: "Save it as \"CSV UTF-8\", and check the result: hidden and filtered rows are saved too, and "
                    + "rounded cells are saved as shown.")
        }
        guard let text = String(savedFile: file).map({ Array($0.utf8) }) else {
            throw .failed(
                "The list contains a zero byte, or is neither UTF-8 nor UTF-16 with a byte order mark.",
                hint: "Save it as \"CSV UTF-8\".")
        }
        let opening = String(decoding: text.drop(while: SavedText.isWhiteSpace).prefix(80), as: UTF8.self).lowercased()
        let isEmailAddress = opening.prefix { $0 != ">" && !$0.isWhitespace }.contains("@")
        guard isEmailAddress || !documentOpenings.contains(where: opening.hasPrefix) else {
            throw .failed(
                "The file is a web page or a document, not a list.",
                hint: "Export or download the list again, as \"CSV UTF-8\".")
        }
        return text
    }

    /// The first rows of a text, with each of the separators. The right one is that with which a header is found.
    package static func possibleStarts(of text: [UInt8]) -> [Start] {
        var starts: [Start] = []
        for separator in separators.utf8 {
            var (table, above) = (SavedTable(text, separator: separator), [Row]())
            while above.count <= mostRowsAbove, let row = table.next() {
                starts.append(Start(above: above, header: row, table: table))
                above.append(row)
            }
        }
        return starts
    }

    /// nil at the end of the file.
    package mutating func next() -> Row? {
        while !rest.isEmpty {
            rowCount += 1
            var row = Row(number: rowCount)
            while addCell(to: &row) {}
            if row.flaw != nil || row.cells.contains(where: { !$0.isEmpty }) { return row }
        }
        return nil
    }

    /// - Returns: whether the row goes on.
    private mutating func addCell(to row: inout Row) -> Bool {
        skipSpaces()
        var bytes: [UInt8] = []
        let isQuoted = rest.first == Self.quote
        if isQuoted {
            if !readQuoted(into: &bytes) {
                row.flaw = "A closing quotation mark is missing."
                rest = []
            }
            skipSpaces()
        }
        let plain = rest.prefix { $0 != separator && $0 != 0x0A && $0 != 0x0D }
        rest = rest[plain.endIndex...]
        if isQuoted, !plain.isEmpty { row.flaw = "A cell has extra text after its closing quotation mark." }
        let text = String(decoding: bytes + plain.prefix(Self.mostCellBytes), as: UTF8.self)
        // A program has lost a character here, so an id could differ from the one that was paid.
        if text.unicodeScalars.contains("\u{FFFD}") {
            row.flaw = #"This row contains a character that is not valid UTF-8. Save the list as "CSV UTF-8"."#
        }
        if plain.count > Self.mostCellBytes {
            row.flaw = "This row has a cell longer than \(Self.mostCellBytes) bytes."
        }
        if row.cells.count < Self.mostCells {
            let lines = text.drop { !$0.isNewline }.split(maxSplits: Self.mostCells, whereSeparator: \.isNewline)
            if row.innerLines.count + lines.count > Self.mostCells {
                row.flaw = row.flaw ?? Self.mergedRows
            } else {
                row.innerLines += lines
            }
            if isQuoted { row.quotedPlaces.insert(row.cells.count) }
            row.cells.append(text.trimmed)
        } else if !text.isEmpty {
            row.flaw = "This row has more than \(Self.mostCells) cells."
        }
        let end = rest.popFirst()
        if end == 0x0D, rest.first == 0x0A { rest.removeFirst() }
        return end == separator
    }

    /// - Returns: whether the closing quote was found within the limit of a cell.
    private mutating func readQuoted(into bytes: inout [UInt8]) -> Bool {
        rest.removeFirst()
        while bytes.count < Self.mostCellBytes, let byte = rest.popFirst() {
            if byte == Self.quote {
                guard rest.first == Self.quote else { return true }
                rest.removeFirst()
            }
            bytes.append(byte)
        }
        return false
    }

    private mutating func skipSpaces() { rest = rest.drop { $0 == UInt8(ascii: " ") } }
}

/// What is wrong with a row.
package struct RowFault: Error, Equatable, Sendable {
    package let row: Int
    package let sentence: String

    package init(row: Int, _ sentence: String) {
        self.row = row
        self.sentence = sentence
    }
}
