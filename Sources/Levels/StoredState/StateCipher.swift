// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
import Quorum
package import SecretMemory

/// Encrypts for one machine: a random nonce, then AES-256-GCM with its tag.
package final class StateCipher: Sendable {
    /// How much longer sealed bytes are.
    static let overhead = AES256GCM.nonceBytes + AES256GCM.tagBytes
    private static let purposeOfKey = Array("renclave/stored-key/v1".utf8)

    private let key: SecretBytes
    private let entropy = EntropySource()

    /// - Parameter key: 32 bytes, derived from the machine's identity.
    package init(key: consuming SecretBytes) {
        self.key = key
    }

    func seal(_ plain: borrowing Span<UInt8>, authenticating data: [UInt8]) throws -> [UInt8] {
        let nonce = try entropy.bytes(AES256GCM.nonceBytes)
        return try nonce + key.withBytes { try AES256GCM.seal(plain, key: $0, nonce: nonce, authenticating: data) }
    }

    /// nil if anything was changed.
    func open(_ sealed: [UInt8], authenticating data: [UInt8]) -> [UInt8]? {
        var plain = [UInt8](repeating: 0, count: max(0, sealed.count - Self.overhead))
        var output = plain.mutableSpan
        let isIntact = open(sealed, authenticating: data, into: &output)
        return isIntact ? plain : nil
    }

    /// The quorum key is sealed by itself, so that the text around it needs no locked memory.
    func seal(_ pair: QuorumKeyPair) throws -> [UInt8] {
        try pair.withSeed { try seal($0, authenticating: Self.purposeOfKey) }
    }

    /// nil if anything was changed.
    func openKey(_ sealed: [UInt8]) throws -> QuorumKeyPair? {
        var seed = try SecretBytes(guardedCount: QuorumKeyPair.seedBytes)
        guard seed.withMutableBytes({ open(sealed, authenticating: Self.purposeOfKey, into: &$0) }) else { return nil }
        return try seed.withBytes { try QuorumKeyPair(seed: $0) }
    }

    private func open(_ sealed: [UInt8], authenticating data: [UInt8], into output: inout MutableSpan<UInt8>) -> Bool {
        let nonce = Array(sealed.prefix(AES256GCM.nonceBytes))
        let ciphertext = Array(sealed.dropFirst(nonce.count))
        return key.withBytes { key in
            (try? AES256GCM.open(ciphertext, key: key, nonce: nonce, authenticating: data, into: &output)) == true
        }
    }
}
