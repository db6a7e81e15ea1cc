// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Chains
import Contract
import Intent
import Networks
import NodeAccess
import PaymentEngine
import RuleAnalysis
import SignerAPI
import TextFormats

/// What a few blocks show of a node's history.
private enum TronSample {
    case receipt(block: Int64)
    case noReceipt
    case noTransaction
    case noBlock
}

extension NodeProbe {
    /// At three seconds each.
    private static let tronBlocksInDay: Int64 = 28_800

    func tronFacts(on chain: ChainName) async -> NodeReport.Facts {
        let head = await reading { try await node.newestBlock(solid: false) }
        let age = await reading { try self.age(of: Moment(milliseconds: head.get().time)) }
        let solid = await reading { try await node.newestBlock(solid: true) }
        let finality = await reading { try Self.finality(of: solid.get(), behind: head.get()) }
        let history = await reading { try await tronHistory(upTo: solid.get().number) }
        if case .success(let block) = solid { await readTronState(on: chain, inBlock: block.number) }
        return NodeReport.Facts(
            chain: chain, age: age, oldestView: TronChain.oldestView, finality: finality, history: history, reads: reads
        )
    }

    private static func finality(of solid: TronBlock, behind head: TronBlock) -> NodeReport.Finality {
        let lag = max(0, head.number - solid.number)
        let isUsable = head.time - solid.time <= TronChain.longestLifetime - TronChain.lifetime
        return isUsable ? .follows(byBlocks: lag) : .stalled(byBlocks: lag)
    }

    private func tronHistory(upTo solid: Int64) async throws -> NodeReport.History {
        guard try await !node.isHistoryClosed() else { return .closed }
        guard solid > 0 else { return .noSample }
        let (day, count) = (max(1, solid - Self.tronBlocksInDay)...solid, Int(Self.sampledBlocks))
        let old = try await tronSample(of: Array(day.prefix(count)))
        if case .receipt(let block) = old { return .reaches(block: block) }
        switch (old, try await tronSample(of: Array(day.reversed().prefix(count)))) {
        case (_, .noReceipt), (_, .noBlock), (.noReceipt, .noTransaction): return .missing
        // A lite node starts from a snapshot that has two days of blocks, but none of their receipts.
        case (.noReceipt, .receipt), (.noBlock, _): return .short
        case (_, .receipt(let block)): return .reaches(block: block)
        case (_, .noTransaction): return .noSample
        }
    }

    /// One receipt is enough, because a load balancer can send the next call to a node that lacks the newest blocks.
    private func tronSample(of numbers: [Int64]) async throws -> TronSample {
        var (hasBlock, hasTransaction) = (false, false)
        for number in numbers {
            guard let block = try await node.solidBlock(number, withTransactions: true) else { continue }
            hasBlock = true
            guard let id = block.transactions.keys.first else { continue }
            hasTransaction = true
            if try await node.receipt(of: id, solid: true) != nil, try await node.receipt(of: id, solid: false) != nil {
                return .receipt(block: number)
            }
        }
        guard hasBlock else { return .noBlock }
        return hasTransaction ? .noReceipt : .noTransaction
    }

    private func readTronState(on chain: ChainName, inBlock number: Int64) async {
        // Payments work without this method, but not with a response that can't be read.
        let seen = await read("walletsolidity/gettransactioninfobyblocknum") { () -> [TronReceipt.TransferEvent]? in
            try await node.receipts(inBlock: number, solid: true)?.values.flatMap(\.transfers) ?? []
        }?.first
        let listed = chain.id == chain.network.name ? KnownChain.find(chain.network, on: nil)?.tokens.first : nil
        let token = listed.flatMap { chain.address(written: $0.contract)?.bytes } ?? seen?.token
        let holder = seen?.sender ?? token ?? Self.address(bytes: 20)
        await read("wallet/getaccount") { try await node.account(holder) != nil }
        await read("wallet/getaccountresource") { try await node.resources(of: holder) }
        await read("wallet/getchainparameters") { try await node.prices() }
        // java-tron says that it can't simulate calls only if the contract exists.
        guard let token else { return skip("wallet/triggerconstantcontract") }
        let data = TokenTransfer.balanceSelector + Amount(bytes: holder).word
        await read("wallet/triggerconstantcontract") { try await node.call(token, data: data, from: holder) }
    }
}
