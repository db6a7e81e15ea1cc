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
        let dayAgo = max(1, solid - Self.tronBlocksInDay)
        let isShort = try await node.solidBlock(dayAgo, withTransactions: false) == nil
        let (span, count) = (dayAgo...solid, Int(Self.sampledBlocks))
        let old = isShort ? [] : Array(span.prefix(count))
        for number in old + Array(span.reversed().prefix(count)) {
            guard let block = try await node.solidBlock(number, withTransactions: true) else { return .missing }
            guard let id = block.transactions.keys.first else { continue }
            for isSolid in [true, false] {
                guard try await node.receipt(of: id, solid: isSolid) != nil else { return .missing }
            }
            return isShort ? .short : .reaches(block: number)
        }
        return isShort ? .short : .noSample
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
        await read("eth_getLogs at /jsonrpc", isForPayments: false) {
            let request: JSONValue = [
                "jsonrpc": "2.0", "id": 1, "method": "eth_getLogs", "params": [logFilter(inBlock: number)],
            ]
            let body = try await node.post(request, to: "jsonrpc")
            return try JSONNode(parsing: body).members(["result"])["result"]?.elements(atMost: 1000).count
        }
        // java-tron says that it can't simulate calls only if the contract exists.
        guard let token else { return skip("wallet/triggerconstantcontract") }
        let data = TokenTransfer.balanceSelector + Amount(bytes: holder).word
        await read("wallet/triggerconstantcontract") { try await node.call(token, data: data, from: holder) }
    }
}
