// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent
import Logging
import TextFormats

// Which nonce a payment gets, and whether the journal still fits the chain. All of it runs in the account's turn.

extension Payments {
    /// A refusal proves nothing: the gateway may have the signature, and can send it at any time. So a payment moves to
    /// another nonce only when its last one can no longer carry it.
    ///
    /// - Parameters:
    ///   - earlier: the same payment, which was asked for and is not signed.
    ///   - count: the node's, with its pool.
    func nonce(for order: PaymentOrder, after earlier: Payment?, of sender: Sender, count: Int64) async throws -> Int64
    {
        let (free, last) = try await journal.read { records in
            (
                try records.firstFreeNonce(of: sender, from: max(sender.nextNonce, count)),
                try earlier.flatMap { try records.held($0.nonce, of: $0.sender) }
            )
        }
        guard let earlier else { return order.namedNonce ?? free }
        guard earlier.sender == sender.number else { throw Self.mayBeMade(earlier) }
        if order.namedNonce == earlier.nonce { return earlier.nonce }

        guard let last else {
            let isUsedByUnknown = max(count, sender.minedCount) > earlier.nonce
            guard !isUsedByUnknown else { throw Self.mayBeMade(earlier) }
            guard order.namedNonce == nil else { throw Self.mustWait(earlier, for: "is not used yet") }
            return earlier.nonce
        }
        // Another payment has that nonce. A block can be undone, so an id needs a final one.
        guard order.identifier == nil ? last.stage != .pending : last.isFinal else {
            throw Self.mustWait(earlier, for: "belongs to another payment that is not final yet")
        }
        guard last.receipt != nil else { throw Self.mayBeMade(earlier) }
        return order.namedNonce ?? free
    }

    private static func mustWait(_ payment: Payment, for why: String) -> SignerError {
        SignerError(
            .noncePending,
            "This payment was last asked for with the nonce \(payment.nonce), which \(why). With another nonce, it "
                + "could be made twice.",
            hint: "ask again in a moment; on a chain that makes blocks only on demand, use --confirmations 1")
    }

    static func mayBeMade(_ payment: Payment) -> SignerError {
        SignerError(
            .outcomeUnknown,
            "This payment was asked for before with the nonce \(payment.nonce), and the signer does not know which "
                + "transaction has used it. It may have been made after all, so nothing was sent now.",
            hint: "look at the transaction with that nonce; if it is another, ask again"
                + (payment.identifier == nil ? "" : " with a new id"))
    }

    // MARK: The journal against the chain

    /// The account's row, after the node's count was compared with it.
    ///
    /// - Parameter forID: whether a doubt would refuse the payment. Then a low count is asked for again.
    func checkedSender(_ account: Accounts.Account, count: Int64, forID: Bool) async throws -> Sender {
        let before = try await currentSender(account, count: count)
        var count = count
        // A count can be old, or come from a node behind a balancer that lags for a moment.
        for pause in [0, 250, 750] where forID && count < before.finalCount {
            try await Task.sleep(for: .milliseconds(pause))
            count = try await node.count(of: account.address, at: "pending")
        }
        let after = try await journal.read { [count] records in
            var sender = before
            sender.nextNonce = try records.firstFreeNonce(of: sender, from: sender.nextNonce)
            sender.knownCount = try records.firstFreeNonce(of: sender, from: sender.knownCount)
            sender.compare(withCount: count, judgesLag: forID)
            return sender
        }
        // The marks only save work, so they need not reach the disk each time.
        let hasMoved = after.nextNonce - before.nextNonce >= 16 || after.knownCount - before.knownCount >= 16
        if after.doubt != before.doubt || hasMoved { try await journal.write { try $0.save(after) } }
        if after.doubt != before.doubt { logDoubt(of: after) }
        return after
    }

    /// A new row if the address has none, or if the chain is another one with the same id.
    func currentSender(_ account: Accounts.Account, count: Int64) async throws -> Sender {
        let (address, chain) = (account.address, try await chainID())
        guard let sender = try await journal.read({ try $0.sender(address, on: chain) }) else {
            let genesis = try await node.genesis()
            return try await journal.write { try $0.addSender(address, on: chain.description, genesis: genesis) }
        }
        guard count < sender.minedCount, sender.genesis != nil, let genesis = try await node.genesis(),
            genesis != sender.genesis
        else { return sender }
        let new = try await journal.write { try $0.change($0.restart(sender, genesis: genesis)) { $0.doubt = .reset } }
        logDoubt(of: new)
        return new
    }

    func requireNoDoubt(_ sender: Sender) throws(SignerError) {
        guard let doubt = sender.doubt else { return }
        let condition =
            doubt == .behind
            ? "if the node lags, ask again later; if the chain was reset"
            : "when you are sure that the ids which you will ask for are not paid yet"
        throw SignerError(
            .needsConfirmation, sender.words(for: doubt), hint: "\(condition), run renclave payments confirm",
            mayPass: doubt == .behind)
    }

    /// An operator says that the chain is right, and that no id will be asked for that was paid without this journal.
    ///
    /// - Returns: the doubt that has ended, in words.
    func confirm(_ account: Accounts.Account) async throws -> String? {
        try journal.claim(account.address, on: await chainID())
        return try await account.turns.take {
            let count = try await node.count(of: account.address, at: "pending")
            let sender = try await checkedSender(account, count: count, forID: true)
            guard let doubt = sender.doubt else { return nil }
            let genesis = doubt == .behind ? try await node.genesis() : nil
            try await journal.write { records in
                try records.stopWaitingPayments(of: sender)
                try records.change(doubt == .behind ? records.restart(sender, genesis: genesis) : sender) {
                    $0.knownCount = count
                    $0.doubt = nil
                }
            }
            logger.warning(
                "an operator has confirmed the chain",
                metadata: ["address": "\(sender.address)", "doubt": "\(doubt.rawValue)", "count": "\(count)"])
            return sender.words(for: doubt)
        }
    }

    private func logDoubt(of sender: Sender) {
        guard journal.isDurable, let doubt = sender.doubt else { return }
        logger.warning(
            "ids are refused until renclave payments confirm", metadata: ["cause": "\(sender.words(for: doubt))"])
    }
}

extension Sender {
    /// - Parameter judgesLag: false if the count may be old.
    fileprivate mutating func compare(withCount count: Int64, judgesLag: Bool) {
        if doubt == .behind, count >= finalCount { doubt = nil }
        if count > knownCount {
            knownCount = count
            if doubt == nil { doubt = .ahead }
        }
        if judgesLag, count < finalCount, doubt == nil { doubt = .behind }
    }
}

extension Records {
    /// A journal from a backup shows as waiting what may have been paid since. Only a client may ask for that again.
    fileprivate func stopWaitingPayments(of sender: Sender) throws {
        for payment in try payments(of: sender, in: .waiting, since: .now) {
            try change(payment) {
                $0.enter(.rejected, "It waited while the journal did not fit the chain. Ask again if it is not paid.")
                $0.reason = SignerError.Cause.needsConfirmation.rawValue
            }
        }
    }
}
