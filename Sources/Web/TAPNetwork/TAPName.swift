// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The name of a TAP interface, limited to characters without a special meaning in the rules of a packet filter.
package struct TAPName: Hashable, Sendable {
    /// The rule for names, for an error message.
    package static let rule =
        "must be 1 to 15 letters, digits, dots, underscores or hyphens, begin with a letter, and not be lo, all "
        + "or default"

    package let interface: InterfaceName

    package var text: String { interface.text }

    /// Nil if the text breaks ``rule``; `all` and `default` have special meanings in the kernel.
    package init?(text: String) {
        guard let interface = InterfaceName(text: text), !["lo", "all", "default"].contains(text),
            let first = text.utf8.first, Self.isLetter(first), text.utf8.allSatisfy(Self.isPlain)
        else { return nil }
        self.interface = interface
    }

    private static func isLetter(_ byte: UInt8) -> Bool {
        (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(byte) || (UInt8(ascii: "A")...UInt8(ascii: "Z")).contains(byte)
    }

    private static func isPlain(_ byte: UInt8) -> Bool {
        isLetter(byte) || (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte) || ".-_".utf8.contains(byte)
    }
}

extension TAPName: CustomStringConvertible {
    package var description: String { text }
}
