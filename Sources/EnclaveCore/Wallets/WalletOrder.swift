// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
import Protocol
import Quorum
import SecretMemory
import TextFormats
import Wallets

/// A wallet call, as read from the client's JSON. The gateway's `WalletCalls` declares the same fields.
struct WalletOrder: Sendable {
    /// Where the wallet comes from.
    enum Source: Sendable {
        case fresh
        case derived(SealedSeedOrder.Origin)
        case sealed(String, field: String)
        case phrase(LentSecret)
        /// A phrase in an envelope to the live key.
        case imported([UInt8])
    }

    /// What to do with it.
    enum Task: Sendable {
        case create(label: String?)
        case export(to: QuorumPublicKey)
        case addresses(Chain, DerivationPath, count: Int?, curve: String?)
        case account(Chain, DerivationPath)
        /// The content is read later, because that can take long.
        case sign(SigningOrder.Kind, JSONNode, Chain, DerivationPath?)
    }

    let source: Source
    let strength: SeedStrength
    let language: SeedLanguage?
    let passphrase: LentSecret?
    /// The `wallet_id` that the source and the passphrase must give.
    let expectedWallet: [UInt8]?
    let task: Task
    let approvals: [SealedSeedOrder.Approval]
    /// Milliseconds since 1970, UTC; present with approvals.
    let validUntil: Int64?
    /// SHA-256 of the client's JSON, which the proof covers.
    let digest: [UInt8]

    /// What a derived wallet is made from.
    var origin: SealedSeedOrder.Origin? {
        if case .derived(let origin) = source { origin } else { nil }
    }

    /// - Parameter arena: receives the secrets; nil if the text is not in locked memory, and so must not have any.
    /// - Throws: ``WalletRefusal``, or ``EnclaveError/Reason/badBody`` for what the gateway can explain.
    init(_ call: WalletRequest.Call, _ text: Span<UInt8>, digest: [UInt8], arena: SecretArena?) throws {
        let body = try ClientBody(text, fields: Self.fields[call] ?? [])
        func secret(_ field: StaticString, _ limit: Int, _ text: Span<UInt8>) throws -> LentSecret? {
            guard body.has(field) else { return nil }
            guard let arena else { throw EnclaveError(.tooLarge) }
            return try body.secret(field, atMost: limit, in: text, arena: arena)
        }
        passphrase = try secret("passphrase", Limits.passphraseBytes, text)
        source = try Self.source(
            of: body, in: text, phrase: secret("seed_phrase", Limits.walletPhraseBytes, text), call)
        strength = try body.strength(in: text)
        language = try body.language(in: text)
        expectedWallet = try body.bytes("wallet_id", SHA256.byteCount, in: text)
        task = try Self.task(call, of: body, in: text)
        approvals = try SealedSeedOrder.approvals(of: body, in: text)
        validUntil = try body.number("valid_until_ms", in: text)
        guard approvals.isEmpty || validUntil != nil else {
            throw WalletRefusal(.missingField, "valid_until_ms", "is required")
        }
        self.digest = digest
    }

    private static let fields: [WalletRequest.Call: [String]] = {
        let shared = ["strength", "language", "seed_phrase", "passphrase"]
        let source = ["wallet", "seed_type", "seed_data", "encrypted_seed_phrase", "wallet_id"] + shared
        let approved = source + ["approvals", "valid_until_ms"]
        return [
            .create: ["label", "nonce", "sealed_phrase"] + shared, .export: ["recipient"] + approved,
            .address: ["chain", "path", "curve", "count"] + source, .account: ["chain", "path"] + source,
            .sign: ["chain", "path"] + SigningOrder.Kind.allCases.map(\.rawValue) + approved,
        ]
    }()

    private static func source(
        of body: ClientBody, in text: Span<UInt8>, phrase: LentSecret?, _ call: WalletRequest.Call
    ) throws -> Source {
        guard body.has("seed_type") == body.has("seed_data") else {
            throw WalletRefusal(.missingField, body.has("seed_type") ? "seed_data" : "seed_type", "is required")
        }
        let origin = try body.origin(in: text)
        guard
            let name = try body.one(of: [
                "wallet", "encrypted_seed_phrase", "seed_type", "seed_phrase", "sealed_phrase",
            ])
        else {
            guard call != .create else { return .fresh }
            throw WalletRefusal(
                .missingField, "wallet", "is required",
                hint: "send a wallet from POST /wallets, or derive one with \"seed_type\" and \"seed_data\"")
        }
        // A field without effect would let the client believe that it has another wallet.
        if origin == nil { _ = try body.one(of: [name, "strength"]) }
        if let phrase { return .phrase(phrase) }
        if let envelope = body.node("sealed_phrase", in: text) { return .imported(try envelope.hex()) }
        _ = try body.one(of: [name, "language"])
        if let origin { return .derived(origin) }
        return .sealed(try body.string(name, 0...Int.max, in: text) ?? "", field: name.description)
    }

    private static func task(_ call: WalletRequest.Call, of body: ClientBody, in text: Span<UInt8>) throws -> Task {
        let name = try body.string("chain", 0...Int.max, in: text)
        let path = try body.string("path", Limits.pathBytes, in: text).map { try DerivationPath($0) }
        switch call {
        case .create:
            _ = try body.string("nonce", 0...128, in: text)
            return .create(label: try body.string("label", 0...Limits.walletLabelBytes, in: text))
        case .export: return .export(to: try body.recipient(in: text))
        case .account:
            let chain = try Chain(named: name, path: path)
            return .account(chain, path ?? chain.firstPath.account)
        case .address:
            let (chain, curve) = (try Chain(named: name, path: path), try body.string("curve", 0...Int.max, in: text))
            if let curve { try chain.demand(curve: curve) }
            let count = try body.number("count", in: text).map(Int.init)
            guard Limits.addresses.contains(count ?? 1) else { throw EnclaveError(.badBody, field: "count") }
            return .addresses(chain, path ?? chain.firstPath, count: count, curve: curve)
        case .sign:
            let chain = try Chain(named: name)
            guard let field = try body.one(of: ["transaction", "message", "typed_data", "digest"]),
                let kind = SigningOrder.Kind(rawValue: field.description), let node = body.node(field, in: text)
            else {
                throw WalletRefusal(
                    .missingField, "transaction", "is required, or one of message, typed_data and digest")
            }
            return .sign(kind, node, chain, path)
        }
    }
}
