// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import Synchronization
import TextFormats

/// Answers `POST payments/recover`. `renclave payments recover` verifies the audit log, and sends its signatures here
/// in pages. A client of the signer can already confirm the journal, so this trusts it with nothing new.
struct Recovery: Sendable {
    /// The most signatures in one call, unless one nonce has more.
    static let pageSize = 1000
    private static let fields = [
        "from", "id", "note", "time_ms", "nonce", "transaction_id", "cancels", "to", "name", "amount", "token", "units",
    ]

    let payments: Payments

    func answer(_ body: [UInt8]) async throws -> WrittenJSON {
        try payments.requireDurableJournal()
        let object = try JSONNode(body: body).object(["signatures", "complete"])
        let chainID = try await payments.nodes.chainID()
        let signatures = try (object["signatures"]?.elements(atMost: 20 * Self.pageSize) ?? []).map {
            try read($0, on: chainID)
        }
        let isComplete = try object["complete"]?.truth() == true
        var (conflicts, obstacles, isUpToDate) = ([String](), [WrittenJSON](), true)
        for account in payments.accounts.all {
            let own = signatures.filter { $0.from == account.address }.map(\.signature)
            do {
                // Also without signatures, because this is what stops the account until its recovery is complete.
                conflicts += try await add(own, to: account)
                if try await payments.ask(account, { _, _, _ in .survey }) != .surveyed(isUpToDate: true) {
                    isUpToDate = false
                }
                if isComplete { _ = try await payments.confirm(account, .byAuditLog) }
            } catch let error as SignerError where error.isOf(.needsConfirmation) || error.isOf(.addressInUse) {
                guard isComplete || error.isOf(.addressInUse) else { throw error }
                obstacles.append(error.body)
            }
        }
        return .object([
            ("chain_id", .text(chainID.description)),
            ("addresses", .list(payments.accounts.all.map { .text($0.address.description) })),
            ("up_to_date", WrittenJSON(.bool(isUpToDate))), ("conflicts", .list(conflicts.map(WrittenJSON.text))),
            ("obstacles", .list(obstacles)),
        ])
    }

    /// - Returns: the ids that the journal gives to other payments.
    private func add(_ signatures: [LoggedSignature<EVMFamily>], to account: Accounts.Account) async throws -> [String]
    {
        let conflicts = Conflicts()
        _ = try await payments.ask(account) { records, row, ledger in
            let plan = try records.plan(recovering: signatures, into: row.number, finalCount: ledger.finalCount)
            conflicts.ids.withLock { $0 = plan.conflicts }
            return .recover(plan.payments, loggedSlots: Set(signatures.map(\.slot)))
        }
        return conflicts.ids.withLock { $0 }
    }

    private func read(
        _ node: JSONNode, on chainID: Amount
    ) throws -> (from: EthereumAddress, signature: LoggedSignature<EVMFamily>) {
        let fields = try node.object(Self.fields)
        let (id, note) = (try fields["id"]?.string(), try fields["note"].map(PaymentOrder.note))
        let summary = try PaymentSummary(
            recipient: fields["to"]?.string(), name: fields["name"]?.string(), amount: fields["amount"]?.string())
        var order: Order<EVMFamily>?
        if let units = try fields["units"]?.quantity() {
            let recipient = try EthereumAddress(fields.required("to"))
            let token = try fields["token"].map { try EthereumAddress($0) }
            let transfer = try EVMTransfer(chainID: chainID, paying: units, of: token, to: recipient)
            order = Order(
                id: id, note: note, transfer: transfer, effect: transfer.template.effect, summary: summary,
                continues: false)
        }
        let signature = try LoggedSignature(
            id: id, note: note, time: Moment(milliseconds: Int64(fields.required("time_ms").quantity(bits: 61).low)),
            slot: Int64(fields.required("nonce").quantity(bits: 61).low),
            transaction: fields.required("transaction_id").hex(count: 32),
            isCancellation: fields["cancels"]?.truth() == true, order: order, summary: summary)
        return (try payments.accounts.account(fields.required("from")).address, signature)
    }
}

/// Carries a result out of the runner's loop.
private final class Conflicts: Sendable {
    let ids = Mutex<[String]>([])
}
