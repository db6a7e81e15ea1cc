// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Chains
import Contract
import Intent
import NodeAccess
import PaymentEngine
import SignerAPI
import TextFormats

extension NodeProbe {
    /// Beyond the states that geth (128 blocks) and reth (10,064) keep without an archive.
    private static let archiveDepth: Int64 = 100_000
    private static let mostInBlock = 1 << 17

    func evmFacts(on chain: ChainName) async -> NodeReport.Facts {
        let latest = await reading { try required(await node.header(of: .latest)) }
        let age = await reading { try self.age(of: latest.get().time) }
        let finality = await reading { () -> NodeReport.Finality in
            guard let final = try await node.header(of: .finalized) else { return .missing }
            return .follows(byBlocks: max(0, try latest.get().number - final.number))
        }
        let history = await reading { try await evmHistory(before: latest.get().number) }
        await readEVMState()
        if let head = await read("eth_blockNumber", { try await node.head() }) { await readEVMBlocks(upTo: head) }
        return NodeReport.Facts(
            chain: chain, age: age, oldestView: nil, finality: finality, history: history, reads: reads)
    }

    private func evmHistory(before head: Int64) async throws -> NodeReport.History {
        let old = min(head, max(1, head - Self.archiveDepth))
        do {
            _ = try await node.balance(of: EthereumAddress(Self.address(bytes: 20)), at: .number(old))
            return .reaches(block: old)
        } catch let error as SignerError where error.slowDown == nil {
            // Some providers refuse old blocks with an HTTP status instead of an error.
            return .noArchive
        }
    }

    private func readEVMState() async {
        let bytes = Self.address(bytes: 20)
        await readTogether([
            Trial("eth_getTransactionCount") { try await $0.count(of: EthereumAddress(bytes), at: .pending) },
            Trial("eth_getBalance") { try await $0.balance(of: EthereumAddress(bytes), at: .latest) },
            Trial("eth_getCode") { try await $0.hasCode(EthereumAddress(bytes), at: .latest) },
            Trial("eth_call") { node in
                _ = try await node.number(calling: bytes, data: [], from: bytes, at: .latest)
                return true
            },
            Trial("eth_gasPrice") { try await $0.gasPrice() },
            Trial("eth_maxPriorityFeePerGas") { try await $0.suggestedTip(over: Amount.zero) },
            Trial("eth_estimateGas") { node in
                do {
                    return try await node.number(
                        "eth_estimateGas", .object([("from", .data(bytes)), ("to", .data(bytes))]), bits: 48)
                } catch let error as SignerError where error.isOfNode && error.lacksFunds {
                    return Amount.zero
                }
            },
        ])
    }

    private func readEVMBlocks(upTo head: Int64) async {
        guard let id = await read("eth_getBlockByNumber", { try await evmTransactions(upTo: head) })?.last else {
            skip("eth_getTransactionReceipt")
            return skip("eth_getTransactionByHash")
        }
        await read("eth_getTransactionReceipt") { try await node.receipt(of: id) }
        await read("eth_getTransactionByHash") { try await node.has(id) ? id : nil }
    }

    /// Older blocks come first, because a node may not have indexed its newest one yet.
    private func evmTransactions(upTo head: Int64) async throws -> [TransactionID] {
        for number in max(0, head - Self.sampledBlocks + 1)...head {
            let parameters = WrittenJSON.list([.quantity(Amount(UInt64(number))), WrittenJSON(.bool(false))])
            let block = try await node.call("eth_getBlockByNumber", parameters)
            let ids = try block?.members(["transactions"])["transactions"]?.elements(atMost: Self.mostInBlock) ?? []
            if !ids.isEmpty { return try ids.map { try $0.hex(count: 32) } }
        }
        return []
    }
}
