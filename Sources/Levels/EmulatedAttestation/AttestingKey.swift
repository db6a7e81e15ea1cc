// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CSodium
import Crypto
import FoundationEssentials
import Primitives
package import SecretMemory

/// A private key of P-384 that signs certificates or documents.
package struct AttestingKey: Sendable {
    /// The length of a scalar, which is big-endian.
    package static let scalarBytes = 48
    /// More than the library uses for a signature.
    private static let stackBytes = 32_768

    private final class LockedScalar: Sendable {
        let bytes: SecretBytes

        init(_ bytes: consuming SecretBytes) {
            self.bytes = bytes
        }
    }

    private enum Storage {
        case plain([UInt8])
        /// In the library's form, which saves a multiplication in each use.
        case prepared(P384.Signing.PrivateKey)
        case locked(LockedScalar)
    }

    private let storage: Storage

    /// A key in ordinary memory, for a trial.
    package init(plain scalar: [UInt8]) {
        storage = .plain(scalar)
    }

    /// A key in locked memory. The library has a copy in ordinary memory only while it signs, and zeroes it.
    package init(locked scalar: consuming SecretBytes) {
        storage = .locked(LockedScalar(scalar))
    }

    /// A new key, as well protected as another one, because each key below a root can attest.
    ///
    /// The library's generator also signs and verifies with each key, which takes four times as long. One in 2¹⁹⁴ draws
    /// is out of range, and throws here or in its first use.
    init(below other: AttestingKey) throws {
        guard case .locked = other.storage else {
            let scalar = SymmetricKey(size: SymmetricKeySize(bitCount: 8 * Self.scalarBytes))
            storage = .prepared(try P384.Signing.PrivateKey(rawRepresentation: scalar))
            return
        }
        var scalar = try SecretBytes(guardedCount: Self.scalarBytes)
        scalar.withMutableBytes { EntropySource.kernel(&$0) }
        storage = .locked(LockedScalar(scalar))
    }

    /// Lends the key, which must not leave the closure.
    func withKey<Result>(_ body: (P384.Signing.PrivateKey) throws -> Result) throws -> Result {
        switch storage {
        case .plain(let scalar): return try body(P384.Signing.PrivateKey(rawRepresentation: scalar))
        case .prepared(let key): return try body(key)
        case .locked(let scalar):
            defer { sodium_stackzero(Self.stackBytes) }
            return try scalar.bytes.withBytes { bytes in
                // The library reads the bytes while they are lent.
                try unsafe bytes.withUnsafeBytes { try body(unsafe P384.Signing.PrivateKey(rawRepresentation: $0)) }
            }
        }
    }

    func publicKey() throws -> P384.Signing.PublicKey {
        // From its bytes, so that it shares no memory with the private key.
        try withKey { try P384.Signing.PublicKey(x963Representation: $0.publicKey.x963Representation) }
    }
}
