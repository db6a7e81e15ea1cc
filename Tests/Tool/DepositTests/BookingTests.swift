// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import DepositBook
import Intent
import Testing

@Suite("booking deposits")
struct BookingTests {
    @Test(
        "A deposit is the net amount that a transaction brought, and needs no history",
        arguments: [
            ([100], ["100 received"]), ([6, 6], ["12 received"]), ([100, -1], ["99 received"]), ([9], ["9 too_small"]),
            ([10], ["10 received"]), ([0], []), ([100, -100], []),
        ])
    func net(amounts: [Int], listed: [String]) {
        var scene = DepositScene()
        let events = scene.chain.add(amounts)
        scene.chain.head += 1
        scene.explain(round: events + events)
        #expect(scene.listed == listed)
        #expect(scene.pages == 0)
        #expect(scene.agrees)
    }

    @Test("Dust that adds up to the minimum gets no event, and leaves with the next deposit")
    func dust() {
        var scene = DepositScene()
        let events = scene.chain.mine(6) + scene.chain.mine(6) + scene.chain.mine(100)
        #expect(scene.explain(round: events).deposits.map(\.isReceived) == [false, false, true])
        scene.journal.request(.credit, events[2].id)
        #expect(scene.sweepable == .amount(Amount(112)))
        let sweep = scene.chain.sweep(112)
        #expect(scene.explain(round: sweep).deposits.map(\.isSwept) == [false, false, true])
        #expect(scene.listed == ["6 too_small", "6 too_small", "100 swept"])
    }

    @Test("Ten thousand dust transfers make a hundred rows, and hide no deposit")
    func flood() {
        var scene = DepositScene()
        let events = (0..<10_000).flatMap { _ in scene.chain.mine(1) } + scene.chain.mine(100)
        guard case .times(let blocks) = scene.begin(round: events).step else {
            Issue.record("it needs history"); return
        }
        #expect(blocks.count == 101)
        scene.explain(round: events)
        #expect(scene.journal.rows.count == 101)
        scene.receive(1)
        #expect(scene.journal.rows.count == 101)
        scene.journal.request(.credit, events[10_000].id)
        #expect(scene.sweepable == .amount(Amount(10_101)))
    }

    @Test("A deposit from before the signer watched starts as held, or isn't listed if it has left")
    func since() {
        var scene = DepositScene()
        scene.chain.mine(70)
        scene.chain.mine(100)
        scene.chain.sweep(70)
        scene.chain.mine(50)
        scene.terms = BookTerms(minimum: Amount(10), since: HoldingChain.time(of: 4))
        scene.explain(.quick)
        #expect(scene.listed == ["100 held", "50 received"])
    }

    @Test(
        "Only an uncredited deposit can be held or released, and each request can be repeated",
        arguments: [
            (100, [BookedDeposit.Request.hold], BookedDeposit.State?.some(.held)), (100, [.hold, .release], .received),
            (100, [.hold, .credit], .credited), (100, [.credit, .hold], nil), (100, [.credit, .release], nil),
            (9, [.hold], nil),
        ])
    func requests(amount: Int, requests: [BookedDeposit.Request], state: BookedDeposit.State?) {
        var scene = DepositScene()
        let id = scene.receive(amount)
        #expect(requests.reduce(scene.journal.rows[id]) { $0?.after($1)?.after($1) }?.state == state)
    }

    @Test("A sweep moves the oldest credited deposits, and an uncredited one holds the later money")
    func oldestFirst() {
        var scene = DepositScene()
        let first = scene.receive(100, then: .credit)
        let held = scene.receive(100, then: .hold)
        scene.receive(50, then: .credit)
        #expect(scene.sweepable == .amount(Amount(100)))
        let sweep = scene.chain.sweep(100, isOpen: true)
        #expect(scene.sweepable == .awaitingSweep)
        scene.explain(round: sweep)
        scene.chain.learnOutcomes()
        #expect(scene.listed == ["100 swept", "100 held", "50 credited"])
        #expect(scene.journal.rows[first]?.sweep?.paymentID == "sweep 1")
        #expect(scene.sweepable == .uncredited(held))
        scene.journal.request(.credit, held)
        #expect(scene.journal.book.sweepableParts == [Amount(100), Amount(50)])
    }

    @Test("A deposit whose money was taken before its credit is still offered, and holds the later money")
    func takenEarly() {
        var scene = DepositScene()
        let id = scene.receive(100)
        let taken = scene.chain.mine(-100)
        scene.explain(round: taken)
        #expect(scene.journal.offered.map(\.id) == [id])
        scene.receive(50, then: .credit)
        #expect(scene.sweepable == .uncredited(id))
        scene.journal.request(.credit, id)
        #expect(scene.listed == ["100 swept", "50 credited"])
        #expect(scene.sweepable == .amount(Amount(50)))
    }

    @Test("A held deposit holds no later money once people have moved its own, unless a sweep seems to have taken that")
    func movedWhileHeld() {
        for isSwept in [false, true] {
            var scene = DepositScene()
            let id = scene.receive(100, then: .hold)
            let taken = isSwept ? scene.chain.sweep(100) : scene.chain.mine(-100)
            scene.explain(round: taken)
            scene.receive(50, then: .credit)
            #expect(scene.listed == ["100 held", "50 credited"])
            #expect(scene.sweepable == (isSwept ? .uncredited(id) : .amount(Amount(50))))
        }
    }

    @Test("A lower minimum offers unswept dust, and a higher one withdraws nothing")
    func changedMinimum() {
        var scene = DepositScene()
        scene.chain.mine(7)
        scene.explain(.quick)
        scene.receive(6)
        #expect(scene.listed == ["6 too_small"])
        scene.terms = BookTerms(minimum: Amount(5), since: 0)
        #expect(!scene.agrees)
        #expect(scene.sweepable == .unexplained)
        scene.explain()
        #expect(scene.listed == ["7 received", "6 received"])
        scene.terms = BookTerms(minimum: Amount(50), since: 0)
        scene.explain(.full)
        #expect(scene.listed == ["7 received", "6 received"])
    }

    @Test("A row that someone has added to the journal fails its check, stops no later deposit, and is deleted")
    func invented() {
        var scene = DepositScene()
        var forger = DepositScene()
        forger.chain.head = 1
        _ = forger.chain.newTransaction()
        let id = forger.receive(500)
        let real = scene.receive(100)
        scene.chain.head += 5
        _ = scene.chain.newTransaction()
        scene.journal.rows[id] = forger.journal.rows[id]
        let receipts = scene.chain.events.map(\.dated)
        #expect(
            scene.journal.offered.filter { $0.isConfirmed(by: receipts, to: HoldingChain.holding) }.map(\.id) == [real])
        scene.receive(50)
        #expect(scene.listed == ["100 received", "50 received"])
    }

    @Test("A status is stored whole, and a damaged one is an error")
    func storedStatus() throws {
        var scene = DepositScene()
        scene.receive(100, then: .credit)
        scene.chain.sweep(60)
        scene.explain()
        scene.omitted = scene.chain.mine(30)
        let seen = scene.chain.mine(20)
        scene.explain(round: seen)
        let stored = scene.journal.status.stored
        #expect(try HoldingStatus(stored: stored) == scene.journal.status)
        #expect(throws: (any Error).self) { try HoldingStatus(stored: String(stored.dropLast())) }
        #expect(throws: (any Error).self) { try HoldingStatus(stored: "{}") }
    }
}
