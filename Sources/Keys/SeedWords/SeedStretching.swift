// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
package import Protocol
package import SecretMemory

/// BIP39's derivation of the 64-byte seed from a phrase and a passphrase: PBKDF2-HMAC-SHA512 with 2048 rounds. The salt
/// is `mnemonic` followed by the passphrase, both in NFKD.
package enum SeedStretching {
    /// Rounds of PBKDF2.
    package static let rounds: Int32 = 2048
    /// The length of a seed.
    package static let seedBytes = 64
    private static let saltPrefix = Array("mnemonic".utf8)

    /// Bytes of scratch memory for the longest passphrase.
    package static let scratchBytes = saltPrefix.count + UnicodeText.scratchBytes(for: Limits.passphraseBytes)

    /// Derives the seed.
    ///
    /// - Parameters:
    ///   - phrase: in NFKD, the words joined by one space.
    ///   - passphrase: UTF-8 as received, at most ``Limits/passphraseBytes`` bytes.
    ///   - scratch: at least ``scratchBytes`` bytes; zeroed before this returns.
    /// - Throws: ``EnclaveError/Code/outOfRange`` for a passphrase that is too long or not UTF-8.
    package static func seed(
        phrase: borrowing SecretBytes,
        passphrase: borrowing SecretBytes,
        scratch: inout SecretBuffer,
        arena: SecretArena
    ) throws(EnclaveError) -> SecretBytes {
        var seed = try arena.lend(seedBytes)
        let saltCount = passphrase.withBytes { passphrase in
            scratch.withMutableBytes { scratch in
                salt(for: passphrase, in: &scratch)
            }
        }
        defer { scratch.wipe(0..<scratch.count) }
        guard let saltCount else { throw EnclaveError(.outOfRange, field: "passphrase") }
        let derived = scratch.withBytes { stretch(phrase, salt: $0.extracting(first: saltCount), into: &seed) }
        guard derived else { throw EnclaveError(.internalFailure) }
        return seed
    }

    /// The same without a passphrase. The salt is no secret then, so it needs no scratch memory.
    package static func seed(phrase: borrowing SecretBytes, arena: SecretArena) throws(EnclaveError) -> SecretBytes {
        var seed = try arena.lend(seedBytes)
        let salt = saltPrefix
        guard stretch(phrase, salt: salt.span, into: &seed) else { throw EnclaveError(.internalFailure) }
        return seed
    }

    private static func stretch(
        _ phrase: borrowing SecretBytes, salt: borrowing Span<UInt8>, into seed: inout SecretBytes
    ) -> Bool {
        seed.withMutableBytes { seed in
            phrase.withBytes { PBKDF2.derive(password: $0, salt: salt, rounds: rounds, into: &seed) }
        }
    }

    private static func salt(for passphrase: borrowing Span<UInt8>, in scratch: inout MutableSpan<UInt8>) -> Int? {
        guard passphrase.count <= Limits.passphraseBytes else { return nil }
        scratch.copy(saltPrefix.span, at: 0)
        return UnicodeText.normalize(passphrase, into: &scratch, at: saltPrefix.count).map { saltPrefix.count + $0 }
    }
}
