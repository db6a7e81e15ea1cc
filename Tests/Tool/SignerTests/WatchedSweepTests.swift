// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import DepositBook
import Intent
import NodeCache
import SignerAPI
import Testing
import TextFormats

@testable import PaymentEngine
@testable import Signer

private let start = Moment(milliseconds: 1_000_000)
private let round = Duration.seconds(60)

private func amounts(_ numbers: UInt64...) -> [Amount] { numbers.map { Amount($0) } }

private func later(rounds: Int) -> Moment { start.adding(round * rounds) }

/// Deposit n arrives in block n, and the book is verified at block 50.
private func record(
    credited: [UInt64], then uncredited: [UInt64] = [], holder: UInt8 = 1, after fates: [HoldingPayment.Fate] = []
) -> HoldingRecord {
    let holding = TokenHolding(
        chain: ChainName(evm: Amount(1)), address: Address(bytes: [holder], text: "holder \(holder)"),
        token: Address(bytes: [9], text: "token"))
    let all = credited + uncredited
    let transfers = all.enumerated().map { place, amount in
        HoldingTransfer(
            holding: holding, transaction: [UInt8(place + 1)], block: Int64(place + 1), position: 0,
            time: Int64(holder), direction: .incoming, counterparties: [], amount: Amount(amount))
    }
    var book = HoldingBook(holding: holding)
    let explanation = Explanation(
        of: book, balance: BlockBalance(block: 50, amount: Amount(all.reduce(0, +))), round: transfers, sweeps: [],
        terms: BookTerms(minimum: Amount(1), since: 0))
    _ = book.apply(explanation, stored: [], now: 0)
    let deposits = book.deposits.enumerated().compactMap { $0 < credited.count ? $1.after(.credit) : $1 }
    var record = HoldingRecord(book: HoldingBook(holding: holding, status: book.status, deposits: deposits))
    record.payments = fates.enumerated().map {
        HoldingPayment(id: "move \($0)", amount: Amount(100), fate: $1, since: start)
    }
    return record
}

@Suite("how much may leave a watched address")
struct SweepCapTests {
    private let waiting = SweepCap(amount: .zero, cause: .earlierSweep)

    @Test("only the credited deposits leave, and none while the newest balance is below the book's")
    func credited() {
        let book = record(credited: [100, 20], then: [100])
        #expect(book.cap(balance: Amount(500)) == SweepCap(amount: Amount(120), cause: .uncredited))
        #expect(book.cap(balance: Amount(219)) == waiting)
    }

    @Test(
        "nothing leaves while another sweep is open, or has an outcome that the book lacks",
        arguments: [
            HoldingPayment.Fate.open([[7]]), .mined([7], block: 51), .mined([7], block: 40), .unknown([[7]], by: nil),
            .unknown([[7]], by: 51),
        ])
    func earlier(fate: HoldingPayment.Fate) {
        #expect(record(credited: [100], then: [100], after: [fate]).cap(for: "another") == waiting)
    }

    @Test(
        "a sweep that is unsigned or has failed holds up no other", arguments: [HoldingPayment.Fate.unsigned, .ended])
    func over(fate: HoldingPayment.Fate) {
        #expect(record(credited: [100], after: [fate]).cap().amount == Amount(100))
    }

    @Test("nothing leaves while a transaction that isn't a sweep may have taken the credited money")
    func otherTransaction() {
        var book = record(credited: [100])
        book.hasOtherTransaction = true
        #expect(book.cap() == waiting)
    }

    @Test("a sweep whose outcome the node has pruned is left to the book, once that has reached its last block")
    func pruned() {
        var book = record(credited: [100])
        let outcomes = [50, 51].map { (block: Int64) in
            let fate = HoldingPayment.Fate.unknown([[7]], by: block)
            book.payments = [HoldingPayment(id: "sweep:base:USDC:0x1:30", amount: Amount(1), fate: fate, since: start)]
            return book.sweeps().first?.outcome
        }
        #expect(outcomes == [.unknown(transactions: [[7]], after: 30), .open(transactions: [[7]])])
    }

    @Test("an open sweep may be signed again, unless the log has a signature that its engine lacks")
    func ownSweep() {
        var book = record(credited: [100], after: [.open([[7]])])
        #expect(book.cap(for: "move 0").amount == Amount(100))
        book.unimported = [
            RecoveredSignature {
                $0.id = "move 0"
                $0.token = "token"
            }
        ]
        #expect(book.cap(for: "move 0") == waiting)
    }

    @Test("an unsigned move is continued only if it's credited, and a signed one is never replaced")
    func unfinished() {
        #expect(record(credited: [100], after: [.unsigned]).unfinished?.id == "move 0")
        #expect(record(credited: [60], then: [40], after: [.unsigned]).unfinished == nil)
        #expect(record(credited: [60], then: [40], after: [.open([[7]]), .unsigned]).unfinished?.id == "move 0")
        var imported = record(credited: [100], after: [.open([[7]])])
        imported.payments[0].canBeResumed = false
        #expect(imported.unfinished == nil && imported.cap() == waiting)
        var plan = SweepPlan(isCoin: false, minimum: .zero)
        plan.move = SweepPlan.Recorded(stage: .needsRequest, amount: Amount(100), isFinal: false)
        plan.cap = Amount(60)
        #expect(plan.step(deposit: Amount(100), coins: .zero, reserve: Amount(5), least: .zero) == .stop(.notCredited))
    }

    @Test("a move's fate follows from its attempts, and only a person's rejection keeps its ID")
    func fates() {
        func fate(_ status: SlotStatus?, _ phase: PaymentPhase = .sending(Sending())) -> HoldingPayment.Fate {
            let attempts = [status].compactMap(\.self).map {
                Attempt<EVMFamily>(
                    slot: 0, transaction: nil, isCancellation: false, signature: .sent([7], bytes: nil), status: $0)
            }
            let payment = Payment(
                key: 1, id: "move", effect: [], created: start, summary: PaymentSummary(), caller: "payouts",
                phase: phase, since: start, attempts: attempts)
            return HoldingPayment.Fate(payment, unknownBy: 9)
        }
        func receipt(_ result: Receipt.Result, of transaction: [UInt8] = [7]) -> Receipt {
            Receipt(transaction: transaction, block: 3, blockHash: [], result: result)
        }
        #expect(fate(.final(receipt(.paid))) == .mined([7], block: 3))
        #expect(fate(.mined(receipt(.paid))) == .open([[7]]))
        #expect(fate(.mined(receipt(.reverted))) == .open([[7]]))
        #expect(fate(.final(receipt(.reverted))) == .ended)
        #expect(fate(.final(receipt(.paid, of: [8]))) == .ended)
        #expect(fate(.unprovable(reason: "pruned")) == .unknown([[7]], by: 9))
        #expect(fate(nil, .rejected(Refusal(reason: "rejected"))) == .unsigned)
        #expect(fate(nil, .rejected(Refusal(reason: "not_permitted"))) == .ended)
    }

    @Test("a note shows a watcher's seed type, whatever the wallet's data", arguments: ["42", "Zoë", ""])
    func note(data: String) {
        #expect(SweepNote.watchedWord(in: SweepNote.credited(type: "deposit", data: data)) == "deposit")
        #expect(SweepNote.credited(type: "deposit", data: "42") == "deposit 42 (credited)")
        #expect(SweepNote.label(in: "deposit 42 (credited)") == "deposit 42")
        #expect(SweepNote.watchedWord(in: "deposit 42") == nil)
    }
}

@Suite("when the signer sweeps by itself")
struct AutomaticSweepTests {
    private func due(_ records: HoldingRecord...) -> DueSweeps {
        var due = DueSweeps(round: round)
        for each in records { due.note(each, threshold: Amount(100), most: Amount(500), at: start) }
        return due
    }

    @Test("a holding is due once its credited money reaches the threshold, and the oldest goes first")
    func threshold() {
        let due = due(
            record(credited: [99], then: [900], holder: 1), record(credited: [60, 40], holder: 3),
            record(credited: [600], holder: 2))
        #expect(due.ready(at: start).map(\.bytes) == [[2], [3]])
        #expect(due.entries.values.map(\.aboveBudgetCount).sorted() == [0, 1])
    }

    @Test("a hold that keeps a sweep waiting is reported until the backend has asked for it again")
    func doubtfulHold() throws {
        let book = record(credited: [], then: [5, 100]).book
        let held = try #require(book.deposits[0].after(.hold))
        func holds(withNext request: BookedDeposit.Request, besides confirmed: Set<DepositID>) -> [DepositID] {
            let deposits = [held, book.deposits[1].after(request)].compactMap(\.self)
            let changed = HoldingBook(holding: book.holding, status: book.status, deposits: deposits)
            return due(HoldingRecord(book: changed)).doubtfulHolds(besides: confirmed).map(\.hold)
        }
        #expect(holds(withNext: .credit, besides: []) == [held.id])
        #expect(holds(withNext: .credit, besides: [held.id]) == [])
        #expect(holds(withNext: .hold, besides: []) == [])
    }

    @Test("deposits that exceed the budget together go in parts, and no later one overtakes")
    func parts() {
        var room = SweepRoom(threshold: Amount(100), most: Amount(500), left: Amount(450))
        let parts = [amounts(200, 150, 200), amounts(120), amounts(100)].map { room.take(from: $0) }
        #expect(parts == [.amount(Amount(350)), .waitsForBudget, .waitsForBudget])
    }

    @Test("a part below the threshold goes only if it's in the way, and a deposit above the limit holds up no other")
    func smallParts() {
        var room = SweepRoom(threshold: Amount(100), most: Amount(500), left: Amount(300))
        let parts = [amounts(501), amounts(5, 501), amounts(50, 480), amounts(50, 300)].map { room.take(from: $0) }
        #expect(parts == [.aboveBudget, .aboveBudget, .amount(Amount(50)), .waitsForBudget])
    }

    @Test("queued payments go first, but only for an hour")
    func backlog() {
        let book = record(credited: [100])
        var due = due(book)
        let turns = [59, 60].map { due.turn(of: book, hasBacklog: true, at: later(rounds: $0)) }
        #expect(turns == [.nothing, .begin(amounts(100))])
    }

    @Test("an earlier sweep is finished or booked before another begins")
    func earlier() {
        var underWay = record(credited: [100], after: [.open([[7]])])
        underWay.payments[0].isUnderWay = true
        let books = [
            underWay, record(credited: [100], after: [.open([[7]])]),
            record(credited: [100], after: [.mined([7], block: 51)]),
        ]
        var due = due(underWay)
        let turns = books.map { due.turn(of: $0, hasBacklog: false, at: start) }
        #expect(turns == [.nothing, .resume, .check])
    }

    @Test("each failed move doubles the pause, up to a day", arguments: [(1, 4), (2, 8), (40, 1440)])
    func failures(count: Int, rounds: Int) {
        let book = record(credited: [100], after: Array(repeating: .ended, count: count))
        var due = due(book)
        let turns = [rounds - 1, rounds].map { due.turn(of: book, hasBacklog: false, at: later(rounds: $0)) }
        #expect(turns == [.nothing, .begin(amounts(100))])
    }

    @Test("a refusal is reported, and tried again ever later")
    func refusals() {
        let book = record(credited: [100])
        var due = due(book)
        let refused = SweepResult {
            $0.state = .failed
            $0.reason = "not_permitted"
            $0.problem = "The fee is too high."
        }
        for rounds in [1, 2, 4, 8, 16, 16] {
            due.record(refused, of: book.book.holding.address, at: start)
            #expect(due.ready(at: later(rounds: rounds - 1)).isEmpty && due.ready(at: later(rounds: rounds)).count == 1)
        }
        #expect(
            due.entries.values.first?.delay == SweepDelay(reason: "not_permitted", sentence: "The fee is too high."))
    }

    @Test("a wallet waits for its gas without a pause, until its third top-up")
    func topUps() {
        let book = record(credited: [100])
        var due = due(book)
        let readyCounts = ["gas1", "gas1", "gas2", "gas3"].map { id in
            var result = SweepResult()
            result.topUp = ReportedPayment {
                $0.id = id
                $0.state = .sent
            }
            due.record(result, of: book.book.holding.address, at: start)
            return due.ready(at: start).count
        }
        #expect(readyCounts == [1, 1, 1, 0])
    }
}
