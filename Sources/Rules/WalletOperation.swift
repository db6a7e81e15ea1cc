// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
import Protocol
package import Quorum
import TextFormats
package import Wallets

/// A signature or an export: what rules decide on, members approve, and the account names.
package struct WalletOperation: Sendable {
    /// What is done with the wallet.
    package enum Action: Sendable {
        /// With the JSON that it was read from.
        case sign(SigningOrder, JSONNode)
        case export(to: QuorumPublicKey)
    }

    /// What a derived wallet is made from.
    package typealias Seed = (type: String, data: String, strength: UInt16)

    /// nil for a sealed wallet.
    package let seed: Seed?
    /// nil for the export of a derived phrase, which does not depend on a passphrase.
    package let walletID: [UInt8]?
    package let action: Action

    package init(seed: Seed?, walletID: [UInt8]?, _ action: Action) {
        self.seed = seed
        self.action = action
        self.walletID = if case .export = action, seed != nil { nil } else { walletID }
    }

    /// Reads the `operation` of an answer, or a request that has `wallet_id` in place of a sealed wallet. Other fields
    /// are ignored.
    package init(_ node: JSONNode) throws {
        let object = try node.object()
        let seed: Seed? = try object["seed_type"].map { type in
            try (
                type.string(), object.required("seed_data").string(),
                UInt16(object["strength"]?.number(in: 128...256) ?? 256)
            )
        }
        let wallet =
            try seed == nil
            ? object.required(
                "wallet_id", hint: "name a sealed wallet by its id, or a derived one by seed_type and seed_data")
            : object["wallet_id"]
        let kinds = SigningOrder.Kind.allCases.filter { object[$0.rawValue] != nil }
        guard kinds.count == (object["recipient"] == nil ? 1 : 0) else {
            throw node.refusal(
                .missingField, "must have exactly one of transaction, message, typed_data, digest and recipient")
        }
        let action: Action =
            try kinds.first.map { kind in
                let (content, chain) = (try object.required(kind.rawValue), try Chain(named: object["chain"]?.string()))
                return .sign(
                    try SigningOrder(
                        kind, content, on: chain, path: object["path"].map { try DerivationPath($0.string()) }), content
                )
            } ?? .export(to: object.required("recipient").publicKey())
        self.init(seed: seed, walletID: try wallet?.hex(count: SHA256.byteCount), action)
    }

    package var order: SigningOrder? {
        if case .sign(let order, _) = action { order } else { nil }
    }

    package var recipient: QuorumPublicKey? {
        if case .export(let recipient) = action { recipient } else { nil }
    }

    package var kind: String { order?.kind.rawValue ?? "export" }

    /// A PSBT has none, because each input has its own.
    private var path: String? {
        if case .bitcoin = order?.content { nil } else { order?.path.description }
    }

    /// What a member signs.
    package func message(quorumKey: [UInt8], validUntil: Int64) -> [UInt8] {
        OperationMessage.bytes(
            quorumKey: quorumKey, kind: kind, seed: seed ?? ("", "", 0), walletID: walletID,
            chain: order?.chain.rawValue ?? "",
            path: path ?? "", payload: order?.payload ?? recipient?.bytes ?? [],
            validUntil: UInt64(clamping: validUntil))
    }

    /// Names the operation in the account.
    package func hash(quorumKey: [UInt8]) -> [UInt8] { SHA256.digest(message(quorumKey: quorumKey, validUntil: 0)) }

    /// What a member must know before they approve.
    package var words: [Statement] {
        var words: [Statement] = [
            ("Operation", order == nil ? "Give a wallet's seed phrase to the recipient" : "Sign a \(kind)")
        ]
        if let seed {
            words += [
                ("Seed type", seed.type.shown), ("Seed data", seed.data.shown), ("Strength", "\(seed.strength) bits"),
            ]
        }
        if let walletID { words.append(("Wallet id", Hex.encode(walletID))) }
        return words + (order?.words ?? [("Recipient", Hex.encode(recipient?.fingerprint ?? []))])
    }

    /// The `operation` of an answer. A member's tool ignores `words`, and decodes the content itself.
    package func json(quorumKey: [UInt8]) -> [UInt8] {
        let facts = JSONValue.fields([
            "kind": .string(kind), "quorum_key_fingerprint": .hex(quorumKey),
            "seed_type": seed.map { .string($0.type) },
            "seed_data": seed.map { .string($0.data) }, "strength": seed.map { .number($0.strength) },
            "wallet_id": walletID.map(JSONValue.hex), "chain": order.map { .string($0.chain.rawValue) },
            "path": path.map(JSONValue.string), "recipient": recipient.map { .hex($0.bytes) },
            "words": .array(
                words.prefix(256).map { .string(String("\($0.label): \($0.text)".unicodeScalars.prefix(512))) }),
        ]).compact()
        guard case .sign(_, let content) = action else { return facts }
        return Array(facts.dropLast()) + Array(",\"\(kind)\":".utf8) + content.written + [UInt8(ascii: "}")]
    }
}

extension JSONNode {
    func publicKey() throws -> QuorumPublicKey {
        let bytes = try hex(count: QuorumPublicKey.byteCount)
        guard let key = try? QuorumPublicKey(bytes) else { throw refusal(.badEncoding, "is not a public key") }
        return key
    }
}

extension String {
    /// In quotation marks, with everything but ASCII escaped, so that different texts look different.
    var shown: String { "\"\(unicodeScalars.map { $0.escaped(asASCII: true) }.joined())\"" }
}
