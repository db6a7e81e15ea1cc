// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent
import Logging
import TextFormats

// Whether the journal still fits the chain. All but ``Payments/confirm(_:lacking:)`` is called in the account's turn.

/// What an operator wants done about transactions that the node lacks.
package enum LackingTransactions: String, CaseIterable, Sendable {
    /// Sends them to this node, although they went to another one.
    case resend
    /// Gives them up, and their nonces out again. That is wrong for a node that only lags.
    case reset

    /// In the body of `POST payments/confirm`, and in the refusals that it ends.
    static let field = "lacking"
}

extension Payments {
    /// The account's row, after the node's count was compared with it.
    ///
    /// - Parameter count: with the node's pool.
    func checkedSender(_ account: Accounts.Account, count: Int64) async throws -> Sender {
        let before = try await currentSender(account, count: count)
        var count = count
        // A count can be old, or come from a node behind a balancer that lags for a moment.
        for pause in [0, 250, 750] where count < before.finalCount {
            try await Task.sleep(for: .milliseconds(pause))
            count = try await node.count(of: account.address, at: "pending")
        }
        let after = try await journal.read { [count, origin = node.origin] records in
            var sender = before
            sender.nextNonce = try records.firstFreeNonce(of: sender, from: sender.nextNonce)
            sender.knownCount = try records.firstFreeNonce(of: sender, from: sender.knownCount)
            if sender.node != origin, try !records.holdsNonces(of: sender, from: count) { sender.node = origin }
            sender.compare(withCount: count, of: origin)
            return sender
        }
        let isNews = after.doubt != before.doubt || after.lack != before.lack
        // The marks only save work, so they need not reach the disk each time.
        let hasMoved = after.nextNonce - before.nextNonce >= 16 || after.knownCount - before.knownCount >= 16
        if isNews || hasMoved || after.node != before.node { try await journal.write { try $0.save(after) } }
        if isNews { logDoubt(of: after) }
        return after
    }

    /// A new row if the address has none, or if the chain is another one with the same id.
    func currentSender(_ account: Accounts.Account, count: Int64) async throws -> Sender {
        let (address, chain, origin) = (account.address, try await chainID(), node.origin)
        guard let sender = try await journal.read({ try $0.sender(address, on: chain) }) else {
            let genesis = try await node.genesis()
            return try await journal.write {
                try $0.addSender(address, on: chain.description, genesis: genesis, node: origin)
            }
        }
        let mayBeOtherChain = count < sender.minedCount || sender.node != origin
        guard mayBeOtherChain, sender.genesis != nil, let genesis = try await node.genesis(), genesis != sender.genesis
        else { return sender }
        let new = try await journal.write {
            try $0.change($0.restart(sender, genesis: genesis, node: origin)) { $0.doubt = .reset }
        }
        logDoubt(of: new)
        return new
    }

    /// For every payment.
    func requireNoLack(_ sender: Sender) throws(SignerError) {
        guard let lack = sender.lack else { return }
        let hint =
            switch lack {
            case .behind:
                "if the node lags, ask again later; if the chain was reset, run renclave payments confirm --reset"
            case .otherNode: "to send them here, run renclave payments confirm --resend; after a rehearsal, use --reset"
            }
        throw SignerError(
            .needsConfirmation, sender.words(for: lack), hint: hint, field: LackingTransactions.field,
            mayPass: lack == .behind)
    }

    /// For a payment with an id.
    func requireNoDoubt(_ sender: Sender) throws(SignerError) {
        guard let doubt = sender.doubt else { return }
        throw SignerError(
            .needsConfirmation, sender.words(for: doubt),
            hint:
                "when you are sure that the ids which you will ask for are not paid yet, run renclave payments confirm")
    }

    /// An operator says that no id will be asked for that was paid without this journal.
    ///
    /// - Returns: what has ended, in words.
    func confirm(_ account: Accounts.Account, lacking: LackingTransactions?) async throws -> String? {
        try await claim(account)
        return try await account.turns.take {
            let count = try await node.count(of: account.address, at: "pending")
            let sender = try await checkedSender(account, count: count)
            guard let ended = sender.objection else { return nil }
            let restarts = sender.lack != nil && lacking == .reset
            let resends = sender.lack == .otherNode && lacking == .resend
            if !restarts, !resends { try requireNoLack(sender) }
            let (genesis, origin) = (restarts ? try await node.genesis() : nil, node.origin)
            try await journal.write { records in
                if sender.doubt != nil { try records.stopWaitingPayments(of: sender) }
                try records.change(restarts ? records.restart(sender, genesis: genesis, node: origin) : sender) {
                    $0.knownCount = max($0.knownCount, count)
                    $0.node = origin
                    $0.doubt = nil
                    $0.lack = nil
                }
            }
            activity.note()
            logger.warning(
                "an operator has confirmed the journal", metadata: ["reset": "\(restarts)", "cause": "\(ended)"])
            return ended
        }
    }

    /// The node's count has missed a transaction that the journal does not have.
    func noteUnknownTransaction(of number: Int64) async throws {
        let changed = try await journal.write { records -> Sender? in
            let sender: Sender = try records.numbered(number)
            return sender.doubt == nil ? try records.change(sender) { $0.doubt = .ahead } : nil
        }
        if let changed { logDoubt(of: changed) }
    }

    private func logDoubt(of sender: Sender) {
        guard let cause = sender.objection, journal.isDurable || sender.lack != nil else { return }
        let refused = sender.lack == nil ? "ids" : "payments"
        logger.warning("\(refused) are refused until renclave payments confirm", metadata: ["cause": "\(cause)"])
    }
}

extension Sender {
    /// Its lack and its doubt in words; nil if it has neither.
    var objection: String? {
        let sentences = [lack.map(words(for:)), doubt.map(words(for:))].compactMap(\.self)
        return sentences.isEmpty ? nil : sentences.joined(separator: " ")
    }

    fileprivate mutating func compare(withCount count: Int64, of origin: String) {
        if count > knownCount {
            knownCount = count
            if doubt == nil { doubt = .ahead }
        }
        if count < finalCount {
            lack = .behind
        } else {
            lack = node == origin ? nil : .otherNode
        }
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
