// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CPrimitives

// Keys that libcrypto has read once, for many operations. Both are Sendable because libcrypto only reads them.

extension P256 {
    /// A scalar, with a copy in libcrypto's locked heap. The copy is zeroed when this is released.
    @safe package final class SigningKey: @unchecked Sendable {
        private let key: OpaquePointer

        /// - Throws: what ``P256/sign(digest:scalar:)`` throws.
        package init(scalar: borrowing Span<UInt8>) throws(PrimitiveError) {
            guard scalar.count == scalarBytes else { throw .scalarOutOfRange }
            var made: OpaquePointer?
            // 32 bytes.
            let outcome = unsafe scalar.withUnsafeBufferPointer {
                unsafe renclave_p256_prepare_scalar($0.baseAddress, &made)
            }
            try CryptoLibraries.demand(outcome)
            guard let made = unsafe made else { throw .failed }
            unsafe key = made
        }

        deinit { unsafe renclave_p256_free_key(key) }

        /// Gives the signature of ``P256/sign(digest:scalar:)``.
        ///
        /// - Parameter scalar: the one that the key was made from; the nonce is derived from it.
        package func sign(digest: [UInt8], scalar: borrowing Span<UInt8>) throws(PrimitiveError) -> [UInt8] {
            guard scalar.count == scalarBytes else { throw .scalarOutOfRange }
            guard digest.count == digestBytes else { throw .failed }
            var signature = [UInt8](repeating: 0, count: signatureBytes)
            // 32, 32 and 64 bytes.
            let outcome = unsafe scalar.withUnsafeBufferPointer {
                unsafe renclave_p256_sign_prepared(digest, $0.baseAddress, key, &signature)
            }
            try CryptoLibraries.demand(outcome)
            return signature
        }
    }

    /// A point that is known to be on the curve.
    @safe package final class VerifyingKey: @unchecked Sendable, Equatable {
        /// Uncompressed.
        package let point: [UInt8]
        private let key: OpaquePointer

        /// - Throws: ``PrimitiveError/badPoint``, ``PrimitiveError/memory(_:)``, ``PrimitiveError/failed``.
        package init(point: [UInt8]) throws(PrimitiveError) {
            guard point.count == pointBytes else { throw .badPoint }
            var made: OpaquePointer?
            try CryptoLibraries.demand(unsafe renclave_p256_prepare_point(point, &made))
            guard let made = unsafe made else { throw .failed }
            unsafe key = made
            self.point = point
        }

        deinit { unsafe renclave_p256_free_key(key) }

        /// Gives the verdict of ``P256/verify(_:digest:point:)``.
        package func verify(_ signature: [UInt8], digest: [UInt8]) throws(PrimitiveError) -> Verdict {
            guard digest.count == digestBytes else { throw .failed }
            guard signature.count == signatureBytes else { return .malformed }
            return try verdict(of: unsafe renclave_p256_verify_prepared(signature, digest, key))
        }

        /// Compares the points.
        package static func == (one: VerifyingKey, other: VerifyingKey) -> Bool { one.point == other.point }
    }
}
