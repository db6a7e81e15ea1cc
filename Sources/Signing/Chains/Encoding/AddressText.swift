// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Primitives
import Protocol

/// Base58, for short public values.
package struct Base58: Sendable {
    /// The alphabet of Bitcoin, Tron and Solana.
    package static let usual = Base58(
        alphabet: Array("123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz".utf8))
    static let ripple = Base58(alphabet: Array("rpshnaf39wBUDNEGHJKLM4PQRST7VWXYZ2bcdeCg65jkm8oFqi1tuvAxyz".utf8))

    private let alphabet: [UInt8]

    /// The text of the bytes.
    package func encode(_ bytes: [UInt8]) -> String {
        let digits = bytes.prefix { $0 == 0 } + Self.digits(of: bytes)
        return String(decoding: digits.map { alphabet[Int($0)] }, as: UTF8.self)
    }

    /// The digits of a big-endian number, without leading zeros.
    ///
    /// Each step takes four bytes and five digits, which together fit in 64 bits. With single ones, the id and the
    /// addresses of a transfer on Solana take a seventh of its signature's time.
    private static func digits(of bytes: [UInt8]) -> [UInt8] {
        let fiveDigits: UInt64 = 58 * 58 * 58 * 58 * 58
        // The least significant first.
        var groups: [UInt64] = []
        groups.reserveCapacity(bytes.count)
        for start in stride(from: 0, to: bytes.count, by: 4) {
            let next = bytes[start...].prefix(4)
            let factor: UInt64 = 1 << (8 * next.count)
            var carry: UInt64 = next.reduce(0) { $0 << 8 | UInt64($1) }
            for place in groups.indices {
                carry += groups[place] * factor
                groups[place] = carry % fiveDigits
                carry /= fiveDigits
            }
            while carry > 0 {
                groups.append(carry % fiveDigits)
                carry /= fiveDigits
            }
        }
        var digits: [UInt8] = []
        digits.reserveCapacity(5 * groups.count)
        for var group in groups {
            for _ in 0..<5 {
                digits.append(UInt8(group % 58))
                group /= 58
            }
        }
        while digits.last == 0 { digits.removeLast() }
        digits.reverse()
        return digits
    }

    /// The text of the bytes and four bytes of checksum.
    package func checked(_ bytes: [UInt8]) -> String { encode(bytes + ChainHash.hash256(bytes).prefix(4)) }

    /// The bytes of a text with a valid checksum.
    func decodeChecked(_ text: String) -> [UInt8]? {
        let bytes = Array((decode(text) ?? []).dropLast(4))
        return checked(bytes) == text ? bytes : nil
    }

    /// The bytes of a text. The work grows with the square of its length, so that has a limit.
    package func decode(_ text: String, atMost limit: Int = 128) -> [UInt8]? {
        let digits = text.utf8.prefix(limit).compactMap { alphabet.firstIndex(of: $0).map(UInt8.init) }
        guard digits.count == text.utf8.count else { return nil }
        var number = Amount.zero
        // Ten digits fit in 64 bits.
        for start in stride(from: 0, to: digits.count, by: 10) {
            let group = digits[start...].prefix(10)
            let factor: UInt64 = group.reduce(1) { factor, _ in factor * 58 }
            number = number.times(factor, plus: group.reduce(0) { $0 * 58 + UInt64($1) })
        }
        return Array(digits.prefix { $0 == 0 }) + number.bytes
    }
}

/// Texts with five bits in each character.
enum Base32 {
    static let bech32Alphabet = Array("qpzry9x8gf2tvdw0s3jn54khce6mua7l".utf8)

    /// The same bits in groups of another size; zeros fill the last one.
    static func regrouped(_ groups: [UInt8], from size: Int = 8, to other: Int = 5) -> [UInt8] {
        var (bits, count, result) = (0, 0, [UInt8]())
        for group in groups {
            (bits, count) = (bits << size | Int(group), count + size)
            while count >= other {
                count -= other
                result.append(UInt8(bits >> count))
                bits &= 1 << count - 1
            }
        }
        return count > 0 ? result + [UInt8(bits << (other - count))] : result
    }

    /// The whole bytes in some characters. Only writing them again shows whether the text was valid.
    static func bytes(in characters: some Collection<UInt8>, _ alphabet: [UInt8] = bech32Alphabet) -> [UInt8] {
        let groups = characters.map { UInt8(alphabet.firstIndex(of: $0) ?? 0) }
        return Array(regrouped(groups, from: 5, to: 8).prefix(5 * groups.count / 8))
    }

    /// Bech32 (BIP173), or Bech32m (BIP350) for a witness version above 0.
    static func bech32(_ prefix: String, version: UInt8? = nil, _ bytes: [UInt8]) -> String {
        let groups = (version.map { [$0] } ?? []) + regrouped(bytes)
        let head: [UInt8] = prefix.utf8.map { $0 >> 5 } + [0] + prefix.utf8.map { $0 & 31 }
        let check = checksum(
            head + groups, length: 6, constant: version ?? 0 == 0 ? 1 : 0x2BC8_30A3,
            generator: [0x3B6A_57B2, 0x2650_8E6D, 0x1EA1_19FA, 0x3D42_33DD, 0x2A14_62B3])
        return "\(prefix)1\(text(groups + check))"
    }

    /// An output descriptor with its checksum (BIP380).
    static func descriptor(_ plain: String) -> String {
        let alphabet = Array(
            ##"0123456789()[],'/*abcdefgh@:$%{}IJKLMNOPQRSTUVWXYZ&+-.;<=>?!^_|~ijklmnopqrstuvwxyzABCDEFGH`#"\ "##.utf8)
        let places = plain.utf8.compactMap { alphabet.firstIndex(of: $0).map(UInt8.init) }
        let groups = stride(from: 0, to: places.count, by: 3).flatMap { start -> [UInt8] in
            let three = places[start...].prefix(3)
            let classes: UInt8 = three.reduce(0) { $0 * 3 + $1 >> 5 }
            return three.map { $0 & 31 } + [classes]
        }
        let generator: [UInt64] = [0xF5_DEE5_1989, 0xA9_FDCA_3312, 0x1B_AB10_E32D, 0x37_06B1_677A, 0x64_4D62_6FFD]
        return "\(plain)#\(text(checksum(groups, length: 8, constant: 1, generator: generator)))"
    }

    private static func checksum(_ groups: [UInt8], length: Int, constant: UInt64, generator: [UInt64]) -> [UInt8] {
        let top = UInt64(5 * (length - 1))
        var sum: UInt64 = 1
        for group in groups + repeatElement(0, count: length) {
            let high = sum >> top
            sum = (sum ^ high << top) << 5 ^ UInt64(group)
            for bit in 0..<5 where high >> bit & 1 == 1 { sum ^= generator[bit] }
        }
        sum ^= constant
        return (0..<length).reversed().map { UInt8(truncatingIfNeeded: sum >> (5 * $0)) & 31 }
    }

    static func text(_ groups: [UInt8], _ alphabet: [UInt8] = bech32Alphabet) -> String {
        String(decoding: groups.map { alphabet[Int($0)] }, as: UTF8.self)
    }
}
