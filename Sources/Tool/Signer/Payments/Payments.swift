// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import LocalServer
import Logging
import Session
import TextFormats

/// Sends payments so that each is mined at most once, whatever fails. `docs/guides/payments.md` has the promise. It
/// rests on three rules:
///
/// - A transaction is in the journal before its signature is asked for, and with its signature before it is sent.
/// - All transactions of a payment that can still be mined have one nonce (``Payments/nonce(for:after:of:count:)``).
/// - Whatever asks, stores or sends for an account does so in that account's turn.
struct Payments: Sendable {
    private static let patienceGlance = Duration.milliseconds(250)

    let accounts: Accounts
    let chain: ChainIdentity
    let node: Node
    let journal: Journal
    let waiter: ApprovalWaiter
    let monitor: PaymentMonitor
    let options: SendingOptions
    /// nil if the approvals of `eth_sendTransaction` cover the exact bytes.
    let maxFee: FeeCap?
    /// How long a call waits for the transaction that has taken its last nonce.
    let patience: Duration
    let answering = AnswersUnderway()
    let activity = Activity()

    var logger: Logger { monitor.logger }

    /// `eth_sendTransaction`. While it waits, it holds neither the account's turn nor a nonce.
    ///
    /// - Returns: the transaction's hash.
    func send(_ order: PaymentOrder, for client: SignerRequest.Client) async throws -> [UInt8] {
        var asking = Asking(client: client)
        return try await waiter.outcome(for: client) {
            let end = ContinuousClock.now + patience
            while true {
                do {
                    return try await attempt(order, &asking)
                } catch let error as SignerError where error.isOf(.noncePending) && .now < end {
                    guard await waiter.pause(until: .now + Self.patienceGlance, for: client) else { throw error }
                }
            }
        }
    }

    /// `POST payments`. If this returns, the payment is signed, has ended, or goes on by itself.
    func submit(_ order: PaymentOrder) async throws -> PaymentReport {
        guard let identifier = order.identifier else { throw SignerError(.failed, .internal, "It needs an id.") }
        let earlier = try await self.earlier([order])[0].get()
        let goesOn = earlier?.goesOn(with: order.account.caller) == true
        if goesOn { try? await claim(order.account) }
        if goesOn || earlier?.state == .cancelled { return try await report(on: identifier) }
        do {
            var asking = Asking(client: nil)
            _ = try await attempt(order, &asking)
        } catch {
            let noted = try await self.earlier([order])[0].get()
            guard noted?.goesOn(with: order.account.caller) == true || noted?.isSigned == true else { throw error }
            activity.noteWaiting()
        }
        return try await report(on: identifier)
    }

    /// - Parameter name: an id, or the hash of a transaction.
    func report(on name: String) async throws -> PaymentReport {
        var report = try await journal.read { try $0.report(on: name, caller: accounts.caller) }
        // No one watches a settled payment, so the journal's last block can be old.
        if report.held?.stage == .settled, report.sender.isCurrent,
            (try? await chainID().description) == report.sender.chainID, let head = try? await node.head()
        {
            report.head = max(report.head, head)
        }
        return report
    }

    /// For each order, the payment that has its id.
    func earlier(_ orders: [PaymentOrder]) async throws -> [Result<Payment?, SignerError>] {
        try requireDurableJournal()
        let chain = try await chainID()
        return try await journal.read { records in
            try orders.map { order in
                guard let payment = try order.identifier.flatMap(records.payment(named:)) else { return .success(nil) }
                let sender: Sender = try records.numbered(payment.sender)
                let isSame =
                    sender.chainID == chain.description && sender.address == order.account.address
                    && payment.effect == order.effect
                return isSame ? .success(payment) : .failure(.conflict(with: payment, of: sender))
            }
        }
    }

    /// Throws what a new id would be refused with.
    func requireNewIDs(from account: Accounts.Account) async throws {
        try requireDurableJournal()
        try await claim(account)
        let count = try await node.count(of: account.address, at: "pending")
        let sender = try await account.turns.take { try await checkedSender(account, count: count) }
        try requireNoLack(sender)
        try requireNoDoubt(sender)
    }

    /// What the node says about the mined bump of a payment, if it has nothing on the hash that the client knows. A
    /// cancellation is never passed off as its payment.
    ///
    /// - Parameter method: one that takes the hash of a transaction.
    func lookUp(_ hash: [UInt8], by method: String) async throws -> JSONNode? {
        let others = try? await journal.read { records -> [[UInt8]] in
            guard let asked = try records.transaction(hash), let held = try records.held(asked.nonce, of: asked.sender)
            else { return [] }
            let equal = try records.transactions(at: held).reversed().filter {
                $0.payment == asked.payment && $0.cancels == asked.cancels && $0.hash != hash
            }
            return equal.map(\.hash).filter { held.receipt == nil || held.receipt?.hash == $0 }
        }
        for other in others ?? [] {
            if let found = try await node.call(method, .list([.data(other)])) { return found }
        }
        return nil
    }

    func claim(_ account: Accounts.Account) async throws(SignerError) {
        try journal.claim(account.address, on: await chainID().description)
    }

    func chainID() async throws(SignerError) -> Amount {
        guard let number = try await chain.number() else { throw SignerError(.failed, .internal, "There is no node.") }
        return number
    }

    private func requireDurableJournal() throws(SignerError) {
        guard !journal.isDurable else { return }
        throw SignerError(
            .journalRequired, "The signer has no journal on a disk, so it cannot keep the promise of an id.",
            hint: "start it with --state and a folder that it can write")
    }
}

extension SignerError {
    static func conflict(with payment: Payment, of sender: Sender) -> SignerError {
        let what = payment.amount.map { "\($0) " } ?? ""
        return SignerError(
            .idConflict,
            "The id \((payment.identifier ?? "").quoted) belongs to another payment: \(what)from \(sender.address) to "
                + "\(payment.receiver ?? "a new contract") on chain \(sender.chainID), which is "
                + "\(payment.state.rawValue).",
            hint: "a repeat needs the same sender, receiver, value and data; give a new payment a new id")
    }
}
