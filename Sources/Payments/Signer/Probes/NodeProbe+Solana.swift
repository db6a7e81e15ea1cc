// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Chains
import Contract
import Networks
import NodeAccess
import PaymentEngine
import SignerAPI
import TextFormats

extension NodeProbe {
    private typealias SolanaTip = (slot: Int64, time: Moment)

    /// Enough to measure the length of a slot within a thousandth, although a block's time has whole seconds.
    private static let pacedSlots: Int64 = 10_000

    func solanaFacts(on chain: ChainName) async -> NodeReport.Facts {
        let tip = await reading { () -> SolanaTip in
            let slot = try await node.finalizedPosition().slot
            return (slot, try required(await node.time(ofSlot: slot)))
        }
        let age = await reading { try self.age(of: tip.get().time) }
        let oldestView = await reading { try await node.oldestView(ofSlot: tip.get().slot, at: tip.get().time) }
        let finality = await reading { () -> NodeReport.Finality in
            let final = try await node.finalizedPosition().height
            let lag = max(0, try await node.position(at: "confirmed").height - final)
            return lag < SolanaChain.blockhashLifetime ? .follows(byBlocks: lag) : .stalled(byBlocks: lag)
        }
        let history = await reading { try await solanaHistory(upTo: tip.get()) }
        await readSolanaState()
        return NodeReport.Facts(
            chain: chain, age: age, oldestView: (try? oldestView.get()) ?? SolanaPace.oldestViews.upperBound,
            finality: finality, history: history, reads: reads)
    }

    /// A URL can serve old blocks without the statuses of their transactions, which a recovery needs.
    private func solanaHistory(upTo tip: SolanaTip) async throws -> NodeReport.History {
        let (first, final) = (try await node.firstAvailableSlot(), tip.slot)
        let pace = try await node.pace(over: Self.pacedSlots, before: final, at: tip.time)
        // Without a pace, only a history from the cluster's start is long enough.
        let dayAgo = max(1, final - (pace?.slotsInDay ?? final))
        let isShort = first > dayAgo
        // The very first blocks can be pruned at any moment.
        let start = isShort ? first + (final - first) / 10 : dayAgo
        guard start <= final else { return isShort ? .short : .noSample }
        let slots = try await node.slots(from: start, count: Self.sampledBlocks)
        guard !slots.isEmpty else { return .missing }
        for slot in slots {
            guard let block = try await node.block(inSlot: slot) else { return .missing }
            guard let signature = block.signatures.min() else { continue }
            let id = try required(Base58.usual.decode(signature))
            guard try await node.statuses(of: [id]).found[0] != nil else { return .missing }
            await read("getTransaction", isForPayments: false) {
                let options: JSONValue = [
                    "commitment": "finalized", "encoding": "base64", "maxSupportedTransactionVersion": 1,
                ]
                return try await node.call("getTransaction", WrittenJSON(.array([.string(signature), options])))?
                    .members(["slot"]).count("slot")
            }
            return isShort ? .short : .reaches(block: slot)
        }
        return isShort ? .short : .noSample
    }

    private func readSolanaState() async {
        let (payer, recipient) = (Self.address(bytes: 32), Self.address(bytes: 32, 0x5B))
        let reference = SolanaChain(address: payer, salt: []).reference(for: "")
        let trial = SolanaTransfer(recipient: recipient, amount: 1, token: nil)
            .message(from: payer, reference: reference, blockhash: [UInt8](repeating: 0, count: 32), price: 0)
        await read("getLatestBlockhash") { try await node.finalizedBlockhash() }
        await read("getEpochInfo") { try await node.epoch() }
        await read("getMultipleAccounts") { try await node.accounts([payer, SolanaProgram.token.key]).slot }
        await read("getRecentPrioritizationFees") { try await node.recentPrices(for: [payer]) }
        await read("simulateTransaction") { try await node.failure(simulating: trial) != nil }
        await read("getSignatureStatuses") { try await node.statuses(of: [payer + recipient]).slot }
        await read("getSignaturesForAddress") { try await node.history(of: reference, reaching: 0) }
    }
}
