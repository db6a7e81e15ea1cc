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

/// Keeps a service's copy of the audit log. An error in writing it never fails a reading for the journal.
///
/// Usually it takes what the ``LogFollower`` verifies anyway. It reads by itself only while the copy is behind the
/// journal's bookmark, or no follower reads: after an upgrade or a full disk, on a standby, and without a node.
final class LogCopier: Sendable {
    private struct State {
        var schedule = CopySchedule()
        var entriesTrouble: String?
        var recordsTrouble: String?

        var trouble: String? { entriesTrouble ?? recordsTrouble }
    }

    private let copy: LogCopy
    private let log: PaymentLog
    private let clock: any SignerClock
    private let monitor: Monitor
    private let state = Mutex(State())

    /// nil in a command's signer, without a directory, or if nothing is verified.
    init?(client: WalletClient, options: SendingOptions, monitor: Monitor, clock: any SignerClock) {
        guard options.gate == nil, let directory = options.copyDirectory, let key = client.trust?.manifest.quorumKey,
            let log = options.log?(client.gateway)
        else { return nil }
        copy = LogCopy(folder: Directory.path(of: LogCopy.name(forKey: key.fingerprint), in: directory))
        self.log = log.waitingAtRateLimit(on: clock)
        self.clock = clock
        self.monitor = monitor
        update { _ in }
    }

    /// Whether the last attempt to add to the copy has failed.
    var isBehind: Bool { state.withLock { $0.trouble != nil } }

    var timer: SignerTimer {
        TimerName.logCopy.timer { [self] in
            await readIfDue()
            await fetchRecordsIfDue()
        }
    }

    // MARK: The follower's readings

    /// Takes part in a reading that begins at this position. Call ``finish(_:after:)`` with the writer.
    ///
    /// - Returns: nil if that reading can't serve the copy.
    func join(readingFrom position: LogPosition) -> LogCopyWriter? {
        let (writer, now) = (openWriter(), clock.instant)
        guard let writer, writer.position.includes(position) else {
            writer?.close()
            update { $0.schedule.recordMissedReading() }
            return nil
        }
        update { $0.schedule.recordSharedReading(at: now) }
        return writer
    }

    /// - Parameter reading: nil if it was given up for a reason of its own.
    func finish(_ writer: LogCopyWriter, after reading: LogReading?) {
        if let reading, let position = reading.position {
            writer.markAsCurrent(at: clock.now, continuingFrom: reading.isWhole ? LogPosition(position) : nil)
            if writer.failure == nil {
                monitor.set(
                    "renclave_signer_audit_copy_timestamp_seconds", to: clock.now.milliseconds / 1000,
                    help: "When the signer's copy of the audit log last had the latest entry.")
            }
        }
        writer.close()
        let (failure, hasMetChange) = (writer.failure?.sentence, writer.hasMetChange)
        update { state in
            if hasMetChange { state.schedule.recordChange() }
            if failure != nil || reading != nil { state.entriesTrouble = failure ?? reading?.shortfall }
        }
    }

    // MARK: By itself

    private func readIfDue() async {
        let began = clock.instant
        guard state.withLock({ $0.schedule.isReadingDue(at: began) }) else { return }
        var isWhole = false
        if let writer = openWriter() {
            let reading: LogReading
            do {
                reading = try await log.read(into: writer)
            } catch {
                reading = LogReading(failure: SignerError(error).sentence)
            }
            isWhole = reading.isWhole
            finish(writer, after: Task.isCancelled ? nil : reading)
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
            try await copy.addRecords(from: log.gateway, withRules: due == .changesAndRules)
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

    private func openWriter() -> LogCopyWriter? {
        do {
            return try copy.openWriter()
        } catch {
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
