// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TextFormats

@testable import NodeCache
@testable import PaymentEngine
@testable import PaymentJournal
@testable import SignerAPI

/// A client sends an announced list to a signer with a distant node, each row after the reply to the one before.
/// Broadcasts overlap, overtake each other and get lost. Freezes, cancellations and crashes come in between.
final class OverlapStory<World: SimulatedWorld> {
    private static var count: UInt64 { 100 }

    let simulation: Simulation<World>
    /// If false, only broadcasts fail, and then the rows must be signed in their order.
    private let isDisturbed: Bool
    private let people = SimulatedPeople()
    private let rows: [String]
    private var dice: Dice
    private var sentCount = 0
    private var generation = 0
    private var thaw: Moment?

    private var gateway: SimulatedGateway<World> { simulation.gateway }
    private var signer: SimulatedSigner<World> { simulation.signer }

    /// The seed also chooses whether the list needs approvals, and whether an EVM node refuses gaps.
    init(seed: UInt64, isDisturbed: Bool = true) throws {
        let simulation = try Simulation<World>(seed: seed)
        self.simulation = simulation
        self.isDisturbed = isDisturbed
        dice = Dice(seed: seed ^ 0xD1CE)
        rows = (1...Self.count).map { simulation.invoices.add(amount: $0, continues: true, list: "May") }
        people.hasBudget = !isDisturbed || seed % 4 != 3
        simulation.gateway.people = people
        simulation.signer.settings.mostUnmined = 48
        simulation.wire.isSlow = true
        simulation.wire.losses = 1
        let refusals: [String?] = [nil, "nonce too high", "invalid sequence"]
        simulation.node.faults.gapRefusal = refusals[Int(seed % 3)]
    }

    func run() async throws {
        simulation.beforeAction = { [unowned self] action in try check(action) }
        simulation.afterMessage = { [unowned self] in try act() }
        try simulation.beginChain()
        try simulation.startSigner()
        for tick in 0..<240 where sentCount < rows.count || !simulation.invoices.continuing.isEmpty {
            if sentCount == rows.count { approveAll() }
            try act()
            try await simulation.passTick(tick, requesting: 0, isCalm: true, repeatsList: false)
        }
        simulation.afterMessage = { [unowned self] in if dice.chance(5) { approveAll() } }
        try await simulation.settle()
        guard !isDisturbed else { return }
        var signed: Set<String> = []
        let order = gateway.log.compactMap { $0.id }.filter { rows.contains($0) && signed.insert($0).inserted }
        guard order == rows else { throw Violation(description: "the rows were signed in the order \(order)") }
    }

    private func approveAll() {
        for id in simulation.invoices.ids { people.decide(id, rejects: false) }
    }

    // MARK: The client and the faults

    private func act() throws {
        if let thaw, simulation.now.hasReached(thaw) { freeze(until: nil) }
        guard signer.engine != nil else { return }
        try sendNextRow()
        if dice.chance(0.3) { try sendSinglePayment() }
        guard isDisturbed else { return }
        if let early = simulation.node.refusedForGap.take() { try disturb(refused: early) }
        guard simulation.wire.underWay.count > 1 else { return }
        if dice.chance(0.4) { freeze(noting: "freeze during broadcasts") }
        if dice.chance(1), let newest = simulation.wire.underWay.last {
            try cancel(simulation.chain.signed[newest]?.paymentID, noting: "cancelled during its broadcast")
        }
        if let job = signer.engine?.jobs.first, case .signing = job.stage, dice.chance(5) {
            try cancel(job.order?.terms.id, noting: "cancelled during its signature")
        }
        if dice.chance(0.2) { simulation.crash() }
    }

    /// The signer is about to send it again.
    private func disturb(refused early: TransactionID) throws {
        guard (signer.engine?.firstBroadcasts.count ?? 0) > 0 else { return }
        if dice.chance(30) { freeze(noting: "freeze after an early nonce") }
        if dice.chance(50) {
            try cancel(simulation.chain.signed[early]?.paymentID, noting: "cancelled after an early nonce")
        }
    }

    private func sendNextRow() throws {
        if generation != signer.generation {
            // The last row may have had no reply.
            generation = signer.generation
            sentCount = max(sentCount - 1, 0)
        }
        guard sentCount < rows.count, sentCount == 0 || !simulation.inFlight.contains(rows[sentCount - 1]) else {
            return
        }
        let id = rows[sentCount]
        sentCount += 1
        let following = rows.dropFirst(sentCount).prefix(EngineSettings.mostOverlapping)
        try send(id, before: Array(following))
    }

    private func sendSinglePayment() throws {
        let amount = UInt64(simulation.invoices.ids.count + 1)
        try send(simulation.invoices.add(amount: amount, continues: true), before: [])
    }

    private func send(_ id: String, before following: [String]) throws {
        let orders = simulation.invoices.orders
        guard let order = orders[id] else { throw MissedCase(description: "\(id) has no invoice") }
        try simulation.request(signer.request(for: order, following: following.compactMap { orders[$0] }), for: id)
    }

    private func cancel(_ id: String?, noting moment: String) throws {
        guard let id, let payment = try signer.payment(withID: id) else { return }
        simulation.seen[moment, default: 0] += 1
        simulation.cancelledIDs.insert(id)
        // Its own request can still be waiting for a reply.
        try simulation.request(.cancel(payment), for: "cancel \(id)")
    }

    private func freeze(noting moment: String) {
        guard thaw == nil else { return }
        simulation.seen[moment, default: 0] += 1
        freeze(until: simulation.now.adding(.seconds(dice.number(1...15))))
    }

    private func freeze(until end: Moment?) {
        thaw = end
        gateway.isFrozen = end != nil
        simulation.frozenSince = end == nil ? nil : simulation.now
    }

    // MARK: What must hold before a call leaves

    private func check(_ action: EngineAction<World.Family>) throws {
        switch action {
        case .sign(let order): try check(signing: order)
        case .broadcast(let broadcast), .rebroadcast(let broadcast): try check(sending: broadcast.signed)
        default: break
        }
        guard (signer.engine?.firstBroadcasts.count ?? 0) <= EngineSettings.mostOverlapping else {
            throw Violation(description: "too many broadcasts are under way")
        }
    }

    private func check(signing order: SignatureOrder<World.Family>) throws {
        guard let id = order.id else { return }
        guard let payment = try signer.payment(withID: id),
            payment.attempts.contains(where: { $0.slot == order.slot && $0.signature == .requested })
        else { throw Violation(description: "\(id) is signed before the journal has its attempt") }
        guard !payment.isStopped || World.sign(order.transaction).amount == 0 else {
            throw Violation(description: "\(id) is signed after its cancellation")
        }
        guard World.pace == nil, order.slot > simulation.chain.head.count else { return }
        let previous = order.slot - 1
        // After a crash, the pool can have a transaction that only the audit log shows.
        guard signer.engine?.book.isTaken(previous) == true || simulation.chain.pool[previous] != nil else {
            throw Violation(description: "\(id) is signed behind the unused nonce \(previous)")
        }
    }

    private func check(sending signed: SignedBytes) throws {
        guard let transaction = simulation.chain.signed[signed.id], let id = transaction.paymentID else { return }
        guard let payment = try signer.payment(withID: id),
            payment.attempts.contains(where: { $0.signature == .sent(signed.id, bytes: signed.bytes) })
        else { throw Violation(description: "\(id) is broadcast before the journal has its bytes") }
        guard !payment.isStopped || transaction.amount == 0 else {
            throw Violation(description: "\(id) is broadcast after its cancellation")
        }
    }
}
