// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import Protocol
import Rules
import Testing
import VectorKit

@testable import EnclaveCore

/// A host with the caller's key. It keeps every message, and sends any of them to any enclave.
private struct HostileHost {
    enum Fault: CaseIterable {
        case grantCopiedWithKey, countsResetByVersion, handoverReplayed, checkApartFromReservation
    }

    private static let (limit, window): (Int, Int64) = (1000, 10_000)

    private let world: BudgetWorld
    private let fault: Fault?
    private var random: SeededGenerator
    private var rules: [RulesText]
    private var messages: [RunRequest] = []
    /// Runs that members do not see. They end when the members make sure that all machines are gone.
    private var hidden: [Enclave] = []
    /// The most that was signed for each nonce, since it was first signed.
    private var families: [Int: (wei: Int, time: Int64)] = [:]
    private var signed: [(wei: Int, time: Int64)] = []
    private var nextNonce = 0
    private(set) var isOverLimit = false
    private(set) var counts: [String: Int] = [:]

    init(seed: UInt64, fault: Fault? = nil) throws {
        world = try BudgetWorld()
        self.fault = fault
        random = SeededGenerator(seed: seed)
        rules = [try world.rules(version: 1)]
        let first = try world.unlock()
        _ = try first.loadRules(rules[0])
        messages = [try world.grant(to: first)]
        _ = try first.perform(messages[0])
    }

    private mutating func number(below limit: Int) -> Int { Int(random.next() % UInt64(limit)) }
    private mutating func anyRun() -> Enclave { world.runs[number(below: world.runs.count)].enclave }
    private var holders: [Enclave] {
        world.runs.map(\.enclave).filter { (try? $0.tamper { run, _ in run.grant != nil }) == true }
    }
    private mutating func likelyHolder() -> Enclave { holders.randomElement(using: &random) ?? anyRun() }
    private mutating func count(_ event: String) { counts[event, default: 0] += 1 }

    /// Refusals are what the host expects, and it goes on.
    mutating func step() {
        switch number(below: 1000) {
        case ..<600: world.pass(Int64(number(below: 50) == 0 ? number(below: 15_000) : number(below: 150)))
        case ..<900: try? spend()
        case ..<950: try? replay()
        case ..<965: try? handOver()
        case ..<975: try? loadRules()
        case ..<980: hidden.append(anyRun())
        case ..<986: try? start()
        case ..<990: if world.runs.count > 1 { world.kill(anyRun()) }
        default: try? askMembers()
        }
    }

    private mutating func spend() throws {
        let run = number(below: 4) == 0 ? anyRun() : likelyHolder()
        nextNonce += 1
        let (wei, nonce) = (1 + number(below: 400), number(below: 4) == 0 ? nextNonce - number(below: 20) : nextNonce)
        let payment = try BudgetWorld.payment(wei, nonce: max(0, nonce))
        guard fault != .checkApartFromReservation else { return try raceTwo(payment, wei, at: run) }
        let fails = number(below: 20) == 0
        try world.pay(payment, at: run) { if fails { throw EnclaveError(.entropyFailed) } }
        note(wei, nonce: max(0, nonce))
    }

    /// Two calls pass the check before either is counted.
    private mutating func raceTwo(_ payment: WalletOperation, _ wei: Int, at run: Enclave) throws {
        let none = BroughtApprovals(list: [], validUntil: nil)
        guard let budget = try run.read({ $0.holdings.rules?.rules.budgets.first }) else { return }
        for _ in 1...2 {
            let pipeline = try world.pipeline(run)
            let ruling = pipeline.decide(payment, approvals: none, withoutRules: .asPolicySays, spends: false)
            guard case .sign = ruling.verdict else { return }
        }
        for _ in 1...2 {
            let amount = WholeUnits(Amount(UInt64(wei)), decimals: 18)
            _ = try run.tamper {
                let returnsAt = $1.uptime + TimeSpan(milliseconds: Self.window + 1)
                $0.grant?.ledger.add(CountedCharge(charge: Charge(amount, to: budget.identity), returnsAt: returnsAt))
            }
            nextNonce += 1
            note(wei, nonce: nextNonce)
        }
    }

    /// The oracle: a replacement counts what it adds, and no window holds more than the limit.
    private mutating func note(_ wei: Int, nonce: Int) {
        let known = families[nonce] ?? (0, world.now)
        families[nonce] = (max(known.wei, wei), known.time)
        signed = signed.filter { $0.time >= world.now - Self.window } + [(max(0, wei - known.wei), world.now)]
        if signed.map(\.wei).reduce(0, +) > Self.limit { isOverLimit = true }
        count("signed")
    }

    private mutating func replay() throws {
        let message = messages[
            messages.count - 1 - number(below: number(below: 2) == 0 ? min(3, messages.count) : messages.count)]
        _ = try anyRun().perform(message)
        count("late")
    }

    private mutating func handOver() throws {
        let (giver, taker) = (likelyHolder(), anyRun())
        let message = try world.handover(from: giver, to: taker)
        messages.append(message)
        guard number(below: 8) > 0 else { return }
        let waiting = try taker.tamper { run, _ in run }
        _ = try taker.perform(message)
        count("handed over")
        guard fault == .handoverReplayed, let waiting else { return }
        _ = try giver.perform(world.handover(from: taker, to: giver))
        _ = try taker.tamper { run, _ in run = waiting }
        _ = try taker.perform(message)
    }

    private mutating func loadRules() throws {
        if number(below: 4) == 0 { rules.append(try world.rules(version: rules.count + 1)) }
        let run = number(below: 2) == 0 ? anyRun() : likelyHolder()
        _ = try run.loadRules(rules[number(below: 2) == 0 ? rules.count - 1 : number(below: rules.count)])
        count("loaded")
        if fault == .countsResetByVersion { _ = try run.tamper { run, _ in run.grant?.ledger = Ledger() } }
    }

    private mutating func start() throws {
        guard world.runs.count < 5 else { return }
        guard number(below: 3) > 0 else {
            _ = try world.unlock().loadRules(rules[number(below: rules.count)])
            return count("unlocked")
        }
        let source = likelyHolder()
        let clone = try world.clone(source)
        count("cloned")
        guard fault == .grantCopiedWithKey, let grant = try source.tamper({ run, _ in run.grant }) else { return }
        _ = try clone.tamper { run, _ in run.grant = grant }
    }

    /// Members renew the grant of a run that they see. If they see none, they make sure that no machine remains which
    /// does not prove that it has none, and approve a new one.
    private mutating func askMembers() throws {
        let seen = world.runs.map(\.enclave).filter { run in !hidden.contains { $0 === run } }
        let statuses = try seen.map(world.status)
        if let grant = statuses.holder?.grant {
            return messages.append(try world.grant(grant.identifier, .renewal, until: grant.validUntil + 1))
        }
        // A run that could still take the last approval must go too. The members' tools would approve it again instead.
        let survivors = zip(seen, statuses).filter { $1.custody == .none && $1.ticket != pendingTicket }.map(\.0)
        for run in world.runs.map(\.enclave) where !survivors.contains(where: { $0 === run }) { world.kill(run) }
        hidden = []
        let run = try survivors.first ?? world.unlock()
        _ = try? run.loadRules(rules[rules.count - 1])
        pendingTicket = try world.status(run).ticket
        messages.append(try world.grant(to: run, spent: .everything))
        guard number(below: 4) > 0 else { return }
        _ = try run.perform(messages[messages.count - 1])
        count("granted")
    }

    private var pendingTicket: [UInt8] = []
}

@Suite("budgets against a hostile host")
struct HostileHostTests {
    @Test("in random steps, the sum that was signed never passes the limit in any window")
    func limitHolds() throws {
        var host = try HostileHost(seed: 33)
        let steps = RunLength.of(short: 20_000, long: 100_000)
        for step in 0..<steps {
            host.step()
            try #require(!host.isOverLimit, "step \(step)")
        }
        let events = ["signed", "late", "handed over", "loaded", "unlocked", "cloned", "granted"]
        #expect(events.allSatisfy { host.counts[$0, default: 0] >= steps * 3 / 10_000 }, "\(host.counts)")
        #expect(host.counts["signed", default: 0] > steps * 3 / 100, "\(host.counts)")
    }

    @Test("each planted fault is caught", arguments: 0..<4)
    func plantedFault(_ place: Int) throws {
        var host = try HostileHost(seed: 33, fault: HostileHost.Fault.allCases[place])
        for _ in 0..<100_000 where !host.isOverLimit { host.step() }
        #expect(host.isOverLimit)
    }
}
