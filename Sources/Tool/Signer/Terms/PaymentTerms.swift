// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import Rules
import TextFormats

/// Reads payments in people's terms, such as `{"to":"Northwind","amount":"25 USDC"}`.
struct PaymentTerms: Sendable {
    /// A payment as a client has written it, before its name and its symbol are resolved.
    struct Written: Sendable {
        let id: PaymentID
        let note: String?
        let to: JSONNode
        let amount: JSONNode

        init(_ object: JSONBody) throws {
            id = try PaymentID(object.required("id"))
            note = try object["note"].map { try PaymentOrder.note($0) }
            to = try object.required("to")
            amount = try object.required("amount")
        }

        /// Whether it repeats a payment in the words that this had, whatever the rules make of them today.
        func repeats(_ report: PaymentReport, from account: Accounts.Account, on chainID: Amount) -> Bool {
            let summary = report.payment.summary
            guard report.isFrom(account.address, on: chainID), let to = try? to.string(),
                let amount = try? amount.string(),
                report.isSettled || report.payment.continues(as: account.caller)
            else { return false }
            let isSameRecipient = to == summary.name || to.lowercased() == summary.recipient?.lowercased()
            return isSameRecipient && Self.plain(amount) != nil
                && Self.plain(amount) == summary.amount.flatMap(Self.plain)
        }

        /// Without leading and trailing zeros.
        private static func plain(_ amount: String) -> String? {
            let words = amount.split(separator: " ")
            guard words.count == 2, let number = Amount(String(words[0]), decimals: 36) else { return nil }
            return "\(number) \(words[1])"
        }
    }

    private static let fields = ["id", "to", "amount", "note"]

    let payments: Payments
    let rules: VerifiedRules
    /// The name under which the signer calls the enclave.
    let caller: String?

    /// Answers `POST payments`.
    func submit(_ body: [UInt8]) async throws -> PaymentReport {
        let object = try JSONNode(body: body).object(Self.fields + ["from"])
        let (written, account) = (try Written(object), try sender(object["from"]))
        let chainID = try await payments.nodes.chainID()
        do {
            let named = try await rules.names(on: chainID, acceptsLast: true).transfer(
                to: written.to, amount: written.amount)
            return try await payments.submit(
                PaymentOrder(
                    id: written.id, note: written.note, account: account, transfer: named.transfer(on: chainID),
                    summary: named.summary))
        } catch {
            // Members may have renamed the recipient since. An error would make a paid id look unpaid.
            guard let report = try? await payments.report(withID: written.id),
                written.repeats(report, from: account, on: chainID)
            else { throw error }
            return await payments.withConfirmations(report)
        }
    }

    /// Answers `POST payments/check`, which pays nothing.
    func check(_ body: [UInt8]) async throws -> WrittenJSON {
        let object = try JSONNode(body: body).object(["from", "payments"])
        let rows = try object.required("payments").elements(atMost: PaymentList.mostRows)
        let account = try sender(object["from"])
        let (rules, chainID) = try await (self.rules.fresh(), payments.nodes.chainID())
        try payments.requireDurableJournal()
        let names = try ChainNames(rules.names, chainID: chainID)
        let check = ListCheck(terms: self, account: account, rules: rules, names: names, chainID: chainID)
        return try await check.answer(for: rows)
    }

    /// A row of a list. Read on its own, it gets the errors that `POST payments` would give.
    static func row(_ node: JSONNode) throws -> Written { try Written(JSONNode(body: node.written).object(fields)) }

    /// By default the signer's first address.
    private func sender(_ node: JSONNode?) throws -> Accounts.Account {
        try node.map { try payments.accounts.account($0) } ?? payments.accounts.first()
    }
}
