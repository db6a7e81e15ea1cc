// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent
import Networks
import Primitives
import TextFormats

@testable import PaymentEngine
@testable import SignerAPI

/// Solana, with real signatures. Every second slot is skipped.
enum SimulatedSolana: SimulatedWorld {
    typealias Family = ExpiringFamily<SolanaChain>

    static let name = "solana"
    static let newLedger = ExpiryLedger()
    static let pace: BlockPace? = BlockPace(milliseconds: 400, finality: 32)

    private static let secret = key(0xA1)
    private static let chain = SolanaChain(address: (try? Ed25519.publicKey(of: secret.span)) ?? [], salt: [])

    private static func key(_ byte: UInt8) -> [UInt8] { [UInt8](repeating: byte, count: 32) }

    static func family(_ stored: ExpiryLedger, at now: Moment) -> Family { Family(chain, stored: stored, at: now) }

    static func transfer(of amount: UInt64) -> (transfer: SolanaTransfer, effect: [UInt8]) {
        let token = SolanaTransfer.Token(
            mint: key(0x7C), decimals: 6, program: .token, source: key(1), destination: key(2))
        let transfer = SolanaTransfer(recipient: key(0xB2), amount: amount, token: isToken(amount) ? token : nil)
        return (transfer, transfer.effect)
    }

    static func sign(_ transaction: SolanaTransaction) -> ChainTransaction {
        let message = transaction.message
        let keys = (0..<Int(message[3])).map { Array(message[(4 + 32 * $0)...].prefix(32)) }
        return ChainTransaction(
            id: (try? Ed25519.sign(message, secret: secret.span)) ?? [], amount: transaction.transfer.amount,
            isToken: transaction.transfer.token != nil, expiry: .height(transaction.lastValidHeight + 1), keys: keys)
    }

    static func quote(_ request: Family.QuoteRequest, at node: SimulatedNode) async throws(SignerError) -> Family.Quote
    {
        try await SolanaNode(calls: node, chain: chain).quote(request)
    }

    static func survey(_ request: Family.SurveyRequest, at node: SimulatedNode) async -> ExpiringSurvey {
        await SolanaNode(calls: node, chain: chain).survey(request)
    }

    static func send(_ broadcast: Broadcast<Family>, to node: SimulatedNode) -> BroadcastReply {
        node.reply(to: broadcast.signed)
    }
}

extension SimulatedNode: SolanaCalls {
    func reply(to signed: SignedBytes) -> BroadcastReply {
        do {
            try submit(signed)
            return BroadcastReply()
        } catch {
            return BroadcastReply(error: error)
        }
    }

    func finalizedBlockhash() throws(SignerError) -> SolanaBlockhash {
        let block = lastFinalBlock(in: try view())
        return SolanaBlockhash(
            hash: Amount(bytes: block.hash).word, slot: 2 * block.number, lastValidHeight: block.number + 150)
    }

    func finalizedPosition() throws(SignerError) -> (slot: Int64, height: Int64) {
        let number = lastFinalBlock(in: try view()).number
        return (2 * number, number)
    }

    func accounts(_ keys: [[UInt8]]) throws(SignerError) -> (slot: Int64, accounts: [SolanaAccountState?]) {
        let rich = SolanaAccountState(
            lamports: .max, owner: [], isExecutable: false, data: [UInt8](repeating: 0xFF, count: 72))
        return (2 * Int64(try view().blocks.count - 1), keys.map { _ in rich })
    }

    func recentPrices(for keys: [[UInt8]]) throws(SignerError) -> [UInt64] {
        _ = try view()
        return [1000 * chain.baseFee]
    }

    func failure(simulating message: [UInt8]) throws(SignerError) -> String? {
        _ = try view()
        return nil
    }

    func statuses(of ids: [TransactionID]) throws(SignerError) -> (slot: Int64, found: [SolanaInclusion?]) {
        let view = try view()
        return (2 * Int64(view.blocks.count - 1), ids.map { faults.hasReceipts ? inclusion(of: $0, in: view) : nil })
    }

    /// Every third block is without a stranger's transaction, whose ID is its height. So many blocks are empty.
    private static func strangers(at height: Int64) -> [TransactionID] {
        height.isMultiple(of: 3) ? [] : [[1] + Amount(UInt64(height)).word.suffix(3)]
    }

    private func hasStored(_ height: Int64) -> Bool { hasIndexed(height) && !faults.hole.contains(height) }

    private func inclusion(of id: TransactionID, in view: View) -> SolanaInclusion? {
        let found =
            id.count == 4
            ? view.blocks.dropFirst(Int(Amount(bytes: Array(id[1...])).low)).first : block(of: id, in: view)
        guard let block = found, hasStored(block.number) else { return nil }
        return SolanaInclusion(
            id: id, slot: 2 * block.number, succeeded: chain.signed[id]?.result == .paid,
            isFinal: block.number <= lastFinalBlock(in: view).number)
    }

    func history(of key: [UInt8], reaching slot: Int64) throws(SignerError) -> [SolanaInclusion]? {
        let view = try view()
        guard 2 * lastFinalBlock(in: view).number >= slot else {
            throw Self.error("Minimum context slot is not reached")
        }
        guard faults.hasHistories else { return [] }
        return chain.signedByKey[key, default: []].compactMap { inclusion(of: $0, in: view) }.filter(\.isFinal)
    }

    func slots(from first: Int64, count: Int64) throws(SignerError) -> [Int64] {
        let (start, end) = (max((first + 1) / 2, firstKeptBlock), lastFinalBlock(in: try view()).number)
        let stored = stride(from: start, through: end, by: 1).lazy.filter { [faults] in !faults.hole.contains($0) }
        return stored.prefix(Int(count)).map { 2 * $0 }
    }

    func block(inSlot slot: Int64) throws(SignerError) -> SolanaBlock? {
        let height = slot / 2
        guard try height <= lastFinalBlock(in: view()).number, hasStored(height) else { return nil }
        let signatures = (chain.blocks[Int(height)].transactions.map(\.id) + Self.strangers(at: height)).map {
            Base58.usual.encode($0)
        }
        return SolanaBlock(
            slot: slot, parent: slot - 2, height: height, signatures: Set(signatures),
            time: Moment(milliseconds: chain.blocks[Int(height)].time))
    }

    func time(ofSlot slot: Int64) throws(SignerError) -> Moment? {
        let blocks = try view().blocks
        return slot / 2 < blocks.count ? Moment(milliseconds: blocks[Int(slot / 2)].time) : nil
    }

    func firstAvailableSlot() throws(SignerError) -> Int64 {
        _ = try view()
        return 2 * firstKeptBlock
    }

    private var firstKeptBlock: Int64 { max(0, chain.head.number - faults.keptBlocks) }
}
