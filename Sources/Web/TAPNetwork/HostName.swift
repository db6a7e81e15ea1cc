// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// A DNS name in lower case that cannot be mistaken for an address in an old notation, such as `127.1`.
package struct HostName: Hashable, Sendable {
    package let text: String

    /// Reads labels of letters, digits, `-` (not at either end) and `_`, each with 1 to 63 bytes, and at most 253 bytes
    /// in all including the dots. Nil for anything else, including a number as the last label and a final dot.
    package init?(text: String) {
        let labels = text.utf8.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
        guard text.utf8.count <= 253, labels.allSatisfy(Self.isLabel), let last = labels.last,
            !Self.isNumber(last)
        else { return nil }
        self.text = text.lowercased()
    }

    /// The labels in order, without dots.
    var labels: [[UInt8]] {
        text.utf8.split(separator: UInt8(ascii: ".")).map { Array($0) }
    }

    /// Whether old address parsers read this as a number: decimal, octal, or hexadecimal after `0x`.
    private static func isNumber(_ label: Substring.UTF8View) -> Bool {
        let isHexadecimal = label.count > 2 && (label.starts(with: "0x".utf8) || label.starts(with: "0X".utf8))
        return (isHexadecimal ? label.dropFirst(2) : label).allSatisfy { byte in
            switch byte {
            case UInt8(ascii: "0")...UInt8(ascii: "9"): true
            case UInt8(ascii: "a")...UInt8(ascii: "f"), UInt8(ascii: "A")...UInt8(ascii: "F"): isHexadecimal
            default: false
            }
        }
    }

    private static func isLabel(_ label: Substring.UTF8View) -> Bool {
        let hyphen = UInt8(ascii: "-")
        guard (1...63).contains(label.count), label.first != hyphen, label.last != hyphen else { return false }
        return label.allSatisfy { byte in
            switch byte {
            case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
                UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "_"), hyphen:
                true
            default: false
            }
        }
    }
}

extension HostName: CustomStringConvertible {
    package var description: String { text }
}
