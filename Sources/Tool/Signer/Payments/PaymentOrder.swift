// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import Networks
import Primitives
import TextFormats

/// What a client asks the signer to pay.
struct PaymentOrder: Sendable {
    /// The payment in a person's terms.
    struct Shown: Sendable {
        let receiver: String
        let name: String?
        let amount: String
    }

    /// The fields of a transaction that are for the signer.
    static let ownFields = ["payment_id", "note"]
    private static let identifierBytes = 1...128
    private static let mostNoteBytes = 256

    let identifier: String?
    let note: String?
    let account: Accounts.Account
    /// Without the id and the note.
    let fields: TransactionFields
    /// Set for `POST payments`.
    let shown: Shown?
    /// The fields, with zeros for all that the signer fills in.
    let draft: EthereumTransaction
    /// The nonce, if the client has chosen it.
    let namedNonce: Int64?

    /// Whether the signer asks again by itself while the payment waits.
    var goesOn: Bool { shown != nil }

    /// The same for two orders that pay the same, whatever their nonces and prices are.
    var effect: [UInt8] { draft.effect }

    private init(
        identifier: String?, note: String?, account: Accounts.Account, fields: TransactionFields, shown: Shown?
    ) throws {
        self.identifier = identifier
        self.note = note
        self.account = account
        self.fields = fields
        self.shown = shown
        draft = try fields.draft()
        namedNonce = try fields["nonce"].map { Int64(try $0.quantity(bits: 61).low) }
    }

    /// For `POST payments`.
    init(
        id: String, note: String?, account: Accounts.Account, to: EthereumAddress, value: Amount, data: [UInt8],
        shown: Shown
    ) throws {
        let fields = try TransactionFields([
            ("to", .text(to.description)), ("value", .quantity(value)), ("data", .data(data)),
        ])
        try self.init(identifier: id, note: note, account: account, fields: fields, shown: shown)
    }

    /// For `eth_sendTransaction`.
    ///
    /// - Parameter key: the header `Idempotency-Key`.
    init(_ given: TransactionFields, key: String?, among accounts: Accounts) throws {
        let named = try given["payment_id"].map(Self.identifier)
        let keyed = try key.map { try Self.identifier(WrittenJSON.text($0).node(named: "Idempotency-Key")) }
        if let named, let keyed, !named.utf8.elementsEqual(keyed.utf8) {
            throw RequestError(
                .unknownField, "transaction.payment_id", "contradicts the header Idempotency-Key",
                hint: "send only one of them")
        }
        try self.init(
            identifier: named ?? keyed, note: given["note"].map(Self.note),
            account: accounts.account(given.required("from")), fields: given.without(Self.ownFields), shown: nil)
        guard try (draft.type == 3) == (fields.sidecar() != nil) else {
            throw RequestError(.missingField, "transaction.blobs", "and blobVersionedHashes must be sent together")
        }
    }

    /// For a payment that goes on by itself; nil if it does not.
    init?(resuming payment: Payment, from account: Accounts.Account) throws {
        guard payment.goesOn, let fields = payment.fields, let receiver = payment.receiver, let amount = payment.amount
        else { return nil }
        try self.init(
            identifier: payment.identifier, note: payment.note, account: account,
            fields: TransactionFields(JSONNode(parsing: fields, name: "transaction")),
            shown: Shown(receiver: receiver, name: payment.name, amount: amount))
    }

    static func identifier(_ node: JSONNode) throws -> String {
        let text = try node.string()
        let hasControls = text.unicodeScalars.contains { $0.properties.generalCategory == .control }
        guard identifierBytes.contains(text.utf8.count), !hasControls else {
            throw node.refusal(
                .outOfRange, "must have 1 to \(identifierBytes.upperBound) bytes, and no control characters")
        }
        return text
    }

    static func note(_ node: JSONNode) throws -> String {
        let text = try node.string()
        guard text.utf8.count <= mostNoteBytes else {
            throw node.refusal(.outOfRange, "must have at most \(mostNoteBytes) bytes")
        }
        return text
    }
}

extension EthereumTransaction {
    /// A hash of the receiver, the value and the data, and of blobs and authorizations.
    var effect: [UInt8] {
        var parts = [to?.bytes ?? [], value.bytes, data]
        switch extra {
        case .none: break
        case .blobs(_, let hashes): parts.append([3] + hashes.joined())
        case .authorizations(let list): parts.append([4] + WrittenJSON.list(list.map(\.object)).bytes)
        }
        return SHA256.digest(parts.reduce(into: []) { $0.append(rlp: $1) })
    }

    /// Whether it does nothing but use up a nonce of this address.
    func cancels(for sender: EthereumAddress) -> Bool {
        to == sender && value == .zero && data.isEmpty && extra == .none
    }

    /// Who gets what, for lists. The signer reads the rules' symbols only for `POST payments`.
    var withoutNames: (receiver: String?, amount: String?) {
        let isTransfer =
            data.count == 68 && data.starts(with: Transfer.transferSelector + [UInt8](repeating: 0, count: 12))
        if isTransfer, value == .zero, let to, let receiver = try? EthereumAddress(Array(data[16..<36])) {
            return (receiver.description, "\(Amount(bytes: Array(data[36...]))) units of \(to)")
        }
        let coins = "\(value.text(decimals: Accounts.network.coin.decimals)) coins"
        return (to?.description, value == .zero ? nil : coins)
    }

    /// The most that its gas can cost, without blobs.
    var highestFee: Amount { gas * price }
}
