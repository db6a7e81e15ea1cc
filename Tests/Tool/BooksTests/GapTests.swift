// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Foundation
import Intent
import Testing
import TextFormats
import VectorKit

@testable import Books
@testable import ChainNaming
@testable import ChainTransfers
@testable import NodeAccess

@Suite("the books of a history with gaps")
struct GapTests {
    /// Returns one history, and knows which earlier transactions have paid.
    private struct Reader: HistoryReader {
        let found: ChainHistory
        let earlier: Result<Bool, ChainReader.Failure>

        func finalized() -> BlockMark { found.closing.block }
        func history(of scope: ChainScope) -> ChainHistory { found }
        func hasPaid(_ transaction: LoggedTransaction, in scope: ChainScope) throws -> Bool { try earlier.get() }
    }

    private static let usdc = "0x833589fCD6eDb6E08f4c7C32D4f71b54bdA02913"
    private static let hour: Int64 = 3_600_000
    private let hot = Holding.coin(of: "hot")
    private let cold = Holding.coin(of: "cold")

    /// Each block takes an hour.
    private func block(_ number: Int64) -> BlockMark { BlockMark(number: number, time: number * Self.hour) }

    private func state(_ number: Int64, _ balances: [Holding: UInt64]) -> ChainState {
        ChainState(block: block(number), balances: balances.mapValues { Amount($0) })
    }

    /// `hot` pays 10 to `cold`, for a fee of at most 2.
    private func payment(_ id: String, signedAt number: Int64, of asset: String = Flow.coin) -> LoggedTransaction {
        LoggedTransaction(
            time: block(number).time, entry: id, payer: "hot", id: id, nonce: nil,
            flows: [Flow(asset: asset, from: "hot", to: "cold", amount: Amount(10))], paymentID: "INV-1", note: nil,
            caller: nil, approvers: [], highestFee: Amount(2))
    }

    private func mined(_ payment: LoggedTransaction, in number: Int64) -> Execution {
        Execution(id: payment.id ?? "", block: number, time: block(number).time, signer: "hot", flows: payment.flows)
    }

    private func books(
        _ history: ChainHistory, _ logged: [LoggedTransaction] = [], paid: PaidIDs = PaidIDs(),
        earlier: Result<Bool, ChainReader.Failure> = .failure(.lacksHistory("that block"))
    ) async throws -> ChainBooks {
        var log = ChainLog()
        for transaction in logged { log.add(transaction) }
        let chain = try #require(ChainName("base"))
        var books = ChainBooks(chain, log: log, wallets: ["hot": "", "cold": ""], units: [:])
        books.paid = paid
        let scope = ChainScope(
            chain: chain, addresses: ["hot", "cold"], tokens: [], log: log, start: .after(history.opening), until: nil,
            finalized: history.closing.block, isContinued: true)
        await books.read(scope, from: Reader(found: history, earlier: earlier), covered: 0...Int64.max, used: [])
        return books
    }

    private func kinds(_ books: ChainBooks) -> [Finding.Kind] { books.findings.map(\.kind) }

    /// Both balances change as one payment would change them.
    private func period(_ first: Int64, _ last: Int64, with executions: [Execution]) -> ChainHistory {
        ChainHistory(
            opening: state(first, [hot: 100, cold: 0]), closing: state(last, [hot: 90, cold: 10]),
            executions: executions)
    }

    private func paidIDs(after books: ChainBooks) throws -> PaidIDs {
        var paid = books.paid
        paid.add(books, next: try #require(books.history).nextOpening(acknowledging: false))
        return try PaidIDs(JSONNode(parsing: try #require(paid.json).compact()))
    }

    @Test("an unread holding keeps its place, and a transfer that its recipient has counted counts once for each")
    func unread() async throws {
        let sweep = payment("one", signedAt: 10)
        var first = period(10, 20, with: [mined(sweep, in: 11)])
        first.gaps.unread[hot] = ChainReader.Failure("Down.")
        let before = try await books(first, [sweep])
        let next = first.nextOpening(acknowledging: true)
        #expect(kinds(before) == [.deferred] && next.behind == [hot: block(10)])
        var second = ChainHistory(opening: next, closing: state(30, [hot: 90, cold: 10]), executions: first.executions)
        second.derivesIncomingCoins = false
        let after = try await books(second, [sweep], paid: paidIDs(after: before))
        #expect(after.findings == [] && second.nextOpening(acknowledging: false).behind.isEmpty)
    }

    @Test("only a holding that has failed twice is given up by an acknowledgment", arguments: [true, false])
    func givenUp(acknowledges: Bool) {
        var history = period(20, 30, with: [])
        history.opening.behind[hot] = block(10)
        history.gaps.unread[hot] = ChainReader.Failure("Down.")
        let next = history.nextOpening(acknowledging: acknowledges)
        #expect(next.position(of: hot) == block(acknowledges ? 30 : 10))
        #expect(next.balances[hot] == Amount(acknowledges ? 90 : 100))
    }

    @Test("in pruned blocks, a balance may fall by what was signed and its fees, and by no more")
    func pruned() async throws {
        func findings(left: UInt64, _ logged: [LoggedTransaction]) async throws -> [Finding.Kind] {
            var history = period(10, 20, with: [])
            history.closing.balances[hot] = Amount(left)
            history.gaps.lost = [hot: block(15), cold: block(15)]
            return kinds(try await books(history, logged))
        }
        let logged = [payment("one", signedAt: 12)]
        let results = [
            try await findings(left: 88, logged), try await findings(left: 87, logged),
            try await findings(left: 99, []),
        ]
        let expected: [[Finding.Kind]] = [[.uncheckable], [.uncheckable, .doubtful], [.uncheckable, .unexplained]]
        #expect(results == expected)
    }

    @Test("a signature that had expired before the pruned blocks excuses no loss in them")
    func expiredSignature() async throws {
        var history = period(10, 20, with: [])
        history.gaps.lost = [hot: block(15), cold: block(15)]
        #expect(kinds(try await books(history, [payment("one", signedAt: 5)])) == [.uncheckable, .doubtful])
    }

    @Test("the loss of an unread holding is stated before an acknowledgment can give it up")
    func unreadLoss() async throws {
        var history = period(20, 30, with: [])
        history.opening.behind[hot] = block(10)
        history.gaps.unread[hot] = ChainReader.Failure("Down.")
        history.derivesIncomingCoins = true
        let losses = try await books(history).findings.filter { $0.sentence.contains("couldn't be read, hot lost") }
        #expect(losses.map(\.kind) == [.deferred])
    }

    @Test("a node that fails midway shows the theft that it has told, and no totals")
    func stopped() async throws {
        var history = period(10, 20, with: [mined(payment("stolen", signedAt: 11), in: 11)])
        history.closing.balances[hot] = .zero
        history.gaps.stop = ChainReader.Failure("Down.")
        let result = try await books(history)
        #expect(kinds(result) == [.unexplained, .interrupted] && result.history == nil)
    }

    @Test("an ID that an earlier run saw paid is reported when it is paid again, even if that log was archived")
    func repeatedID() async throws {
        let (one, two) = (payment("one", signedAt: 10), payment("two", signedAt: 20))
        let paid = try paidIDs(after: await books(period(10, 20, with: [mined(one, in: 11)]), [one]))
        for logged in [[one, two], [two]] {
            let result = try await books(period(20, 30, with: [mined(two, in: 21)]), logged, paid: paid)
            #expect(kinds(result) == [.unexplained] && result.findings.first?.transaction == "two")
        }
    }

    @Test("an attempt that no run could have seen is looked up, and one that the runs have watched is not")
    func earlierAttempt() async throws {
        let logged = [payment("one", signedAt: 5), payment("two", signedAt: 20)]
        let history = period(20, 30, with: [mined(logged[1], in: 21)])
        let answers: [Result<Bool, ChainReader.Failure>] = [
            .success(true), .success(false), .failure(.lacksHistory("it")), .failure(ChainReader.Failure("Down.")),
        ]
        var results: [[Finding.Kind]] = []
        for answer in answers { results.append(kinds(try await books(history, logged, earlier: answer))) }
        let expected: [[Finding.Kind]] = [[.unexplained], [], [.uncheckable], [.deferred]]
        #expect(results == expected)
        var paid = PaidIDs()
        paid.completeSince = block(1).time
        let watched = try await books(history, logged, paid: paid)
        #expect(watched.findings == [])
    }

    /// The caller `payouts` pays the same ID from this address.
    private func payment(_ id: String, signedAt number: Int64, from payer: String) -> LoggedTransaction {
        LoggedTransaction(
            time: block(number).time, entry: id, payer: payer, id: id, nonce: nil, flows: [], paymentID: "INV-1",
            note: nil, caller: "payouts", approvers: [])
    }

    private func quietPeriod(_ first: Int64, mining payments: [LoggedTransaction]) -> ChainHistory {
        ChainHistory(
            opening: state(first, [hot: 1, cold: 1]), closing: state(first + 10, [hot: 1, cold: 1]),
            executions: payments.map { Execution(id: $0.id ?? "", block: first + 1, time: $0.time, signer: $0.payer) })
    }

    private func repeats(in books: [ChainBooks]) async -> [Finding] {
        var all = books
        await all.reportIDsPaidFromSeveralAddresses()
        return all.flatMap(\.findings)
    }

    @Test("an ID that a caller has paid from two addresses or on two chains is reported, also after an archive")
    func repeatedByCaller() async throws {
        let (one, two) = (payment("one", signedAt: 10, from: "cold"), payment("two", signedAt: 20, from: "hot"))
        let onOtherChain = payment("one", signedAt: 10, from: "hot")
        let paid = try paidIDs(after: await books(quietPeriod(10, mining: [one]), [one]))
        let second = quietPeriod(20, mining: [two])
        var cases: [[ChainBooks]] = []
        cases.append([try await books(quietPeriod(20, mining: [one, two]), [one, two])])
        cases.append([try await books(second, [one, two], paid: paid)])
        cases.append([try await books(second, [two], paid: paid)])
        cases.append([try await books(second, [one, two], earlier: .success(true))])
        let otherChain = try await books(quietPeriod(20, mining: [onOtherChain]), [onOtherChain])
        cases.append([otherChain, try await books(second, [two])])
        for each in cases {
            let findings = await repeats(in: each)
            #expect(findings.map(\.kind) == [.doubtful] && findings.first?.transaction == "two")
        }
    }

    @Test("a caller's attempt from another address counts only if it was mined, and a failed lookup isn't a no")
    func attemptOfCaller() async throws {
        let (one, two) = (payment("one", signedAt: 10, from: "cold"), payment("two", signedAt: 20, from: "hot"))
        let answers: [Result<Bool, ChainReader.Failure>] = [
            .success(false), .failure(.lacksHistory("it")), .failure(ChainReader.Failure("Down.")),
        ]
        var results: [[Finding.Kind]] = []
        for answer in answers {
            let read = try await books(quietPeriod(20, mining: [two]), [one, two], earlier: answer)
            results.append(await repeats(in: [read]).map(\.kind))
        }
        let expected: [[Finding.Kind]] = [[], [.uncheckable], [.interrupted]]
        #expect(results == expected)
    }

    @Test("a token that rounds or rebases is named, and a stablecoin that is short is unexplained")
    func rebasing() async throws {
        func finding(of asset: String, left: UInt64) async throws -> Finding {
            let paid = payment("one", signedAt: 10, of: asset)
            let (from, to) = (Holding(address: "hot", asset: asset), Holding(address: "cold", asset: asset))
            let history = ChainHistory(
                opening: state(10, [hot: 0, cold: 0, from: 1010, to: 0]),
                closing: state(20, [hot: 0, cold: 0, from: left, to: 10]), executions: [mined(paid, in: 11)])
            let findings = try await books(history, [paid]).findings
            return try #require(findings.first)
        }
        for (left, kind) in [(999, .uncheckable), (1100, .uncheckable), (900, .doubtful)] as [(UInt64, Finding.Kind)] {
            let found = try await finding(of: "YUSD", left: left)
            #expect(found.kind == kind && found.sentence.contains("YUSD is a rebasing token"))
        }
        let ofStablecoin = try await finding(of: Self.usdc, left: 999)
        #expect(ofStablecoin.kind == .unexplained)
    }

    @Test("a state file of version 43 keeps both digests of a paid ID")
    func storedCallersID() throws {
        let file = Vectors.ownFolder.appending(path: "files/43/state.json")
        let bytes = [UInt8](try Data(contentsOf: file))
        let key = try JSONNode(parsing: bytes).object().required("quorum_key").hex()
        let checkpoint = try Checkpoint(file: file.path(), quorumKey: key)
        let chain = try #require(checkpoint.chains["1337"])
        #expect(chain.paid.json?.text("digests")?.count == 44 && checkpoint.bytes == bytes)
    }

    @Test("a state file of version 38 keeps the paid IDs and the place of an unread address")
    func storedState() throws {
        let file = Vectors.ownFolder.appending(path: "files/38/state-behind.json")
        let bytes = [UInt8](try Data(contentsOf: file))
        let key = try JSONNode(parsing: bytes).object().required("quorum_key").hex()
        let checkpoint = try Checkpoint(file: file.path(), quorumKey: key)
        let chain = try #require(checkpoint.chains["1337"])
        #expect(chain.state.behind.count == 1 && chain.state.earliest.number < chain.state.block.number)
        #expect(chain.paid.json?.text("digests")?.count == 24 && checkpoint.bytes == bytes)
    }
}
