// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import SecretMemory

/// Reads base58 into locked memory. `Base58` is for public values, and leaves copies of them.
enum SecretBase58 {
    private static let alphabet = Array("123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz".utf8)
    /// The work grows with the square of the length. An extended private key has 111 characters.
    private static let mostCharacters = 128

    static func decode(_ text: Span<UInt8>) throws(KeyFault) -> SecretBytes {
        guard text.count <= mostCharacters else { throw .unknownFormat }
        // Big-endian. A digit adds less than a byte, so it cannot overflow.
        var number = try SecretBytes.zeros(text.count)
        try number.withMutableBytes { number throws(KeyFault) in
            for index in text.indices {
                guard var carry = alphabet.firstIndex(of: text[index]) else { throw .unknownFormat }
                for place in number.indices.reversed() {
                    carry += alphabet.count * Int(number[place])
                    number[place] = UInt8(truncatingIfNeeded: carry)
                    carry >>= 8
                }
            }
        }
        // Each digit zero in front stands for a zero byte.
        let zeros = text.indices.first { text[$0] != alphabet[0] } ?? text.count
        return try number.withBytes { number throws(KeyFault) in
            let start = number.indices.first { number[$0] != 0 } ?? number.count
            var bytes = try SecretBytes.zeros(zeros + number.count - start)
            bytes.withMutableBytes { $0.copy(number.extracting(droppingFirst: start), at: zeros) }
            return bytes
        }
    }
}
