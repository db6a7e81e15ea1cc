// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Decides what a new sender knows about the time before its term.
struct Takeover {
    /// What the journal showed when the term began.
    enum Finding {
        case sameTimeline
        /// The server hides its timeline.
        case sameProcess
        /// - Parameter wasRestored: whether an account was already waiting for a recovery.
        case otherHistory(newest: JournalHistory.Mark?, wasRestored: Bool)
    }

    /// What a process remembers of its own term.
    struct Tenure {
        /// The last commit that the server acknowledged.
        var mark: JournalHistory.Mark
        var standbys: Set<SignerKey>
    }

    let finding: Finding
    /// nil unless this process was the last sender that it knows of.
    let previous: Tenure?

    /// A standby may have had a later term on the old server. It keeps its key only if it finds all that it has seen.
    func continuity(withStandbys connected: Set<SignerKey>) -> Continuity {
        switch finding {
        case .sameTimeline: return .intact
        case .sameProcess: return .unverified
        case .otherHistory(let newest, let wasRestored):
            guard let previous, let newest, !wasRestored else { return .failedOver(.unknown) }
            let hasEveryCommit = newest.term == previous.mark.term && newest.commits >= previous.mark.commits
            guard hasEveryCommit else { return .failedOver(.unknown) }
            return .failedOver(previous.standbys.isSubset(of: connected) ? .nothing : .awaitsStandbys)
        }
    }
}
