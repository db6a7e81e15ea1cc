// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent
import Networks
import Primitives
import TextFormats

@testable import PaymentEngine
@testable import SignerAPI

/// How a Solana cluster makes and finalizes its blocks.
protocol SolanaConsensus {
    static var pace: BlockPace { get }
}

/// As in Agave 4.5.2.
enum Alpenglow: SolanaConsensus {
    static let pace = BlockPace(milliseconds: 200, finality: 0)
}

/// As in an older local validator. Only here can a confirmed block be lost.
enum TowerBFT: SolanaConsensus {
    static let pace = BlockPace(milliseconds: 400, finality: 32)
}

typealias SimulatedSolana = SimulatedCluster<Alpenglow>

private enum SimulatedSolanaPayer {
    static let secret = [UInt8](repeating: 0xA1, count: 32)
    static let chain = SolanaChain(address: (try? Ed25519.publicKey(of: secret.span)) ?? [], salt: [])
}

/// Solana, with real signatures. Every eighth slot is skipped.
enum SimulatedCluster<Consensus: SolanaConsensus>: SimulatedWorld {
    typealias Family = ExpiringFamily<SolanaChain>

    static var name: String { "solana" }
    static var newLedger: ExpiryLedger { ExpiryLedger() }
    static var pace: BlockPace? { Consensus.pace }

    private static var chain: SolanaChain { SimulatedSolanaPayer.chain }

    private static func key(_ byte: UInt8) -> [UInt8] { [UInt8](repeating: byte, count: 32) }

    static func family(_ stored: ExpiryLedger, at now: Moment) -> Family { Family(chain, stored: stored, at: now) }

    static func transfer(of amount: UInt64) -> (transfer: SolanaTransfer, effect: [UInt8]) {
        let token = SolanaTransfer.Token(
            mint: key(0x7C), decimals: 6, program: .token, source: key(1), destination: key(2))
        let transfer = SolanaTransfer(recipient: key(0xB2), amount: amount, token: isToken(amount) ? token : nil)
        return (transfer, transfer.effect)
    }

    static func sign(_ transaction: SolanaTransaction) -> ChainTransaction {
        let (message, secret) = (transaction.message, SimulatedSolanaPayer.secret)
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

    private static func slot(at height: Int64) -> Int64 { height + height / 7 }

    /// For a skipped slot, that of the next block.
    private static func height(of slot: Int64) -> Int64 { slot - slot / 8 }

    private func require(_ view: View, reaches slot: Int64) throws(SignerError) {
        guard Self.slot(at: lastFinalBlock(in: view).number) < slot else { return }
        throw Self.error("Minimum context slot is not reached")
    }

    func finalizedBlockhash() throws(SignerError) -> SolanaBlockhash {
        let block = lastFinalBlock(in: try view())
        return SolanaBlockhash(
            hash: Amount(bytes: block.hash).word, slot: Self.slot(at: block.number),
            lastValidHeight: block.number + 150)
    }

    func finalizedPosition() throws(SignerError) -> (slot: Int64, height: Int64) {
        let number = lastFinalBlock(in: try view()).number
        return (Self.slot(at: number), number)
    }

    func accounts(_ keys: [[UInt8]]) throws(SignerError) -> (slot: Int64, accounts: [SolanaAccountState?]) {
        let head = Self.slot(at: Int64(try view().blocks.count - 1))
        let funds = faults.staleFunds ?? (slot: head, lamports: UInt64.max)
        let account = SolanaAccountState(
            lamports: funds.lamports, owner: [], isExecutable: false, data: [UInt8](repeating: 0xFF, count: 72))
        return (funds.slot, keys.map { _ in account })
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
        let head = Self.slot(at: Int64(view.blocks.count - 1))
        return (head, ids.map { faults.hasReceipts ? inclusion(of: $0, in: view) : nil })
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
            id: id, slot: Self.slot(at: block.number), succeeded: chain.signed[id]?.result == .paid,
            isFinal: block.number <= lastFinalBlock(in: view).number)
    }

    func history(of key: [UInt8], reaching slot: Int64) throws(SignerError) -> [SolanaInclusion]? {
        let view = try view()
        try require(view, reaches: slot)
        guard faults.hasHistories else { return [] }
        return chain.signedByKey[key, default: []].compactMap { inclusion(of: $0, in: view) }.filter(\.isFinal)
    }

    func slots(from first: Int64, count: Int64) throws(SignerError) -> [Int64] {
        let view = try view()
        try require(view, reaches: first)
        let (start, end) = (max(Self.height(of: first), firstKeptBlock), lastFinalBlock(in: view).number)
        let stored = stride(from: start, through: end, by: 1).lazy.filter { [faults] in !faults.hole.contains($0) }
        return stored.prefix(Int(count)).map { Self.slot(at: $0) }
    }

    func block(inSlot slot: Int64) throws(SignerError) -> SolanaBlock? {
        let height = Self.height(of: slot)
        guard try height <= lastFinalBlock(in: view()).number, hasStored(height) else { return nil }
        let signatures = (chain.blocks[Int(height)].transactions.map(\.id) + Self.strangers(at: height)).map {
            Base58.usual.encode($0)
        }
        return SolanaBlock(
            slot: slot, parent: Self.slot(at: height - 1), height: height, signatures: Set(signatures),
            time: Moment(milliseconds: chain.blocks[Int(height)].time))
    }

    func time(ofSlot slot: Int64) throws(SignerError) -> Moment? {
        let (blocks, height) = (try view().blocks, Int(Self.height(of: slot)))
        return height < blocks.count ? Moment(milliseconds: blocks[height].time) : nil
    }

    func firstAvailableSlot() throws(SignerError) -> Int64 {
        _ = try view()
        return Self.slot(at: firstKeptBlock)
    }

    private var firstKeptBlock: Int64 { max(0, chain.head.number - faults.keptBlocks) }
}
