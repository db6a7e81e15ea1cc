// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent
import Primitives
import TextFormats

/// What an address has after a block.
struct AccountState {
    var nonce: UInt64 = 0
    var eth = Amount.zero
    var tokens: [TestAsset: Amount] = [:]

    subscript(asset: TestAsset) -> Amount {
        get { asset == .eth ? eth : tokens[asset, default: .zero] }
        set { if asset == .eth { eth = newValue } else { tokens[asset] = newValue } }
    }
}

/// A block, which has at most one transaction.
struct Block {
    struct Receipt {
        let transaction: VerifiedTransaction
        let succeeded: Bool
        let gasUsed: UInt64
    }

    let number: Int64
    /// Seconds since 1970. Several blocks can have the same, as on a rollup.
    let time: Int64
    var hash: [UInt8]
    var receipt: Receipt?
}

/// All blocks, and the accounts after each of them.
///
/// Each transaction gets its own block, and each second adds an empty one. Those are computed instead of stored, so an
/// idle chain stays current without growing.
struct BlockHistory {
    /// In order, beginning with block 0.
    private(set) var stored: [Block]
    private(set) var head: Int64 = 0
    private var headTime: Int64
    private var states: [EthereumAddress: [(block: Int64, state: AccountState)]]
    private var blockNumbers: [[UInt8]: Int64] = [:]

    init(genesis: [EthereumAddress: AccountState], at now: Moment) {
        headTime = now.milliseconds / 1000
        // A journal recognizes another chain by this hash.
        stored = [Block(number: 0, time: headTime, hash: ChainHash.keccak256(Array(now.rfc3339.utf8)))]
        states = genesis.mapValues { [(block: Int64(0), state: $0)] }
    }

    // MARK: Reading

    func block(_ number: Int64) -> Block? {
        guard number <= head, let base = stored.sortedPrefix(while: { $0.number <= number }).last else { return nil }
        guard base.number < number else { return base }
        let hash = ChainHash.keccak256(base.hash + Amount(UInt64(number)).word)
        return Block(number: number, time: base.time + number - base.number, hash: hash)
    }

    func block(containing transaction: [UInt8]) -> Block? { blockNumbers[transaction].flatMap { block($0) } }

    func storedBlocks(in numbers: ClosedRange<Int64>) -> ArraySlice<Block> {
        let earlier = stored.sortedPrefix { $0.number < numbers.lowerBound }
        return stored.sortedPrefix { $0.number <= numbers.upperBound }.dropFirst(earlier.count)
    }

    func state(of address: EthereumAddress) -> AccountState { states[address]?.last?.state ?? AccountState() }

    func state(of address: EthereumAddress, at block: Int64) -> AccountState {
        states[address]?.sortedPrefix { $0.block <= block }.last?.state ?? AccountState()
    }

    // MARK: Changing

    mutating func advance(to now: Moment) {
        let seconds = max(0, now.milliseconds / 1000 - headTime)
        head += seconds
        headTime += seconds
    }

    /// Adds a block. The transaction must have its sender's next nonce, and a cost that the sender can pay.
    mutating func mine(_ transaction: VerifiedTransaction, reverting: Bool) {
        let (transfer, gas) = (transaction.transfer, transaction.fields.gas.low)
        let neededGas = GasSchedule.intrinsic(data: transaction.fields.data) + transfer.executionGas
        var sender = state(of: transaction.sender)
        let succeeded = !reverting && gas >= neededGas && sender[transfer.asset] >= transfer.amount
        let receipt = Block.Receipt(transaction: transaction, succeeded: succeeded, gasUsed: min(gas, neededGas))
        let hash = ChainHash.keccak256((block(head)?.hash ?? []) + transaction.hash)
        head += 1
        stored.append(Block(number: head, time: headTime, hash: hash, receipt: receipt))
        blockNumbers[transaction.hash] = head

        let moved = succeeded ? transfer.amount : .zero
        sender.nonce += 1
        sender.eth = sender.eth.reduced(by: transaction.effectivePrice.times(receipt.gasUsed))
        sender[transfer.asset] = sender[transfer.asset].reduced(by: moved)
        states[transaction.sender, default: []].append((head, sender))
        var recipient = state(of: transfer.recipient)
        recipient[transfer.asset] = moved + recipient[transfer.asset]
        states[transfer.recipient, default: []].append((head, recipient))
    }

    /// Replaces this block and all later ones with empty blocks, and returns their transactions.
    mutating func reorganize(from first: Int64) -> [VerifiedTransaction] {
        var removed: [VerifiedTransaction] = []
        for place in storedBlocks(in: first...head).indices {
            stored[place].hash = ChainHash.keccak256(stored[place].hash)
            guard let transaction = stored[place].receipt.take()?.transaction else { continue }
            removed.append(transaction)
            blockNumbers[transaction.hash] = nil
            // Mining has added one state for each.
            for address in [transaction.sender, transaction.transfer.recipient] { _ = states[address]?.popLast() }
        }
        return removed
    }
}

extension Array {
    /// `prefix(while:)` by bisection, for a condition that never holds again once it has failed.
    fileprivate func sortedPrefix(while holds: (Element) -> Bool) -> ArraySlice<Element> {
        var (low, high) = (0, count)
        while low < high {
            let middle = (low + high) / 2
            if holds(self[middle]) { low = middle + 1 } else { high = middle }
        }
        return self[..<low]
    }
}
