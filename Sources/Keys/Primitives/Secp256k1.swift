// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CPrimitives

/// The curve of Bitcoin and Ethereum, by libsecp256k1. Scalars, digests and tweaks have 32 bytes, big-endian; anything
/// else throws ``PrimitiveError/failed``. All pointers are valid for these lengths during the calls.
package enum Secp256k1 {
    /// The scalar's multiple of the generator, as 04 ‖ X ‖ Y.
    package static func publicPoint(of scalar: borrowing Span<UInt8>) throws(PrimitiveError) -> [UInt8] {
        guard scalar.count == 32 else { throw .failed }
        var point = [UInt8](repeating: 0, count: 65)
        try CryptoLibraries.demand(
            unsafe scalar.withUnsafeBufferPointer { unsafe renclave_k256_public_point($0.baseAddress, &point) })
        return point
    }

    /// Adds a scalar to the one in the first 32 bytes of `sum`, modulo the order of the curve.
    package static func add(_ scalar: borrowing Span<UInt8>, to sum: inout MutableSpan<UInt8>) throws(PrimitiveError) {
        guard scalar.count == 32, sum.count >= 32 else { throw .failed }
        let outcome = unsafe sum.withUnsafeMutableBufferPointer { sum in
            unsafe scalar.withUnsafeBufferPointer { unsafe renclave_k256_add(sum.baseAddress, $0.baseAddress) }
        }
        try CryptoLibraries.demand(outcome)
    }

    /// ECDSA with the nonce of RFC 6979 and the lower s: r ‖ s ‖ v, where v is 0 or 1 and lets others recover the key.
    package static func sign(digest: [UInt8], scalar: borrowing Span<UInt8>) throws(PrimitiveError) -> [UInt8] {
        guard digest.count == 32, scalar.count == 32 else { throw .failed }
        var signature = [UInt8](repeating: 0, count: 65)
        try CryptoLibraries.demand(
            unsafe scalar.withUnsafeBufferPointer { unsafe renclave_k256_sign(digest, $0.baseAddress, &signature) })
        return signature
    }

    /// Whether r ‖ s is an ECDSA signature with the lower s. The point may be compressed.
    package static func verify(_ signature: [UInt8], digest: [UInt8], point: [UInt8]) -> Bool {
        guard signature.count == 64, digest.count == 32, !point.isEmpty else { return false }
        return unsafe renclave_k256_verify(signature, digest, point, point.count) == 1
    }

    /// A Schnorr signature (BIP340) by the scalar plus a tweak (BIP341), with 32 random bytes.
    package static func schnorr(
        digest: [UInt8], scalar: borrowing Span<UInt8>, tweak: [UInt8], randomness: [UInt8]
    ) throws(PrimitiveError) -> [UInt8] {
        guard digest.count == 32, scalar.count == 32, tweak.count == 32, randomness.count == 32 else { throw .failed }
        var signature = [UInt8](repeating: 0, count: 64)
        let outcome = unsafe scalar.withUnsafeBufferPointer {
            unsafe renclave_k256_schnorr(digest, $0.baseAddress, tweak, randomness, &signature)
        }
        try CryptoLibraries.demand(outcome)
        return signature
    }

    /// The x of a point plus the tweak's multiple of the generator; nil if no point has this x.
    package static func tweaked(x: [UInt8], by tweak: [UInt8]) -> [UInt8]? {
        guard x.count == 32, tweak.count == 32 else { return nil }
        var sum = [UInt8](repeating: 0, count: 32)
        return unsafe renclave_k256_tweak_point(x, tweak, &sum) == 1 ? sum : nil
    }

    /// A public key of 33 bytes plus the tweak's multiple of the generator; nil if the key is invalid.
    package static func tweaked(key: [UInt8], by tweak: [UInt8]) -> [UInt8]? {
        guard key.count == 33, tweak.count == 32 else { return nil }
        var sum = [UInt8](repeating: 0, count: 33)
        return unsafe renclave_k256_tweak_key(key, tweak, &sum) == 1 ? sum : nil
    }
}
