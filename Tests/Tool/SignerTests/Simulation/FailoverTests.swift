// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing
import TextFormats

@testable import PaymentEngine
@testable import PaymentJournal
@testable import Signer

/// Two signers with one chain and one gateway. The second has a replica of the first one's journal.
private final class Failover<World: SimulatedWorld> {
    private static var count: Int { 40 }

    private let old: Simulation<World>
    private let new: Simulation<World>
    private var isOldAlive = true
    private var tick = 0
    /// The replica's bookmark.
    private var passed = 0
    private var unmatched: [LoggedSignature<World.Family>] = []

    init(seed: UInt64) throws {
        old = try Simulation(seed: seed)
        new = try Simulation(seed: seed ^ 0xFA11, beside: old)
        for amount in 1...UInt64(Self.count) {
            for each in [old, new] { _ = each.invoices.add(amount: amount, continues: true) }
        }
        new.hasLostJournal = true
        old.gateway.keeps = 10
        try old.beginChain()
    }

    /// - Parameter readsAgain: false for the planted fault that a confirmation resumes at once.
    func run(isFenced: Bool, readsAgain: Bool = true) async throws {
        try await pass(old.dice.number(10...80))
        try new.signer.replicate(old.signer)
        passed = old.gateway.log.count
        let known = try KnownPayments(ids: old.invoices.ids, transactions: [], in: new.signer.records)
        unmatched = old.gateway.log.filter { !known.matches($0.transaction, for: $0.id, nonce: $0.slot) }
        try await pass(old.dice.chance(30) ? 0 : old.dice.number(1...40))
        try new.signer.records.markAsFailedOver()
        try new.invoices.forgetReports(restored: new.signer.payment(withID:))
        isOldAlive = !isFenced
        try new.startSigner()
        try await catchUp()
        var state = CatchUpState()
        while new.signer.engine?.isRestored == true {
            switch CatchUpState.decision(obstacles: [], consent: state.consent, isFenced: isFenced, lostNothing: false)
            {
            case .resume(let confirmation): try await ask(.confirm(confirmation))
            case .wait:
                try await pass(old.dice.number(20...60))
                isOldAlive = false
                state.confirm(lacking: nil)
                guard readsAgain else { continue }
                try await ask(.restartRecovery)
                try await catchUp()
            }
        }
        old.gateway.keeps = 0
        for tick in 0..<2400 where !new.unsettled.isEmpty {
            // The tenth of twenty ticks would run an operator's recovery.
            try await new.passTick(tick % 20 == 10 ? 1 : tick, requesting: Self.count, isCalm: true)
        }
        guard new.unsettled.isEmpty else { throw Violation(description: "\(new.unsettled) never settle") }
        try new.invoices.checkTotals(on: new.chain)
    }

    /// The replica has the first two of four pending transactions, and the log has the others.
    ///
    /// - Returns: whether the audit log is enough to resume.
    func resumesWithPendingTransactions(losing lost: Slot? = nil) async throws -> Bool {
        old.gateway.keeps = 0
        try await send(upTo: 2)
        try new.signer.replicate(old.signer)
        passed = old.gateway.log.count
        try await send(upTo: 4)
        try new.signer.records.markAsFailedOver()
        try new.invoices.forgetReports(restored: new.signer.payment(withID:))
        try new.startSigner()
        let log = old.gateway.log.dropFirst(passed).filter { $0.slot != lost }
        for request in [try new.signer.recoveryRequest(for: log), .survey, .confirm(.byAuditLog())] {
            try new.request(request, for: "catch-up")
            repeat { try await new.advance() } while new.inFlight.contains("catch-up")
        }
        return new.signer.engine?.isRestored == false
    }

    /// Mines nothing.
    private func send(upTo count: Int) async throws {
        for _ in 0..<40 { try await old.passTick(1, requesting: count, isCalm: true) }
        try #require(old.chain.pool.count == count)
    }

    private func catchUp() async throws {
        try await ask(new.signer.recoveryRequest(for: []))
        while new.signer.engine?.family.awaitsExpiry == true { try await ask(.survey) }
        try await ask(new.signer.recoveryRequest(for: unmatched + old.gateway.log.dropFirst(passed)))
        repeat { try await ask(.survey) } while new.signer.engine?.family.awaitsExpiry == true
    }

    private func ask(_ request: EngineRequest<World.Family>) async throws {
        try new.request(request, for: "catch-up")
        repeat { try await pass(1) } while new.inFlight.contains("catch-up")
    }

    /// The old signer gets a new payment every twelve ticks, so it still pays while the new one catches up.
    private func pass(_ ticks: Int) async throws {
        for _ in 0..<ticks {
            tick += 1
            guard tick < 5000 else { throw Violation(description: "the signer never catches up") }
            let (miner, requested) = isOldAlive ? (old, min(Self.count, 4 + tick / 12)) : (new, 0)
            try await miner.passTick(tick % 20 == 10 ? 1 : tick, requesting: requested, isCalm: true)
            if isOldAlive { try await new.advance() }
        }
    }
}

@Suite("A failover of the journal")
struct FailoverTests {
    @Test("a repeated list pays each ID once, also after two live primaries", arguments: [true, false])
    func paysOnce(isFenced: Bool) async throws {
        for seed: UInt64 in 0..<10 { try await Failover<SimulatedEVM>(seed: seed).run(isFenced: isFenced) }
        for seed: UInt64 in 0..<3 {
            try await Failover<SimulatedSolana>(seed: seed).run(isFenced: isFenced)
            try await Failover<SimulatedTron>(seed: seed).run(isFenced: isFenced)
        }
    }

    @Test("pending transactions are explained by the journal and the log together, but not with one missing")
    func pendingTransactions() async throws {
        #expect(try await Failover<SimulatedEVM>(seed: 0).resumesWithPendingTransactions())
        for lost: Slot in [2, 3] {
            #expect(try await !Failover<SimulatedEVM>(seed: 0).resumesWithPendingTransactions(losing: lost))
        }
    }

    @Test("a confirmation that doesn't read the log again pays twice")
    func plantedFault() async throws {
        let violation = await #expect(throws: Violation.self) {
            try await Failover<SimulatedSolana>(seed: 0).run(isFenced: false, readsAgain: false)
        }
        #expect(violation?.description.contains("was paid 2 times") == true)
    }

    @Test("a confirmation covers only the gaps that were reported before it, and fencing covers none")
    func gaps() {
        func decide(_ obstacles: [String], _ state: CatchUpState) -> CatchUpState.Decision {
            CatchUpState.decision(obstacles: obstacles, consent: state.consent, isFenced: true, lostNothing: true)
        }
        var state = CatchUpState(stage: .blocked(["lost disk"]))
        #expect(decide(["lost disk"], state) == .wait(.blocked(["lost disk"])))
        state.confirm(lacking: nil)
        #expect(decide(["lost disk"], state) == .resume(.byOperator(lacking: nil)))
        #expect(decide(["lost disk", "silent peer"], state) == .wait(.blocked(["lost disk", "silent peer"])))
    }
}
