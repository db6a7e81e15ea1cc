// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
import Contract
import Intent
import Networks
import Testing
import TextFormats

@testable import Books
@testable import ChainNaming
@testable import ChainTransfers
@testable import NodeAccess

@Suite("a past period on a node without old states")
struct MonthEndTests {
    /// Its finalized block is `head`.
    private func reader(of chain: ModelChain, head: Int, states: Int) -> EVMHistory {
        EVMHistory(call: { method, parameters in
            if parameters[0] == "finalized" { return try chain.answer(method, [.quantity(Int64(head)), false]) }
            if parameters.count > 1, case .string(let tag) = parameters[1],
                let block = Int(tag.dropFirst(2), radix: 16), block <= head - states
            {
                throw ChainReader.Failure.lacksState(of: "block \(block)")
            }
            return try chain.answer(method, parameters)
        })
    }

    /// It knows only the wallets that the log has shown so far.
    private func run(
        _ month: GeneratedMonth, _ terms: Reconciliation.Terms, head: Int, states: Int = 2
    ) async throws -> Reconciliation {
        let base = try #require(ChainName("base"))
        var result = await Reconciliation(terms, readers: [(base, reader(of: month.chain, head: head, states: states))])
        for wallet in [0, 4].map({ GeneratedMonth.wallets[$0] }) {
            result.add(wallet: wallet, label: nil, on: base.network)
        }
        for entry in month.entries where entry.event.time <= ModelChain.time(ofBlock: head) { result.log.add(entry) }
        await result.run(withLogsUntil: .present)
        return result
    }

    /// A run follows every third block, and three in a row are missed.
    private func hourlyRuns(of month: GeneratedMonth) async throws -> Checkpoint {
        var terms = Reconciliation.Terms()
        terms.checkpoint = try Checkpoint(file: "/nonexistent", quorumKey: [])
        for head in stride(from: 1, to: month.chain.blocks.count, by: 3) where !(25...31).contains(head) {
            terms.checkpoint = try await run(month, terms, head: head).checkpoint(acknowledging: true)
        }
        return try #require(terms.checkpoint)
    }

    private func books(
        of month: GeneratedMonth, in blocks: Range<Int>, with checkpoint: Checkpoint?
    ) async throws -> ChainBooks {
        var terms = Reconciliation.Terms()
        terms.since = ModelChain.time(ofBlock: blocks.lowerBound)
        terms.until = ModelChain.time(ofBlock: blocks.upperBound)
        terms.checkpoint = checkpoint
        let head = month.chain.blocks.count - 1
        return try await run(month, terms, head: head, states: checkpoint == nil ? head + 1 : 2).chains[0]
    }

    private func tokens(in books: ChainBooks) -> [String] {
        books.ledger.filter { $0.holding.asset != Flow.coin }.map { "\($0)" }
    }

    @Test(
        "with missed runs and new wallets, it has an archive node's findings, and opens as the one before it closed",
        arguments: UInt64(0)..<4)
    func honest(seed: UInt64) async throws {
        let month = GeneratedMonth(seed: seed)
        let checkpoint = try await hourlyRuns(of: month)
        var closing: [Holding: Amount]?
        for blocks in [9..<27, 27..<month.chain.blocks.count - 4] {
            let ordinary = try await books(of: month, in: blocks, with: checkpoint)
            let archive = try await books(of: month, in: blocks, with: nil)
            #expect(ordinary.findings == archive.findings)
            #expect(tokens(in: ordinary) == tokens(in: archive))
            let differences = ordinary.ledger.map(\.difference)
            #expect(!differences.isEmpty && differences.allSatisfy { $0 == LedgerLine.Difference.none })
            if let closing { #expect(ordinary.history?.opening.balances == closing) }
            closing = ordinary.history?.closing.balances
        }
    }

    @Test("it shows a theft", arguments: [GeneratedMonth.Theft.coins, .tokens, .fromIdleWallet])
    func theft(_ theft: GeneratedMonth.Theft) async throws {
        let month = GeneratedMonth(seed: 21, theft: theft)
        let blocks = month.firstBlock..<month.chain.blocks.count - 1
        let found = try await books(of: month, in: blocks, with: hourlyRuns(of: month)).findings
        let thefts = found.filter { $0.kind == .unexplained }.map(\.transaction)
        #expect(thefts == [month.stolen])
    }
}
