// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Rules
import Session
import TextFormats

/// What it means for a reconciliation that the older log files weren't read.
package struct LateStart: Sendable {
    /// The SHA-256 of the rules that the enclaves hold now.
    package var activeRules: [UInt8]?
    private let time: Int64
    private let needsWholeLog: Bool

    /// - Parameter time: entries up to it may be missing. In milliseconds since 1970.
    package init(at time: Int64, needsWholeLog: Bool) {
        self.time = time
        self.needsWholeLog = needsWholeLog
    }

    /// Every result says this.
    var sentence: String {
        "The log was read from \(Moment(milliseconds: time).text). Addresses, allowances and transactions that appear "
            + "only in earlier files may be missing. To include them, add --archive FOLDER."
    }

    /// nil if the logs have the period, and the budgets' window before it.
    func finding(since: Int64, window: Int64) -> Finding? {
        guard needsWholeLog || time >= since - window else { return nil }
        let later = needsWholeLog ? "" : ", or set --since later than \(Moment(milliseconds: time + window).text)"
        return Finding(
            .partialLog(
                "This check requires audit log entries from before \(Moment(milliseconds: time).text), which were "
                    + "archived or removed. Add --archive FOLDER\(later)."))
    }

    /// The SHA-256 of the rules that were active where the logs begin; nil if that is unknown.
    ///
    /// A gateway could leave a version out of its checkpoint, so the last one must lead up to the logs' first.
    func openingRules(of log: LoggedBooks, among versions: [[UInt8]: SigningRules]) -> [UInt8]? {
        let archived = log.archivedRules.compactMap { versions[$0] }.max { $0.version < $1.version }
        guard let firstLoaded = log.governance.rulesLoaded.first?.rules else {
            let isNewest = archived?.version == versions.values.map(\.version).max()
            return activeRules ?? (isNewest ? archived?.hash : nil)
        }
        guard let archived, let next = versions[firstLoaded], next.version <= archived.version + 1 else { return nil }
        return archived.hash
    }
}
