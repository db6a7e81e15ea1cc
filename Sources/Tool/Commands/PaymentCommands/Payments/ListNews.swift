// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Signer
import SignerAPI

/// Decides what `send` says while it pays a list, so that a thousand rows take a few lines.
struct ListNews {
    enum Notice {
        case row
        /// What holds up this row, once for all rows.
        case cause
        case fullInbox
    }

    private let expectedRequests: Int
    private var rowsInInbox: Set<Int> = []
    private var rowsByKind: [String: Set<Int>] = [:]
    private var toldCauses: Set<String> = []
    private var toldLists: Set<String> = []

    init(expectedRequests: Int) { self.expectedRequests = expectedRequests }

    private var hasManyRequests: Bool { max(expectedRequests, rowsInInbox.count) > RowSummary.mostSingleRequests }

    /// - Parameter payment: an open one that has changed.
    mutating func notice(of payment: ReportedPayment, inRow row: Int) -> Notice? {
        if payment.needsRoomInInbox { return isNew(payment.reason) ? .fullInbox : nil }
        if payment.awaitsScreening { return isNew(payment.reason) ? .cause : nil }
        let awaitsTurn = payment.reason == "nonce_pending"
        if payment.isInInbox {
            rowsInInbox.insert(row)
            guard hasManyRequests else { return .row }
            return !payment.needsApproval && !awaitsTurn && isNew(payment.reason) ? .cause : nil
        }
        if payment.isQueued || payment.state == .sent {
            return !awaitsTurn && isNew(payment.explanation) ? .cause : nil
        }
        guard let kind = payment.kind else { return .row }
        rowsByKind[kind, default: []].insert(row)
        guard rowsByKind[kind, default: []].count > RowSummary.mostAlike else { return .row }
        return isNew(kind) ? .cause : nil
    }

    /// The commands for approvers that haven't been shown yet.
    mutating func commands(for waiting: [ReportedPayment]) -> [String] {
        guard hasManyRequests else { return [] }
        let lines = RowSummary.approvals(of: waiting).filter { toldLists.insert($0.list).inserted }.map(\.line)
        guard !lines.isEmpty else { return [] }
        return lines + ["They stay open if you press Ctrl-C. To cancel them, repeat this command with --cancel."]
    }

    private mutating func isNew(_ cause: String?) -> Bool {
        guard let cause else { return false }
        return toldCauses.insert(cause).inserted
    }
}

/// Estimates the time that a list still takes, from the pace of this run.
struct TimeEstimate {
    private var start = (time: ContinuousClock.now, done: 0)

    mutating func begin(done: Int) { start = (.now, done) }

    /// nil until a row is mined, and when only rows are left that wait for people.
    func words(done: Int, left: Int) -> String? {
        guard done > start.done, left > 0 else { return nil }
        let seconds = max(1, Int(((.now - start.time) * left / (done - start.done)).components.seconds))
        let (count, unit) =
            seconds < 90
            ? (seconds, "second") : seconds < 5400 ? ((seconds + 30) / 60, "minute") : ((seconds + 1800) / 3600, "hour")
        return "About \(count) \(unit)\(count == 1 ? "" : "s") left."
    }
}
