// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import NodeAccess
import TextFormats

/// Reads Tron. Tokens have `Transfer` events, but only the balance shows TRX that left. Nodes keep no old balances.
struct TronHistory: HistoryReader {
    /// A transaction refers to one of the last 65,536 blocks, so it can't be mined later than this after it is signed.
    private static let longestLife: Int64 = 3 * 86_400_000
    private static let mostReadings = 8
    /// The newest block is at least this far ahead of the solidified one.
    private static let solidDistance: Int64 = 18

    /// What an address holds after a solidified block.
    private struct Reading {
        let block: Int64
        /// nil if it has never received TRX.
        let createdAt: Int64?
        let balances: [String: Amount]
    }

    let node: ChainReader

    func finalized() async throws -> BlockMark { try await block(["detail": false]) }

    func history(of scope: ChainScope) async throws -> ChainHistory {
        let (before, last) = try await scope.blocks(at: block)
        let addresses = scope.addresses.sorted()
        let readings = try await addresses.concurrentMap { try await read($0, scope) }
        let newest = readings.map(\.block).max() ?? last.number
        guard readings.allSatisfy({ $0.block >= last.number }) else { throw ChainReader.Failure.behind }
        let events = TransferEvents(scope: scope, getLogs: getLogs)
        var merger = EventMerger(try await loggedExecutions(after: before, through: newest, events))
        var history = ChainHistory(
            opening: scope.earlier ?? ChainState(block: before), closing: ChainState(block: last))
        do {
            // This comes first, so that the empty pages of a node without history aren't saved.
            try await requireReceipts(beside: merger.executions, near: last, in: scope)
            try await events.scan(after: before.number, through: newest) {
                merger.add($0, id: Hex.encode($0.transaction))
            }
            try merger.requireAllEvents(in: scope)
            let all = merger.executions
            history.hasLaterBalances = newest > scope.finalized.number + Self.solidDistance
            let byAddress = Self.executionsByAddress(all)
            for (address, reading) in zip(addresses, readings) {
                let own = byAddress[address, default: []].map { all[$0] }.filter { $0.block <= reading.block }
                try addBalances(of: address, from: reading, undoing: own, to: &history, in: scope)
            }
            history.executions = all.filter { $0.block <= last.number }
            try await requireReceipts(beside: history.executions, near: last, in: scope)
            try await history.addTimes(block, in: scope)
            try await history.addEarlierApprovals(in: scope) { try await execution($0, by: $1, flows: [], events) }
        } catch {
            history.executions = merger.executions.filter { $0.block <= last.number }
            throw PartialHistory(history, cause: error)
        }
        return history
    }

    // MARK: The node

    /// java-tron reports most errors with the status 200, and leaves out each field that has its default.
    private func call(_ path: String, _ request: JSONValue) async throws -> JSONBody {
        let result = try await node.post(request, to: "walletsolidity/\(path)").object()
        guard result["Error"] == nil else { throw ChainReader.Failure("The node refused walletsolidity/\(path).") }
        return result
    }

    @Sendable private func getLogs(_ filter: JSONValue) async throws -> JSONNode? {
        let request: JSONValue = ["jsonrpc": "2.0", "id": 1, "method": "eth_getLogs", "params": [filter]]
        let response = try await node.post(request, to: "jsonrpc").object()
        guard response["error"] == nil else { throw ChainReader.Failure("The node refused eth_getLogs at /jsonrpc.") }
        return response["result"]
    }

    @Sendable private func block(_ number: Int64) async throws -> BlockMark {
        try await block(["id_or_num": .string("\(number)"), "detail": false])
    }

    private func block(_ request: JSONValue) async throws -> BlockMark {
        guard let header = try await call("getblock", request)["block_header"]?.object().required("raw_data").object()
        else { throw ChainReader.Failure.lacks("one of the blocks in the period") }
        return try BlockMark(number: header["number"]?.whole() ?? 0, time: header["timestamp"]?.whole() ?? 0)
    }

    private func hex(_ address: String, _ scope: ChainScope) throws -> JSONValue {
        .hex([0x41] + (try scope.bytes(of: address)))
    }

    // MARK: Balances

    /// A balance doesn't name its block, so it counts only if no block became solid meanwhile.
    private func read(_ address: String, _ scope: ChainScope) async throws -> Reading {
        for _ in 0..<Self.mostReadings {
            let block = try await finalized().number
            let account = try await call("getaccount", ["address": hex(address, scope)])
            var balances = [Flow.coin: try account["balance"]?.amount() ?? .zero]
            for token in scope.tokens { balances[token] = try await balance(of: address, in: token, scope) }
            guard try await finalized().number == block else { continue }
            let createdAt = account["address"] == nil ? nil : try account["create_time"]?.whole() ?? 0
            return Reading(block: block, createdAt: createdAt, balances: balances)
        }
        throw ChainReader.Failure(
            """
            The node is too slow to report all balances of \(address) within one block. Try again, or use a faster \
            node.
            """)
    }

    /// nil if the contract tells none.
    private func balance(of address: String, in token: String, _ scope: ChainScope) async throws -> Amount? {
        let request: JSONValue = try [
            "owner_address": hex(address, scope), "contract_address": hex(token, scope),
            "data": .hex(TransferEvents.balanceCall(of: scope.bytes(of: address))),
        ]
        let output = try await call("triggerconstantcontract", request)["constant_result"]?.list().first?.hex()
        return output.flatMap { $0.count == 32 ? Amount(bytes: $0) : nil }
    }

    private static func executionsByAddress(_ all: [Execution]) -> [String: [Int]] {
        var places: [String: [Int]] = [:]
        for (place, execution) in all.enumerated() {
            let addresses = ([execution.signer] + execution.flows.flatMap { [$0.from, $0.to] }).compactMap(\.self)
            for address in Set(addresses) { places[address, default: []].append(place) }
        }
        return places
    }

    /// Works back from the present. TRX that others have sent is in no list, so its balance can't go back far.
    private func addBalances(
        of address: String, from reading: Reading, undoing executions: [Execution], to history: inout ChainHistory,
        in scope: ChainScope
    ) throws {
        for (asset, present) in reading.balances {
            let holding = Holding(address: address, asset: asset)
            func balance(after block: BlockMark) throws -> Amount {
                let turnover = Turnover(of: holding, in: executions.filter { $0.block > block.number })
                guard present + turnover.outgoing >= turnover.incoming || asset == Flow.coin else {
                    scope.slices.discard()
                    throw ChainReader.Failure.lacks("all Transfer events for \(address)")
                }
                return (present + turnover.outgoing).reduced(by: turnover.incoming)
            }
            func known(after block: BlockMark) throws -> Amount? {
                guard asset == Flow.coin else { return try balance(after: block) }
                // Its creation has the time of the block before its own.
                guard let createdAt = reading.createdAt, createdAt <= block.time else { return .zero }
                // Two balances that are derived from one run agree, whatever was stolen.
                let period = history.opening.block.number..<history.closing.block.number
                guard block.number == period.upperBound || scope.savedRuns.hasRun(in: period) else { return nil }
                return scope.savedRuns.balance(of: address, after: block, undoing: executions)
            }
            let (first, last) = (history.opening.block, history.closing.block)
            history.closing.balances[holding] = try scope.until == nil ? balance(after: last) : known(after: last)
            if history.opening.balances[holding] == nil { history.opening.balances[holding] = try known(after: first) }
        }
    }

    // MARK: Receipts

    private func loggedExecutions(
        after before: BlockMark, through last: Int64, _ events: TransferEvents
    ) async throws -> [Execution] {
        let logged = events.scope.log.transactions
        let candidates = logged.indices.filter { logged[$0].time >= before.time - Self.longestLife }
        return try await events.scope.slices.map("receipts", candidates) { place -> Execution? in
            guard let id = logged[place].id else { return nil }
            // Behind a load balancer, a receipt can be missing once.
            for _ in 0..<2 {
                let found = try await execution(id, by: logged[place].payer, flows: logged[place].flows, events)
                if let found { return found }
            }
            return nil
        }.compactMap(\.self).filter { $0.block > before.number && $0.block <= last }
    }

    private func execution(
        _ id: String, by payer: String, flows: [Flow], _ events: TransferEvents
    ) async throws -> Execution? {
        let response = try await events.scope.slices.response("receipt \(id)") {
            let info = try await call("gettransactioninfobyid", ["value": .string(id)])
            return info.names.isEmpty ? nil : info.node
        }
        guard let info = try response?.object() else { return nil }
        // A transfer of TRX has neither result.
        let results = try [info["result"], info["receipt"]?.object()["result"]].map { try $0?.string() }
        let succeeded = results.allSatisfy { [nil, "SUCCESS", "SUCESS"].contains($0) }
        let tokens = try (info["log"]?.list() ?? []).compactMap { try events.flow(in: $0.object()) }
        return try Execution(
            id: id, block: info.required("blockNumber").whole(), time: info.required("blockTimeStamp").whole(),
            succeeded: succeeded, signer: payer, fee: info["fee"]?.amount() ?? .zero,
            flows: succeeded ? flows.filter { $0.asset == Flow.coin } + tokens : [])
    }

    /// A node whose history is switched off says that no transaction exists. So it must know one that does.
    private func requireReceipts(
        beside executions: [Execution], near last: BlockMark, in scope: ChainScope
    ) async throws {
        guard !executions.contains(where: { $0.signer != nil }) else { return }
        var known = executions.first?.id
        if known == nil {
            let block = try await call("getblock", ["id_or_num": .string("\(last.number)"), "detail": true])
            known = try block["transactions"]?.list().first?.object().required("txID").string()
        }
        guard let known, try await call("gettransactioninfobyid", ["value": .string(known)]).names.isEmpty else {
            return
        }
        scope.slices.discard()
        throw ChainReader.Failure.lacks("transaction receipts")
    }
}
