// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent
@testable import PaymentEngine
import TextFormats
import VectorKit

/// The seeded choices of one simulation.
struct Dice {
    private var generator: SeededGenerator

    init(seed: UInt64) {
        generator = SeededGenerator(seed: seed)
    }

    mutating func chance(_ percent: Double) -> Bool { Double(generator.next() % 100_000) < percent * 1000 }

    mutating func number(_ range: ClosedRange<Int>) -> Int {
        range.lowerBound + Int(generator.next() % UInt64(range.count))
    }
}

/// A transaction that the enclave has signed.
struct ChainTransaction {
    let id: TransactionID
    /// Its amount tells which ids it can pay. It is zero for a cancellation.
    let amount: UInt64
    let isToken: Bool
    /// On a chain without nonces, it only tells transactions apart.
    var nonce: Int64 = 0
    var price = UInt64.max
    var tip = UInt64.max
    /// It uses all of it. Zero if its fee doesn't count.
    var gas: UInt64 = 0
    /// nil on a chain with nonces.
    var expiry: Expiry?
    /// The accounts by which a node finds it.
    var keys: [[UInt8]] = []
    var paymentID: String?
    /// What happens when it is mined.
    var result = Receipt.Result.paid

    enum Expiry {
        /// The last height at which it can be mined.
        case height(Int64)
        /// The parent of its block must be earlier.
        case time(Int64)
    }

    /// The coins that a pool requires for it.
    var highestCost: UInt64 { (isToken ? 0 : amount) + gas * price }

    func cost(atBaseFee baseFee: UInt64) -> UInt64 {
        highestCost - gas * (price - min(price, baseFee + min(tip, .max - baseFee)))
    }

    func canFollow(_ parent: SimulatedChain.Block) -> Bool { canFollow(parent.number, at: parent.time) }

    func canFollow(_ number: Int64, at time: Int64) -> Bool {
        switch expiry {
        case .height(let last): number < last
        case .time(let end): time < end
        case nil: true
        }
    }
}

/// One account's view of a chain: blocks that can be undone until they are final, and a pool.
final class SimulatedChain {
    struct Block {
        let number: Int64
        let hash: [UInt8]
        /// In milliseconds.
        let time: Int64
        let baseFee: UInt64
        let transactions: [ChainTransaction]
        /// Of the account's transactions, after this block.
        let count: Int64
        /// The coins that they have cost, with their fees.
        var spent: UInt64 = 0
    }

    private(set) var blocks = [Block(number: 0, hash: [0], time: 0, baseFee: 10, transactions: [], count: 0)]
    private(set) var finalized: Int64 = 0
    /// The chain before the last reorg, which a node may still be on. It ends once the fork is below a final block.
    private(set) var staleFork: (blocks: [Block], commonBlock: Int64)?
    /// The block of each transaction on the canonical chain.
    private(set) var places: [TransactionID: Int64] = [:]
    /// How often each amount was paid on the canonical chain.
    private(set) var timesPaid: [UInt64: Int] = [:]
    /// All that the enclave has signed, and the same by their accounts.
    private(set) var signed: [TransactionID: ChainTransaction] = [:]
    private(set) var signedByKey: [[UInt8]: [TransactionID]] = [:]
    var pool: [Int64: ChainTransaction] = [:]
    /// All the coins that the account has ever received.
    var coins: UInt64 = 1 << 62
    var baseFee: UInt64 = 10
    /// What nodes suggest, and the least that they accept.
    var tip = (suggested: UInt64(1), least: UInt64(0))
    /// The rule's `max_fee`.
    var feeLimit: Amount?
    private var serial: UInt64 = 0

    var head: Block { blocks[blocks.count - 1] }

    func balance(after block: Block) -> UInt64 { coins - min(coins, block.spent) }

    /// As in geth, the balance must cover a transaction and all others that aren't behind a gap.
    func hasFunds(for new: ChainTransaction) -> Bool {
        var (nonce, needed) = (head.count, new.highestCost)
        while let pending = pool[nonce] {
            if nonce != new.nonce { needed += pending.highestCost }
            nonce += 1
        }
        return needed <= balance(after: head)
    }

    func noteSignature(of transaction: ChainTransaction) {
        guard signed.updateValue(transaction, forKey: transaction.id) == nil else { return }
        for key in transaction.keys { signedByKey[key, default: []].append(transaction.id) }
    }

    /// - Parameter direct: transactions that reach the block without the pool, as those of a hostile gateway do.
    func mine(atMost limit: Int, direct: [ChainTransaction] = []) {
        var (count, included) = (head.count, [ChainTransaction]())
        var left = balance(after: head)
        while included.count < limit, let next = direct.first(where: { $0.nonce == count }) ?? pool[count],
            next.price >= baseFee, next.highestCost <= left
        {
            left -= next.cost(atBaseFee: baseFee)
            included.append(next)
            pool[count] = nil
            count += 1
        }
        append(included, at: head.time)
    }

    /// The same on a chain without nonces.
    func mine(atMost limit: Int, direct: [ChainTransaction], at time: Int64) {
        var included: [ChainTransaction] = []
        for next in direct + pool.sorted(by: { $0.key < $1.key }).prefix(limit).map(\.value) {
            pool[next.nonce] = nil
            let isDuplicate = places[next.id] != nil || included.contains { $0.id == next.id }
            if next.canFollow(head), !isDuplicate { included.append(next) }
        }
        append(included, at: time)
    }

    private func append(_ transactions: [ChainTransaction], at time: Int64) {
        for transaction in transactions {
            places[transaction.id] = head.number + 1
            if transaction.result == .paid { timesPaid[transaction.amount, default: 0] += 1 }
        }
        serial += 1
        blocks.append(
            Block(
                number: head.number + 1, hash: Amount(serial).bytes, time: time, baseFee: baseFee,
                transactions: transactions, count: head.count + Int64(transactions.count),
                spent: transactions.reduce(head.spent) { $0 + $1.cost(atBaseFee: baseFee) }))
    }

    func finalize(_ number: Int64) {
        finalized = max(finalized, number)
        if let fork = staleFork, fork.commonBlock < finalized { staleFork = nil }
    }

    /// - Parameter depth: final blocks stay, however deep it is.
    func reorganize(depth: Int, returnsToPool: Bool) {
        let common = max(finalized, head.number - Int64(depth))
        guard common < head.number else { return }
        staleFork = (blocks, common)
        while head.number > common {
            for transaction in blocks.removeLast().transactions {
                places[transaction.id] = nil
                if transaction.result == .paid { timesPaid[transaction.amount, default: 0] -= 1 }
                if returnsToPool { pool[transaction.nonce] = transaction }
            }
        }
    }
}
