// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The first four and last four characters of an address, after any `0x` and without their case.
///
/// Apps shorten an address to its ends, so thieves generate one whose ends match. Two random addresses have the same
/// ends with these probabilities:
///
/// - On EVM chains, 1 in 16⁸, or 4.3 billion. Counting `0x` as two of the four would make that 256 times as likely.
/// - On Tron, 1 in 27 billion. The `T` is fixed, and the second character has only 25 values.
/// - On Solana, 1 in 660 billion. The first character is nearly always one of 17.
///
/// So against 42,000 known addresses, fewer than 1 in 100,000 honest ones is a look-alike.
package struct AddressEnds: Hashable, Sendable {
    private let characters: UInt64

    /// - Parameter address: as wallet apps write it.
    package init(_ address: String) {
        let text = address.utf8.dropFirst(address.utf8.starts(with: "0x".utf8) ? 2 : 0)
        // Digits already have the bit that makes a letter lowercase.
        func append(_ packed: UInt64, _ character: UInt8) -> UInt64 { packed << 8 | UInt64(character | 0x20) }
        characters = text.suffix(4).reduce(text.prefix(4).reduce(0, append), append)
    }
}
