// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAPI

/// Decides when a signer reports, and when it reads balances for that. Times count from the signer's start.
struct ReportSchedule: Sendable {
    /// Restores the report after a gateway's restart, and shows that the signer is running.
    static let heartbeat = Duration.seconds(60)
    /// What a running signer promises. It leaves time for a restart or a takeover.
    static let longestSilence = Duration.seconds(300)
    private static let pauseAfterRefusal = Duration.seconds(300)
    private static let pauseAfterFailure = Duration.seconds(10)
    /// Balances wait for a lull, so that they don't compete with payments for a limited node.
    private static let lull = Duration.seconds(5)
    private static let leastBytes = 1024

    /// Lower if the gateway's limit for a body is.
    private(set) var mostBytes = ReportCalls.mostBytes
    private var isAccepted = false
    private var lastReport = Duration.zero
    private var earliestReport = Duration.zero
    private var lastChange = Duration.zero
    private var lastBalances: (start: Duration, end: Duration, count: Int)?
    private var earliestBalances = Duration.zero

    func mayReport(at now: Duration) -> Bool { now >= earliestReport }

    func isReportDue(at now: Duration) -> Bool {
        let lastNews = max(lastChange, lastBalances?.end ?? .zero)
        return mayReport(at: now) && (!isAccepted || lastNews > lastReport || now >= lastReport + Self.heartbeat)
    }

    mutating func recordChange(at now: Duration) { lastChange = now }

    /// - Parameter status: nil without a response.
    mutating func recordReport(of bytes: Int, madeAt time: Duration, status: Int?) {
        isAccepted = status == 200
        lastReport = time
        switch status {
        // At most 50 KB a second.
        case 200: earliestReport = time + max(.seconds(2), .milliseconds(bytes / 50))
        case 413 where mostBytes > Self.leastBytes: mostBytes = min(mostBytes, bytes) / 2
        case 400, 401, 403, 404, 413: earliestReport = time + Self.pauseAfterRefusal
        default: earliestReport = time + Self.pauseAfterFailure
        }
    }

    /// - Parameter isWatching: whether a payment is sent, but not final.
    func areBalancesDue(at now: Duration, isWatching: Bool) -> Bool {
        guard isAccepted, now >= earliestBalances else { return false }
        let isCalm = !isWatching && now >= lastChange + Self.lull
        let interval: Duration = isCalm ? .seconds(30) : .seconds(120)
        guard let last = lastBalances else { return isCalm || now >= interval }
        // Only a deposit changes a balance without a payment. Many balances are read less often.
        let pause: Duration = lastChange > last.start ? interval : .seconds(600)
        return now >= last.end + pause * (1 + last.count / 16)
    }

    mutating func recordBalances(count: Int, from start: Duration, to end: Duration) {
        lastBalances = (start, end, count)
        earliestBalances = end
    }

    /// Call this before a reading, which may fail.
    mutating func postponeBalances(at now: Duration) { earliestBalances = now + Self.heartbeat }
}
