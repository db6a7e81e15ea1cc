// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Networks
import Protocol
import SecretMemory
import Wallets

/// Everything that decides which wallet a call names.
struct WalletSource: Sendable {
    /// Where its phrase or its key comes from.
    enum Kind: Sendable {
        case fresh
        case derived(WalletOrigin)
        case sealed(String, field: String)
        case plain(LentSecret)
        /// In an envelope to the live key.
        case importedPhrase([UInt8])
        case importedKey([UInt8])
    }

    let kind: Kind
    let strength: SeedStrength
    let language: SeedLanguage?
    let passphrase: LentSecret?
    /// The `wallet_id` that the phrase and the passphrase must give.
    let expectedID: [UInt8]?

    var origin: WalletOrigin? {
        if case .derived(let origin) = kind { origin } else { nil }
    }

    var isPlain: Bool {
        if case .plain = kind { true } else { false }
    }

    /// An empty passphrase is the same as none.
    var hasPassphrase: Bool { passphrase?.withBytes { !$0.isEmpty } ?? false }

    var hasSecret: Bool { isPlain || passphrase != nil }

    /// The one network of a sealed key; nil for any other wallet. Opening the key proves it.
    var networkOfKey: Network? {
        if case .sealed(let text, _) = kind { WalletSeal.network(ofKey: text) } else { nil }
    }
}

extension WalletSource {
    /// Whether a body has any field of a source.
    static func isNamed(in body: JSONBody) -> Bool { WalletCalls.sourceFields.names.contains(where: body.has(named:)) }

    /// - Parameter names: those of the rules in force.
    init(_ body: JSONBody, in text: Span<UInt8>, arena: SecretArena?, names: Names, mayBeNew: Bool) throws {
        let keys = WalletCalls.source
        passphrase = try body.secret(keys.passphrase, in: text, arena: arena)
        let plain = try body.secret(keys.phrase, in: text, arena: arena)
        guard body.has(keys.seedType) == body.has(keys.seedData) else {
            throw RequestError.missingField(body.has(keys.seedType) ? keys.seedData.name : keys.seedType.name)
        }
        try Self.requireOneSource(in: body, mayBeNew: mayBeNew)
        language = try body[keys.language]
        let stated = try body[keys.expected]
        switch try body[keys.name].map({ try names.requireWallet(named: $0, in: body.path(keys.name)) })?.source {
        case .sealed(let text, let identifier):
            guard stated == nil || stated == identifier else { throw Self.otherWallet }
            kind = .sealed(text, field: keys.name.name)
            strength = .bits256
            expectedID = identifier
        case .derived(let origin):
            guard let bits = SeedStrength(rawValue: origin.strength) else { throw EnclaveError(.internalFailure) }
            kind = .derived(origin)
            strength = bits
            expectedID = stated
        case nil:
            strength = try body[keys.strength] ?? .bits256
            kind = try plain.map(Kind.plain) ?? Self.kind(in: body, strength: strength)
            expectedID = stated
        }
        guard networkOfKey == nil || passphrase == nil else { throw RequestError.notForKey(keys.passphrase.name) }
    }

    /// Reads `to_wallet`. It has no passphrase, so that the audit log tells all that finds the wallet again.
    init(recipient body: JSONBody, names: Names) throws {
        let keys = WalletCalls.ToWallet.keys
        guard body.has(keys.name) || body.has(keys.seedType), body.has(keys.seedType) == body.has(keys.seedData) else {
            throw body.node.refusal(.missingField, "must contain either wallet_name, or both seed_type and seed_data")
        }
        try self.init(body, in: Span(), arena: nil, names: names, mayBeNew: false)
    }

    private static let otherWallet = RequestError(
        .badWallet, "wallet_id", "doesn't match the ID of the wallet with this name",
        hint: "the rules now assign this name to a different wallet; check with renclave wallet list")

    /// Also refuses a field without effect, which would let the client believe that it has another wallet.
    private static func requireOneSource(in body: JSONBody, mayBeNew: Bool) throws {
        let keys = WalletCalls.source
        let (imported, importedKey) = (WalletCalls.request.sealedPhrase, WalletCalls.request.sealedKey)
        let sources: [any DeclaredField] = [
            keys.wallet, keys.otherName, keys.name, keys.seedType, keys.phrase, imported, importedKey,
        ]
        guard let source = try body.one(of: sources) else {
            if mayBeNew { return }
            throw RequestError(
                .missingField, keys.wallet.name, "is required",
                hint: "send a wallet from POST /wallets, or derive one with \"seed_type\" and \"seed_data\"")
        }
        if !body.has(keys.seedType) { try body.refuse(keys.strength, beside: source) }
        if !body.has(keys.phrase), !body.has(imported) { try body.refuse(keys.language, beside: source) }
        if body.has(keys.name) || body.has(importedKey) { try body.refuse(keys.passphrase, beside: source) }
    }

    private static func kind(in body: JSONBody, strength: SeedStrength) throws -> Kind {
        let keys = WalletCalls.source
        if let type = try body[keys.seedType], let data = try body[keys.seedData] {
            return .derived(WalletOrigin(type: type, data: data, strength: strength.rawValue))
        }
        for field in [keys.wallet, keys.otherName] {
            if let text = try body[field] { return .sealed(text, field: field.name) }
        }
        if let envelope = body[WalletCalls.request.sealedPhrase.name] { return .importedPhrase(try envelope.hex()) }
        if let envelope = body[WalletCalls.request.sealedKey.name] { return .importedKey(try envelope.hex()) }
        return .fresh
    }
}

extension Names {
    fileprivate func requireWallet(named name: String, in field: String) throws(RequestError) -> KnownWallet {
        guard let wallet = wallet(named: name) else {
            throw RequestError(
                .badWallet, field, "doesn't match any wallet name in the active rules",
                hint: "run renclave wallet list to see the names")
        }
        return wallet
    }
}

extension RequestError {
    /// Refuses a field that only a wallet with a phrase can have.
    static func notForKey(_ field: String) -> Self {
        Self(
            .notSupported, field, "does not apply to an imported key, which has only one address", hint: "leave it out")
    }
}
