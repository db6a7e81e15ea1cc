// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract

/// Whether a document is the active rules. The members' commands, the wallet commands and the signer all ask here.
package enum RulesActivity: Equatable, Sendable {
    /// They are the newest that a run has had. They may have expired, and signing may be frozen.
    case active
    /// A run has had, or the user has seen, other rules with this version, which is the same or higher.
    case replaced(by: UInt64)
    /// A freeze in the released form has voided them, and no run tells whether they were ever active.
    case voided
    /// No run has had them.
    case notLoaded

    /// - Parameters:
    ///   - runs: fresh statuses, verified.
    ///   - seen: the highest version that the user has seen active; 0 for none.
    package init(of rules: RulesMark, runs: [RunStatus], seen: UInt64) {
        let newest = max(runs.lastActive.version, seen)
        if newest > rules.version {
            self = .replaced(by: newest)
        } else if runs.contains(where: { $0.lastActive.matches(rules) }) {
            self = .active
        } else if runs.lastActive.version == rules.version {
            self = .replaced(by: rules.version)
        } else if runs.contains(where: { ($0.freezes.openVoidedVersion ?? 0) >= rules.version }) {
            self = .voided
        } else {
            self = .notLoaded
        }
    }

    /// Why the rules' names of wallets and recipients must not be used, as the end of a sentence; nil if they may.
    package var objection: String? {
        switch self {
        case .active, .voided: nil
        case .replaced(let version): "other rules with version \(version) have replaced it"
        case .notLoaded: "no enclave has loaded it"
        }
    }
}

extension [RunStatus] {
    /// The newest rules that one of the runs knows to have been active.
    package var lastActive: RulesMark { map(\.lastActive).max { $0.version < $1.version } ?? .noRules }

    /// What the runs know about freezes, together.
    package var freezes: FreezeLog {
        var log = FreezeLog()
        log.learn(from: self)
        log.keepOpen(map(\.freezes).stillOpen)
        return log
    }
}

extension [FreezeLog] {
    /// The freezes that one of the logs would keep open even if it learned of all the others' ends.
    package var stillOpen: [Freeze] {
        flatMap { holder in
            let entitled = filter { $0.members.starts(with: holder.members) }
            return holder.open.filter { freeze in
                !entitled.contains { $0.hasEnded(freeze, since: holder.members.count) }
            }
        }
    }
}
