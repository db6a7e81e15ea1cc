// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives

/// Giving a derived phrase to the holder of a key: an operation that members of the manifest set approve one by one.
package struct PhraseExport: Equatable, Sendable {
    /// SHA-256 of the quorum key, 32 bytes.
    package let quorumKeyFingerprint: [UInt8]
    package let seedType: String
    package let seedData: String
    /// Bits of entropy.
    package let strength: UInt16
    /// The holder of its secret half can read the phrase.
    package let recipient: QuorumPublicKey

    package init(
        quorumKeyFingerprint: [UInt8], seedType: String, seedData: String, strength: UInt16, recipient: QuorumPublicKey
    ) {
        self.quorumKeyFingerprint = quorumKeyFingerprint
        self.seedType = seedType
        self.seedData = seedData
        self.strength = strength
        self.recipient = recipient
    }

    /// The bytes that a member signs.
    package func message(validUntil: UInt64) -> [UInt8] {
        OperationMessage.bytes(
            quorumKey: quorumKeyFingerprint, kind: "export", seed: (seedType, seedData, strength), walletID: nil,
            chain: "", path: "",
            payload: recipient.bytes, validUntil: validUntil)
    }
}

/// What a member signs to approve one operation.
package enum OperationMessage {
    /// Purpose ‖ quorum key fingerprint ‖ Borsh of the rest. What does not apply is empty or zero.
    package static func bytes(
        quorumKey: [UInt8], kind: String, seed: (type: String, data: String, strength: UInt16), walletID: [UInt8]?,
        chain: String,
        path: String, payload: [UInt8], validUntil: UInt64
    ) -> [UInt8] {
        var operation = BorshWriter()
        operation.fixed(Array("renclave/operation/v1\0".utf8) + quorumKey)
        for text in [kind, seed.type, seed.data] { operation.string(text) }
        operation.u16(seed.strength)
        operation.fixed(walletID ?? [UInt8](repeating: 0, count: SHA256.byteCount))
        for text in [chain, path] { operation.string(text) }
        operation.bytes(payload)
        operation.u64(validUntil)
        return operation.bytes
    }
}
