// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import Intent
import Networks
import Primitives
package import Quorum
import TextFormats
import Wallets

/// A signature or an export, with the bytes that members approve and that name it in the audit log.
package struct WalletOperation: Sendable {
    /// What rules judge, and members see.
    package var use: WalletUse
    private let payload: [UInt8]
    /// What is signed, as the client wrote it.
    private let content: [UInt8]?
    /// Set with ``WalletUse/flexible``.
    private var fixedBytes: [UInt8]?

    /// A signature.
    package init(_ signable: any Signable, from content: JSONNode, origin: WalletOrigin?, walletID: [UInt8]?) {
        use = WalletUse(origin: origin, walletID: walletID, .sign(signable.intent))
        payload = signable.payload
        self.content = signable.contentForMembers.map { JSONValue.string($0).compact() } ?? content.written
    }

    /// An export. That of a derived phrase is named by its origin alone.
    package init(exportTo recipient: QuorumPublicKey, origin: WalletOrigin?, walletID: [UInt8]?) {
        use = WalletUse(
            origin: origin, walletID: origin == nil ? walletID : nil,
            .export(recipient: recipient.bytes, fingerprint: recipient.fingerprint))
        payload = recipient.bytes
        content = nil
    }

    /// `export`, or the field that holds what is signed.
    package var kind: String { use.intent?.kind.rawValue ?? "export" }

    /// What a member signs in the way with files.
    package func message(quorumKey: [UInt8], validUntil: Int64) -> [UInt8] {
        message(kind: kind, payload: payload, quorumKey: quorumKey, validUntil: validUntil)
    }

    private func message(kind: String, payload: [UInt8], quorumKey: [UInt8], validUntil: Int64) -> [UInt8] {
        OperationMessage.bytes(
            quorumKey: quorumKey, kind: kind, seed: use.origin.map { ($0.type, $0.data, $0.strength) } ?? ("", "", 0),
            walletID: use.walletID, chain: use.intent?.network.name ?? "", path: use.path ?? "",
            payload: payload, validUntil: UInt64(clamping: validUntil))
    }

    /// The hash in the text that approvers sign. It covers all that is not left open.
    package func fixedHash(quorumKey: [UInt8]) -> [UInt8] {
        guard let fixedBytes else { return hash(quorumKey: quorumKey) }
        return SHA256.digest(message(kind: "flexible", payload: fixedBytes, quorumKey: quorumKey, validUntil: 0))
    }

    /// Reads the field `flexible`, and refuses it where another order would change what is done.
    package mutating func leaveOrderOpen(_ terms: JSONBody, of signable: any Signable, names: Names) throws {
        guard let intent = use.intent, let fee = intent.fee?.amount, let bytes = signable.fixedBytes,
            !intent.deploys, intent.delegations.isEmpty
        else {
            throw terms.node.refusal(
                .notSupported,
                """
                is only allowed for transactions with a nonce or an expiry, and not for contract deployments or \
                changes of control
                """,
                hint: "omit the field; approvals then cover the exact transaction bytes")
        }
        let (keys, speller) = (WalletCalls.Flexible.keys, Speller(intent, names: names))
        let coin = speller.unit(of: .coin) ?? intent.network.coin
        guard let maxFee = Amount(try terms[keys.maxFee], of: coin) else {
            throw RequestError(
                .outOfRange, terms.path(keys.maxFee),
                "must be an amount such as \"0.5 \(coin.symbol)\", or an integer in the smallest unit")
        }
        guard fee <= maxFee else {
            throw RequestError(
                .outOfRange, terms.path(keys.maxFee),
                "is lower than the transaction's fee, which can be up to \(speller.text(Money(fee, .coin)))",
                hint: "lower the fee, or raise max_fee and collect new approvals")
        }
        use.flexible = (try terms[keys.identifier], maxFee)
        fixedBytes = bytes
    }

    /// Names the operation in the audit log.
    package func hash(quorumKey: [UInt8]) -> [UInt8] { SHA256.digest(message(quorumKey: quorumKey, validUntil: 0)) }

    /// The `operation` of an answer. A member's tool ignores `words`, and reads the content itself.
    package func json(quorumKey: [UInt8], names: Names = .none) -> [UInt8] {
        let words = Screen.words(of: use, names: names)
        let facts = JSONValue.fields([
            "kind": .string(kind), "quorum_key_fingerprint": .hex(quorumKey),
            "seed_type": use.origin.map { .string($0.type) }, "seed_data": use.origin.map { .string($0.data) },
            "strength": use.origin.map { .number($0.strength) }, "wallet_id": use.walletID.map(JSONValue.hex),
            "chain": use.intent.map { .string($0.network.name) }, "path": use.path.map(JSONValue.string),
            "imported": use.isImported ? .bool(true) : nil, "has_passphrase": use.hasPassphrase ? .bool(true) : nil,
            "recipient": use.intent == nil ? .hex(payload) : nil, "note": use.note.map(JSONValue.string),
            "payment_id": use.paymentID.map(JSONValue.string), "words": .array(words.map(JSONValue.string)),
        ]).compact()
        guard let content else { return facts }
        return Array(facts.dropLast()) + Array(",\"\(kind)\":".utf8) + content + [UInt8(ascii: "}")]
    }
}

extension WalletOperation {
    /// Reads the `operation` of an answer, or a request that has `wallet_id` in place of a sealed wallet. Other fields
    /// are ignored.
    package init(_ node: JSONNode) throws {
        let object = try node.object()
        let origin = try object["seed_type"].map { type in
            WalletOrigin(
                type: try type.string(), data: try object.required("seed_data").string(),
                strength: UInt16(try object["strength"]?.number(in: 128...256) ?? 256))
        }
        if origin == nil {
            _ = try object.required(
                "wallet_id",
                hint: "specify wallet_id for a sealed wallet, or seed_type and seed_data for a derived wallet")
        }
        let walletID = try object["wallet_id"]?.hex(count: SHA256.byteCount)
        let contents = SigningKind.allCases.map(\.rawValue) + ["recipient"]
        guard contents.count(where: { object[$0] != nil }) == 1 else {
            throw node.refusal(
                .missingField,
                "must contain exactly one of transaction, message, typed_data, digest, authorization or recipient")
        }
        if let recipient = object["recipient"] {
            guard let key = try? QuorumPublicKey(recipient.hex(count: QuorumPublicKey.byteCount)) else {
                throw recipient.refusal(.badEncoding, "is not a valid public key")
            }
            self.init(exportTo: key, origin: origin, walletID: walletID)
        } else {
            var request = try SigningRequest(object)
            request.foreignInputs = .unmarked
            self.init(try request.read(), from: request.content, origin: origin, walletID: walletID)
            use.note = try object[WalletCalls.request.note]
            use.paymentID = try object[WalletCalls.request.paymentID]
        }
        use.isImported = try object["imported"].map(Truth().read) ?? false
        use.hasPassphrase = try object["has_passphrase"].map(Truth().read) ?? false
    }
}

extension Amount {
    /// Reads a number with the coin's symbol, or digits in its smallest unit.
    fileprivate init?(_ text: String, of coin: Coin) {
        let symbol = " \(coin.symbol)"
        let hasSymbol = text.hasSuffix(symbol)
        self.init(hasSymbol ? String(text.dropLast(symbol.count)) : text, decimals: hasSymbol ? coin.decimals : 0)
    }
}
