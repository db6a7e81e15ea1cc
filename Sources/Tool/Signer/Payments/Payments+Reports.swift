// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import TextFormats

// What the signer tells about payments. It reads the journal, and never needs an engine.

extension Payments {
    /// - Parameter name: an id, or the hash of a transaction.
    func report(on name: String) async throws -> PaymentReport {
        await withConfirmations(try await journal.read { try $0.report(on: name, caller: accounts.caller) })
    }

    func report(withID id: PaymentID) async throws -> PaymentReport? {
        try await journal.read { try $0.report(withID: id, caller: accounts.caller) }
    }

    /// No one watches a final payment, so the journal's last block can be old.
    func withConfirmations(_ report: PaymentReport) async -> PaymentReport {
        guard report.receipt != nil, report.payment.isFinal,
            (try? await nodes.chainID().description) == report.account.chainID,
            let head = try? await nodes.withFailover({ node throws(SignerError) in try await node.head() })
        else { return report }
        var report = report
        report.head = max(report.head, head)
        return report
    }

    /// What the node says about the mined bump of a payment, if it has nothing on the hash that the client knows. A
    /// cancellation is never passed off as its payment.
    ///
    /// - Parameter method: one that takes the hash of a transaction.
    func lookUp(_ hash: [UInt8], by method: String) async throws -> JSONNode? {
        let entry: JournalEntry<UnreadChain>? = try? await journal.read { try $0.entry(withTransaction: hash) }
        guard let attempts = entry?.payment.attempts, let asked = attempts.first(where: { $0.id == hash }) else {
            return nil
        }
        for attempt in attempts.reversed() where attempt.isCancellation == asked.isCancellation {
            guard let other = attempt.id, other != hash, attempt.status.receipt == nil || attempt.receipt != nil else {
                continue
            }
            let found = try await nodes.withFailover { node throws(SignerError) in
                try await node.call(method, .list([.data(other)]))
            }
            if let found { return found }
        }
        return nil
    }
}

extension PaymentReport {
    /// nil if the order repeats this payment.
    func conflict(with order: PaymentOrder, on chainID: Amount) -> SignerError? {
        let isSame = isFrom(order.account.address, on: chainID) && payment.effect == order.order.effect
        return isSame ? nil : conflict
    }

    func isFrom(_ address: EthereumAddress, on chainID: Amount) -> Bool {
        account.chainID == chainID.description && account.address == address.bytes
    }

    fileprivate var conflict: SignerError { .conflict(with: payment, of: "\(sender) on chain \(account.chainID)") }
}

extension Records {
    func report(withID id: PaymentID, caller: String?) throws -> PaymentReport? {
        try entry(withID: id).map { try report(on: $0, caller: caller) }
    }

    /// The error for an id that the journal has.
    func conflict(with id: PaymentID) throws -> SignerError {
        try report(withID: id, caller: nil)?.conflict ?? .tooLate
    }

    /// The payment that an order without an id repeats with its nonce, if that has ended.
    func finalPayment(
        repeatedBy order: Order<EVMFamily>, _ account: AccountRow, _ ledger: NonceLedger
    ) throws -> Payment<EVMFamily>? {
        guard let nonce = order.transfer.nonce, nonce < ledger.finalCount,
            let payment = (try entry(finalIn: nonce, of: account.number) as JournalEntry<EVMFamily>?)?.payment
        else { return nil }
        return payment.effect == order.effect && payment.state.name == .mined ? payment : nil
    }
}
