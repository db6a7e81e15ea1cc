// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
import Contract
import Foundation
import Networks
import Testing
import TextFormats
import VectorKit

@testable import Books
@testable import ChainNaming
@testable import ChainTransfers
@testable import NodeAccess

@Suite("hourly runs on a node that prunes and fails")
struct HourlyRunTests {
    /// It keeps the states of its last two blocks, which stand for geth's 128. One call in 100 fails, even if repeated.
    private actor Node {
        private let chain: ModelChain
        private var head = 0
        private let seed: UInt64
        private var fails = true

        init(_ chain: ModelChain, seed: UInt64) {
            self.chain = chain
            self.seed = seed
        }

        func advance(to block: Int, failing: Bool) { (head, fails) = (block, failing) }

        /// It depends on the call and the run, and not on the order in which concurrent calls arrive.
        private func isBroken(_ method: String, _ parameters: [JSONValue]) -> Bool {
            let call = Array("\(head) \(method)".utf8) + JSONValue.array(parameters).compact()
            var random = SeededGenerator(seed: call.reduce(seed) { $0 &* 1_000_003 &+ UInt64($1) })
            return Int.random(in: 0..<100, using: &random) == 0
        }

        func answer(_ method: String, _ parameters: [JSONValue]) throws -> JSONNode? {
            if fails, isBroken(method, parameters) { throw ChainReader.Failure("The node is down.") }
            if parameters[0] == "finalized" { return try chain.answer(method, [.quantity(Int64(head)), false]) }
            if parameters.count > 1, case .string(let tag) = parameters[1],
                let block = Int(tag.dropFirst(2), radix: 16),
                block < head - 1
            {
                var failure = ChainReader.Failure("The state is not available.")
                (failure.lacksState, failure.isRefusal) = (true, true)
                throw failure
            }
            return try chain.answer(method, parameters)
        }
    }

    /// Each run has three more blocks, and knows only the wallets that the log has shown so far.
    private func runs(
        of month: GeneratedMonth, seed: UInt64
    ) async throws -> [(head: Int, findings: [Finding], stop: Int64?)] {
        let (base, node) = (try #require(ChainName("base")), Node(month.chain, seed: seed))
        var checkpoint = try Checkpoint(file: "/nonexistent", quorumKey: [])
        var results: [(head: Int, findings: [Finding], stop: Int64?)] = []
        let last = month.chain.blocks.count - 1
        for head in Array(stride(from: 1, to: last, by: 3)) + [last] {
            await node.advance(to: head, failing: head > 1 && head < last)
            var terms = Reconciliation.Terms()
            terms.checkpoint = checkpoint
            var result = await Reconciliation(
                terms, readers: [(base, EVMHistory(call: { try await node.answer($0, $1) }))])
            for wallet in [0, 4].map({ GeneratedMonth.wallets[$0] }) {
                result.add(wallet: wallet, label: nil, on: base.network)
            }
            for entry in month.entries where entry.event.time <= ModelChain.time(ofBlock: head) {
                result.log.add(entry)
            }
            await result.run(withLogsUntil: .present)
            checkpoint = try #require(result.checkpoint(acknowledging: true))
            results.append((head, result.chains[0].findings, checkpoint.chains[base.word]?.state.block.number))
        }
        return results
    }

    @Test("an honest month is never unexplained, and each run advances unless the node has failed")
    func honest() async throws {
        var (kinds, hasGivenUp) = (Set<Finding.Kind>(), false)
        for seed in 0..<UInt64(RunLength.of(short: 12, long: 200)) {
            for run in try await runs(of: GeneratedMonth(seed: seed), seed: seed) {
                let own = Set(run.findings.map(\.kind))
                #expect(!own.contains(.unexplained), "seed \(seed): \(run.findings)")
                #expect(own.contains(.interrupted) || run.stop == Int64(run.head), "seed \(seed): \(run)")
                hasGivenUp = hasGivenUp || run.findings.contains { $0.sentence.contains("no longer has the state") }
                kinds.formUnion(own)
            }
        }
        #expect(kinds.contains(.deferred) && hasGivenUp)
    }

    @Test("a state file of version 31 keeps the place of an address whose nonce wasn't read")
    func storedState() throws {
        let path = Vectors.ownFolder.appending(path: "files/31/state.json").path()
        let key = try #require(Hex.decode("109ae1b071356d1f7a8179154a9f9f4b3ee992548ac23347cd4b8d5edfb59fa6"))
        let state = try #require(try Checkpoint(file: path, quorumKey: key).chains["1337"]?.state)
        #expect(state.behind.keys.map { state.nonces[$0.address] } == [1] && state.balances.count == 2)
    }

    @Test(
        "the first complete run after a theft reports it",
        arguments: [GeneratedMonth.Theft.coins, .tokens, .fromIdleWallet, .cutFromLog], UInt64(20)..<24)
    func theft(_ theft: GeneratedMonth.Theft, seed: UInt64) async throws {
        let month = GeneratedMonth(seed: seed, theft: theft)
        let block = try #require(month.stolen.flatMap { Int($0.dropFirst(2), radix: 16) })
        let first = try await runs(of: month, seed: seed).first { run in
            run.head >= block && !run.findings.contains { [.interrupted, .deferred].contains($0.kind) }
                || run.findings.contains { $0.kind == .unexplained }
        }
        #expect(first?.findings.contains { $0.kind == .unexplained } == true && first?.head ?? 0 >= block)
    }
}
