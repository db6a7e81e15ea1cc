// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import ChainTransfers
import Contract
import Intent
import NodeAccess
import TextFormats

/// Finds coins that others have sent. No node lists those by address, so it takes whole blocks.
protocol CoinTransferReader: Sendable {
    /// The plain transfers to these addresses, with their times. Coins that a contract has sent aren't among them.
    func coinTransfers(
        to addresses: Set<String>, in blocks: ClosedRange<Int64>, of scope: ChainScope
    ) async throws -> [Execution]
}

extension EVMHistory: CoinTransferReader {
    func coinTransfers(
        to addresses: Set<String>, in blocks: ClosedRange<Int64>, of scope: ChainScope
    ) async throws -> [Execution] {
        let recipients = Dictionary(uniqueKeysWithValues: try addresses.map { (try scope.bytes(of: $0), $0) })
        let found = try await scope.slices.map("blocks", Array(blocks)) {
            try await coinTransfers(to: recipients, inBlock: $0)
        }
        return Array(found.joined())
    }

    private func coinTransfers(to recipients: [[UInt8]: String], inBlock number: Int64) async throws -> [Execution] {
        let block = try await blockFields(number, withTransactions: true)
        let time = try 1000 * block.required("timestamp").whole()
        var found: [Execution] = []
        for transaction in try block.required("transactions").list().map({ try $0.object() }) {
            guard let to = try transaction["to"]?.hex(), let address = recipients[to] else { continue }
            let flow = Flow(
                asset: Flow.coin, from: nil, to: address, amount: try transaction.required("value").amount())
            let id = "0x" + Hex.encode(try transaction.required("hash").hex(count: 32))
            found.append(Execution(id: id, block: number, time: time, flows: [flow]))
        }
        return found
    }
}

extension EVMHistory {
    fileprivate func blockFields(_ number: Int64, withTransactions: Bool) async throws -> JSONBody {
        guard let block = try await queries.call("eth_getBlockByNumber", [.quantity(number), .bool(withTransactions)])
        else {
            throw ChainReader.Failure.lacks("block \(number)")
        }
        return try block.object()
    }

    /// The logged coins, such as top-ups, that the scope's addresses have received from wallets outside it.
    func coinsFromOtherWallets(since start: BlockMark, in scope: ChainScope) async throws -> [Execution] {
        let (first, last) = (start.time - TimeZone.day, scope.finalized.time + Permissions.clockSkew)
        let logged = scope.log.transactions.compactMap { transaction -> Execution? in
            let coins = transaction.flows.filter { $0.asset == Flow.coin && scope.concerns($0) }
            guard let id = transaction.id, !coins.isEmpty, !scope.addresses.contains(transaction.payer),
                transaction.time >= first, transaction.time <= last
            else { return nil }
            return Execution(id: id, block: 0, flows: coins)
        }
        let mined = try await logged.concurrentMap { each -> Execution? in
            guard let receipt = try await queries.call("eth_getTransactionReceipt", [.string(each.id)])?.object() else {
                return nil
            }
            let (number, status) = try (receipt.required("blockNumber").whole(), receipt.required("status").whole())
            guard status == 1, number > start.number else { return nil }
            let seconds = try await blockFields(number, withTransactions: false).required("timestamp").whole()
            return Execution(id: each.id, block: number, time: 1000 * seconds, flows: each.flows)
        }
        return mined.compactMap(\.self)
    }

    /// Whether the node still tells balances after an old block, as an archive node does.
    func hasState(ofBlock number: Int64, in scope: ChainScope) async -> Bool {
        guard let address = scope.addresses.min() else { return false }
        let balance = try? await queries.call("eth_getBalance", [.string(address), .quantity(number)])
        return balance != nil
    }
}
