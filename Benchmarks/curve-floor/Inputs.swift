// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CReference
import Primitives

/// Keys and messages for the operations. They rotate, so that no operation gets the same ones twice in a row.
struct Inputs {
    private struct Pair {
        let scalar: [UInt8]
        let point: [UInt8]
        let digest: [UInt8]
        let signature: [UInt8]
    }

    private static let count = 64

    private let pairs: [Pair]

    init() throws {
        let entropy = EntropySource()
        pairs = try (0..<Self.count).map { _ in
            // A random value is out of range about once in 2³² times.
            let scalar = try entropy.bytes(P256.scalarBytes)
            let digest = try entropy.bytes(P256.digestBytes)
            return Pair(
                scalar: scalar,
                point: try P256.publicPoint(of: scalar.span),
                digest: digest,
                signature: try P256.sign(digest: digest, scalar: scalar.span)
            )
        }
    }

    private func pair(_ number: Int) -> Pair { pairs[number % pairs.count] }

    /// One signature by libsecp256k1 alone.
    func signForWallet(_ number: Int) -> Bool {
        var signature = [UInt8](repeating: 0, count: 65)
        return unsafe reference_k256_sign(pair(number).digest, pair(0).scalar, &signature) == 1
    }

    /// Signs a digest, with the nonce of RFC 6979.
    func sign(_ number: Int) throws -> Bool {
        try P256.sign(digest: pair(number).digest, scalar: pair(number).scalar.span) == pair(number).signature
    }

    /// Verifies one signature.
    func verify(_ number: Int) throws -> Bool {
        try P256.verify(pair(number).signature, digest: pair(number).digest, point: pair(number).point) == .valid
    }
}
