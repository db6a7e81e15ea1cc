// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Protocol
import Rules
import Testing

@testable import EnclaveCore

@Suite("the grant for the budgets")
struct GrantTests {
    private let world: BudgetWorld
    private let first: Enclave

    init() throws {
        world = try BudgetWorld()
        first = try world.unlock()
        _ = try first.loadRules(world.rules(version: 1))
    }

    private func reason(_ body: () throws -> Any) -> Reason? {
        do {
            _ = try body()
            return nil
        } catch {
            return Reason(of: error)
        }
    }

    private func pay(_ wei: Int, nonce: Int, at enclave: Enclave? = nil) -> Reason? {
        reason { try world.pay(BudgetWorld.payment(wei, nonce: nonce), at: enclave ?? first) }
    }

    @Test("a grant for another run, twice, after its end or with too few members has its own reason")
    func badGrants() throws {
        let (grant, other) = (try world.grant(to: first), try world.clone(first))
        #expect(pay(1, nonce: 0) == .noGrant)
        #expect(reason { try other.perform(grant) } == .otherRun)
        #expect(reason { try first.perform(world.grant(to: first, by: 1)) } == .notEnoughApprovals)
        #expect(reason { try first.perform(world.grant(to: first, until: world.now)) } == .grantEnded)
        _ = try first.perform(grant)
        #expect(reason { try first.perform(grant) } == .grantUsed)
        #expect(reason { try first.perform(world.grant(to: first)) } == .grantInForce)
        #expect(try pay(1000, nonce: 0) == nil && pay(1, nonce: 1, at: world.clone(first)) == .noGrant)
    }

    @Test("a handover keeps the counts; one that is replayed, late or for another run has its own reason")
    func handovers() throws {
        let (second, third) = (try world.clone(first), try world.clone(first))
        _ = try first.perform(world.grant(to: first))
        #expect(pay(900, nonce: 0) == nil)
        let handover = try world.handover(from: first, to: second)
        #expect(pay(1, nonce: 1) == .noGrant)
        #expect(reason { try third.perform(handover) } == .handoverForOtherRun)
        _ = try second.perform(handover)
        #expect(reason { try second.perform(handover) } == .handoverUsed)
        #expect(pay(101, nonce: 1, at: second) == .overBudget && pay(1000, nonce: 0, at: second) == nil)
        let late = try world.handover(from: second, to: third)
        world.pass(60_001)
        #expect(reason { try third.perform(late) } == .handoverLate)
    }

    @Test("a handover brings the floor of versions, and a freeze")
    func floors() throws {
        let (second, third) = (try world.clone(first), try world.clone(first))
        _ = try first.perform(world.grant(to: first))
        _ = try first.loadRules(world.rules(version: 2))
        _ = try second.perform(world.handover(from: first, to: second))
        #expect(pay(1, nonce: 0, at: second) == .rulesRequired)
        #expect(reason { try second.perform(world.freeze(version: 3)) } == .outOfRange)
        _ = try second.perform(world.freeze(version: 2))
        _ = try third.perform(world.handover(from: second, to: third))
        #expect(try pay(1, nonce: 0, at: third) == .frozen && pay(1, nonce: 0, at: world.clone(third)) == .frozen)
        #expect(reason { try third.loadRules(world.rules(version: 2)) } == .olderRules)
        _ = try third.loadRules(world.rules(version: 3))
        #expect(pay(1, nonce: 0, at: third) == nil)
    }

    @Test("a freeze voids a member's draft, and leaves half of all versions")
    func frozenDraft() throws {
        _ = try first.perform(world.freeze(version: 1, draft: 3))
        #expect(reason { try first.loadRules(world.rules(version: 3)) } == .olderRules)
        _ = try first.perform(world.freeze(version: 1, draft: 1 << 53))
        #expect(reason { try first.loadRules(world.rules(version: 1 << 52 + 1)) } == nil)
    }

    @Test("a run that hands an ended grant over cannot take the new one that was to replace it")
    func endedAndHandedOver() throws {
        _ = try first.perform(world.grant(to: first, until: world.now + 1000))
        world.pass(1000)
        let replacement = try world.grant(to: first)
        _ = try world.handover(from: first, to: world.clone(first))
        #expect(reason { try first.perform(replacement) } == .otherRun)
    }

    @Test("the grant itself remembers a freeze, for a run that knows no floor")
    func freezeInGrant() throws {
        let (second, third) = (try world.clone(first), try world.clone(first))
        _ = try first.perform(world.grant(to: first))
        _ = try first.perform(world.freeze(version: 1))
        _ = try second.perform(world.handover(from: first, to: second))
        #expect(try second.tamper { run, _ in run.grant?.lowestVersion } == 2)
        _ = try third.perform(world.handover(from: second, to: third))
        #expect(pay(1, nonce: 0, at: third) == .frozen)
    }

    @Test("a handover forgets operations to fit its receiver's limit, and the grant stays if the counts do not fit")
    func smallLimit() throws {
        let second = try world.clone(first)
        _ = try first.perform(world.grant(to: first))
        for nonce in 0..<100 { #expect(pay(10, nonce: nonce) == nil) }
        func give(within bytes: Int) throws -> [UInt8] {
            let challenge = try second.perform(RunRequest(.challenge, json: [])).answer
            return try first.perform(
                RunRequest(.give, json: challenge.dropLast() + #","max_body_bytes":\#(bytes)}"#.utf8)
            ).answer
        }
        #expect(try reason { try give(within: 100) } == .bodyTooLarge && world.status(first).custody == .held)
        let message = try give(within: 4096)
        _ = try second.perform(RunRequest(.take, json: message))
        #expect(message.count <= 4096 && pay(1, nonce: 100, at: second) == .overBudget)
    }

    @Test("the most budgets, with long names and every slot in use, are handed over without returning anything early")
    func mostBudgets() throws {
        let names = (0..<Limits.budgets).map { String(repeating: "€", count: 60) + "\($0)" }
        let entries = names.map { #"{"name":"\#($0)","limit":"0.000000000000001 ETH","window":"10s"}"# }
        let document = world.document(version: 2, window: "10s")
            .replacing(entries[0].replacing(names[0], with: "small"), with: entries.joined(separator: ","))
            .replacing("small", with: names.joined(separator: #"",""#))
        _ = try first.loadRules(world.approved(document))
        let second = try world.clone(first)
        _ = try first.perform(world.grant(to: first))
        for nonce in 0..<50 {
            #expect(pay(20, nonce: nonce) == nil)
            world.pass(200)
        }
        let before = try world.status(first).budgets
        let challenge = try second.perform(RunRequest(.challenge, json: [])).answer
        let generous = Array(challenge.dropLast()) + Array(#","max_body_bytes":\#(Limits.largestBodyBytes)}"#.utf8)
        let message = try first.perform(RunRequest(.give, json: generous)).answer
        _ = try second.perform(RunRequest(.take, json: message))
        let after = try world.status(second).budgets
        #expect(message.count <= Limits.defaultBodyBytes)
        #expect(after.map(\.left) == Array(repeating: "0 ETH", count: Limits.budgets))
        #expect(after.map(\.fullIn) == before.map(\.fullIn))
        let (early, late) = (try #require(before[0].returnsIn), try #require(after[0].returnsIn))
        #expect(late > early)
    }

    @Test("an amount returns after its window, and at most a fiftieth of it later")
    func returning() throws {
        _ = try first.perform(world.grant(to: first))
        #expect(pay(1000, nonce: 0) == nil)
        world.pass(10_000)
        let short = try #require(throws: OverBudget.self) { try world.pay(BudgetWorld.payment(1, nonce: 1), at: first) }
        #expect(short.budget == ShortBudget(name: "small", left: "0 ETH", wait: 200))
        world.pass(200)
        #expect(pay(1000, nonce: 1) == nil)
    }

    @Test("a call that fails spends nothing, unless a replacement has relied on it")
    func failures() throws {
        _ = try first.perform(world.grant(to: first))
        let payment = try BudgetWorld.payment(1000, nonce: 0)
        #expect(reason { try world.pay(payment, at: first) { throw EnclaveError(.entropyFailed) } } == .entropyFailed)
        #expect(try world.status(first).budgets.map(\.left) == ["0.000000000000001 ETH"])
        _ = reason {
            try world.pay(payment, at: first) {
                try world.pay(payment, at: first)
                throw EnclaveError(.entropyFailed)
            }
        }
        #expect(pay(1, nonce: 1) == .overBudget)
    }

    @Test("a grant ends with its time, is renewed with its counts, and stops while the clock is behind")
    func times() throws {
        _ = try first.perform(world.grant(to: first, until: world.now + 1000))
        let grant = try #require(world.status(first).grant?.identifier)
        #expect(pay(600, nonce: 0) == nil)
        world.pass(1000)
        #expect(pay(1, nonce: 1) == .noGrant)
        #expect(reason { try world.clone(first).perform(world.grant(grant, .renewal)) } == .otherRun)
        _ = try first.perform(world.grant(grant, .renewal))
        #expect(pay(401, nonce: 1) == .overBudget)
        world.wall.advance(by: -61_000)
        #expect(pay(400, nonce: 1) == .clockWentBack)
        world.wall.advance(by: 61_000)
        #expect(pay(400, nonce: 1) == nil)
    }
}
