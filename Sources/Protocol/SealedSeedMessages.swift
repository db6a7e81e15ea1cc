// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Asks for a phrase that is encrypted to a key of the client.
package struct SealSeedRequest: Codable, Equatable, Sendable {
    /// The client's JSON as it came. The enclave reads it, because its proof covers these bytes.
    package let body: SecretField
    package let context: CallContext?

    package init(body: SecretField, context: CallContext? = nil) {
        self.context = context
        self.body = body
    }
}

/// The encrypted phrase, what is still needed for it, or why rules refuse it: exactly one of the three.
package struct SealSeedResult: Codable, Equatable, Sendable {
    package let phrase: SealedPhrase?
    package let wanted: WantedApprovals?
    package private(set) var refusal: RefusalMessage?
    package var decision: Decision?
    /// Whether the phrase is derived from the quorum key.
    package var usesKey: Bool?

    package init(_ refusal: RefusalMessage) {
        (phrase, wanted) = (nil, nil)
        self.refusal = refusal
    }

    package init(_ phrase: SealedPhrase) {
        self.phrase = phrase
        wanted = nil
    }

    package init(_ wanted: WantedApprovals) {
        phrase = nil
        self.wanted = wanted
    }
}

/// The answer that the call would have in the clear, encrypted.
package struct SealedPhrase: Codable, Equatable, Sendable {
    /// To the client's key.
    package let envelope: [UInt8]
    /// r ‖ s, 64 bytes, by the enclave's live key; absent if the enclave has no manifest.
    package let proof: [UInt8]?

    package init(envelope: [UInt8], proof: [UInt8]?) {
        self.envelope = envelope
        self.proof = proof
    }
}

/// The operation that members of the manifest set must approve first.
package struct WantedApprovals: Codable, Equatable, Sendable {
    /// Giving a derived phrase to the holder of a key.
    package struct Export: Codable, Equatable, Sendable {
        /// SHA-256 of the quorum key, 32 bytes.
        package let quorumKeyFingerprint: [UInt8]
        package let seedType: String
        package let seedData: String
        package let strength: SeedStrength
        /// The client's key, 130 bytes.
        package let recipient: [UInt8]

        package init(
            quorumKeyFingerprint: [UInt8], seedType: String, seedData: String, strength: SeedStrength,
            recipient: [UInt8]
        ) {
            self.quorumKeyFingerprint = quorumKeyFingerprint
            self.seedType = seedType
            self.seedData = seedData
            self.strength = strength
            self.recipient = recipient
        }
    }

    package let export: Export
    /// How many members must approve.
    package let threshold: UInt32
    /// Milliseconds since 1970, UTC. The approvals are valid until then.
    package let validUntil: Int64

    package init(export: Export, threshold: UInt32, validUntil: Int64) {
        self.export = export
        self.threshold = threshold
        self.validUntil = validUntil
    }
}
