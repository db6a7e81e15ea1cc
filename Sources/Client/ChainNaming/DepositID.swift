// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Primitives
import TextFormats

/// Names all that one transaction brought to one address, in one token. docs/internals/formats.md has the formula.
package struct DepositID: Hashable, Sendable, CustomStringConvertible {
    private static let prefix = "dep_"

    /// A SHA-256.
    package let bytes: [UInt8]

    /// - Parameter transaction: the bytes of its ID.
    package init(holding: TokenHolding, transaction: [UInt8]) {
        var message = Array("renclave/deposit/v1\0".utf8)
        for field in [Array(holding.chain.id.utf8), transaction, holding.address.bytes, holding.token.bytes] {
            message += (0..<4).map { UInt8(truncatingIfNeeded: field.count >> (8 * $0)) } + field
        }
        bytes = SHA256.digest(message)
    }

    /// nil unless there are 32 bytes.
    package init?(bytes: [UInt8]) {
        guard bytes.count == SHA256.byteCount else { return nil }
        self.bytes = bytes
    }

    /// nil unless the text is `dep_` and 64 hexadecimal digits.
    package init?(_ text: String) {
        guard text.hasPrefix(Self.prefix), let bytes = Hex.decode(String(text.dropFirst(Self.prefix.count))) else {
            return nil
        }
        self.init(bytes: bytes)
    }

    package var description: String { Self.prefix + Hex.encode(bytes) }
}
