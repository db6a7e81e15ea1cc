// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import EmulatedAttestation
import Primitives
import Quorum
import SecretMemory
import TextFormats

@testable import Session

/// A gateway whose enclave encrypts phrases. It can lie in the ways that the tool must notice.
struct SealingGateway: Sendable {
    enum Lie: Sendable {
        /// It invents a phrase, and signs it with its own key.
        case ownPhrase
        /// It asks members to approve its own key.
        case ownRecipient
        case noProof
        /// It answers with the phrase of another wallet, which the enclave did derive.
        case otherWallet
    }

    static let words = "employ bamboo equal shoe brisk inspire inch lesson chat glue submit meadow"

    let quorum: TrialQuorum
    let module: TrialModule
    let live: QuorumKeyPair
    /// How many members must approve.
    var threshold = 0
    var lie: Lie?

    init(_ quorum: TrialQuorum, threshold: Int = 0, lie: Lie? = nil) throws {
        self.quorum = quorum
        module = try TrialModule()
        live = try TrialQuorum.pair("live")
        self.threshold = threshold
        self.lie = lie
    }

    /// A document of the enclave, which holds the quorum key.
    func document(nonce: [UInt8]? = nil) throws -> [UInt8] {
        let hash = quorum.genesis.manifest.hash
        try module.commit(to: hash, key: quorum.ephemeral.publicKey, live: live.publicKey)
        return try module.module.attest(userData: hash, nonce: nonce, publicKey: live.publicKey.bytes)
    }

    @Sendable func answer(_ request: StubGateway.Request) -> [UInt8]? {
        switch request.path {
        case "/generate-seed": (try? seal(request.body)) ?? StubGateway.json(500, "{}")
        case "/enclave/generate-attestation":
            (try? document(nonce: TrialModule.nonce(in: request))).map {
                StubGateway.json(200, TrialModule.answer($0))
            }
        case "/enclave/manifest":
            StubGateway.json(
                200,
                JSONValue.fields([
                    "manifest_envelope": quorum.envelope.json, "manifest_hash": .list(of: quorum.genesis.manifest.hash),
                ]).line)
        default: StubGateway.notFound
        }
    }

    func seal(_ text: String) throws -> [UInt8] {
        let request = try SealedSeedRequest(Array(text.utf8))
        guard request.approvals.count >= threshold else { return try refuse(request) }
        let answer = try answer(to: request, text)
        return StubGateway.json(200, answer)
    }

    /// The encrypted answer in JSON.
    func answer(to request: SealedSeedRequest, _ text: String) throws -> String {
        let data = lie == .otherWallet ? "other" : request.seed.origin?.data
        let clear = JSONValue.fields([
            "seed_phrase": .string(Self.words), "entropy": .string("48e241306331c4ea9c940326cc7f6044"),
            "strength": .number(128), "word_count": .number(12),
            "seed_type": request.seed.origin.map { .string($0.type) },
            "seed_data": data.map { .string($0) }, "deterministic": .bool(request.seed.origin != nil),
        ]).compact()
        let envelope = try Envelope.seal(
            clear.span, to: QuorumPublicKey(request.recipient), entropy: EntropySource(), memory: .guarded)
        let key = lie == .ownPhrase ? try TrialQuorum.pair("gateway") : live
        let message = AnswerProof.message(requestDigest: SHA256.digest(Array(text.utf8)), envelope: envelope)
        let proof = lie == .noProof ? nil : JSONValue.string(Hex.encode(try key.sign(message)))
        return JSONValue.fields(["sealed_phrase": .string(Hex.encode(envelope)), "proof": proof]).line
    }

    private func refuse(_ request: SealedSeedRequest) throws -> [UInt8] {
        let recipient = lie == .ownRecipient ? try TrialQuorum.pair("gateway").publicKey.bytes : request.recipient
        let body = JSONValue.fields([
            "error": .string("Members must approve."), "code": .number(403), "reason": .string("approval_required"),
            "request_id": .string("r"),
            "operation": .fields([
                "kind": .string("export"), "quorum_key_fingerprint": .string(quorum.fingerprint),
                "seed_type": .string(request.seed.origin?.type ?? ""),
                "seed_data": .string(request.seed.origin?.data ?? ""),
                "strength": .number(128), "recipient": .string(Hex.encode(recipient)),
            ]),
            "approvals_needed": .number(threshold),
            "valid_until_ms": .integer(JSONInteger(TrialModule.moment.milliseconds + 3_600_000)),
        ])
        return StubGateway.json(403, body.line)
    }
}
