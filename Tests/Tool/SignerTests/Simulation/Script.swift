// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TextFormats

@testable import NodeCache
@testable import PaymentEngine
@testable import PaymentJournal
@testable import SignerAPI

/// A script has not reached the situation that it is about, so it proves nothing.
struct MissedCase: Error, CustomStringConvertible {
    let description: String
}

/// A simulation in which the client, the operator and the chain do only what they are told. No random draw matters.
final class Script<World: SimulatedWorld> {
    let simulation: Simulation<World>
    /// Whether each tick adds blocks, and finalizes older ones.
    var makesBlocks = false

    var chain: SimulatedChain { simulation.chain }
    var gateway: SimulatedGateway<World> { simulation.gateway }
    var signer: SimulatedSigner<World> { simulation.signer }

    init() throws {
        simulation = try Simulation(seed: 0)
        simulation.latency = 10
        signer.settings = EngineSettings(caller: "payouts")
        signer.writesEvents = true
        try simulation.beginChain()
        try simulation.startSigner()
    }

    // MARK: Time

    func wait(seconds: Int) async throws { _ = try await passes(atMost: seconds, until: { false }) }

    /// - Returns: whether the condition came true in time.
    private func passes(atMost seconds: Int, until isDone: () throws -> Bool) async throws -> Bool {
        let end = simulation.now.adding(.seconds(seconds))
        while try !isDone() {
            guard !simulation.now.hasReached(end) else { return false }
            if makesBlocks { try makeBlocks() }
            try await simulation.advance()
        }
        return true
    }

    /// Waits for a situation that the script needs.
    func reach(_ situation: String, within seconds: Int = 1800, _ isReached: () throws -> Bool) async throws {
        guard try await !passes(atMost: seconds, until: isReached) else { return }
        throw MissedCase(description: "the script never gets to where \(situation)")
    }

    /// Checks an outcome that the signer owes, at once or within some time.
    func expect(_ outcome: String, within seconds: Int = 0, _ isTrue: () throws -> Bool) async throws {
        guard try await !passes(atMost: seconds, until: isTrue) else { return }
        throw Violation(description: "expected\(seconds == 0 ? "" : " within \(seconds) s"): \(outcome)")
    }

    private func makeBlocks() throws {
        if let pace = World.pace {
            while chain.head.time + pace.milliseconds <= simulation.now.milliseconds {
                chain.mine(atMost: .max, direct: [], at: chain.head.time + pace.milliseconds)
                try simulation.checkChain()
            }
        } else {
            chain.mine(atMost: .max)
            try simulation.checkChain()
        }
        chain.finalize(chain.head.number - (World.pace?.finality ?? 2))
    }

    // MARK: The client

    func invoice(of amount: UInt64, continues: Bool = true, list: String? = nil) -> String {
        simulation.invoices.add(amount: amount, continues: continues, list: list)
    }

    /// Doesn't wait for the reply.
    func request(_ id: String) throws {
        guard let order = simulation.invoices.orders[id] else { throw MissedCase(description: "\(id) has no invoice") }
        try simulation.request(signer.request(for: order), for: id)
    }

    func pay(_ id: String) async throws {
        try request(id)
        try await reach("\(id) has a reply") { !simulation.inFlight.contains(id) }
    }

    /// The journal's row, whether or not a client is told all of it.
    func payment(_ id: String) throws -> Payment<World.Family> {
        guard let payment = try signer.payment(withID: id) else {
            throw MissedCase(description: "\(id) is not in the journal")
        }
        return payment
    }

    /// The states that the journal's events announce as final, the oldest first.
    func finalEvents(of id: String) throws -> [StateName] {
        var states: [StateName] = []
        try signer.records.forEachEvent(in: StateName.allCases) { _, report in
            guard report.text("id") == id, report.member("final") == .bool(true) else { return }
            if let state = report.text("state").flatMap(StateName.init) { states.append(state) }
        }
        return states
    }

    // MARK: The operator

    func ask(_ request: EngineRequest<World.Family>) async throws {
        try simulation.request(request, for: "operator")
        try await reach("the operator has a reply") { !simulation.inFlight.contains("operator") }
    }

    /// Starts a new signer from the last backup, or with an empty journal. It can't read the audit log yet.
    func replaceDisk(withBackup: Bool) throws {
        gateway.logState = .unreachable
        try simulation.loseDisk(withBackup: withBackup)
        try simulation.startSigner()
    }

    /// The signer imports the audit log, but a gap keeps it from resuming.
    func beginRecovery() async throws {
        gateway.logState = .partial
        try simulation.readLog()
        try await ask(.survey)
    }

    func finishRecovery() async throws {
        gateway.logState = .complete
        try simulation.readLog()
        try await reach("the recovery is complete", within: 0) { signer.engine?.isRestored == false }
    }
}
