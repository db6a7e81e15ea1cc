// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent
import Primitives
import TextFormats

@testable import PaymentEngine
@testable import Signer
@testable import SignerAPI

/// An EVM chain.
enum SimulatedEVM: SimulatedWorld {
    static let address = EthereumAddress(filledWith: 0xA1)
    static let name = "1"
    static let newLedger = NonceLedger(nodes: ["node"])
    static let pace: BlockPace? = nil

    private static let recipient = EthereumAddress(filledWith: 0xB2)
    private static let token = EthereumAddress(filledWith: 0x7C)
    /// Built once, because reading JSON would take most of a simulation's time.
    private static let transfers = (1...UInt64(1000)).compactMap { amount in
        try? EVMTransfer(chainID: Amount(1), paying: Amount(amount), of: isToken(amount) ? token : nil, to: recipient)
    }
    private static let effects = transfers.map(\.template.effect)

    static func family(_ stored: NonceLedger, at now: Moment) -> EVMFamily {
        let settings = EVMFamily.Settings(nodes: ["node"], stuckAfter: .seconds(40), maxFee: FeeCap("1000000000"))
        return EVMFamily(address: address, chainID: Amount(1), settings: settings, stored: stored)
    }

    static func transfer(of amount: UInt64) -> (transfer: EVMTransfer, effect: [UInt8]) {
        (transfers[Int(amount) - 1], effects[Int(amount) - 1])
    }

    static func tokenTransfer(of amount: UInt64) -> TokenTransfer {
        TokenTransfer(token: token, recipient: recipient, amount: Amount(amount))
    }

    static func highestFee(of transaction: EVMTransaction) -> Amount { transaction.highestFee }

    static func sign(_ transaction: EVMTransaction) -> ChainTransaction {
        let unsigned = transaction.unsigned
        return ChainTransaction(
            id: SHA256.digest(unsigned.encoded()), amount: (transaction.tokenTransfer?.amount ?? unsigned.value).low,
            isToken: transaction.tokenTransfer != nil, nonce: Int64(unsigned.nonce.low), price: unsigned.price.low,
            tip: unsigned.priorityFee.low, gas: unsigned.gas.low)
    }

    static func quote(_ request: EVMQuoteRequest, at node: SimulatedNode) async throws(SignerError) -> EVMQuote {
        var quote = try await node.quote(request)
        if request.fitting != nil { quote.feeLimitOfRule = node.chain.feeLimit }
        return quote
    }

    static func survey(_ request: EVMSurveyRequest, at node: SimulatedNode) async -> EVMSurvey {
        await node.survey(request)
    }

    static func send(_ broadcast: Broadcast<EVMFamily>, to node: SimulatedNode) async -> BroadcastReply {
        await node.broadcast(broadcast.signed, mode: broadcast.mode)
    }

    static func prepare(_ node: SimulatedNode, for family: EVMFamily) {
        node.isTagKnown = family.stored.hasFinalizedTag
    }

    static func cancellation(in slot: Slot, by family: EVMFamily) -> Order<EVMFamily>? {
        guard var transfer = family.cancellation else { return nil }
        transfer.nonce = slot
        return Order(
            note: nil, transfer: transfer, effect: transfer.template.effect, summary: PaymentSummary(), continues: false
        )
    }
}

extension SimulatedNode: EVMNode {
    private static let known = error("already known")
    private static let nonceTooLow = error("nonce too low")
    private static let underpriced = error("replacement transaction underpriced")
    private static let lowTip = error("transaction gas price below minimum")
    private static let full = error("txpool is full")
    private static let timeout = error("request timed out")
    private static let noFunds = error("insufficient funds for gas * price + value")
    static let tokens: UInt64 = 1 << 62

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

    func balance(of address: EthereumAddress, at tag: BlockTag) throws(SignerError) -> Amount {
        let blocks = try view().blocks
        return Amount(chain.balance(after: block(tag, in: blocks) ?? blocks[blocks.count - 1]))
    }

    func balance(
        of address: EthereumAddress, in token: EthereumAddress, at block: BlockTag
    ) throws(SignerError) -> Amount? {
        _ = try view()
        return Amount(Self.tokens)
    }

    func hasCode(_ address: EthereumAddress, at block: BlockTag) -> Bool { true }
    func gasPrice() -> Amount { Amount(chain.baseFee + 1) }

    func suggestedTip(over baseFee: Amount) -> Amount { Amount(chain.tip.suggested) }

    func unusedAddress() -> [UInt8] { Array(repeating: 0xEE, count: 20) }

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

    func tokenTransfers(
        from sender: EthereumAddress, inBlock number: Int64
    ) throws(SignerError) -> [TransactionID: TokenTransfer]? {
        let transfers = block(.number(number), in: try view().blocks)?.transactions.filter(\.isToken)
        return transfers.map {
            Dictionary(uniqueKeysWithValues: $0.map { ($0.id, SimulatedEVM.tokenTransfer(of: $0.amount)) })
        }
    }

    private func receipts(of block: SimulatedChain.Block, among ids: Set<TransactionID>) -> [NodeReceipt] {
        guard hasIndexed(block.number) else { return [] }
        return block.transactions.filter { ids.contains($0.id) }.map { transaction in
            let hasMoved = transaction.result == .paid && transaction.isToken
            let moved = hasMoved ? SimulatedEVM.tokenTransfer(of: transaction.amount) : nil
            return NodeReceipt(
                id: transaction.id, block: block.number, blockHash: block.hash,
                succeeded: transaction.result != .reverted,
                transfers: moved.map { [NodeReceipt.TransferEvent(sender: SimulatedEVM.address, transfer: $0)] } ?? [])
        }
    }

    func has(_ id: TransactionID) throws(SignerError) -> Bool {
        guard try view().isCurrent, let transaction = chain.signed[id] else { return false }
        return chain.places[id] != nil && faults.indexLag == 0
            || !faults.hidesPool && chain.pool[transaction.nonce]?.id == id
    }

    func send(_ signed: SignedBytes) throws(SignerError) {
        _ = try view()
        guard let transaction = chain.signed[signed.id] else { throw .forged }
        if let refusal = faults.refusal { throw Self.error(refusal) }
        guard transaction.nonce >= chain.head.count else { throw Self.nonceTooLow }
        guard transaction.tip >= chain.tip.least else { throw Self.lowTip }
        guard chain.pool[transaction.nonce]?.id != transaction.id else { throw Self.known }
        if let refusal = faults.gapRefusal, transaction.nonce > chain.head.count,
            chain.pool[transaction.nonce - 1] == nil
        {
            refusedForGap = signed.id
            throw Self.error(refusal)
        }
        guard chain.hasFunds(for: transaction) else { throw Self.noFunds }
        if let pooled = chain.pool[transaction.nonce] {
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
