// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TextFormats

@testable import NodeCache
@testable import PaymentEngine
@testable import PaymentJournal
@testable import SignerAPI

// What the client, the operator, the chain and the faults do, tick by tick.

extension Simulation {
    /// Without faults, every payment must have settled long before.
    private static var mostCalmTicks: Int { 2400 }
    private static var operatorName: String { "operator" }

    /// Pays a list without faults.
    ///
    /// - Returns: the milliseconds until its last payment is final.
    func timeToPay(_ count: UInt64, latency: Int64) async throws -> Int64 {
        self.latency = latency
        signer.settings = EngineSettings(caller: "payouts", resendAfter: .seconds(2))
        for amount in 1...count { _ = invoices.add(amount: amount, continues: true) }
        try beginChain()
        try startSigner()
        let start = now
        for tick in 0..<Self.mostCalmTicks where !unsettled.isEmpty {
            try await passTick(tick + 1, requesting: Int(count), isCalm: true)
        }
        try invoices.checkTotals(on: chain)
        guard unsettled.isEmpty else { throw Violation(description: "the list is not paid") }
        return now.milliseconds - start.milliseconds
    }

    /// Makes payments wait through a freeze of ten minutes.
    ///
    /// - Returns: the calls to the node after the payments were accepted.
    func callsDuringFreeze() async throws -> Int {
        for amount: UInt64 in 1...3 { _ = invoices.add(amount: amount, continues: true) }
        try beginChain()
        try startSigner()
        gateway.isFrozen = true
        for tick in 1...10 { try await passTick(tick, requesting: 3, isCalm: true, repeatsList: false) }
        let (before, end) = (node.callCount, now.adding(.seconds(600)))
        while !now.hasReached(end) { try await passTick(1, requesting: 3, isCalm: true, repeatsList: false) }
        let calls = node.callCount - before
        gateway.isFrozen = false
        for tick in 0..<200 { try await passTick(tick, requesting: 3, isCalm: true, repeatsList: false) }
        guard unsettled.isEmpty else { throw Violation(description: "the payments don't resume") }
        return calls
    }

    func run() async throws {
        writeInvoices()
        try beginChain()
        try startSigner()
        node.beforeCall = { [unowned self] in if World.pace == nil, dice.chance(1) { try? mine() } }
        lateClaims = 20
        var requested = 0
        for tick in 0..<dice.number(120...400) {
            if tick % 20 == 0 { changeFaults() }
            try causeFaults()
            requested = min(requested + dice.number(0...3), Invoices<World>.usualCount)
            try await passTick(tick, requesting: requested, isCalm: false)
        }
        try await settle()
    }

    /// Ends all faults. The client then repeats its list until each payment is final.
    func settle() async throws {
        endFaults()
        for tick in 0..<Self.mostCalmTicks {
            try await passTick(tick, requesting: invoices.ids.count, isCalm: true)
            guard tick % 20 == 19 else { continue }
            if unsettled.isEmpty { return try invoices.checkTotals(on: chain) }
            if tick % 60 == 59 { try fillUnwantedNonce() }
            if tick % 600 == 579 { try confirmOwnSuspect() }
        }
        throw Violation(description: "\(unsettled.count) payments never settle\n\(try stateOfSigner())")
    }

    private func stateOfSigner() throws -> String {
        var lines = ["The chain counts \(chain.head.count), and its pool has \(chain.pool.keys.sorted())."]
        if let engine = signer.engine {
            lines.append("\(engine.family.stored), restored: \(engine.isRestored)")
            lines.append("\(engine.jobs.count) jobs; backlog: \(engine.schedule.hasBacklog)")
            for payment in engine.book.payments(in: chain.head.count) {
                lines.append("Next nonce: \(words(for: payment))")
            }
        }
        lines += try unsettled.prefix(3).map {
            try signer.payment(withID: $0).map(words(for:)) ?? "\($0) is not in the journal"
        }
        return lines.joined(separator: "\n")
    }

    private func words(for payment: Payment<Family>) -> String {
        let attempts = payment.attempts.map { "\($0.slot) \($0.signature) \($0.status)" }
        return "\(payment.id ?? "no id"): \(payment.state) \(attempts)"
    }

    var unsettled: [String] {
        invoices.ids.filter { id in
            guard invoices.settled[id] == nil else { return false }
            guard case .rejected = gateway.rulings[id] else { return true }
            return invoices.reported[id].map { ![.rejected, .cancelled].contains($0) } ?? !refusedIDs.contains(id)
        }
    }

    private func writeInvoices() {
        for number in 1...Invoices<World>.usualCount {
            let isTwin = number > 1 && dice.chance(3)
            let amount = UInt64(isTwin ? number - 1 : number)
            let id = invoices.add(
                amount: amount, continues: dice.chance(80) || Family.transactionsExpire || screening != nil)
            if dice.chance(3) {
                gateway.results[amount] =
                    World.isToken(amount) && !Family.transactionsExpire && dice.chance(60) ? .movedNothing : .reverted
            }
            if dice.chance(5) {
                gateway.rulings[id] =
                    dice.chance(20) ? .rejected : .approved(at: now.adding(.seconds(dice.number(5...150))))
            }
        }
    }

    func passTick(_ tick: Int, requesting count: Int, isCalm: Bool, repeatsList: Bool = true) async throws {
        if signer.engine == nil, isCalm || dice.chance(40) { try startSigner() }
        if let pace = World.pace {
            try mine()
            chain.finalize(chain.head.number - pace.finality)
        } else {
            if tick % 4 == 0 { try mine() }
            // Finality comes in steps, and much later than twelve blocks.
            if tick % 16 == 0 { chain.finalize(chain.head.number - (isCalm ? 2 : 18)) }
        }
        try checkChain()
        try tickFollower()
        try requestPayments(count, repeats: repeatsList && tick % 20 == 0)
        try await advance()
    }

    /// A chain without nonces needs a finalized block to refer to.
    func beginChain() throws {
        guard let pace = World.pace else { return }
        for age in (0...2 * pace.finality).reversed() {
            chain.mine(atMost: 0, direct: [], at: now.milliseconds - age * pace.milliseconds)
        }
    }

    private func mine() throws {
        guard let pace = World.pace else {
            gateway.kept.removeAll { $0.nonce < chain.blocks[Int(chain.finalized)].count }
            return chain.mine(atMost: dice.number(0...24), direct: gateway.kept.filter { _ in dice.chance(30) })
        }
        gateway.kept.removeAll { !$0.canFollow(chain.blocks[Int(chain.finalized)]) }
        while !isHalted, chain.head.time + pace.milliseconds <= now.milliseconds {
            let slots = (now.milliseconds - chain.head.time) / pace.milliseconds
            // All slots of a halt are missed, and now and then a few others.
            let passed = slots > max(2 * pace.finality, 32) || dice.chance(2) ? slots : 1
            let (number, time) = (chain.head.number + 1, chain.head.time + passed * pace.milliseconds)
            // The gateway sends most of what it has kept at the very last moment.
            let direct = gateway.kept.filter {
                $0.canFollow(chain.head) && dice.chance($0.canFollow(number, at: time) ? 0.2 : 60)
            }
            if direct.contains(where: { !$0.canFollow(number, at: time) }) { seen["last moment", default: 0] += 1 }
            chain.mine(atMost: latency == nil ? dice.number(0...24) : .max, direct: direct, at: time)
            try checkChain()
        }
    }

    // MARK: The client and the operator

    /// - Parameter repeats: whether to send the whole list again, as a person does after an error.
    private func requestPayments(_ count: Int, repeats: Bool) throws {
        guard signer.engine != nil else { return }
        for id in invoices.ids.prefix(count).dropFirst(repeats ? 0 : requestedCount) where invoices.settled[id] == nil {
            let state = invoices.reported[id]
            // Also a payment that is under way is repeated now and then.
            let mustRepeat =
                state == nil || state == .rejected || state == .waiting && !invoices.continuing.contains(id)
                || state == .stuck && Family.transactionsExpire
            guard mustRepeat || dice.chance(5), !cancelledIDs.contains(id) || state == nil,
                let order = invoices.orders[id]
            else { continue }
            try request(signer.request(for: order), for: id)
        }
        requestedCount = count
        let cancellable: [StateName?] = [.waiting, .rejected] + (Family.transactionsExpire ? [.stuck] : [])
        for id in cancelledIDs.sorted() where repeats && cancellable.contains(invoices.reported[id]) {
            try cancel(id)
        }
    }

    private func cancel(_ id: String) throws {
        guard let payment = try signer.payment(withID: id) else { return }
        cancelledIDs.insert(id)
        try request(.cancel(payment), for: id)
    }

    /// Does what the guide says about a nonce that only cancelled or rejected payments have, and that holds up others.
    private func fillUnwantedNonce() throws {
        let nonce = chain.head.count
        guard let engine = signer.engine, let order = World.cancellation(in: nonce, by: engine.family),
            chain.pool[nonce] == nil,
            !engine.book.isTaken(nonce), engine.book.watchedSlots.contains(where: { $0 >= nonce })
        else { return }
        for id in engine.book.payments(in: nonce).compactMap(\.id) where !cancelledIDs.contains(id) {
            guard case .rejected = gateway.rulings[id] else { return }
        }
        try request(.pay(order, earlier: nil, .init()), for: Self.operatorName)
    }

    /// The only question that the operator answers. A node has called the signer's own nonce too low, and a reorg has
    /// freed it before its receipt came, along with a lower one that needs a new signature. To the signer, that looks
    /// just like a transaction from outside the audit log.
    private func confirmOwnSuspect() throws {
        guard let engine = signer.engine, let ledger = (engine.family as? EVMFamily)?.stored,
            ledger.discrepancy == nil, ledger.missing == nil, let lowest = ledger.suspects.min()
        else { return }
        let nonce = chain.head.count
        let isBehindGap = nonce < lowest && chain.pool[nonce] == nil && !engine.book.isTaken(nonce)
        let hasOnlyOwnTransactions = ledger.suspects.contains { suspect in
            !ledger.logged.contains(suspect) && engine.book.occupants(of: suspect).allSatisfy { $0.attempt.isSent }
        }
        guard isBehindGap, hasOnlyOwnTransactions else { return }
        try request(.confirm(nil), for: Self.operatorName)
    }

    // MARK: Faults

    /// A provider's stream loses the next seconds, and the hole usually outlasts the transactions in it.
    private func nextHole() -> Range<Int64> {
        if !node.faults.hole.isEmpty, dice.chance(85) { return node.faults.hole }
        guard dice.chance(15) else { return 0..<0 }
        let first = chain.head.number + 1
        return first..<first + Int64(dice.number(1...40))
    }

    private func changeFaults() {
        var faults = SimulatedNode.Faults()
        if dice.chance(40) { faults.limits = Double(dice.number(1...15)) }
        if dice.chance(40) { faults.lags = Double(dice.number(5...40)) }
        faults.hidesPool = dice.chance(30)
        if dice.chance(10) { faults.indexLag = Int64(dice.number(1...60)) }
        if dice.chance(15) { faults.keptBlocks = Int64(dice.number(0...10)) }
        if dice.chance(15) { faults.poolSize = dice.number(1...6) }
        if Family.transactionsExpire {
            // Long enough for a payment to expire three times.
            let keepsDropping = node.faults.drops == 100 && dice.chance(85)
            faults.drops = keepsDropping || dice.chance(12) ? 100 : Double(dice.number(0...30))
            faults.hasReceipts = !dice.chance(15)
            faults.hasHistories = faults.hasReceipts || dice.chance(50)
            isHalted = dice.chance(8)
        }
        if World.name == SimulatedSolana.name { faults.hole = nextHole() }
        if dice.chance(10) { faults.gapRefusal = dice.chance(50) ? "nonce too high" : "invalid sequence" }
        node.faults = faults
        wire.isSlow = dice.chance(30)
        wire.losses = dice.chance(20) ? 3 : 0
        gateway.keeps = dice.chance(30) ? 6 : 0
        gateway.logState = dice.chance(70) ? .complete : dice.chance(70) ? .hidden : .unreachable
        if dice.chance(10) { gateway.restart() }
        gateway.isLocked = dice.chance(5)
        gateway.isFrozen = dice.chance(8)
        frozenSince = gateway.isFrozen ? frozenSince ?? now : nil
        if gateway.isFrozen { seen["freeze", default: 0] += 1 }
        crashes = dice.chance(40) ? 1.5 : 0
        chain.baseFee = dice.chance(20) ? UInt64(dice.number(25...60)) : UInt64(dice.number(8...14))
    }

    private func causeFaults() throws {
        if dice.chance(2) {
            seen["reorg", default: 0] += 1
            chain.reorganize(
                depth: dice.chance(30) ? dice.number(12...31) : dice.number(1...4), returnsToPool: dice.chance(50))
            for _ in 0..<dice.number(0...3) {
                try mine()
                try checkChain()
            }
        }
        if dice.chance(2) { chain.pool = chain.pool.filter { $0.key % 3 != 0 } }
        if dice.chance(4), requestedCount > 0 { try cancel(invoices.ids[max(0, requestedCount - dice.number(1...30))]) }
        if dice.chance(1) { try signer.takeBackup() }
        if dice.chance(0.25) { try loseDisk(withBackup: dice.chance(60)) }
    }

    func loseDisk(withBackup: Bool) throws {
        seen["lost disk", default: 0] += 1
        crash()
        hasLostJournal = true
        try signer.loseDisk(withBackup: withBackup)
        try invoices.forgetReports(restored: signer.payment(withID:))
    }

    private func endFaults() {
        node.faults = SimulatedNode.Faults()
        wire.isSlow = false
        wire.losses = 0
        gateway.keeps = 0
        gateway.logState = .complete
        gateway.isLocked = false
        gateway.isFrozen = false
        frozenSince = nil
        crashes = 0
        lateClaims = 0
        isHalted = false
        chain.baseFee = 10
    }
}
