// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// A name that the kernel accepts for a network interface.
package struct InterfaceName: Hashable, Sendable {
    /// The loopback interface, which every Linux has.
    package static let loopback = InterfaceName(known: "lo")
    /// The default name of the TAP interface.
    package static let tap0 = InterfaceName(known: "tap0")

    package let text: String

    private init(known text: String) {
        self.text = text
    }

    /// Reads 1 to 15 visible ASCII characters except `/`, `:` and `%`, but not `.` or `..`; nil for anything else. (The
    /// kernel allows more, but treats `%` as a pattern, and old tools treat `:` as an alias.)
    package init?(text: String) {
        let refused = [UInt8(ascii: "/"), UInt8(ascii: ":"), UInt8(ascii: "%")]
        guard (1...15).contains(text.utf8.count), text != ".", text != "..",
            text.utf8.allSatisfy({ (0x21...0x7E).contains($0) && !refused.contains($0) })
        else { return nil }
        self.text = text
    }
}

extension InterfaceName: CustomStringConvertible {
    package var description: String { text }
}
