// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Synchronization
import TextFormats

@testable import NodeAccess
@testable import NodeCache
@testable import PaymentEngine
@testable import Signer
@testable import SignerAPI

/// A load balancer before nodes of the simulated chain. Each call can reach a node that lags, is on a stale fork, has
/// pruned its receipts or limits its rate. None of them lies about a final block.
final class SimulatedNode {
    typealias View = (blocks: ArraySlice<SimulatedChain.Block>, isCurrent: Bool)

    /// All are off at the end of a simulation.
    struct Faults {
        /// Percentages of calls.
        var limits = 0.0
        var lags = 0.0
        var hidesPool = false
        /// Receipts are missing for the blocks above the head minus this.
        var indexLag: Int64 = 0
        /// Receipts are missing for the blocks below the head minus this.
        var keptBlocks = Int64.max
        var poolSize = Int.max
        /// The percentage of transactions that a node without nonces accepts, and never passes on.
        var drops = 0.0
        /// A Tron node can have all blocks, but no receipts. So can a balancer on Solana, for statuses.
        var hasReceipts = true
        /// Solana's histories of accounts.
        var hasHistories = true
        /// The heights that a Solana provider has lost, with their statuses and histories.
        var hole: Range<Int64> = 0..<0
        /// What a Solana node still says about the payer's account.
        var staleFunds: (slot: Int64, lamports: UInt64)?
        /// An EVM node refuses every transaction with this message.
        var refusal: String?
        /// The same for a nonce that arrives before a lower one.
        var gapRefusal: String?
    }

    static let limited = error("Too many requests", isLimited: true)

    var faults = Faults()
    var dice: Dice
    /// Whether the journal has seen `finalized`. Before that, a syncing node looks like a chain without the tag.
    var isTagKnown = false
    /// Runs before each call, so that the chain can move between two calls of one survey.
    var beforeCall: () -> Void = {}
    /// The last transaction that has met ``Faults/gapRefusal``.
    var refusedForGap: TransactionID?
    private(set) var callCount = 0
    let chain: SimulatedChain
    /// nil for a node without a plan.
    var gate: SimulatedGate?
    private(set) var shared = SharedView { Moment(milliseconds: 0) }
    private let clock = SimulatedClock()

    init(_ chain: SimulatedChain, dice: Dice) {
        self.chain = chain
        self.dice = dice
        forgetSigner()
    }

    /// The view and the queue are in the signer's memory.
    func forgetSigner() {
        shared = SharedView { [clock] in clock.time.withLock { $0 } }
        gate?.queue = NodeQueue()
    }

    func setClock(to now: Moment) { clock.time.withLock { $0 = now } }

    static func error(_ message: String, isLimited: Bool = false) -> SignerError {
        let json = Array(#"{"code":-32000,"message":"\#(message)"}"#.utf8)
        guard let node = try? JSONNode(parsing: json) else { return .forged }
        return SignerError(ofNode: node, isLimited: isLimited)
    }

    /// The blocks that the node of this call has.
    func view(for method: String = #function) throws(SignerError) -> View {
        let (now, isBroadcast) = (shared.now.milliseconds, ["submit(_:)", "send(_:)"].contains(method))
        if gate?.call(method, isBroadcast: isBroadcast, at: now) == false {
            var error = Self.limited
            error.askToSlowDown(SlowDown(retryAfter: nil))
            throw error
        }
        callCount += 1
        beforeCall()
        if dice.chance(faults.limits) { throw Self.limited }
        guard dice.chance(faults.lags) else { return (chain.blocks[...], true) }
        if let fork = chain.staleFork, dice.chance(50) { return (fork.blocks[...], false) }
        return (chain.blocks.prefix(max(1, chain.blocks.count - dice.number(1...25))), false)
    }

    /// Whether the node has the block, with the receipts of its transactions.
    func hasIndexed(_ number: Int64) -> Bool {
        hasKept(number) && (faults.indexLag == 0 || chain.head.number - number >= faults.indexLag)
    }

    func hasKept(_ number: Int64) -> Bool { chain.head.number - number <= faults.keptBlocks }

    /// The block of a transaction, as one call sees it.
    func block(of id: TransactionID, in view: View) -> SimulatedChain.Block? {
        guard !view.isCurrent else { return chain.places[id].map { view.blocks[Int($0)] } }
        let recent = view.blocks.suffix(40).first { $0.transactions.contains { $0.id == id } }
        return recent ?? chain.places[id].flatMap { $0 < view.blocks.count - 40 ? view.blocks[Int($0)] : nil }
    }

    func lastFinalBlock(in view: View) -> SimulatedChain.Block {
        view.blocks[min(Int(chain.finalized), view.blocks.count - 1)]
    }

    /// On a chain without nonces. An error can come after the transaction is pooled.
    func submit(_ signed: SignedBytes) throws(SignerError) {
        _ = try view()
        guard let transaction = chain.signed[signed.id] else { throw .forged }
        if !dice.chance(faults.drops) { chain.pool[transaction.nonce] = transaction }
        if dice.chance(faults.limits) { throw SignerError(nodeMessage: "NOT_ENOUGH_EFFECTIVE_CONNECTION") }
    }
}
