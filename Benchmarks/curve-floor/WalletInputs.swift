// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CReference
import Primitives

/// The cryptography of wallets, without anything around it.
struct WalletInputs {
    private let key = SHA256.digest([1])
    private let digests = (0..<64).map { SHA256.digest([$0]) }

    /// One signature by libsecp256k1 alone.
    func sign(_ number: Int) -> Bool {
        var signature = [UInt8](repeating: 0, count: 65)
        return unsafe reference_k256_sign(digests[number % digests.count], key, &signature) == 1
    }

    /// BIP39's seed.
    func stretch(_ number: Int) -> Bool {
        let salt = digests[number % digests.count]
        var seed = [UInt8](repeating: 0, count: 64)
        var span = seed.mutableSpan
        return PBKDF2.derive(password: key.span, salt: salt.span, rounds: 2048, into: &span)
    }

    /// The same seed by libcrypto alone.
    func stretchByLibrary(_ number: Int) -> Bool {
        var seed = [UInt8](repeating: 0, count: 64)
        return unsafe reference_pbkdf2(key, 32, digests[number % digests.count], 32, 2048, &seed, 64) == 1
    }

    /// One step of BIP32, and the public key that it leads to.
    func derive(_ number: Int) throws -> Bool {
        var child = [UInt8](repeating: 0, count: 64)
        var span = child.mutableSpan
        HMACSHA512.authenticate(digests[number % digests.count], key: key.span, into: &span)
        try Secp256k1.add(key.span, to: &span)
        return try Secp256k1.publicPoint(of: span.span.extracting(first: 32)).count == 65
    }
}
