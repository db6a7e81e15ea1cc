// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import TextFormats

/// Shows what a caller wrote, so that it cannot hide, move or imitate anything.
package enum ForeignText {
    /// The columns of a marked line. With its label and its mark, it fits a terminal of 80.
    static let width = 56
    /// A longer text is cut.
    static let mostLines = 8
    /// Ends the row above a text or data that is cut.
    static let cutMark = "; CUT, only the start is shown:"

    /// The text in quotation marks, with an escape for all but printable ASCII, so that different texts look different.
    package static func quoted(_ text: String) -> String {
        "\"\(text.unicodeScalars.map(escaped).joined())\""
    }

    private static func escaped(_ scalar: Unicode.Scalar) -> String {
        scalar == "'" ? "'" : scalar.escaped(asASCII: true)
    }

    /// The rows of a text, or of its bytes if it is not UTF-8.
    static func rows(_ label: String, text bytes: [UInt8], isWhole: Bool) -> [Statement] {
        guard let text = String(validating: bytes, as: UTF8.self) else {
            return rows(label, data: bytes, isWhole: isWhole)
        }
        if bytes.count <= width, case let short = quoted(text), fits(short, after: label) { return [(label, short)] }
        var lines = [""]
        var hasLineEnded = false
        for scalar in text.unicodeScalars {
            // A line begins only with its first character, so one line too many proves that something is left out.
            guard isWhole || lines.count <= mostLines else { break }
            let piece = escaped(scalar)
            if hasLineEnded || lines[lines.count - 1].utf8.count + piece.utf8.count > width { lines.append("") }
            lines[lines.count - 1] += piece
            hasLineEnded = scalar == "\n"
        }
        if text.isEmpty { lines = [] }
        return marked(lines, label, "the caller's text, \(bytes.count) bytes", isWhole: isWhole)
    }

    /// The rows of bytes, in hexadecimal digits.
    static func rows(_ label: String, data: [UInt8], isWhole: Bool) -> [Statement] {
        let perLine = width / 2
        // Digits imitate nothing, so a hash may be longer than a line.
        guard data.count > 36 else { return [(label, "0x" + Hex.encode(data))] }
        let end = isWhole ? data.count : min(data.count, perLine * (mostLines + 1))
        let lines = stride(from: 0, to: end, by: perLine).map { Hex.encode(Array(data[$0...].prefix(perLine))) }
        return marked(lines, label, "\(data.count) \(ScreenPhrase.bytes)", isWhole: isWhole)
    }

    private static func fits(_ text: String, after label: String) -> Bool {
        max(label.utf8.count, Screen.labelColumns) + 2 + text.utf8.count < 80
    }

    private static func marked(_ lines: [String], _ label: String, _ what: String, isWhole: Bool) -> [Statement] {
        let isCut = !isWhole && lines.count > mostLines
        let shown = isCut ? Array(lines.prefix(mostLines)) : lines
        return [(label, what + (isCut ? cutMark : ":"))] + shown.map { ("", "| \($0)") }
    }
}

extension Collection<UInt8> {
    /// Whether each byte is a letter or a digit of ASCII, or one of these characters. Such a text imitates nothing.
    package func isAlphanumeric(or others: String = "") -> Bool {
        allSatisfy { $0 &- 0x30 < 10 || ($0 | 0x20) &- 0x61 < 26 || others.utf8.contains($0) }
    }
}
