// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import NodeAccess
import SignerAPI
import Timing

/// Sweeps that run together. It admits them a few at a time, so that each top-up follows fresh prices and budgets.
struct SweepBatch {
    /// How far the batch is.
    struct Progress: Sendable {
        var finishedCount = 0
        /// Whether all its other sweeps wait for people.
        var awaitsApproval = false
        /// Whether a step waits for the end of a freeze.
        var isFrozen = false
    }

    private static let admittedAtOnce = 8
    private static let pauses = Duration.milliseconds(100)...Duration.seconds(2)

    private let route: SweepRoute
    private(set) var sweeps: [DepositSweep]
    /// Whether the next sweep must wait until those under way are signed.
    private var isFull = false
    /// Of the sweeps of earlier batches that wait for approvals.
    var earlierClaims: [SweepClaim<PricedStep>] = []

    init(_ sweeps: [DepositSweep], on route: SweepRoute) {
        self.route = route
        self.sweeps = sweeps
    }

    /// Ranks the deposits, and requests nothing.
    mutating func survey() async { await update(queue) { await $0.survey() } }

    /// Continues until each sweep is over, or the time is.
    ///
    /// - Parameters:
    ///   - isLast: if false, it doesn't wait for people, because other deposits are waiting for their turn.
    ///   - isOnePass: whether the run never had time to wait. Otherwise, no gas is sent after the timeout.
    mutating func finish(isLast: Bool, isOnePass: Bool, report: (Progress) -> Void) async throws {
        var pause = Self.pauses.lowerBound
        while true {
            if claims.allSatisfy({ $0.steps.isEmpty || $0.awaitsApproval }) { isFull = false }
            while !isFull, !queue.isEmpty, isOnePass || route.hasTime {
                await admitNext()
                report(progress)
            }
            await update(sweeps.indices.filter { sweeps[$0].phase == .admitted }) { await $0.advance() }
            report(progress)
            if !isLast, queue.isEmpty, claims.allSatisfy(\.awaitsApproval) { return }
            guard sweeps.contains(where: { $0.phase != .over }), route.hasTime else { return }
            try await route.clock.pause(for: pause)
            pause = min(pause * 2, Self.pauses.upperBound)
        }
    }

    private var progress: Progress {
        let finished = sweeps.count { $0.phase == .over }
        let held = sweeps.count { $0.phase == .admitted && $0.claim.awaitsApproval }
        let steps = sweeps.filter { $0.phase == .admitted }.flatMap { [$0.result.topUp, $0.result.move] }
        return Progress(
            finishedCount: finished, awaitsApproval: held > 0 && finished + held == sweeps.count,
            isFrozen: steps.contains { $0?.reason == Reason.frozen.rawValue })
    }

    private var queue: [Int] {
        sweeps.indices.filter { sweeps[$0].phase == .queued }.sorted { sweeps[$0].rank < sweeps[$1].rank }
    }

    var claims: [SweepClaim<PricedStep>] { earlierClaims + sweeps.filter { $0.phase == .admitted }.map(\.claim) }

    private mutating func admitNext() async {
        let next = Array(queue.prefix(Self.admittedAtOnce))
        await update(next) { await $0.price() }
        let priced = next.filter { sweeps[$0].phase == .queued }
        var obstacles: [SweepObstacle] = []
        do {
            // The budgets are read after the journal, so a step that is signed in between counts twice, not never.
            let verdicts = try await route.admission().verdicts(on: priced.map { sweeps[$0].claim }, after: claims)
            for (place, verdict) in zip(priced, verdicts) {
                switch verdict {
                case .begin: sweeps[place].admit()
                case .later: isFull = true
                case .leave(let obstacle):
                    sweeps[place].leave(because: obstacle)
                    obstacles.append(obstacle)
                }
            }
        } catch {
            for place in priced { sweeps[place].end(after: error) }
        }
        // Pricing the other wallets without gas would take several calls each, for the same result.
        if obstacles.count(where: \.isOfFees) == Self.admittedAtOnce {
            let obstacle = obstacles[0]
            await update(queue) { await $0.leaveIfWithoutGas(because: obstacle) }
        }
        await update(next.filter { sweeps[$0].phase == .admitted }) { await $0.advance() }
    }

    private mutating func update(_ places: [Int], _ work: @escaping @Sendable (inout DepositSweep) async -> Void) async
    {
        let updated = await places.map { sweeps[$0] }.concurrentMap { sweep -> DepositSweep in
            var sweep = sweep
            await work(&sweep)
            return sweep
        }
        for (place, sweep) in zip(places, updated) { sweeps[place] = sweep }
    }
}
