// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CommandKit
import Session
import SignerAPI
import SignerClient

extension SignerClient {
    /// Asks the chain about ever more wallets at a time, because one of the first is usually in use.
    func hasUsedWallet(
        among wallets: [String], of order: SweepOrder, remarkingOn output: CommandOutput
    ) async throws -> Bool {
        var query = order
        query.onlyUse = true
        var (rest, count) = (wallets[...], 8)
        while !rest.isEmpty {
            query.deposits = Array(rest.prefix(count))
            let found = try await results(of: query, remarkingOn: output) { _ in }
            if found.contains(where: { !$0.isUnused }) { return true }
            rest = rest.dropFirst(count)
            count *= 2
        }
        return false
    }

    /// Starts a sweep's job, and follows it to its end.
    ///
    /// - Parameter report: gets each result once, as soon as the signer has it.
    /// - Returns: one result for each of the order's deposits, in their order.
    func results(
        of order: SweepOrder, remarkingOn output: CommandOutput, report: ([SweepResult]) throws -> Void
    ) async throws -> [SweepResult] {
        var job = try await sweep(order)
        let id = job.id
        var results: [[UInt8]: SweepResult] = [:]
        var count = 0
        defer { output.record(.working) }
        var notice: String?
        var pause = Duration.milliseconds(10)
        while true {
            try report(job.sweeps)
            count += job.sweeps.count
            for result in job.sweeps { results[Array(result.data.utf8)] = result }
            if job.isDone { break }
            if let new = job.notice, new != notice { output.remark(new) }
            notice = job.notice
            output.record(job.activity(total: order.deposits.count))
            if job.sweeps.isEmpty { try await Task.sleep(for: pause) }
            pause = min(pause * 9 / 8, .seconds(1))
            job = try await progress(ofSweep: id, after: count)
        }
        if let error = job.error { throw error }
        return try order.deposits.map { data in
            guard let result = results[Array(data.utf8)] else {
                throw CommandFailure.failed("The signer didn't report every deposit. Run the command again.")
            }
            return result
        }
    }
}

extension SweepProgress {
    fileprivate func activity(total: Int) -> Activity {
        if awaitsApproval { return .waitingForPeople("for people to approve sweeps in their inbox") }
        let read = Int(clamping: readCount)
        if read > 0, read < total { return .step("reading wallets", done: read, total: total) }
        guard let finishedCount, finishedCount >= 0 else { return .working }
        return .step("sweeping", done: Int(clamping: finishedCount), total: total)
    }
}
