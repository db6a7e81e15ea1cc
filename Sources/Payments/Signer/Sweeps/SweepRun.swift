// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
import Intent
import NodeAccess
import PaymentJournal
import SignerAPI
import Synchronization

/// The deposit addresses that a job is working on. A second job would sweep the same money under another ID.
final class BusyDeposits: Sendable {
    private let accounts = Mutex<Set<AccountName>>([])

    func take(_ account: AccountName) throws(SignerError) {
        guard !accounts.withLock({ $0.insert(account).inserted }) else { return }
        throw SignerError(
            .failed, .busy, "Another sweep is working on this wallet.", hint: "try again once that has ended")
    }

    func release(_ account: AccountName) { accounts.withLock { _ = $0.remove(account) } }
}

/// The work of one ``SweepOrder``.
struct SweepRun {
    /// Each address with an engine holds a lock on a file, so only so many deposits are swept at a time.
    private static let batchSize = 100

    private let route: SweepRoute
    private let busy: BusyDeposits
    private let progress: @Sendable (SweepBatch.Progress) -> Void
    /// What the unfinished sweeps of earlier batches still need of the budgets.
    private var claims: [SweepClaim<PricedStep>] = []

    /// - Parameter progress: gets how far the current batch is.
    init(on route: SweepRoute, busy: BusyDeposits, progress: @escaping @Sendable (SweepBatch.Progress) -> Void) {
        self.progress = progress
        self.route = route
        self.busy = busy
    }

    private var isQuery: Bool { route.order.onlyAddresses || route.order.onlyUse }
    private var isOnePass: Bool { route.order.timeout == 0 }

    /// Sweeps in the order of ``SweepRank``, until each deposit is mined, is left or has failed.
    ///
    /// - Parameter report: gets how many deposits have been read, and each ``SweepResult`` once, as soon as its batch
    ///   is over.
    mutating func sweep(report: (_ readCount: Int, [WrittenJSON]) -> Void) async throws {
        if !isQuery { try await route.requireNoOtherWatcher() }
        var seen: Set<[UInt8]> = []
        let deposits = route.order.deposits.filter { seen.insert(Array($0.utf8)).inserted }
        let isOneBatch = deposits.count <= Self.batchSize
        var readCount = 0
        var open: [(data: String, rank: SweepRank, result: WrittenJSON)] = []
        for some in deposits.pages(of: Self.batchSize) {
            var ended: [WrittenJSON] = []
            for sweep in try await runBatch(of: some, onlySurveying: !isOneBatch) {
                if isOneBatch || isQuery || sweep.phase == .over {
                    ended.append(sweep.result.written)
                } else {
                    open.append((sweep.result.data, sweep.rank, sweep.result.written))
                }
            }
            readCount += some.count
            report(readCount, ended)
        }
        // Smaller deposits must not use the budget that a larger one is waiting for.
        var hasQueue = false
        for (count, page) in open.sorted(by: { $0.rank < $1.rank }).pages(of: Self.batchSize).enumerated() {
            guard !hasQueue, isOnePass || route.hasTime else {
                report(readCount, page.map { $0.result })
                continue
            }
            let isLast = (count + 1) * Self.batchSize >= open.count
            let sweeps = try await runBatch(of: page.map { $0.data }, onlySurveying: false, isLast: isLast)
            hasQueue = sweeps.contains { $0.phase == .queued }
            report(readCount, sweeps.map { $0.result.written })
        }
    }

    mutating func runBatch(
        of deposits: [String], onlySurveying: Bool, isLast: Bool = true
    ) async throws -> [DepositSweep] {
        guard route.isWanted(), !Task.isCancelled else {
            throw SignerError(.failed, .requestTimeout, "The sweep was interrupted.", hint: "start it again")
        }
        var found: [Payer] = []
        for data in deposits { found.append(try await route.deposit(data)) }
        guard !isQuery else {
            let answers = found.map { DepositSweep(of: $0, on: route) }
            guard route.order.onlyUse else { return answers }
            return try await answers.concurrentMap { answer -> DepositSweep in
                var answer = answer
                try await answer.readUse()
                return answer
            }
        }
        let rules = try await route.chain.context.rules.recent()
        // A top-up that only the audit log has must be known before any coins are counted.
        if !onlySurveying { await route.readAuditLog() }
        var held: [Payer] = []
        defer { for payer in held { release(payer) } }
        var sweeps: [DepositSweep] = []
        for each in found {
            do {
                let payer = try route.chain.context.payer(ofDeposit: each.wallet, at: each.address, under: rules)
                try await hold(payer)
                held.append(payer)
                sweeps.append(DepositSweep(of: payer, on: route))
            } catch {
                var refused = DepositSweep(of: each, on: route)
                refused.end(after: error)
                sweeps.append(refused)
            }
        }
        var batch = SweepBatch(sweeps, on: route)
        await batch.survey()
        batch.earlierClaims = claims
        if !onlySurveying { try await batch.finish(isLast: isLast, isOnePass: isOnePass, report: progress) }
        claims = batch.claims
        return batch.sweeps
    }

    private func hold(_ payer: Payer) async throws {
        let account = AccountName(chain: route.names.chain, address: payer.address)
        try busy.take(account)
        do {
            try await route.chain.hold(payer)
        } catch {
            busy.release(account)
            throw error
        }
    }

    private func release(_ payer: Payer) {
        route.chain.release(payer)
        busy.release(AccountName(chain: route.names.chain, address: payer.address))
    }
}
