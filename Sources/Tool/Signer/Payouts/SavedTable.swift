// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TextFormats

/// Reads the rows of a table that a spreadsheet has saved as text (RFC 4180), with any of the usual line ends.
struct SavedTable {
    /// A row that is not empty.
    struct Row {
        /// From 1, with the empty rows, as a spreadsheet counts.
        let number: Int
        /// Without their quotes and the white space around them.
        var cells: [String] = []
        /// What follows a line break inside quotes. After a stray quote, these are the next rows.
        var innerLines: [Substring] = []
        /// Why the cells cannot be trusted, as a sentence.
        var flaw: String?
    }

    /// No list needs more, and a file of separators must not fill the memory.
    private static let mostCells = 256
    /// Far more than any id, name or note has. After a stray quotation mark, the rest of the file would be one cell.
    private static let mostCellBytes = 16_384
    private static let quote = UInt8(ascii: "\"")

    let separator: UInt8
    private var rest: ArraySlice<UInt8>
    private var count = 0

    /// - Parameter text: from ``utf8(of:)``.
    init(_ text: [UInt8], separator: UInt8) {
        self.separator = separator
        rest = text[...]
    }

    /// The text of a file in UTF-8 or UTF-16, without its byte order mark. Invalid UTF-8 is left for ``next()`` to
    /// find, which knows its row.
    static func utf8(of file: [UInt8]) -> [UInt8] {
        var text = file
        if SavedText.isUTF16(file.span) {
            let isBigEndian = file[0] == 0xFE || file[0] == 0
            let units = stride(from: 0, to: file.count - 1, by: 2).map { place in
                let unit = UInt16(file[place]) << 8 | UInt16(file[place + 1])
                return isBigEndian ? unit : unit.byteSwapped
            }
            text = Array(String(decoding: units, as: UTF16.self).utf8)
        }
        return Array(text.dropFirst(SavedText.markLength(text.span)))
    }

    /// nil at the end of the file.
    mutating func next() -> Row? {
        while !rest.isEmpty {
            count += 1
            var row = Row(number: count)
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
        // In a guessed encoding, an id could differ from the one that was paid.
        if text.unicodeScalars.contains("\u{FFFD}") {
            row.flaw = #"This row contains a character that is not valid UTF-8. Save the list as "CSV UTF-8"."#
        }
        if plain.count > Self.mostCellBytes {
            row.flaw = "This row has a cell longer than \(Self.mostCellBytes) bytes."
        }
        if row.cells.count < Self.mostCells {
            row.innerLines += text.drop { !$0.isNewline }.split(maxSplits: Self.mostCells, whereSeparator: \.isNewline)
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
