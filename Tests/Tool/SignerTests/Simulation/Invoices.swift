// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TextFormats

@testable import PaymentEngine
@testable import SignerAPI

/// A broken promise.
struct Violation: Error, CustomStringConvertible {
    let description: String
}

/// The client's list, what the signer has reported about it, and the checks of those reports against the chain.
final class Invoices<World: SimulatedWorld> {
    typealias Family = World.Family

    static var usualCount: Int { 200 }

    private(set) var ids: [String] = []
    private(set) var orders: [String: Order<Family>] = [:]
    /// The last state that a client could read.
    private(set) var reported: [String: StateName] = [:]
    /// The ids that were last reported to continue by themselves.
    private(set) var continuing: Set<String> = []
    /// The ids whose state was reported as final.
    private(set) var settled: [String: StateName] = [:]
    /// The ids that have ended unpaid in a restored journal, which reports that as final only after its recovery.
    private(set) var withheld: Set<String> = []
    /// False if a story changes amounts, and judges the chain by itself.
    var checksAmounts = true
    private var amounts: [String: UInt64] = [:]
    /// How many ids may still be paid with each amount. Some invoices are equal but for their ids.
    private var allowances: [UInt64: Int] = [:]
    private var owners: [TransactionID: String] = [:]
    /// What was reported about the ids of each amount, to explain a violation.
    private var histories: [UInt64: [String]] = [:]

    func add(amount: UInt64, continues: Bool, list: String? = nil) -> String {
        let id = "INV-\(ids.count)"
        let (transfer, effect) = World.transfer(of: amount)
        ids.append(id)
        amounts[id] = amount
        allowances[amount, default: 0] += 1
        orders[id] = Order(
            id: id, note: nil, transfer: transfer, effect: effect, summary: PaymentSummary(list: list),
            continues: continues)
        return id
    }

    /// Asks for approval again.
    func changeNote(of id: String) {
        guard let old = orders[id] else { return }
        orders[id] = Order(
            id: id, note: (old.note ?? "") + "+", transfer: old.transfer, effect: old.effect, summary: old.summary,
            continues: old.continues, review: old.review)
    }

    /// For the following requests of an ID.
    func set(_ terms: ReviewTerms, of id: String) { orders[id]?.review = terms }

    /// A backup that was taken during a recovery can contain outcomes that were still withheld.
    ///
    /// - Parameter restored: looks up an id in the journal that replaces the lost one.
    func forgetReports(restored: (String) throws -> Payment<Family>?) throws {
        reported = [:]
        withheld = try Set(ids.filter { try settled[$0] == nil && restored($0)?.isFinal == true })
        for amount in histories.keys { histories[amount]?.append("the journal is lost") }
    }

    /// No id is mined twice, and none that was reported as unpaid for good is mined at all.
    func check(_ block: SimulatedChain.Block, of chain: SimulatedChain) throws {
        for transaction in block.transactions where checksAmounts && transaction.result == .paid {
            try checkAllowance(transaction.amount, chain)
        }
    }

    private func checkAllowance(_ amount: UInt64, _ chain: SimulatedChain) throws {
        let (paid, allowed) = (chain.timesPaid[amount] ?? 0, allowances[amount] ?? 0)
        guard paid > allowed else { return }
        let finding = "the amount \(amount) was paid \(paid) times, but only \(allowed) ids allow it"
        throw Violation(description: ([finding] + histories[amount, default: []]).joined(separator: "\n"))
    }

    /// Checks a payment that the journal has just committed.
    ///
    /// - Parameter mayForget: whether the journal is being recovered, and doesn't have all of the past yet.
    func check(
        _ payment: Payment<Family>, on chain: SimulatedChain, mayForget: Bool, isRestored: Bool
    ) throws {
        guard checksAmounts, let id = payment.id, let amount = amounts[id] else { return }
        let state = payment.state
        if reported.updateValue(state.name, forKey: id) != state.name || payment.isFinal {
            let attempts = payment.attempts.map { "\($0.slot) \($0.id == nil ? "unsigned" : "signed")" }
            histories[amount, default: []].append(
                "block \(chain.head.number): \(id) is \(state.name), final: \(payment.isFinal), attempts: \(attempts)")
        }
        if case .waiting(_, continues: true) = state { continuing.insert(id) } else { continuing.remove(id) }
        if case .mined(let receipt) = state,
            chain.signed[receipt.transaction].map({ $0.amount == amount && $0.result == .paid }) != true
        {
            throw Violation(description: "\(id) is reported as mined, but its transaction pays nothing")
        }
        if Family.transactionsExpire, [.rejected, .cancelled].contains(state.name), !mayForget {
            try requireNoLiveTransaction(for: id, on: chain)
        }
        withheld.remove(id)
        guard payment.isFinal else {
            if [.failed, .replaced].contains(state.name) {
                throw Violation(description: "\(id) is \(state.name) too early")
            }
            if settled[id] != nil, !mayForget {
                throw Violation(description: "\(id) was final, and is now \(state.name)")
            }
            return
        }
        guard payment.isReportedAsFinal(whileRestored: isRestored) else {
            withheld.insert(id)
            return
        }
        if case .mined(let receipt) = state {
            guard let block = chain.places[receipt.transaction], block <= chain.finalized else {
                throw Violation(description: "\(id) is reported as mined and final, but no final block has it")
            }
            guard mayForget || owners[receipt.transaction] ?? id == id else {
                throw Violation(description: "two ids share one transaction")
            }
            owners[receipt.transaction] = id
        }
        let before = settled.updateValue(state.name, forKey: id)
        if let before, (before == .mined) != (state.name == .mined), allowances[amount] ?? 0 <= 1, !mayForget {
            throw Violation(description: "\(id) was finally \(before), and is now \(state.name)")
        }
        guard before == nil, state.name != .mined else { return }
        allowances[amount, default: 0] -= 1
        try checkAllowance(amount, chain)
    }

    private func requireNoLiveTransaction(for id: String, on chain: SimulatedChain) throws {
        let final = chain.blocks[Int(chain.finalized)]
        let own = chain.signed.values.filter { $0.paymentID == id }
        guard own.contains(where: { chain.places[$0.id] != nil || $0.canFollow(final) }) else { return }
        throw Violation(description: "\(id) is reported as unpaid, but a transaction for it is mined or still can be")
    }

    /// The ids that are reported as paid are exactly those that the chain has paid.
    func checkTotals(on chain: SimulatedChain) throws {
        var expected: [UInt64: Int] = [:]
        for id in ids where settled[id] == .mined { expected[amounts[id] ?? 0, default: 0] += 1 }
        guard expected != chain.timesPaid.filter({ $0.value > 0 }) else { return }
        throw Violation(description: "the chain has paid other amounts than those that are reported as mined")
    }
}
