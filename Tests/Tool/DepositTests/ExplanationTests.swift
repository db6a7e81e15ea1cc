// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import DepositBook
import Intent
import Testing

@Suite("explaining a balance")
struct ExplanationTests {
    @Test("While a node omits a deposit, nothing on that address is offered or swept")
    func omitted() {
        var scene = DepositScene()
        scene.receive(30, then: .credit)
        scene.receive(40)
        scene.omitted = scene.chain.mine(100)
        scene.receive(50)
        #expect(scene.journal.status.trouble?.cause == .mismatch)
        #expect(scene.journal.status.trouble?.difference == Amount(100))
        #expect(scene.journal.offered == [])
        #expect(scene.sweepable == .unexplained)
        scene.omitted = []
        scene.explain()
        #expect(scene.listed == ["30 credited", "40 received", "100 received", "50 received"])
        #expect(scene.journal.status.dueAt == nil)
    }

    @Test("An old, swept deposit doesn't explain an equal new one, even if the node omits the sweep too")
    func equalAmounts() {
        var scene = DepositScene()
        scene.chain.mine(100)
        scene.omitted = scene.chain.sweep(100) + scene.chain.mine(100)
        scene.explain(.quick)
        #expect(scene.listed == [])
        #expect(scene.journal.status.trouble?.cause == .mismatch)
    }

    @Test("An omitted deposit that cancels an open sweep is found with the sweep's outcome", arguments: [true, false])
    func cancelling(isDepositFirst: Bool) {
        var scene = DepositScene()
        scene.receive(100, then: .credit)
        if isDepositFirst { scene.chain.mine(100) }
        scene.chain.sweep(100, isOpen: true)
        if !isDepositFirst { scene.chain.mine(100) }
        scene.explain()
        #expect(scene.sweepable == .awaitingSweep)
        scene.chain.learnOutcomes()
        #expect(scene.sweepable == .awaitingSweep)
        #expect(!scene.agrees)
        scene.explain()
        #expect(scene.listed == ["100 swept", "100 received"])
    }

    @Test("After a lost journal, only the history of unswept money is needed")
    func lost() {
        var scene = DepositScene()
        scene.receive(100, then: .credit)
        scene.chain.sweep(100)
        let id = scene.receive(100, then: .credit)
        (scene.journal, scene.pruned) = (HoldingJournal(), 2)
        scene.explain(.quick)
        #expect(scene.journal.listed.map(\.id) == [id])
        #expect(scene.listed == ["100 received"])
    }

    @Test("A restored book takes a sweep in pruned blocks from the log", arguments: [true, false])
    func restored(hasOutcome: Bool) {
        var scene = DepositScene()
        scene.receive(100, then: .credit)
        let sweep = scene.chain.sweep(100)[0]
        let unknown = LoggedSweep.Outcome.unknown(transactions: [sweep.transaction], after: 1)
        if !hasOutcome { scene.chain.sweeps = [LoggedSweep(paymentID: nil, amount: sweep.amount, outcome: unknown)] }
        scene.pruned = scene.chain.head
        scene.chain.mine(100)
        scene.explain(.quick)
        #expect(scene.listed == ["100 swept", "100 received"])
    }

    @Test("A sweep with an unknown outcome stops an unchanged balance, until a full explanation shows that it expired")
    func unknownOutcome() {
        var scene = DepositScene()
        scene.receive(100, then: .credit)
        let unknown = LoggedSweep.Outcome.unknown(transactions: [[7]], after: 1)
        scene.chain.sweeps = [LoggedSweep(paymentID: nil, amount: Amount(100), outcome: unknown)]
        scene.chain.head += 5
        scene.explain()
        #expect(scene.sweepable == .unexplained)
        scene.explain(.full)
        #expect(scene.sweepable == .amount(Amount(100)))
    }

    @Test("The first scan reads no history for dust, and any other stops below the minimum")
    func belowMinimum() {
        var scene = DepositScene()
        scene.chain.mine(9)
        scene.chain.head += 100
        scene.explain(.quick)
        #expect(scene.pages == 0)
        scene.journal = HoldingJournal()
        scene.chain.mine(100)
        scene.explain()
        #expect(scene.pages == 1)
        #expect(scene.listed == ["100 received"])
    }

    @Test("A deposit doesn't pass as dust if the node omits one of its two transfers")
    func halfOmitted() {
        var scene = DepositScene()
        scene.omitted = [scene.chain.mine(6, 6)[0]]
        scene.explain()
        #expect(scene.journal.status.trouble?.cause == .mismatch)
    }

    @Test("The half of a deposit that the node shows isn't swept as dust once the other half is accepted")
    func halfAccepted() {
        var scene = DepositScene()
        scene.omitted = [scene.chain.mine(6, 6)[0]]
        scene.explain()
        scene.accept()
        scene.receive(50, then: .credit)
        #expect(scene.sweepable == .amount(Amount(50)))
        scene.omitted = []
        scene.explain(.full)
        #expect(scene.listed == ["12 received", "50 credited"])
    }

    @Test("A full explanation finds an accepted remainder's deposit beyond the reach of a first attempt")
    func oldRemainder() {
        var scene = DepositScene()
        scene.chain.mine(100)
        scene.chain.head += 1000
        scene.pruned = scene.chain.head
        scene.explain()
        scene.accept()
        scene.pruned = -1
        scene.explain(.full)
        #expect(scene.listed == ["100 received"])
    }

    @Test("A deposit that nearly cancels an outflow doesn't pass as dust", arguments: [true, false])
    func nearlyCancelling(isOmittedSweep: Bool) {
        var scene = DepositScene()
        scene.receive(100, then: .credit)
        if isOmittedSweep {
            scene.omitted = scene.chain.sweep(100, isOpen: true) + scene.chain.mine(105)
        } else {
            scene.chain.mine(-100)
            scene.omitted = scene.chain.mine(105)
        }
        scene.explain()
        #expect(scene.journal.status.trouble?.cause == .mismatch)
    }

    @Test("Credits and transfers that arrive during a long explanation are kept")
    func resumed() {
        var scene = DepositScene()
        let id = scene.receive(100)
        scene.chain.mine(50)
        let explanation = scene.begin()
        scene.journal.apply(explanation, now: 0)
        #expect(scene.journal.status.trouble?.cause == .reading)
        scene.journal.request(.credit, id)
        let later = scene.chain.mine(20)
        scene.journal.change { $0.notice(later, now: 0) }
        scene.finish(explanation)
        #expect(scene.listed == ["100 credited", "50 received"])
        #expect(scene.journal.status.dueAt == 0)
    }

    @Test("A search through empty blocks gives up, and the next one goes twice as far")
    func bounded() {
        var scene = DepositScene()
        scene.chain.mine(100)
        scene.chain.head += 100
        scene.explain()
        #expect(scene.pages == 32)
        scene.explain()
        #expect(scene.listed == ["100 received"])
    }

    @Test("A balance from a node that lags behind the book changes nothing")
    func lagging() {
        var scene = DepositScene()
        scene.receive(100)
        let before = scene.journal.book
        scene.chain.head = 0
        #expect(scene.agrees)
        scene.explain()
        #expect(scene.journal.book == before)
    }

    @Test("A deposit that a wrong balance has hidden is found by a later attempt")
    func wrongBalance() {
        var scene = DepositScene()
        scene.chain.mine(100)
        scene.chain.head = 9
        let wrong = BlockBalance(block: 9, amount: .zero)
        scene.finish(Explanation(of: scene.journal.book, balance: wrong, sweeps: [], terms: scene.terms))
        for _ in 0..<4 { scene.explain() }
        #expect(scene.listed == ["100 received"])
    }

    @Test("An accepted remainder lets later deposits be offered, stays on the address, and can still be explained")
    func remainder() {
        var scene = DepositScene()
        #expect(!scene.journal.change { $0.acceptRemainder(now: 0) })
        scene.chain.mine(100)
        scene.pruned = 1
        let later = scene.receive(50)
        #expect(scene.journal.status.trouble?.cause == .noHistory)
        scene.accept()
        #expect(scene.listed == ["50 received"])
        scene.journal.request(.credit, later)
        #expect(scene.sweepable == .amount(Amount(50)))
        scene.chain.sweep(50)
        scene.explain()
        #expect(scene.sweepable == .nothing)
        scene.explain(.full)
        #expect(scene.agrees)
        scene.pruned = -1
        scene.explain(.full)
        #expect(scene.listed == ["100 received", "50 swept"])
        #expect(scene.journal.status.remainder == .zero)
    }

    @Test("An acceptance covers only the difference that the operator saw")
    func grownDifference() {
        var scene = DepositScene()
        scene.omitted = scene.chain.mine(100)
        scene.explain()
        scene.omitted += scene.chain.mine(50)
        scene.accept()
        #expect(scene.journal.status.trouble?.isAccepted == false)
        #expect(scene.journal.status.remainder == .zero)
    }

    @Test("Dust that a node has omitted isn't counted twice, which could hide a deposit")
    func dustFoundLater() {
        var scene = DepositScene()
        scene.blocksInPage = 100
        scene.chain.mine(100)
        scene.omitted = scene.chain.mine(4)
        scene.explain()
        scene.omitted = scene.chain.mine(12)
        scene.explain()
        #expect(scene.journal.status.trouble?.difference == Amount(12))
    }

    @Test("An accepted difference doesn't let an old deposit stand in for an omitted one", arguments: [true, false])
    func acceptedAndEqual(isSeized: Bool) {
        var scene = DepositScene()
        scene.blocksInPage = 100
        if isSeized { scene.receive(100, then: .credit) }
        let difference = scene.chain.mine(isSeized ? -100 : 100)
        scene.omitted = difference
        scene.explain()
        scene.accept()
        scene.omitted = scene.chain.mine(100) + (isSeized ? difference : [])
        for _ in 0..<4 { scene.explain() }
        #expect(scene.journal.status.trouble?.cause == .mismatch)
    }

    @Test("A seized balance stays unexplained until an operator accepts it")
    func seized() {
        var scene = DepositScene()
        scene.receive(100, then: .credit)
        scene.omitted = scene.chain.mine(-100)
        let later = scene.receive(50)
        #expect(scene.journal.status.trouble?.isShortfall == true)
        scene.accept()
        #expect(scene.sweepable == .uncredited(later))
    }
}

@Suite("a signed transaction that isn't a sweep")
struct OtherTransactionTests {
    private let other = OtherTransaction(holding: HoldingChain.holding, id: [7], signedAt: 0)

    @Test("It is followed until the book has it, and the deposit that it hides", arguments: [0, 100])
    func hidden(before: Int) {
        var scene = DepositScene()
        if before > 0 { scene.receive(before) }
        scene.chain.mine(100)
        let outflow = scene.chain.mine(-100)[0]
        #expect(scene.agrees && finding(of: outflow, in: scene, by: .max) == .pending)
        scene.omitted = [outflow]
        scene.chain.sweeps = [LoggedSweep(outflow)]
        scene.explain(round: [outflow])
        #expect(scene.journal.offered.count == (before > 0 ? 2 : 1))
        #expect(finding(of: outflow, in: scene) == .ended)
    }

    /// A deposit of 100 comes and goes unseen. Then one of 30 is swept, and one of 40 is credited.
    private func passedScene() -> (scene: DepositScene, deposit: HoldingTransfer, outflow: HoldingTransfer) {
        var scene = DepositScene()
        let deposit = scene.chain.mine(100)[0]
        let outflow = scene.chain.mine(-100)[0]
        scene.receive(30, then: .credit)
        let sweep = scene.chain.sweep(30)
        scene.explain(round: sweep)
        scene.receive(40, then: .credit)
        scene.omitted = [outflow]
        return (scene, deposit, outflow)
    }

    @Test("A book that has passed it goes back for the hidden deposit, and keeps what it knew")
    func passed() {
        let (begun, _, outflow) = passedScene()
        var scene = begun
        #expect(scene.agrees && scene.journal.book.hasPassed(outflow))
        let outdated = scene.begin()
        scene.journal.change { $0.reopen(for: outflow, now: 0) }
        scene.finish(outdated)
        #expect(!scene.agrees)
        scene.explain()
        #expect(scene.listed == ["100 received", "30 swept", "40 credited"] && scene.agrees)
    }

    @Test("If the node omits or has pruned that deposit, the address is unexplained", arguments: [false, true])
    func passedWithoutHistory(isPruned: Bool) {
        let (begun, deposit, outflow) = passedScene()
        var scene = begun
        if isPruned { scene.pruned = outflow.block } else { scene.omitted.append(deposit) }
        scene.journal.change { $0.reopen(for: outflow, now: 0) }
        scene.explain()
        #expect(scene.sweepable == .unexplained)
        scene.accept()
        #expect(scene.sweepable == .amount(Amount(40)) && !scene.journal.book.hasPassed(outflow))
    }

    @Test("One that was mined before --deposits-since hides nothing that could be offered")
    func early() {
        var scene = DepositScene()
        scene.chain.mine(100)
        let outflow = scene.chain.mine(-100)[0].dated
        scene.terms = BookTerms(minimum: Amount(10), since: HoldingChain.time(of: outflow.block) + 1)
        #expect(finding(of: outflow, in: scene) == .ended)
    }

    @Test("If it has moved nothing after a day, it is looked up with growing pauses")
    func unmined() {
        let day = BalanceCycle.day
        #expect([day, day + 1].map { finding(of: nil, in: DepositScene(), by: $0) } == [.pending, .missing])
        for (missingAt, next) in [(2 * day, 3 * day), (40 * day, 50 * day)] {
            var missing = other
            missing.missingAt = missingAt
            #expect(!missing.isDue(at: next - 1) && missing.isDue(at: next))
        }
    }

    private func finding(
        of outflow: HoldingTransfer?, in scene: DepositScene, by time: Int64 = 0
    ) -> OtherTransaction.Finding {
        other.finding(of: outflow, in: scene.journal.book, under: scene.terms, by: time)
    }
}
