// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent

/// The transactions that aren't mined, under the rules of geth's core/txpool.
struct TransactionPool {
    struct Entry {
        let transaction: VerifiedTransaction
        var plan: MiningPlan
    }

    private static let capacity = 1024
    private static let noFunds = "insufficient funds for gas * price + value"

    /// In the order of their arrival.
    var entries: [Entry] = []

    func transaction(_ hash: [UInt8]) -> VerifiedTransaction? {
        entries.first { $0.transaction.hash == hash }?.transaction
    }

    /// The first nonce from `mined` on that the pool doesn't have.
    func nextNonce(of sender: EthereumAddress, from mined: UInt64) -> UInt64 {
        let nonces = Set(transactions(of: sender).map(\.nonce))
        var next = mined
        while nonces.contains(next) { next += 1 }
        return next
    }

    /// Replaces any transaction with the same sender and nonce. One that offers less than the base fee waits.
    mutating func add(_ entry: Entry, from account: AccountState) throws(NodeError) {
        let new = entry.transaction
        try Self.requireValidGas(new)
        guard new.nonce >= account.nonce else {
            throw NodeError("nonce too low: next nonce \(account.nonce), tx nonce \(new.nonce)")
        }
        try requireFunds(for: new, in: account)
        let rival = entries.firstIndex { $0.transaction.sender == new.sender && $0.transaction.nonce == new.nonce }
        guard let rival else {
            // A full pool must still accept the nonce that the others are waiting for.
            guard entries.count < Self.capacity || new.nonce == account.nonce else { throw NodeError("txpool is full") }
            return entries.append(entry)
        }
        let old = entries[rival].transaction
        guard Self.outbids(new.fields.price, old.fields.price), Self.outbids(new.tip, old.tip) else {
            throw NodeError("replacement transaction underpriced")
        }
        entries[rival] = entry
    }

    private func transactions(of sender: EthereumAddress) -> [VerifiedTransaction] {
        entries.map(\.transaction).filter { $0.sender == sender }
    }

    private static func outbids(_ new: Amount, _ old: Amount) -> Bool {
        new > old && new >= old.times(110).divided(by: 100).quotient
    }

    private static func requireValidGas(_ new: VerifiedTransaction) throws(NodeError) {
        let (gas, least) = (new.fields.gas.low, GasSchedule.intrinsic(data: new.fields.data))
        guard gas <= GasSchedule.blockLimit else { throw NodeError("exceeds block gas limit") }
        guard gas >= least else { throw NodeError("intrinsic gas too low: gas \(gas), minimum needed \(least)") }
        guard new.tip != .zero else {
            throw NodeError("transaction gas price below minimum: gas tip cap 0, minimum needed 1")
        }
    }

    /// The balance must also cover the sender's other transactions, except those behind a gap.
    private func requireFunds(for new: VerifiedTransaction, in account: AccountState) throws(NodeError) {
        let gap = nextNonce(of: new.sender, from: account.nonce)
        let others = transactions(of: new.sender).filter { $0.nonce < gap && $0.nonce != new.nonce }
        let queued = others.reduce(Amount.zero) { $0 + $1.cost }
        let overshot = (queued + new.cost).reduced(by: account.eth)
        guard overshot != .zero else { return }
        let earlier = queued == .zero ? "" : "queued cost \(queued), "
        throw NodeError("\(Self.noFunds): balance \(account.eth), \(earlier)tx cost \(new.cost), overshot \(overshot)")
    }
}
