// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The name of a member's key files. QuorumOS takes it for the member's alias.
package struct KeyName: Sendable {
    /// The longest alias, in bytes.
    package static let limit = 64

    /// The rule for names, for error messages.
    package static let rule =
        """
        must be 1 to \(limit) bytes long, with no control characters, slashes or dots, and can't start or end with \
        a hyphen or space
        """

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
