// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CReference
import Primitives
import Testing
import VectorKit

@Suite("agreement with the libraries")
struct LibraryAgreementTests {
    private static let anyByte = Array(UInt8.min...UInt8.max)

    @Test("PBKDF2 gives libcrypto's result for passwords, salts and outputs on both sides of each block's end")
    func stretching() {
        var random = SeededGenerator(seed: 8018)
        for length in 0...300 {
            let password = random.bytes(count: length, of: Self.anyByte)
            let salt = random.bytes(count: length * 11 % 301, of: Self.anyByte)
            let (rounds, count) = (Int32(length.isMultiple(of: 50) ? 2048 : 1 + length % 4), 1 + length % 200)
            var expected = [UInt8](repeating: 0, count: count)
            let status = unsafe reference_pbkdf2(
                password, Int32(length), salt, Int32(salt.count), rounds, &expected, Int32(count))
            let derived = Samples.filled(count) {
                _ = PBKDF2.derive(password: password.span, salt: salt.span, rounds: rounds, into: &$0)
            }
            #expect(status == 1 && derived == expected, "\(length)")
        }
    }

    @Test("a signature on secp256k1 has libsecp256k1's own nonce, also for a digest around the order of the curve")
    func nonces() throws {
        var random = SeededGenerator(seed: 6979)
        let order = try Samples.hex("fffffffffffffffffffffffffffffffebaaedce6af48a03bbfd25e8cd0364141")
        let edges: [[UInt8]] = [0x40, 0x41, 0x42].map { order.dropLast() + [$0] }
        let plain = [0, 0xFE, 0xFF].map { [UInt8](repeating: $0, count: 32) }
        let count = RunLength.of(short: 1000, long: 10_000)
        for digest in edges + plain + (0..<count).map({ _ in random.bytes(count: 32, of: Self.anyByte) }) {
            let scalar = random.bytes(count: 32, of: Self.anyByte)
            var expected = [UInt8](repeating: 0, count: 65)
            let status = unsafe reference_k256_sign(digest, scalar, &expected)
            let signature = try Secp256k1.sign(digest: digest, scalar: scalar.span)
            #expect(status == 1 && signature == expected)
        }
    }
}
