// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The name of a member's key files. QuorumOS takes it for the member's alias.
package struct KeyName: Sendable {
    /// The longest alias, in bytes.
    package static let limit = 64

    /// The rule for names, for error messages.
    package static let rule =
        "must have 1 to \(limit) bytes, no control characters, slashes or dots, and no hyphen or space at either end"

    package let text: String

    /// - Returns: nil if the text breaks ``rule``. Dots are excluded because QuorumOS ends the alias at the first dot.
    package init?(_ text: String) {
        let ends: [Unicode.Scalar?] = [text.unicodeScalars.first, text.unicodeScalars.last]
        guard (1...Self.limit).contains(text.utf8.count), TerminalText.printable(text).utf8.elementsEqual(text.utf8),
            !text.utf8.contains(where: { $0 == UInt8(ascii: "/") || $0 == UInt8(ascii: ".") }),
            ends.allSatisfy({ $0 != "-" && $0 != " " })
        else { return nil }
        self.text = text
    }
}
