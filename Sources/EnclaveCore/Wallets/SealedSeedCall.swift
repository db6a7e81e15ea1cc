// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Primitives
import Protocol
import Quorum
import SecretMemory

/// `POST /generate-seed` with a recipient, as read from the client's JSON.
struct SealedSeedCall: Sendable {
    let strength: SeedStrength
    let delivery: PhraseDelivery
    let approvals: BroughtApprovals
}

extension SealedSeedCall {
    /// - Parameter arena: receives the passphrase.
    /// - Throws: ``RequestError``, ``EnclaveError/Code/badPublicKey``, or a lack of memory.
    init(_ text: Span<UInt8>, arena: SecretArena) throws {
        let keys = GenerateSeed.request
        let body = try JSONBody(locked: text, GenerateSeed.call.request)
        let strength = try body[keys.strength] ?? .bits256
        let language = try body[keys.language]
        let origin = try SeedRequest.Origin(body)
        let recipient = try body.recipient()
        approvals = try BroughtApprovals(body)
        self.strength = strength
        delivery = PhraseDelivery(
            recipient: recipient, language: language,
            passphrase: try body.secret(keys.passphrase, in: text, arena: arena),
            origin: origin.map { WalletOrigin(type: $0.type, data: $0.data, strength: strength.rawValue) },
            requestDigest: SHA256.digest(text))
    }
}
