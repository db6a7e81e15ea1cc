// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

@testable import NodeCache
@testable import PaymentEngine
import PaymentJournal
@testable import SignerAPI
import TextFormats

// A story about people: they reject payments while budgets refill, rules change, lists are repeated and the signer is
// down. The gateway is honest, because a hostile one can withhold a rejection.

extension Simulation {
    private static var list: String { "suppliers" }

    /// - Parameter repeatsList: false if the client never requests an ID twice, so only the signer itself retries.
    func runWithDecisions(repeatsList: Bool) async throws {
        let people = SimulatedPeople()
        gateway.people = people
        gateway.hints = [.honest, .unsupported, .lies][dice.number(0...2)]
        for amount: UInt64 in 1...40 {
            let continues = dice.chance(80) || Family.transactionsExpire
            let id = invoices.add(
                amount: amount, continues: continues, list: continues && amount % 2 == 0 ? Self.list : nil)
            guard continues, dice.chance(10) else { continue }
            invoices.set(ReviewTerms(requiresApprovals: true), of: id)
            people.asked.insert(id)
        }
        try beginChain()
        try startSigner()
        crashes = 1
        for tick in 0..<240 {
            try changeList(of: people, repeatsList: repeatsList)
            try changeCircumstances(of: people, repeatsList: repeatsList)
            try forgetLostRejectionOfList(by: people)
            try await passTick(
                tick, requesting: min(tick / 4, invoices.ids.count), isCalm: false, repeatsList: repeatsList)
            try checkDecisions(of: people)
        }
        let paid = Set(invoices.ids.filter { invoices.reported[$0] == .mined })
        if !paid.isDisjoint(with: people.reconsidered) { seen["paid with new approvals"] = 1 }
        if !people.barred.isEmpty { seen["rejected for good"] = 1 }
    }

    /// Fees spike and the grant is lost, but the budget has room, and no person ever decides.
    func runWithPassingConditions() async throws {
        let people = SimulatedPeople()
        gateway.people = people
        people.hasBudget = true
        for amount: UInt64 in 1...30 { _ = invoices.add(amount: amount, continues: true) }
        try beginChain()
        try startSigner()
        crashes = 1
        // The grant can then be lost between a dry run and its signature. On Solana, a quote has five calls.
        latency = World.name == SimulatedSolana.name ? 350 : 300
        for tick in 0..<240 {
            if dice.chance(people.isFeeHigh ? 8 : 5) { people.isFeeHigh.toggle() }
            if dice.chance(25) { people.lacksGrant.toggle() }
            try await passTick(tick, requesting: min(tick / 4, invoices.ids.count), isCalm: false)
        }
        (people.isFeeHigh, people.lacksGrant, crashes, latency) = (false, false, 0, nil)
        // The gateway knows an expensive transaction by its bytes.
        chain.baseFee -= 1
        for tick in 0..<2400 where !unsettled.isEmpty {
            try await passTick(tick, requesting: invoices.ids.count, isCalm: true)
        }
        guard unsettled.isEmpty, people.asked.isEmpty, people.openCount == 0 else {
            throw Violation(
                description: "\(unsettled + people.asked.sorted()) wait for people after a passing condition")
        }
        try invoices.checkTotals(on: chain)
        if people.passingCount > 0 { seen["entered for a passing condition"] = 1 }
    }

    private func changeList(of people: SimulatedPeople, repeatsList: Bool) throws {
        let rows = invoices.ids.filter { invoices.orders[$0]?.summary.list != nil }
        if dice.chance(1.5) {
            people.reject(list: Self.list, unsigned: rows.filter { !gateway.hasSigned($0) }, at: now)
        }
        if people.hasRejectedUnseenRow { seen["rejected before it arrived"] = 1 }
        guard repeatsList, dice.chance(3) else { return }
        let sendsAgain = dice.chance(50)
        for id in rows {
            let isHeld = invoices.orders[id]?.review.requiresApprovals == true
            invoices.set(ReviewTerms(requiresApprovals: isHeld, sendsAgain: sendsAgain), of: id)
        }
    }

    /// The gateway keeps a list's rejection for three days, and the audit log doesn't have it.
    private func forgetLostRejectionOfList(by people: SimulatedPeople) throws {
        guard people.listRejections.isEmpty,
            try signer.records.rejection(ofList: Self.list, caller: signer.settings.caller) == nil
        else { return }
        people.forgetUnseenRows()
    }

    private func changeCircumstances(of people: SimulatedPeople, repeatsList: Bool) throws {
        if dice.chance(people.hasBudget ? 10 : 4) { people.hasBudget.toggle() }
        if dice.chance(people.isFeeHigh ? 8 : 5) { people.isFeeHigh.toggle() }
        if dice.chance(people.lacksGrant ? 20 : 3) { people.lacksGrant.toggle() }
        if dice.chance(2) { people.rulesVersion += 1 }
        if dice.chance(3) { crash() }
        for id in invoices.ids where dice.chance(8) && !gateway.hasSigned(id) {
            people.decide(id, rejects: dice.chance(50))
        }
        // A chain without nonces would have to make all blocks of those days.
        if signer.engine == nil, World.pace == nil, dice.chance(8) {
            seen["long outage"] = 1
            now = now.adding(.seconds(3 * 24 * 3600))
            people.expireRequests()
            forgetMessages()
        }
        guard repeatsList else { return }
        for id in people.barred.sorted() where dice.chance(1) { invoices.changeNote(of: id) }
        if dice.chance(2) { try signer.takeBackup() }
        if dice.chance(0.4) { try loseDisk(withBackup: dice.chance(60)) }
    }

    private func checkDecisions(of people: SimulatedPeople) throws {
        if let id = people.escaped.first {
            throw Violation(description: "\(id) has asked people, and is signed without their approvals")
        }
        if people.hasBudget, !people.isFeeHigh, people.asked.contains(where: { !gateway.hasSigned($0) }) {
            seen["held beside a budget"] = 1
        }
        for transaction in chain.signed.values where chain.places[transaction.id] != nil {
            guard let id = transaction.paymentID, people.barred.contains(id) else { continue }
            throw Violation(description: "\(id) was rejected, and is mined without new approvals")
        }
    }
}
