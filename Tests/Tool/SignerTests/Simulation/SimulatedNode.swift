// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent

@testable import Signer

/// A load balancer before nodes of the simulated chain. Each call can reach a node that lags, is on a stale fork, has
/// pruned its receipts or limits its rate. None of them lies about a final block.
final class SimulatedNode: EVMNode {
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
    }

    static let limited = error("Too many requests", isLimited: true)
    private static let known = error("already known")
    private static let nonceTooLow = error("nonce too low")
    private static let underpriced = error("replacement transaction underpriced")
    private static let full = error("txpool is full")
    private static let timeout = error("request timed out")
    private static let funds = Amount(1 << 62)

    var faults = Faults()
    var dice: Dice
    /// Whether the journal has seen `finalized`. Before that, a syncing node looks like a chain without the tag.
    var isTagKnown = false
    /// Runs before each call, so that the chain can move between two calls of one survey.
    var beforeCall: () -> Void = {}
    private let chain: SimulatedChain
    private let gateway: SimulatedGateway

    init(_ chain: SimulatedChain, _ gateway: SimulatedGateway, dice: Dice) {
        self.chain = chain
        self.gateway = gateway
        self.dice = dice
    }

    private static func error(_ message: String, isLimited: Bool = false) -> SignerError {
        let json = Array(#"{"code":-32000,"message":"\#(message)"}"#.utf8)
        guard let node = try? JSONNode(parsing: json) else { return .forged }
        return SignerError(ofNode: node, isLimited: isLimited)
    }

    /// The blocks that the node of this call has.
    private func view() throws(SignerError) -> (blocks: ArraySlice<SimulatedChain.Block>, isCurrent: Bool) {
        beforeCall()
        if dice.chance(faults.limits) { throw Self.limited }
        guard dice.chance(faults.lags) else { return (chain.blocks[...], true) }
        if let fork = chain.staleFork, dice.chance(50) { return (fork.blocks[...], false) }
        return (chain.blocks.prefix(max(1, chain.blocks.count - dice.number(1...25))), false)
    }

    private func block(_ tag: BlockTag, in blocks: ArraySlice<SimulatedChain.Block>) -> SimulatedChain.Block? {
        switch tag {
        case .latest, .pending: blocks.last
        case .finalized: blocks[min(Int(chain.finalized), blocks.count - 1)]
        case .number(let number): number < blocks.count ? blocks[Int(number)] : nil
        }
    }

    func head() throws(SignerError) -> Int64 { Int64(try view().blocks.count - 1) }

    func header(of tag: BlockTag) throws(SignerError) -> BlockHeader? {
        let found = block(tag, in: try view().blocks)
        // A node that is still syncing knows no finalized block.
        if tag == .finalized, isTagKnown, dice.chance(faults.lags) { return nil }
        return found.map { BlockHeader(number: $0.number, hash: $0.hash, baseFee: Amount($0.baseFee)) }
    }

    func count(of address: EthereumAddress, at tag: BlockTag) throws(SignerError) -> Int64 {
        let (blocks, isCurrent) = try view()
        guard var count = block(tag, in: blocks)?.count else { throw Self.limited }
        guard tag == .pending, isCurrent else { return count }
        while !faults.hidesPool, chain.pool[count] != nil { count += 1 }
        return count
    }

    func balance(of address: EthereumAddress, at block: BlockTag) throws(SignerError) -> Amount {
        _ = try view()
        return Self.funds
    }

    func balance(
        of address: EthereumAddress, in token: EthereumAddress, at block: BlockTag
    ) throws(SignerError) -> Amount? {
        try balance(of: address, at: block)
    }

    func hasCode(_ address: EthereumAddress, at block: BlockTag) -> Bool { true }
    func gasPrice() -> Amount { Amount(chain.baseFee + 1) }

    func suggestedTip(over baseFee: Amount) -> Amount { Amount(1) }

    func blobBaseFee() -> Amount { Amount(1) }

    func estimateGas(of transaction: EthereumTransaction, from sender: EthereumAddress) throws(SignerError) -> Amount {
        _ = try view()
        return transaction.data.isEmpty ? Gas.ofPlainTransfer : Amount(50_000)
    }

    func receipt(of id: TransactionID) throws(SignerError) -> NodeReceipt? {
        let (blocks, isCurrent) = try view()
        let candidates = isCurrent ? chain.places[id].map { blocks[Int($0)...Int($0)] } ?? [] : blocks.suffix(40)
        return candidates.lazy.compactMap { self.receipts(of: $0, among: [id]).first }.first
    }

    func receipts(inBlock number: Int64, among ids: Set<TransactionID>) -> [NodeReceipt] {
        guard let blocks = try? view().blocks, let found = block(.number(number), in: blocks) else { return [] }
        return receipts(of: found, among: ids)
    }

    private func receipts(of block: SimulatedChain.Block, among ids: Set<TransactionID>) -> [NodeReceipt] {
        let depth = chain.head.number - block.number
        guard faults.indexLag == 0 || depth >= faults.indexLag, depth <= faults.keptBlocks else { return [] }
        return block.transactions.filter { ids.contains($0.id) }.map { transaction in
            let moved = transaction.result == .paid ? transaction.token : nil
            return NodeReceipt(
                id: transaction.id, block: block.number, blockHash: block.hash,
                succeeded: transaction.result != .reverted,
                transfers: moved.map { [NodeReceipt.TransferEvent(sender: Simulation.address, transfer: $0)] } ?? [])
        }
    }

    func has(_ id: TransactionID) throws(SignerError) -> Bool {
        guard try view().isCurrent, let transaction = gateway.signed[id] else { return false }
        return chain.places[id] != nil && faults.indexLag == 0
            || !faults.hidesPool && chain.pool[transaction.nonce]?.id == id
    }

    func send(_ signed: SignedBytes) throws(SignerError) {
        _ = try view()
        guard let transaction = gateway.signed[signed.id] else { throw .forged }
        guard transaction.nonce >= chain.head.count else { throw Self.nonceTooLow }
        if let pooled = chain.pool[transaction.nonce] {
            guard pooled.id != transaction.id else { throw Self.known }
            guard transaction.price * 10 >= pooled.price * 11 else { throw Self.underpriced }
        } else if transaction.nonce - chain.head.count >= faults.poolSize {
            throw Self.full
        }
        chain.pool[transaction.nonce] = transaction
        // The node has it, but a forwarder times out, or repeats the call after the transaction is mined.
        if dice.chance(faults.limits) { throw Self.timeout }
        guard dice.chance(faults.limits / 4) else { return }
        chain.mine(atMost: 100)
        if chain.places[signed.id] != nil { throw Self.nonceTooLow }
    }
}
