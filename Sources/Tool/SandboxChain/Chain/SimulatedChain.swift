// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent
import TextFormats

/// Decides when a transaction is mined, removed by a reorg, and final. It does no I/O and has no clock.
struct SimulatedChain {
    /// For a transaction whose receipt no one reads.
    private static let longestFinalitySeconds: Int64 = 10

    private(set) var history: BlockHistory
    private(set) var pool = TransactionPool()
    private let faucet: Faucet
    /// Sends the deposits that a reorg removes for good, so that they leave no gap in the faucet's nonces.
    let doubleSpender: Faucet
    /// The transactions whose event the next listing omits.
    private var omitted: Set<[UInt8]> = []
    private var now: Moment
    private var reorg: PendingReorg?
    /// Recent blocks, the oldest first. Finality waits for the first read of their receipts, so the
    /// signer reports `mined` before it reports `final`, as on a real chain.
    private var unreadBlocks: [(number: Int64, mined: Moment)] = []

    init(at now: Moment) throws {
        faucet = try Faucet(named: "faucet")
        doubleSpender = try Faucet(named: "double spender")
        history = BlockHistory(genesis: [faucet.address: Faucet.supply, doubleSpender.address: Faucet.supply], at: now)
        self.now = now
    }

    var finalized: Int64 {
        let firstOpen = [unreadBlocks.first?.number, reorg?.firstBlock].compactMap(\.self).min()
        return firstOpen.map { $0 - 1 } ?? history.head
    }

    // MARK: Events

    mutating func advance(to now: Moment) {
        self.now = now
        history.advance(to: now)
        reorganizeIfDue()
        let released = pool.entries.indices.count { pool.entries[$0].plan.releaseIfAbandoned(at: now) }
        if released > 0 { mineAll() }
        let oldCount = unreadBlocks.prefix { now.seconds(since: $0.mined) >= Self.longestFinalitySeconds }.count
        unreadBlocks.removeFirst(oldCount)
    }

    mutating func submit(_ transaction: VerifiedTransaction) throws(NodeError) {
        defer { mineAll() }
        guard pool.transaction(transaction.hash) == nil else {
            // The signer resends only its lowest nonce, so that counts for its later ones too.
            for place in pool.entries.indices where pool.entries[place].transaction.sender == transaction.sender {
                pool.entries[place].plan.recordResend(at: now)
            }
            throw NodeError("already known")
        }
        let plan = MiningPlan(for: transaction.transfer.namedRecipient, at: now)
        try pool.add(.init(transaction: transaction, plan: plan), from: history.state(of: transaction.sender))
    }

    /// Pays any recipient at once, and returns the transaction's hash.
    mutating func fund(_ transfer: TestTransfer, outcome: FundingOutcome) throws -> [UInt8] {
        let sender = outcome == .reorg ? doubleSpender : faucet
        let transaction = try sender.transaction(for: transfer, nonce: history.state(of: sender.address).nonce)
        history.mine(transaction, reverting: false)
        if outcome == .omitted { omitted.insert(transaction.hash) }
        if outcome == .reorg {
            if reorg == nil { reorg = PendingReorg(block: history.head, at: now) }
            reorg?.add(depositTo: transfer.recipient)
        }
        mineAll()
        return transaction.hash
    }

    /// Whether this listing leaves out the transaction's event. A later one has it, as behind a load balancer.
    mutating func omitsEvent(of transaction: [UInt8]) -> Bool { omitted.remove(transaction) != nil }

    mutating func recordRead(ofBalanceOf holder: EthereumAddress, at block: Int64) {
        reorg?.recordRead(ofBalanceOf: holder, at: block)
    }

    mutating func recordRead(ofReceiptIn block: Int64) {
        if let place = unreadBlocks.firstIndex(where: { $0.number == block }) { unreadBlocks.remove(at: place) }
        reorg?.recordRead(ofReceiptIn: block)
    }

    mutating func recordRead(ofBlock block: Int64) {
        reorg?.recordRead(ofBlock: block)
        reorganizeIfDue()
    }

    // MARK: Mining

    private mutating func mineAll() {
        while let place = pool.entries.firstIndex(where: { isDue($0.plan) && isExecutable($0.transaction) }) {
            let entry = pool.entries.remove(at: place)
            history.mine(entry.transaction, reverting: entry.plan == .revert)
            if entry.transaction.sender != faucet.address { unreadBlocks.append((history.head, now)) }
            guard entry.plan == .mineAndReorg else { continue }
            if reorg == nil { reorg = PendingReorg(block: history.head, at: now) }
            reorg?.add(block: history.head)
        }
    }

    /// Other payments wait for a pending reorg, which would otherwise remove them too.
    private func isDue(_ plan: MiningPlan) -> Bool {
        switch (plan, reorg) {
        case (.hold, _): false
        case (_, nil): true
        case (_, let reorg?): plan == .mineAndReorg && reorg.acceptsMore
        }
    }

    private func isExecutable(_ transaction: VerifiedTransaction) -> Bool {
        let sender = history.state(of: transaction.sender)
        return transaction.nonce == sender.nonce && transaction.cost <= sender.eth
            && transaction.fields.price >= GasSchedule.baseFee
    }

    /// Payments are mined again at once. The signer still reports the reorg, because it looks for a new
    /// receipt only after it has seen the old block's hash change.
    private mutating func reorganizeIfDue() {
        guard let due = reorg, due.isDue(at: now) else { return }
        reorg = nil
        let removed = history.reorganize(from: due.firstBlock).filter { $0.sender != doubleSpender.address }
        pool.entries.insert(contentsOf: removed.map { TransactionPool.Entry(transaction: $0, plan: .mine) }, at: 0)
        mineAll()
    }
}
