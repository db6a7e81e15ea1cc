// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TextFormats

/// How cells become a line of CSV (RFC 4180).
package enum CSVForm: Sendable {
    /// For programs, as released.
    case plain
    /// With a byte order mark, times that become dates, and texts that stay texts.
    case spreadsheet
    /// The same for a spreadsheet that expects semicolons and decimal commas.
    case decimalComma

    /// A cell, by what a spreadsheet should make of it.
    package enum Cell {
        /// The product's own words, an address or an ID.
        case plain(String?)
        /// What a caller or the rules have written. An address from a node is one only if it looks like one.
        case text(String?, isAddress: Bool = false)
        /// Digits, perhaps with a decimal point.
        case number(String?)
        /// Milliseconds since 1970.
        case time(Int64)
    }

    /// Excel's limit for a text in a formula is 255.
    private static let longestProtected = 200

    private var separator: String { self == .decimalComma ? ";" : "," }

    /// The first line, from the names of the columns with commas between them.
    package func head(_ names: String) -> String {
        (self == .plain ? "" : "\u{FEFF}") + names.split(separator: ",").joined(separator: separator)
    }

    /// One line, without its end. U+FFFD replaces every character that could end the line or control a terminal.
    package func line(_ cells: [Cell]) -> String {
        let line = cells.map(written).joined(separator: separator)
        if line.utf8.allSatisfy({ (0x20..<0x7F).contains($0) }) { return line }
        return String(String.UnicodeScalarView(line.unicodeScalars.map { $0.isVisible ? $0 : "\u{FFFD}" }))
    }

    private func written(_ cell: Cell) -> String {
        switch cell {
        case .number(let digits?): self == .decimalComma ? digits.replacing(".", with: ",") : digits
        case .time(let time) where self == .plain: Self.quoted(Moment(milliseconds: time).text)
        case .time(let time): String(Moment(milliseconds: time).text.dropLast(" UTC".count))
        case .plain(let text?): Self.quoted(protected(text) ?? text)
        case .text(let text?, isAddress: true) where text.utf8.allSatisfy(Self.isAlphanumeric): written(.plain(text))
        case .text(let text?, _): Self.quoted(protected(text) ?? Self.marked(text))
        case .plain(nil), .text(nil, _), .number(nil): ""
        }
    }

    /// A spreadsheet makes a number or a date of `0041` and `Jan-27`, and a truth of `true`. A formula that is only a
    /// text in quotation marks stays as it is. nil if the text doesn't need that, or can't have it.
    private func protected(_ text: String) -> String? {
        guard self != .plain else { return nil }
        let isSimple = text.utf8.allSatisfy { Self.isAlphanumeric($0) || " ._:/-".utf8.contains($0) }
        guard isSimple, text.utf8.count <= Self.longestProtected, !text.hasPrefix("0x") else {
            return nil
        }
        let isTruth = ["true", "false", "wahr", "falsch"].contains(text.lowercased())
        return isTruth || text.contains(where: \.isNumber) ? "=\"\(text)\"" : nil
    }

    private static func isAlphanumeric(_ byte: UInt8) -> Bool {
        (0x30...0x39).contains(byte) || (0x61...0x7A).contains(byte | 0x20)
    }

    /// A spreadsheet makes a formula, a number or a date of a cell that does not begin with a letter. An apostrophe
    /// keeps it text.
    private static func marked(_ text: String) -> String {
        text.unicodeScalars.first?.properties.isAlphabetic ?? true ? text : "'" + text
    }

    private static func quoted(_ cell: String) -> String {
        guard cell.utf8.contains(where: needsQuotes) else { return cell }
        let pieces = cell.unicodeScalars.split(separator: "\"", omittingEmptySubsequences: false)
        return "\"" + pieces.map { String($0) }.joined(separator: "\"\"") + "\""
    }

    /// Some spreadsheets also divide cells at semicolons and spaces.
    private static func needsQuotes(_ byte: UInt8) -> Bool {
        switch Unicode.Scalar(byte) {
        case ",", ";", "\"", " ": true
        default: false
        }
    }
}
