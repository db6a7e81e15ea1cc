// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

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

    /// Computes the public point of a scalar, without generating the scalar.
    func generateKey(_ number: Int) throws -> Bool {
        try P256.publicPoint(of: pair(number).scalar.span) == pair(number).point
    }

    /// Whether 65 bytes are a point on the curve.
    func checkPoint(_ number: Int) -> Bool { P256.isPoint(pair(number).point) }

    /// Computes the x-coordinate of the shared point of two keys.
    func agree(_ number: Int) throws -> Bool {
        var shared = [UInt8](repeating: 0, count: P256.scalarBytes)
        var output = shared.mutableSpan
        try P256.agree(scalar: pair(number).scalar.span, point: pair(number + 1).point, into: &output)
        return shared.contains { $0 != 0 }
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
