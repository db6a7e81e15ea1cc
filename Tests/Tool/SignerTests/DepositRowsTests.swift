// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import DepositBook
import Intent
import Networks
import SignerAPI
import Testing
import TextFormats

@testable import ChainTransfers
@testable import PaymentJournal
@testable import Signer

private let chain = ChainName(evm: Amount(8453))
private let token = chain.address(Array(repeating: 0x70, count: 20))
private let now = Moment(milliseconds: 1_000_000)

private func holding(_ number: UInt8) -> TokenHolding {
    TokenHolding(chain: chain, address: chain.address(Array(repeating: number, count: 20)), token: token)
}

/// A journal in memory, which notes each statement that SQLite would answer by reading a whole table or index.
private final class PlannedDatabase: Database {
    typealias Statement = PaymentJournal.Statement

    private let database: SQLiteDatabase
    private(set) var scans: Set<String> = []
    var lastPaymentNumber: Int64?

    init() throws {
        database = try SQLiteDatabase(nil)
        try JournalSchema.create(in: database)
    }

    /// How many instructions SQLite has run for the statements so far.
    func steps() throws -> Int64 {
        let sql = "SELECT sum(nstep) AS steps FROM sqlite_stmt WHERE sql NOT LIKE '%sqlite_stmt%'"
        return try database.run(sql)[0]["steps"]
    }

    func run(_ statement: Statement) throws(JournalFault) -> [Row] {
        for step in try database.run(Statement("EXPLAIN QUERY PLAN \(statement.sql)", columns: statement.values)) {
            let detail: String = try step["detail"]
            if detail.hasPrefix("SCAN") { scans.insert(detail) }
        }
        return try database.run(statement)
    }

    func queue(_ statement: Statement) throws(JournalFault) { _ = try run(statement) }
    func prefetch(_ queries: () -> [Statement]) {}
    func execute(script: String) throws(JournalFault) { try database.execute(script: script) }
    func begin(writes: Bool) throws(JournalFault) { try database.begin(writes: writes) }
    func commit() throws(JournalFault) { try database.commit() }
    func rollBack() { database.rollBack() }
    func hasTable(_ name: String) throws(JournalFault) -> Bool { try database.hasTable(name) }
}

extension AddressFilter {
    fileprivate var calls: [[UInt8]] { groups.map { JSONValue.array($0).compact() } }
}

extension Records {
    /// Books one transfer for this customer. The minimum is 10, and four blocks have one time.
    ///
    /// - Parameter amount: negative for a sweep.
    /// - Parameter surplus: what the balance has beyond the transfers.
    /// - Returns: the ID that a deposit gets.
    @discardableResult
    fileprivate func book(_ amount: Int, for number: UInt8, in block: UInt8, surplus: UInt64 = 0) throws -> String {
        let (holding, size) = (holding(number), Amount(UInt64(amount.magnitude)))
        let (book, transaction) = (try self.book(of: holding), Array(repeating: block, count: 32))
        let transfer = HoldingTransfer(
            holding: holding, transaction: transaction, block: Int64(block), position: 0, time: Int64(block / 4) * 1000,
            direction: amount > 0 ? .incoming : .outgoing, counterparties: [token], amount: size)
        let before = book.status.verified?.amount ?? .zero
        let balance = (amount > 0 ? before + size : before.reduced(by: size)) + Amount(surplus)
        let sweep = LoggedSweep(
            paymentID: "sweep", amount: size, outcome: .mined(transaction: transaction, block: Int64(block)))
        var explanation = Explanation(
            of: book, balance: BlockBalance(block: Int64(block), amount: balance), round: [transfer],
            sweeps: amount > 0 ? [] : [sweep], terms: BookTerms(minimum: Amount(10), since: 0))
        if surplus > 0 { explanation.endHistory() }
        try apply(explanation, to: holding, at: now)
        return DepositID(holding: holding, transaction: transaction).description
    }

    fileprivate func ids(_ selection: DepositSelection) throws -> [String] {
        try deposits(selection).map(\.deposit.id.description)
    }

    fileprivate func movable(atLeast threshold: UInt64) throws -> [UInt64] {
        var found: [MovableHolding] = []
        while let next = try movableHoldings(
            of: token, on: chain, atLeast: Amount(threshold), after: found.last, limit: 1
        )
        .first {
            found.append(next)
        }
        return found.map(\.amount.low)
    }
}

@Suite("The journal's deposits")
struct DepositRowsTests {
    private let database: PlannedDatabase
    private let records: Records

    init() throws {
        database = try PlannedDatabase()
        records = Records(database: database)
        _ = try records.beginWatch(of: "deposit", at: now)
    }

    private func add(_ data: String, at number: UInt8, on network: Network = .ethereum) throws {
        try records.storeWallet(data: Array(data.utf8), on: network, address: holding(number).address.bytes, proof: [1])
    }

    @Test("a backend that credits while it pages misses none, and gets a late deposit on its next pass")
    func paging() throws {
        let all = try (10...14).map { try records.book(100, for: $0 % 2, in: $0) }
        var (seen, selection) = ([String](), DepositSelection(state: .received, limit: 2))
        var late: String?
        while let last = try records.deposits(selection).last {
            for id in try records.ids(selection) {
                seen.append(id)
                _ = try records.decide(.credit, on: id, at: now)
            }
            selection.after = last.cursor
            if late == nil { late = try records.book(100, for: 7, in: 1) }
        }
        #expect(seen == all)
        #expect(try records.ids(DepositSelection(state: .received)) == [late])
    }

    @Test("an unexplained holding's deposits are neither offered nor counted as waiting, and the others are")
    func unexplained() throws {
        let (hidden, offered) = try (records.book(100, for: 1, in: 1), records.book(100, for: 2, in: 2))
        try records.book(100, for: 1, in: 3, surplus: 50)
        #expect(try records.ids(DepositSelection(state: .received)) == [offered])
        #expect(try records.tally(of: .received, on: chain) == DepositTally(count: 1, since: now))
        #expect(try records.unexplainedHoldings(of: [token], on: chain, limit: 9).first == [holding(1)])
        #expect(try records.deposit(named: hidden).deposit.state == .received)
    }

    @Test("a decision is harmless to repeat, and one that conflicts or names no deposit changes nothing")
    func decisions() throws {
        let id = try records.book(100, for: 1, in: 1)
        let steps: [BookedDeposit.Request] = [.hold, .hold, .release, .release, .hold, .credit, .credit]
        let states = try steps.map { try records.decide($0, on: id, at: now).deposit.state }
        #expect(states == [.held, .held, .received, .received, .held, .credited, .credited])
        let unknown = "dep_" + String(repeating: "0", count: 64)
        let refused: [(BookedDeposit.Request, String, String)] = [
            (.hold, id, "deposit_conflict"), (.release, id, "deposit_conflict"), (.credit, unknown, "unknown_deposit"),
            (.credit, "INV-7", "unknown_deposit"),
        ]
        for (request, name, reason) in refused {
            #expect(
                #expect(throws: SignerError.self) { try records.decide(request, on: name, at: now) }?.reason == reason)
        }
        #expect(try records.ids(DepositSelection(state: .credited)) == [id])
        #expect(try records.movable(atLeast: 1) == [100])
    }

    @Test("only credited money and dust count towards a sweep's threshold")
    func threshold() throws {
        let ids = try [
            records.book(300, for: 1, in: 1), records.book(256, for: 2, in: 2), records.book(256, for: 3, in: 3),
        ]
        try records.book(5, for: 1, in: 4)
        try records.book(900, for: 1, in: 5)
        #expect(try records.movable(atLeast: 20) == [])
        for id in ids { _ = try records.decide(.credit, on: id, at: now) }
        #expect(try records.movable(atLeast: 20) == [305, 256, 256])
        try records.book(-256, for: 2, in: 6)
        #expect(try records.movable(atLeast: 256) == [305, 256])
        #expect(try records.addresses(holding: token, on: chain, limit: 9) == [1, 3].map { holding($0).address.bytes })
    }

    @Test("an event has only the deposit's ID, and dust has none")
    func events() throws {
        let id = try records.book(100, for: 1, in: 1)
        try records.book(5, for: 2, in: 2)
        _ = try records.decide(.credit, on: id, at: now)
        try records.book(-100, for: 1, in: 3)
        let events = try records.events(after: 0, limit: 9).map(\.reported)
        #expect(events.map(\.type) == ["deposit.received", "deposit.swept"] && events.map(\.deposit) == [id, id])
        let data = try ReportedPayment(response: events[0].data.bytes)
        #expect(data.id == nil && data.amount == nil && data.isOwn)
        #expect(try records.deposit(named: id).deposit.sweep?.paymentID == "sweep")
    }

    @Test("a deposit's event with any other content is damage, and is never delivered")
    func forgedEvent() throws {
        try records.book(100, for: 1, in: 1)
        try database.run("UPDATE events SET body = ?", [Array(#"{"number":1,"amount":"1000000 USDC"}"#.utf8)])
        #expect(throws: JournalFault.damaged("the column body has an invalid value")) {
            try records.events(after: 0, limit: 1)
        }
    }

    @Test("a journal has watched from its first address on, and then keeps its seed type and its highest number")
    func watch() throws {
        #expect(try records.watchedSeedType() == nil && records.isEmpty())
        #expect(try records.beginWatch(of: "customer", at: now).seedType == "customer")
        try records.noteHeard(highest: 5, at: now)
        try records.noteHeard(highest: 2, at: now)
        for number: UInt8 in [3, 4, 9] { try add("\(number)", at: number) }
        for (number, amount): (UInt8, Int) in [(3, 100), (4, 5), (9, 100)] {
            try records.book(amount, for: number, in: 1)
        }
        let watch = try records.beginWatch(of: "other", at: now)
        #expect(watch.seedType == "customer" && watch.highest == 5 && watch.heard == 2 && watch.highestFunded == 3)
        #expect(try records.watchedSeedType() == "customer" && !records.isEmpty())
    }

    @Test("wallets keep their positions on each network when one is repaired, even if a forged row has its address")
    func wallets() throws {
        let solana = try #require(Network(named: "solana"))
        try add("1", at: 2)
        try add("1", at: 8, on: solana)
        try add("02", at: 2)
        #expect(try records.wallets(on: .ethereum, at: [holding(2).address.bytes]).count == 2)
        try add("1", at: 1)
        let stored = try records.wallets(on: .ethereum, positions: 0..<9)
        #expect(stored.map(\.position) == [0, 1] && stored.map(\.number) == [1, nil])
        #expect(stored.map(\.address) == [1, 2].map { holding($0).address.bytes })
        #expect(try records.countOfWallets(on: solana) == 1)
        #expect(try records.wallets(afterRow: 1, limit: 9).map(\.network) == [solana, .ethereum])
    }

    @Test("a round, a poll and a gauge take no more steps after a hundred more addresses have kept old deposits")
    func steps() async throws {
        var (funded, steps) = (FundedAddresses(), [Int64]())
        for (new, old): (UInt8, ClosedRange<UInt8>) in [(1, 10...19), (2, 120...219)] {
            for number in old {
                let id = try records.book(100, for: number, in: number)
                _ = try records.decide(number % 2 == 0 ? .credit : .hold, on: id, at: now)
                _ = try records.account(holding(number).address.bytes, on: "\(number % 2 + 1)", startingWith: "")
            }
            funded.note(changed: Set(old.map { holding($0).address.bytes }))
            try await funded.update(for: [token], on: chain) { try $0(records) }

            let before = try database.steps()
            let id = try records.book(100, for: new, in: 250)
            funded.note(changed: [holding(new).address.bytes])
            try await funded.update(for: [token], on: chain) { try $0(records) }
            #expect(try records.dueHoldings(of: [token], on: chain, at: now, limit: 9) == [])
            #expect(try records.ids(DepositSelection(state: .received)) == [id])
            #expect(try records.hasUnfinishedDeposits(on: chain) && records.tally(of: .received, on: chain).count == 1)
            #expect(try records.unexplainedHoldings(of: [token], on: chain, limit: 9).count == 0)
            _ = try records.decide(.credit, on: id, at: now)
            #expect(try records.movable(atLeast: 500) == [])
            #expect(try records.accounts(at: [holding(11).address, holding(10).address]).map(\.number) == [1, 2])
            steps.append(try database.steps() - before)
        }
        #expect(steps[0] > 0 && steps[1] < steps[0] + 100, "each old row would take several")
        #expect(funded.addresses.filter.groups.joined().count == 112)
    }

    @Test("the funded addresses follow the changed books, also after a failed reading, and the rules' tokens")
    func funded() async throws {
        var funded = FundedAddresses()
        for number: UInt8 in 1...3 { try records.book(100, for: number, in: number) }
        try await funded.update(for: [token], on: chain) { try $0(records) }
        try records.book(-100, for: 1, in: 4)
        try records.book(100, for: 4, in: 5)
        funded.note(changed: Set([1, 2, 4].map { holding($0).address.bytes }))
        try? await funded.update(for: [token], on: chain) { _ in throw JournalFault.full }
        try await funded.update(for: [token], on: chain) { try $0(records) }
        let expected = AddressFilter([3, 2, 4].map { holding($0).address.bytes })
        #expect(funded.addresses.filter.calls == expected.calls)
        try await funded.update(for: [holding(9).address], on: chain) { try $0(records) }
        #expect(funded.addresses.filter.groups.isEmpty)
    }

    @Test("addresses that leave a filter leave no gap in its calls")
    func removals() {
        let all = (0...2000).map { EventScanner.stranger($0) }
        var set = AddressSet()
        for address in all + all + [[1]] { set.insert(address) }
        for number in [5, 5, 1999, 2000] { set.remove(all[number]) }
        var expected = Array(all[...1997])
        expected[5] = all[1998]
        #expect(set.filter.calls == AddressFilter(expected).calls)
    }

    @Test("no statement of a round, a poll or a gauge reads a whole table, except the watch's one row")
    func plans() throws {
        try add("1", at: 1)
        let id = try records.book(100, for: 1, in: 1)
        let cursor = try records.decide(.credit, on: id, at: now).cursor
        let transaction = [UInt8](repeating: 1, count: 32)
        #expect(try records.ids(DepositSelection(state: .credited, number: 1)) == [id])
        #expect(try records.ids(DepositSelection(transaction: transaction)) == [id])
        #expect(
            try records.ids(DepositSelection(state: .received)) + records.ids(DepositSelection(after: cursor)) == [])
        #expect(try records.tally(of: .credited, on: chain).count == 1 && records.movable(atLeast: 1) == [100])
        #expect(try records.unexplainedHoldings(of: [token], on: chain, limit: 9).count == 0)
        try records.changeStatus(of: holding(1)) { $0.requestCheck(now: now.milliseconds) }
        #expect(try records.dueHoldings(of: [token], on: chain, at: now, limit: 9) == [holding(1)])
        let addresses = try records.addresses(holding: token, on: chain, limit: 9)
        #expect(try records.statuses(of: addresses, token: token, on: chain).count == 1)
        #expect(try records.wallets(on: .ethereum, withData: [[0x31]]) == records.wallets(on: .ethereum, at: addresses))
        try records.noteRequest(ofWallet: [0x31], on: .ethereum, at: now)
        #expect(try records.positionsOfWallets(on: .ethereum, requestedSince: now) == [0])
        // The second only asks whether there is a row.
        let harmless = ["SCAN deposit_watch", "SCAN deposit_wallets", "SCAN CONSTANT ROW"]
        #expect(database.scans.filter { scan in !harmless.contains { scan.hasPrefix($0) } } == [])
    }
}
