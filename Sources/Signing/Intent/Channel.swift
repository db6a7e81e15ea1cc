// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// A way from one chain to another, by IBC. Its number means something only on the chain that sends.
package struct Channel: Hashable, Sendable, CustomStringConvertible {
    private static let start = "channel-"

    private let number: UInt64

    /// Reads a text such as `channel-141`; nil unless it is in its shortest form.
    package init?(_ text: [UInt8]) {
        guard let number = UInt64(String(decoding: text.dropFirst(Self.start.utf8.count), as: UTF8.self)) else {
            return nil
        }
        self.number = number
        guard description.utf8.elementsEqual(text) else { return nil }
    }

    package var description: String { "\(Self.start)\(number)" }
}
