// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Primitives
import TextFormats

@testable import PaymentEngine
@testable import SignerAPI

/// Tron.
enum SimulatedTron: SimulatedWorld {
    typealias Family = ExpiringFamily<TronChain>

    static let name = "tron"
    static let newLedger = ExpiryLedger()
    static let pace: BlockPace? = BlockPace(milliseconds: 3000, finality: 19)

    fileprivate static let chain = TronChain(address: Address(bytes: [UInt8](repeating: 0xA1, count: 20), text: "T"))
    fileprivate static let recipient = [UInt8](repeating: 0xB2, count: 20)
    fileprivate static let token = [UInt8](repeating: 0x7C, count: 20)

    static func family(_ stored: ExpiryLedger, at now: Moment) -> Family { Family(chain, stored: stored, at: now) }

    static func transfer(of amount: UInt64) -> (transfer: TronTransfer, effect: [UInt8]) {
        let transfer = TronTransfer(recipient: recipient, amount: Amount(amount), token: isToken(amount) ? token : nil)
        return (transfer, transfer.effect)
    }

    static func sign(_ transaction: TronTransaction) -> ChainTransaction {
        ChainTransaction(
            id: transaction.id, amount: transaction.transfer.amount.low, isToken: transaction.transfer.token != nil,
            expiry: .time(transaction.expiration))
    }

    static func quote(_ request: Family.QuoteRequest, at node: SimulatedNode) async throws(SignerError) -> Family.Quote
    {
        try await TronNode(calls: node, chain: chain).quote(request)
    }

    static func survey(_ request: Family.SurveyRequest, at node: SimulatedNode) async -> ExpiringSurvey {
        await TronNode(calls: node, chain: chain).survey(request)
    }

    static func send(_ broadcast: Broadcast<Family>, to node: SimulatedNode) -> BroadcastReply {
        node.reply(to: broadcast.signed)
    }
}

extension SimulatedNode: TronCalls {
    private func header(of block: SimulatedChain.Block) -> TronBlock {
        TronBlock(id: SHA256.digest(block.hash), number: block.number, time: block.time)
    }

    func newestBlock(solid: Bool) throws(SignerError) -> TronBlock {
        let view = try view()
        return header(of: solid ? lastFinalBlock(in: view) : view.blocks[view.blocks.count - 1])
    }

    func solidBlock(_ number: Int64, withTransactions: Bool) throws(SignerError) -> TronBlock? {
        let view = try view()
        guard number <= lastFinalBlock(in: view).number, hasKept(number) else { return nil }
        var block = header(of: view.blocks[Int(number)])
        for each in view.blocks[Int(number)].transactions { block.transactions[each.id] = each.result == .paid }
        return block
    }

    func account(_ address: [UInt8]) throws(SignerError) -> TronAccount? {
        _ = try view()
        return TronAccount(balance: 1 << 60, isContract: false)
    }

    func resources(of address: [UInt8]) throws(SignerError) -> TronResources {
        _ = try view()
        return TronResources()
    }

    func prices() throws(SignerError) -> TronPrices {
        _ = try view()
        return TronPrices(energy: 100, bandwidth: 1000, activation: 1_100_000)
    }

    func call(_ contract: [UInt8], data: [UInt8], from sender: [UInt8]) throws(SignerError) -> TronCallResult {
        _ = try view()
        return TronCallResult(output: Amount(1 << 60).word, energy: 65_000)
    }

    func isHistoryClosed() throws(SignerError) -> Bool {
        _ = try view()
        return false
    }

    func receipts(inBlock number: Int64, solid: Bool) throws(SignerError) -> [TransactionID: TronReceipt]? {
        let view = try view()
        let ids = view.blocks.dropFirst(Int(number)).first?.transactions.map(\.id) ?? []
        return ids.reduce(into: [:]) { $0[$1] = receipt(of: $1, solid: solid, in: view) }
    }

    func receipt(of id: TransactionID, solid: Bool) throws(SignerError) -> TronReceipt? {
        receipt(of: id, solid: solid, in: try view())
    }

    private func receipt(of id: TransactionID, solid: Bool, in view: View) -> TronReceipt? {
        guard faults.hasReceipts, let block = block(of: id, in: view), let transaction = chain.signed[id],
            hasIndexed(block.number), !solid || block.number <= lastFinalBlock(in: view).number
        else { return nil }
        let event = TronReceipt.TransferEvent(
            token: SimulatedTron.token, sender: SimulatedTron.chain.address.bytes, recipient: SimulatedTron.recipient,
            amount: Amount(transaction.amount))
        let succeeded = transaction.result == .paid
        return TronReceipt(
            block: block.number, succeeded: succeeded, transfers: succeeded && transaction.isToken ? [event] : [])
    }
}
