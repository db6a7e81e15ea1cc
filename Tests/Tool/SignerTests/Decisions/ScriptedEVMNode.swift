// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent

@testable import NodeCache
@testable import PaymentEngine
@testable import SignerAPI

/// The simulated node, with the responses that a test chooses.
final class ScriptedEVMNode: EVMNode {
    /// Decides the response to a broadcast. `accept` lets the simulated node handle it, and returns its error.
    var onSend: (_ id: TransactionID, _ accept: () -> SignerError?) -> SignerError? = { $1() }
    /// nil for the true count.
    var reportedCount: (BlockTag) -> Int64? = { _ in nil }
    /// The response to each question whether it has a transaction.
    var lookup: Result<Bool, SignerError>?
    var failureOfReceipts: SignerError?
    /// The nonce whose receipt it doesn't have yet.
    var unindexedNonce: Int64?
    var tokenHasEvents = true
    /// For each request of a block with its transactions.
    var failureOfBlocks: SignerError?
    var gasEstimate: UInt64?
    /// Each broadcast, whatever became of it.
    private(set) var offered: [TransactionID] = []
    private let honest: SimulatedNode

    init(_ honest: SimulatedNode) { self.honest = honest }

    /// - Parameter error: nil to accept them again.
    func refuseTransactions(with error: SignerError?) { onSend = { _, accept in error ?? accept() } }

    func send(_ signed: SignedBytes) throws(SignerError) {
        offered.append(signed.id)
        let error = onSend(signed.id) { Result { () throws(SignerError) in try honest.send(signed) }.error }
        if let error { throw error }
    }

    func count(of address: EthereumAddress, at block: BlockTag) throws(SignerError) -> Int64 {
        if let count = reportedCount(block) { return count }
        return try honest.count(of: address, at: block)
    }

    func has(_ id: TransactionID) throws(SignerError) -> Bool {
        if let lookup { return try lookup.get() }
        return try honest.has(id)
    }

    func receipt(of id: TransactionID) throws(SignerError) -> NodeReceipt? {
        if let failureOfReceipts { throw failureOfReceipts }
        return try honest.receipt(of: id).flatMap(shown)
    }

    func receipts(inBlock number: Int64, among ids: Set<TransactionID>) -> [NodeReceipt] {
        honest.receipts(inBlock: number, among: ids).compactMap(shown)
    }

    private func shown(_ receipt: NodeReceipt) -> NodeReceipt? {
        if let unindexedNonce, honest.chain.signed[receipt.id]?.nonce == unindexedNonce { return nil }
        var receipt = receipt
        if !tokenHasEvents { receipt.transfers = [] }
        return receipt
    }

    /// All tokens that have left the wallet are the recipient's.
    func balance(
        of address: EthereumAddress, in token: EthereumAddress, at block: BlockTag
    ) throws(SignerError) -> Amount? {
        _ = try honest.view()
        var blocks = honest.chain.blocks[...]
        if case .number(let number) = block { blocks = blocks.prefix(Int(number) + 1) }
        let transfers = blocks.flatMap(\.transactions).filter { $0.isToken && $0.result == .paid }
        let moved = transfers.reduce(0) { $0 + $1.amount }
        return Amount(address == SimulatedEVM.address ? SimulatedNode.tokens - moved : moved)
    }

    func estimateGas(of transaction: EthereumTransaction, from sender: EthereumAddress) throws(SignerError) -> Amount {
        if let gasEstimate { return Amount(gasEstimate) }
        return try honest.estimateGas(of: transaction, from: sender)
    }

    // MARK: As simulated

    var shared: SharedView { honest.shared }

    func head() throws(SignerError) -> Int64 { try honest.head() }
    func header(of block: BlockTag) throws(SignerError) -> BlockHeader? { try honest.header(of: block) }
    func hasCode(_ address: EthereumAddress, at block: BlockTag) -> Bool { honest.hasCode(address, at: block) }
    func gasPrice() -> Amount { honest.gasPrice() }
    func suggestedTip(over baseFee: Amount) -> Amount { honest.suggestedTip(over: baseFee) }
    func blobBaseFee() -> Amount { honest.blobBaseFee() }
    func unusedAddress() -> [UInt8] { honest.unusedAddress() }

    func tokenTransfers(
        from sender: EthereumAddress, inBlock number: Int64
    ) throws(SignerError) -> [TransactionID: TokenTransfer]? {
        if let failureOfBlocks { throw failureOfBlocks }
        return try honest.tokenTransfers(from: sender, inBlock: number)
    }

    func balance(of address: EthereumAddress, at block: BlockTag) throws(SignerError) -> Amount {
        try honest.balance(of: address, at: block)
    }
}

extension SignerError {
    /// As for an HTTP 502, or a lost connection.
    static let nodeIsDown = SignerError(.nodeUnavailable, "The node can't be reached.")
    static let poolIsFull = SimulatedNode.error("txpool is full")
    static let underpriced = SimulatedNode.error("transaction underpriced")
}

extension Result {
    fileprivate var error: Failure? { if case .failure(let error) = self { error } else { nil } }
}
