// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TextFormats

@testable import NodeCache
@testable import PaymentEngine
@testable import SignerAPI

// A story about people: they reject payments while budgets refill, rules change, lists are repeated and the signer is
// down. The gateway is honest, because a hostile one can withhold a rejection.

extension Simulation {
    /// - Parameter repeatsList: false if the client never requests an ID twice, so only the signer itself retries.
    func runWithDecisions(repeatsList: Bool) async throws {
        let people = SimulatedPeople()
        gateway.people = people
        gateway.hints = [.honest, .unsupported, .lies][dice.number(0...2)]
        for amount: UInt64 in 1...40 {
            _ = invoices.add(amount: amount, continues: dice.chance(80) || Family.transactionsExpire)
        }
        try beginChain()
        try startSigner()
        crashes = 1
        for tick in 0..<240 {
            try changeCircumstances(of: people, repeatsList: repeatsList)
            try await passTick(
                tick, requesting: min(tick / 4, invoices.ids.count), isCalm: false, repeatsList: repeatsList)
            try checkDecisions(of: people)
        }
        let paid = Set(invoices.ids.filter { invoices.reported[$0] == .mined })
        if !paid.isDisjoint(with: people.reconsidered) { seen["paid with new approvals"] = 1 }
        if !people.barred.isEmpty { seen["rejected for good"] = 1 }
    }

    private func changeCircumstances(of people: SimulatedPeople, repeatsList: Bool) throws {
        if dice.chance(people.hasBudget ? 10 : 4) { people.hasBudget.toggle() }
        if dice.chance(people.isFeeHigh ? 8 : 5) { people.isFeeHigh.toggle() }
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
        guard dice.chance(0.4) else { return }
        try loseDisk(withBackup: dice.chance(60))
        // A new journal for an unused account can't know that it needs a recovery.
        if chain.signed.isEmpty { people.asked = [] }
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
