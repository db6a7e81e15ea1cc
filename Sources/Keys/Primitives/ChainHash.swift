// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CPrimitives
import CSodium

/// The hash functions of addresses and transactions, for public bytes. Each output has room for its digest.
package enum ChainHash {
    /// Keccak-256 with its original padding, as Ethereum uses it.
    package static func keccak256(_ message: [UInt8]) -> [UInt8] { keccak(message, padding: 0x01) }

    /// SHA3-256 (FIPS 202).
    package static func sha3(_ message: [UInt8]) -> [UInt8] { keccak(message, padding: 0x06) }

    private static func keccak(_ message: [UInt8], padding: UInt8) -> [UInt8] {
        var digest = [UInt8](repeating: 0, count: 32)
        unsafe renclave_keccak256(message, message.count, padding, &digest)
        return digest
    }

    /// BLAKE2b with a digest of 32 bytes (RFC 7693).
    package static func blake2b(_ message: [UInt8]) -> [UInt8] {
        var digest = [UInt8](repeating: 0, count: 32)
        _ = unsafe crypto_generichash_blake2b(&digest, 32, message, UInt64(message.count), nil, 0)
        return digest
    }

    /// RIPEMD-160 of SHA-256.
    package static func hash160(_ message: [UInt8]) -> [UInt8] {
        var digest = [UInt8](repeating: 0, count: 20)
        unsafe renclave_ripemd160(SHA256.digest(message), SHA256.byteCount, &digest)
        return digest
    }

    /// SHA-256 of SHA-256.
    package static func hash256(_ message: [UInt8]) -> [UInt8] { SHA256.digest(SHA256.digest(message)) }

    /// SHA-256 for one purpose (BIP340).
    package static func tagged(_ tag: String, _ message: [UInt8]) -> [UInt8] {
        let prefix = SHA256.digest(Array(tag.utf8))
        return SHA256.digest(prefix + prefix + message)
    }
}
