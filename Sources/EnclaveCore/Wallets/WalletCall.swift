// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import Networks
import Protocol
import Quorum
import SecretMemory
import Wallets

/// A wallet call, as read from the client's JSON by the declarations in `WalletCalls`.
struct WalletCall: Sendable {
    /// What to do with the wallet.
    enum Task: Sendable {
        case create(label: String?)
        case export(to: QuorumPublicKey)
        case addresses(Network, DerivationPath, count: Int?, curve: String?)
        case account(Network, DerivationPath)
        /// The content is read later, because that can take long.
        case sign(SigningRequest)
    }

    let source: WalletSource
    /// Whether the source is that of a batch.
    let sharesSource: Bool
    let task: Task
    let approvals: BroughtApprovals
    let note: String?
    let paymentID: String?
    let flexible: JSONBody?
    let isDryRun: Bool
    /// SHA-256 of the client's JSON, which the proof covers.
    let digest: [UInt8]

    /// - Parameters:
    ///   - arena: receives the secrets; nil if the text is not in locked memory, and so must not have any.
    ///   - shared: the source of a batch, for a request that has no field of a source.
    init(
        _ call: WalletRequest.Call, _ text: Span<UInt8>, digest: [UInt8], arena: SecretArena?,
        shared: WalletSource? = nil
    ) throws {
        let body = try JSONBody(locked: text, call.declaration.request)
        if let shared, !WalletSource.isNamed(in: body) {
            source = shared
            sharesSource = true
        } else {
            source = try WalletSource(body, in: text, arena: arena, mayBeNew: call == .create)
            sharesSource = false
        }
        task = try Self.task(call, of: body)
        approvals = try BroughtApprovals(body)
        note = try body[WalletCalls.request.note]
        paymentID = try body[WalletCalls.request.paymentID]
        flexible = try body[WalletCalls.request.flexible]
        isDryRun = try body[WalletCalls.request.dryRun] ?? false
        self.digest = digest
    }

    /// Whether rules decide on it, perhaps in a dry run.
    var isJudged: Bool {
        switch task {
        case .sign, .export: true
        case .create, .addresses, .account: false
        }
    }

    private static func task(_ call: WalletRequest.Call, of body: JSONBody) throws -> Task {
        let keys = WalletCalls.request
        switch call {
        case .create:
            _ = try body[keys.nonce]
            return .create(label: try body[keys.label])
        case .export: return .export(to: try body.recipient())
        case .account:
            let path = try DerivationPath(in: body)
            let network = try Network(in: body, path: path)
            return .account(network, path ?? network.defaultPath.account)
        case .address:
            let path = try DerivationPath(in: body)
            let network = try Network(in: body, path: path)
            let curve = try body[keys.curve]
            if let curve { try network.require(curve: curve) }
            return .addresses(network, path ?? network.defaultPath, count: try body[keys.count], curve: curve)
        case .sign: return .sign(try SigningRequest(body))
        }
    }
}

/// Everything that decides which wallet a call names.
struct WalletSource: Sendable {
    /// Where its phrase comes from.
    enum Phrase: Sendable {
        case fresh
        case derived(WalletOrigin)
        case sealed(String, field: String)
        case plain(LentSecret)
        /// In an envelope to the live key.
        case imported([UInt8])
    }

    let phrase: Phrase
    let strength: SeedStrength
    let language: SeedLanguage?
    let passphrase: LentSecret?
    /// The `wallet_id` that the phrase and the passphrase must give.
    let expectedID: [UInt8]?

    var origin: WalletOrigin? {
        if case .derived(let origin) = phrase { origin } else { nil }
    }

    var isPlain: Bool {
        if case .plain = phrase { true } else { false }
    }

    var hasSecret: Bool { isPlain || passphrase != nil }
}

extension WalletSource {
    /// Whether a body has any field of a source.
    static func isNamed(in body: JSONBody) -> Bool { WalletCalls.sourceFields.names.contains(where: body.has(named:)) }

    init(_ body: JSONBody, in text: Span<UInt8>, arena: SecretArena?, mayBeNew: Bool) throws {
        let keys = WalletCalls.source
        passphrase = try body.secret(keys.passphrase, in: text, arena: arena)
        let plain = try body.secret(keys.phrase, in: text, arena: arena)
        guard body.has(keys.seedType) == body.has(keys.seedData) else {
            throw RequestError.missingField(body.has(keys.seedType) ? keys.seedData.name : keys.seedType.name)
        }
        try Self.requireOneSource(in: body, mayBeNew: mayBeNew)
        strength = try body[keys.strength] ?? .bits256
        language = try body[keys.language]
        expectedID = try body[keys.expected]
        phrase = try plain.map(Phrase.plain) ?? Self.phrase(in: body, strength: strength)
    }

    /// Also refuses a field without effect, which would let the client believe that it has another wallet.
    private static func requireOneSource(in body: JSONBody, mayBeNew: Bool) throws {
        let keys = WalletCalls.source
        let imported = WalletCalls.request.sealedPhrase
        guard let source = try body.one(of: [keys.wallet, keys.otherName, keys.seedType, keys.phrase, imported]) else {
            if mayBeNew { return }
            throw RequestError(
                .missingField, keys.wallet.name, "is required",
                hint: "send a wallet from POST /wallets, or derive one with \"seed_type\" and \"seed_data\"")
        }
        if !body.has(keys.seedType) { try body.refuse(keys.strength, beside: source) }
        if !body.has(keys.phrase), !body.has(imported) { try body.refuse(keys.language, beside: source) }
    }

    private static func phrase(in body: JSONBody, strength: SeedStrength) throws -> Phrase {
        let keys = WalletCalls.source
        if let type = try body[keys.seedType], let data = try body[keys.seedData] {
            return .derived(WalletOrigin(type: type, data: data, strength: strength.rawValue))
        }
        for field in [keys.wallet, keys.otherName] {
            if let text = try body[field] { return .sealed(text, field: field.name) }
        }
        guard let envelope = body[WalletCalls.request.sealedPhrase.name] else { return .fresh }
        return .imported(try envelope.hex())
    }
}
