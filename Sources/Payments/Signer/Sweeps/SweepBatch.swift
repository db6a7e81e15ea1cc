// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Timing

/// Sweeps that run together. It admits them a few at a time, so that each top-up follows fresh prices and budgets.
struct SweepBatch {
    /// How many deposits call the node at a time.
    private static let width = 8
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
    mutating func finish(isLast: Bool, isOnePass: Bool) async throws {
        var pause = Self.pauses.lowerBound
        while true {
            if claims.allSatisfy({ $0.steps.isEmpty || $0.awaitsApproval }) { isFull = false }
            while !isFull, !queue.isEmpty, isOnePass || route.hasTime { await admitNext() }
            await update(sweeps.indices.filter { sweeps[$0].phase == .admitted }) { await $0.advance() }
            if !isLast, queue.isEmpty, claims.allSatisfy(\.awaitsApproval) { return }
            guard sweeps.contains(where: { $0.phase != .over }), route.hasTime else { return }
            try await route.clock.pause(for: pause)
            pause = min(pause * 2, Self.pauses.upperBound)
        }
    }

    private var queue: [Int] {
        sweeps.indices.filter { sweeps[$0].phase == .queued }.sorted { sweeps[$0].rank < sweeps[$1].rank }
    }

    var claims: [SweepClaim<PricedStep>] { earlierClaims + sweeps.filter { $0.phase == .admitted }.map(\.claim) }

    private mutating func admitNext() async {
        let next = Array(queue.prefix(Self.width))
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
        if obstacles.count(where: \.isOfFees) == Self.width {
            let obstacle = obstacles[0]
            await update(queue) { await $0.leaveIfWithoutGas(because: obstacle) }
        }
        await update(next.filter { sweeps[$0].phase == .admitted }) { await $0.advance() }
    }

    private mutating func update(_ places: [Int], _ work: @escaping @Sendable (inout DepositSweep) async -> Void) async
    {
        for start in stride(from: 0, to: places.count, by: Self.width) {
            await withTaskGroup(of: (Int, DepositSweep).self) { group in
                for place in places[start...].prefix(Self.width) {
                    group.addTask { [sweep = sweeps[place]] in
                        var sweep = sweep
                        await work(&sweep)
                        return (place, sweep)
                    }
                }
                for await (place, sweep) in group { sweeps[place] = sweep }
            }
        }
    }
}
