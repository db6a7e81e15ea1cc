// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
import Contract
import Networks
import Testing
import TextFormats

@testable import Books
@testable import ChainNaming
@testable import NodeAccess

@Suite("reconciling generated months")
struct GeneratedMonthTests {
    /// Fails for good after some calls.
    private actor Node {
        private let chain: ModelChain
        private var callsLeft: Int

        init(_ chain: ModelChain, calls: Int) {
            self.chain = chain
            callsLeft = calls
        }

        func answer(_ method: String, _ parameters: [JSONValue]) throws -> JSONNode? {
            callsLeft -= 1
            guard callsLeft >= 0 else { throw ChainReader.Failure("The node is down.") }
            return try chain.answer(method, parameters)
        }
    }

    private func reconcile(
        _ month: GeneratedMonth, calls: Int = .max, slices: SliceStore = SliceStore(), cutAfter count: Int? = nil,
        hasStart: Bool = true
    ) async throws -> Reconciliation {
        var terms = Reconciliation.Terms()
        terms.since = hasStart ? ModelChain.time(ofBlock: month.firstBlock) : nil
        terms.until = ModelChain.time(ofBlock: month.chain.blocks.count - 1)
        terms.slices = slices
        let (base, tron) = (try #require(ChainName("base")), try #require(ChainName("tron")))
        let node = Node(month.chain, calls: calls)
        let reader = EVMHistory(call: { try await node.answer($0, $1) })
        var result = await Reconciliation(terms, readers: [(base, reader), (tron, month.tron)])
        for wallet in GeneratedMonth.wallets { result.add(wallet: wallet, label: nil, on: base.network) }
        for entry in month.entries.prefix(count ?? .max) { result.log.add(entry) }
        await result.run(withLogsUntil: count == nil ? .present : .lastEntry)
        return result
    }

    private func unexplained(in result: Reconciliation) -> [Finding] {
        result.findings.filter { $0.kind == .unexplained }
    }

    private func statement(of result: Reconciliation) -> [String] {
        var lines = result.findings.map(\.line)
        for books in result.chains {
            lines += books.ledger.map { "\($0)" }
            books.forEachRow(signedIn: result.period) { lines.append("\($0)") }
        }
        return lines
    }

    @Test("an honest month has no finding, unless an allowance was used", arguments: UInt64(0)..<20)
    func honest(seed: UInt64) async throws {
        let month = GeneratedMonth(seed: seed)
        let findings = try await reconcile(month).chains.flatMap(\.findings)
        #expect(Set(findings.map(\.kind)) == (month.usesAllowance ? [.doubtful] : []), "\(findings)")
    }

    @Test("a check that takes its start from the log is never clean", arguments: [true, false])
    func unstatedStart(hasStart: Bool) async throws {
        let findings = try await reconcile(GeneratedMonth(seed: 0), hasStart: hasStart).findings
        let isReported = findings.contains { $0.kind == .uncheckable && $0.sentence.contains("--since or --month") }
        #expect(isReported != hasStart)
    }

    @Test("a theft is named, and nothing else is", arguments: GeneratedMonth.Theft.allCases, UInt64(20)..<24)
    func theft(_ theft: GeneratedMonth.Theft, seed: UInt64) async throws {
        let month = GeneratedMonth(seed: seed, theft: theft)
        #expect(unexplained(in: try await reconcile(month)).map(\.transaction) == [month.stolen])
    }

    @Test("an honest month whose log files end early is neither clean nor unexplained", arguments: UInt64(30)..<40)
    func cut(seed: UInt64) async throws {
        let month = GeneratedMonth(seed: seed)
        let result = try await reconcile(month, cutAfter: 1 + Int(seed % 10) * month.entries.count / 12)
        #expect(unexplained(in: result) == [] && !result.chains[0].findings.isEmpty)
    }

    @Test("a failing node accuses no one and clears no one, and the repeats equal a whole run", arguments: 0..<16)
    func interrupted(seed: Int) async throws {
        let theft = GeneratedMonth.Theft.allCases.dropFirst(seed).first
        let (month, slices) = (GeneratedMonth(seed: UInt64(seed), theft: theft), SliceStore())
        var calls = 20 + seed
        var result = try await reconcile(month, calls: calls, slices: slices)
        while result.chains[0].findings.contains(where: { $0.kind == .interrupted }), calls < 500 {
            #expect(result.verdict != .clean)
            if theft == nil { #expect(unexplained(in: result) == []) }
            calls += 7
            result = try await reconcile(month, calls: calls, slices: slices)
        }
        let whole = try await reconcile(month)
        #expect(statement(of: result) == statement(of: whole))
    }
}
