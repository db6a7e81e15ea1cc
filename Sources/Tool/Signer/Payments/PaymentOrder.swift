// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import TextFormats

/// An order as a client has sent it, with the account that pays.
struct PaymentOrder: Sendable {
    /// The fields of a transaction that are for the signer.
    static let ownFields = ["payment_id", "note"]
    private static let mostNoteBytes = 256

    let id: PaymentID?
    let account: Accounts.Account
    let order: Order<EVMFamily>

    /// For `POST payments`.
    init(id: PaymentID, note: String?, account: Accounts.Account, transfer: EVMTransfer, summary: PaymentSummary) {
        self.id = id
        self.account = account
        order = Order(
            id: id.text, note: note, transfer: transfer, effect: transfer.template.effect, summary: summary,
            continues: true)
    }

    /// For `eth_sendTransaction`.
    ///
    /// - Parameter key: the header `Idempotency-Key`.
    init(_ given: TransactionFields, key: String?, among accounts: Accounts, on chain: ChainIdentity) async throws {
        let named = try given["payment_id"].map { try PaymentID($0) }
        let keyed = try key.map { try PaymentID(WrittenJSON.text($0).node(named: "Idempotency-Key")) }
        if let named, let keyed, named.text != keyed.text {
            throw RequestError(
                .unknownField, "transaction.payment_id", "contradicts the header Idempotency-Key",
                hint: "send only one of them")
        }
        id = named ?? keyed
        account = try accounts.account(given.required("from"))
        let note = try given["note"].map(Self.note)
        let transfer = try EVMTransfer(await chain.completing(given.without(Self.ownFields)))
        guard (transfer.template.type == 3) == (transfer.sidecar != nil) else {
            throw RequestError(.missingField, "transaction.blobs", "and blobVersionedHashes must be sent together")
        }
        order = Order(
            id: id?.text, note: note, transfer: transfer, effect: transfer.template.effect,
            summary: transfer.template.summary, continues: false)
    }

    static func note(_ node: JSONNode) throws -> String {
        let text = try node.string()
        guard text.utf8.count <= mostNoteBytes else {
            throw node.refusal(.outOfRange, "must have at most \(mostNoteBytes) bytes")
        }
        return text
    }
}
