// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import Rules
import TextFormats

/// Reads payments in people's terms, such as `{"to":"Northwind","amount":"25 USDC"}`.
struct PaymentTerms: Sendable {
    /// A payment that was read.
    struct Entry: Sendable {
        let order: PaymentOrder
        let transfer: Transfer
    }

    private static let fields = ["id", "to", "amount", "note"]

    let payments: Payments
    let rules: VerifiedRules
    /// The name under which the signer calls the enclave.
    let caller: String?

    /// Reads the body of `POST payments`.
    func order(from body: [UInt8]) async throws -> PaymentOrder {
        let object = try JSONNode(body: body).object(Self.fields + ["from"])
        let account = try sender(object["from"])
        let names = try await ChainNames(rules.recent().names, chainID: payments.chainID())
        return try Self.entry(object, from: account, names).order
    }

    /// Answers `POST payments/check`, which pays nothing.
    func check(_ body: [UInt8]) async throws -> WrittenJSON {
        let object = try JSONNode(body: body).object(["from", "payments"])
        let rows = try object.required("payments").elements(atMost: PaymentList.mostRows)
        let account = try sender(object["from"])
        let (rules, chainID) = try await (self.rules.fresh(), payments.chainID())
        let names = try ChainNames(rules.names, chainID: chainID)
        var identifiers: Set<[UInt8]> = []
        let entries = rows.map { row -> Result<Entry, SignerError> in
            Result {
                // Read on its own, a row gets the errors that `POST payments` would give.
                let object = try JSONNode(body: row.written).object(Self.fields)
                let identifier = try object.required("id")
                guard identifiers.insert(try identifier.utf8()).inserted else {
                    throw identifier.refusal(.duplicateKey, "is that of an earlier payment in the list")
                }
                return try Self.entry(object, from: account, names)
            }
            .mapError { SignerError($0) }
        }
        let check = ListCheck(terms: self, account: account, rules: rules, names: names, chainID: chainID)
        return try await check.answer(for: entries)
    }

    private static func entry(_ object: JSONBody, from account: Accounts.Account, _ names: ChainNames) throws -> Entry {
        let identifier = try PaymentOrder.identifier(object.required("id"))
        let note = try object["note"].map { try PaymentOrder.note($0) }
        let transfer = try names.transfer(to: object.required("to"), amount: object.required("amount"))
        let shown = PaymentOrder.Shown(
            receiver: transfer.receiver.description, name: transfer.name, amount: transfer.asset.text(transfer.amount))
        let call = transfer.call
        let order = try PaymentOrder(
            id: identifier, note: note, account: account, to: call.to, value: call.value, data: call.data, shown: shown)
        return Entry(order: order, transfer: transfer)
    }

    /// By default the signer's first address.
    private func sender(_ node: JSONNode?) throws -> Accounts.Account {
        try node.map { try payments.accounts.account($0) } ?? payments.accounts.first()
    }
}
