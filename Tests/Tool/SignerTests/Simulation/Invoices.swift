// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent
import TextFormats

@testable import Signer

/// A broken promise.
struct Violation: Error, CustomStringConvertible {
    let description: String
}

/// The client's list, what the signer has reported about it, and the checks of those reports against the chain.
final class Invoices {
    private static let recipient = EthereumAddress(filledWith: 0xB2)
    private static let token = EthereumAddress(filledWith: 0x7C)
    /// Built once, because reading JSON would take most of a simulation's time. Each has its own amount.
    static let transfers = (1...Simulation.paymentCount).compactMap { amount in
        try? EVMTransfer(
            chainID: Amount(1), paying: Amount(UInt64(amount)), of: amount % 3 == 0 ? token : nil, to: recipient)
    }
    private static let effects = transfers.map(\.template.effect)

    private(set) var ids: [String] = []
    private(set) var orders: [String: Order<EVMFamily>] = [:]
    /// The last state that a client could read.
    private(set) var reported: [String: StateName] = [:]
    /// The ids that were last reported to continue by themselves.
    private(set) var continuing: Set<String> = []
    /// The ids whose state was reported as final.
    private(set) var settled: [String: StateName] = [:]
    private var amounts: [String: UInt64] = [:]
    /// How many ids may still be paid with each amount. Some invoices are equal but for their ids.
    private var allowances: [UInt64: Int] = [:]
    private var owners: [TransactionID: String] = [:]

    func add(amount: UInt64, continues: Bool) -> String {
        let id = "INV-\(ids.count)"
        let place = Int(amount) - 1
        ids.append(id)
        amounts[id] = amount
        allowances[amount, default: 0] += 1
        orders[id] = Order(
            id: id, note: nil, transfer: Self.transfers[place], effect: Self.effects[place], summary: PaymentSummary(),
            continues: continues)
        return id
    }

    func forgetReports() { reported = [:] }

    /// No id is mined twice, and none that was reported as unpaid for good is mined at all.
    func checkNewestBlock(of chain: SimulatedChain) throws {
        for transaction in chain.head.transactions where transaction.result == .paid {
            try checkAllowance(transaction.amount, chain)
        }
    }

    private func checkAllowance(_ amount: UInt64, _ chain: SimulatedChain) throws {
        let (paid, allowed) = (chain.timesPaid[amount] ?? 0, allowances[amount] ?? 0)
        guard paid > allowed else { return }
        throw Violation(description: "the amount \(amount) was paid \(paid) times, but only \(allowed) ids allow it")
    }

    /// Checks a payment that the journal has just committed.
    ///
    /// - Parameter mayForget: whether the journal is being recovered, and doesn't have all of the past yet.
    func check(
        _ payment: Payment<EVMFamily>, on chain: SimulatedChain, _ gateway: SimulatedGateway, mayForget: Bool
    ) throws {
        guard let id = payment.id, let amount = amounts[id] else { return }
        let state = payment.state
        reported[id] = state.name
        if case .waiting(_, continues: true) = state { continuing.insert(id) } else { continuing.remove(id) }
        if case .mined(let receipt) = state,
            gateway.signed[receipt.transaction].map({ $0.amount == amount && $0.result == .paid }) != true
        {
            throw Violation(description: "\(id) is reported as mined, but its transaction pays nothing")
        }
        guard payment.isFinal else {
            if [.failed, .replaced].contains(state.name) {
                throw Violation(description: "\(id) is \(state.name) too early")
            }
            if settled[id] != nil, !mayForget {
                throw Violation(description: "\(id) was final, and is now \(state.name)")
            }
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

    /// The ids that are reported as paid are exactly those that the chain has paid.
    func checkTotals(on chain: SimulatedChain) throws {
        var expected: [UInt64: Int] = [:]
        for id in ids where settled[id] == .mined { expected[amounts[id] ?? 0, default: 0] += 1 }
        guard expected != chain.timesPaid.filter({ $0.value > 0 }) else { return }
        throw Violation(description: "the chain has paid other amounts than those that are reported as mined")
    }
}
