// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAccess
import LogGaps
import Logging
import Quorum
import Session
import SignerAPI
import Synchronization
import TextFormats
import Timing
import VerifiedLog

/// Keeps a service's copy of the audit log. Its disk never fails or delays a reading for the journal.
///
/// Usually it takes what the ``LogFollower`` verifies anyway. It reads by itself only while the copy is behind the
/// journal's bookmark, or no follower reads: after an upgrade or a full disk, on a standby, and without a node.
final class LogCopier: Sendable {
    private struct State {
        var schedule = CopySchedule()
        var backlog = CopyBacklog()
        /// What the disk was last seen working on.
        var job: (number: Int, since: Instant)?
        var diskTrouble: String?
        var entriesTrouble: String?
        var recordsTrouble: String?

        var trouble: String? { diskTrouble ?? entriesTrouble ?? recordsTrouble }
    }

    private static let longestJob = Duration.seconds(60)

    private let disk: LogCopyDisk
    private let log: PaymentLog
    private let clock: any SignerClock
    private let monitor: Monitor
    private let state = Mutex(State())

    /// nil in a command's signer, without a directory, or if nothing is verified.
    init?(client: WalletClient, options: SendingOptions, monitor: Monitor, clock: any SignerClock) {
        guard options.gate == nil, let directory = options.copyDirectory, let key = client.trust?.manifest.quorumKey,
            let log = options.log?(client.gateway)
        else { return nil }
        let folder = Directory.path(of: LogCopy.name(forKey: key.fingerprint), in: directory)
        disk = LogCopyDisk(LogCopy(folder: folder))
        self.log = log.waitingAtRateLimit(on: clock)
        self.clock = clock
        self.monitor = monitor
        update { _ in }
    }

    /// Whether the last attempt to add to the copy has failed.
    var isBehind: Bool { state.withLock { $0.trouble != nil } }

    /// The second one still runs while the first waits for the disk.
    var timers: [SignerTimer] {
        let copying = TimerName.logCopy.timer { [self] in
            let waiting = state.withLock { $0.backlog.takeAll() }
            for (reading, time) in waiting { await write(reading, endedAt: time) }
            await readIfDue()
            await fetchRecordsIfDue()
        }
        let watching = TimerName.logCopy.timer { [self] in watchDisk() }
        return [copying, watching]
    }

    private func watchDisk() {
        let (number, now) = (disk.unfinishedJob, clock.instant)
        update { state in
            if number != state.job?.number { state.job = number.map { (number: $0, since: now) } }
            let isHung = state.job.map { $0.since + Self.longestJob <= now } ?? false
            state.diskTrouble = isHung ? "The copy's disk hasn't responded for a minute." : nil
        }
    }

    // MARK: The follower's readings

    /// Keeps a reading for the next round. It never waits.
    func take(_ reading: SharedReading) {
        let now = clock.now
        state.withLock { $0.backlog.add(reading, at: now) }
    }

    private func write(_ shared: SharedReading, endedAt time: Moment) async {
        guard let entries = shared.entries, let position = await open() else {
            return update { $0.schedule.recordMissedReading() }
        }
        guard position.includes(shared.start) else {
            await finish(after: nil, at: time)
            return update { $0.schedule.recordMissedReading() }
        }
        let now = clock.instant
        update { $0.schedule.recordSharedReading(at: now) }
        // The outcome has the failure too.
        try? await disk.add(entries)
        await finish(after: shared.end, at: time)
    }

    /// - Parameter reading: nil if it was given up for a reason of its own.
    private func finish(after reading: LogReading?, at time: Moment) async {
        let end = reading?.position
        let next = reading?.isWhole == true ? end.flatMap { LogPosition($0) } : nil
        guard let outcome = await disk.close(currentAt: end == nil ? nil : time, continuingFrom: next) else { return }
        let failure = outcome.failure?.sentence
        if end != nil, failure == nil {
            monitor.set(
                "renclave_signer_audit_copy_timestamp_seconds", to: time.milliseconds / 1000,
                help: "When the signer's copy of the audit log last had the latest entry.")
        }
        update { state in
            if outcome.hasMetChange { state.schedule.recordChange() }
            if failure != nil || reading != nil { state.entriesTrouble = failure ?? reading?.shortfall }
        }
    }

    // MARK: By itself

    private func readIfDue() async {
        let began = clock.instant
        guard state.withLock({ $0.schedule.isReadingDue(at: began) }) else { return }
        var isWhole = false
        if let position = await open() {
            let reading: LogReading
            do {
                reading = try await log.read(after: position, into: disk)
            } catch {
                reading = LogReading(failure: SignerError(error).sentence)
            }
            isWhole = reading.isWhole
            await finish(after: Task.isCancelled ? nil : reading, at: clock.now)
        }
        let now = clock.instant
        update { $0.schedule.recordOwnReading(isWhole: isWhole, from: began, to: now) }
    }

    private func fetchRecordsIfDue() async {
        let began = clock.instant
        let due = state.withLock { $0.schedule.recordsDue(at: began) }
        guard due != .none else { return }
        var trouble: String?
        do {
            try await disk.addRecords(from: log.gateway, withRules: due == .changesAndRules)
        } catch {
            guard !Task.isCancelled else { return }
            trouble = SignerError(error).sentence
        }
        let now = clock.instant
        update { state in
            state.schedule.record(due, hasSucceeded: trouble == nil, at: now)
            state.recordsTrouble = trouble
        }
    }

    /// - Returns: the copy's position; nil if it can't be written now.
    private func open() async -> LogPosition? {
        guard !Task.isCancelled else { return nil }
        do {
            return try await disk.open()
        } catch {
            guard !Task.isCancelled else { return nil }
            let trouble = SignerError(error).sentence
            update { $0.entriesTrouble = trouble }
            return nil
        }
    }

    private func update(_ change: (inout State) -> Void) {
        let (before, after) = state.withLock { state in
            let before = state.trouble
            change(&state)
            monitor.set(
                "renclave_signer_audit_copy_current", to: state.trouble == nil ? 1 : 0,
                help: "0 while the signer can't add the latest entries or rules to its copy of the audit log.")
            return (before, state.trouble)
        }
        guard let after, after != before else { return }
        monitor.logger.warning("cannot copy the audit log", metadata: ["cause": "\(after)"])
    }
}

extension LogReading {
    /// Why it hasn't reached the enclave's latest entry. A gateway without a log has nothing to copy.
    fileprivate var shortfall: String? {
        position != nil || hasNoLog ? nil : failure ?? outages.last?.sentence
    }
}
