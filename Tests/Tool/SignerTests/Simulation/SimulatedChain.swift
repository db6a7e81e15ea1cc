// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent
import VectorKit

@testable import Signer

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
    let nonce: Int64
    let price: UInt64
    /// Its amount tells which ids it can pay. It is zero for a cancellation.
    let amount: UInt64
    let token: TokenTransfer?
    /// What happens when it is mined.
    let result: Receipt.Result
}

/// One account's view of an EVM chain: blocks that can be undone until they are final, and a pool.
final class SimulatedChain {
    struct Block {
        let number: Int64
        let hash: [UInt8]
        let baseFee: UInt64
        let transactions: [ChainTransaction]
        /// Of the account's transactions, after this block.
        let count: Int64
    }

    private(set) var blocks = [Block(number: 0, hash: [0], baseFee: 10, transactions: [], count: 0)]
    private(set) var finalized: Int64 = 0
    /// The chain before the last reorg, which a node may still be on. It ends once the fork is below a final block.
    private(set) var staleFork: (blocks: [Block], commonBlock: Int64)?
    /// The block of each transaction on the canonical chain.
    private(set) var places: [TransactionID: Int64] = [:]
    /// How often each amount was paid on the canonical chain.
    private(set) var timesPaid: [UInt64: Int] = [:]
    var pool: [Int64: ChainTransaction] = [:]
    var baseFee: UInt64 = 10
    private var serial: UInt64 = 0

    var head: Block { blocks[blocks.count - 1] }

    /// - Parameter direct: transactions that reach the block without the pool, as those of a hostile gateway do.
    func mine(atMost limit: Int, direct: [ChainTransaction] = []) {
        var (count, included) = (head.count, [ChainTransaction]())
        while included.count < limit, let next = direct.first(where: { $0.nonce == count }) ?? pool[count],
            next.price >= baseFee
        {
            included.append(next)
            pool[count] = nil
            places[next.id] = head.number + 1
            if next.result == .paid { timesPaid[next.amount, default: 0] += 1 }
            count += 1
        }
        serial += 1
        blocks.append(
            Block(
                number: head.number + 1, hash: Amount(serial).bytes, baseFee: baseFee, transactions: included,
                count: count))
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
