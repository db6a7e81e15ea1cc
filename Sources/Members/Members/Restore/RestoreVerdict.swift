// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import GatewayAccess
import Quorum
import QuotedText
import Rules
package import Session
import TextFormats

/// What an enclave without rules may get, given what the audit log shows beyond a member's records. It does no I/O.
package struct RestoreVerdict: Sendable {
    /// What the member's records have.
    struct Backup: Sendable {
        let file: QuorumFile?
        let rules: ApprovedRules?
        /// Also those that the fleet proves to know.
        let freezes: FreezeLog
        /// Whether they were filled from a backup, and haven't been compared with anything since.
        var isRestored = false
        /// The lowest version that an earlier verdict has left permitted.
        var lowestVersion: UInt64 = 0
        var hasSeenRules = false
    }

    /// What was read.
    struct Logs: Sendable {
        let changes: LoggedChanges
        let manifests: LogManifests
        /// The rules beside the log that the present members have approved, or whose load it proves.
        var kept: [ApprovedRules] = []
        /// False if nothing connects them with this key, as when a gateway has served another quorum before.
        var isOfThisQuorum = true
        var unread: [String] = []
        var failure: CommandFailure?
    }

    /// What enclaves have signed.
    struct Fleet: Sendable {
        /// The newest rules that a run knows to have been active.
        var activeVersion: UInt64 = 0
        /// The newest that a server stores; nil if none has a state.
        var storedVersion: UInt64?
        /// Whether its log outlives an enclave, as on servers.
        var keepsLog = false
    }

    /// An entry that nothing proves can raise the lowest version only this far, so it can't use up the versions.
    private static let largestStep: UInt64 = 100_000

    /// The newest rules at hand. Their approvals are checked again when they are loaded.
    package let rules: ApprovedRules?
    /// Whether they are from beside the log, and later than the member's.
    package let areRulesLater: Bool
    /// When the log first shows them loaded.
    package let rulesLoadedAt: Int64?
    /// The times of the log's first and last entries; nil without a log.
    package let logPeriod: ClosedRange<Int64>?
    /// A sentence for each instance that gave no log.
    package let unread: [String]
    /// Set if a gateway failed to give what it has.
    package let failure: CommandFailure?
    /// What the log shows and the member lacks. Each completes "The audit log shows …".
    package private(set) var missing: [String] = []
    /// The lowest version that may be loaded.
    package private(set) var lowestVersion: UInt64
    /// Whether the member must decide. False for an ordinary unlock.
    package private(set) var needsAnswer = false
    /// The version of later rules that the log shows, and whose text isn't at hand.
    private(set) var missingVersion: UInt64?
    private let fleet: Fleet

    init(_ backup: Backup, logs: Logs, fleet: Fleet) {
        let log = logs.changes
        let ownLoad = backup.rules.flatMap { log.firstLoad(of: $0.rules) } ?? .min
        // After a restore without the log, a higher version can be the older one.
        let later = logs.kept.filter {
            $0.rules.version > backup.rules?.rules.version ?? 0 && log.firstLoad(of: $0.rules) ?? .max > ownLoad
        }
        let newest = later.max { $0.rules.version < $1.rules.version }
        self.fleet = fleet
        rules = newest ?? backup.rules
        areRulesLater = newest != nil
        rulesLoadedAt = rules.flatMap { log.firstLoad(of: $0.rules) }
        logPeriod = log.period
        unread = logs.unread
        failure = logs.failure
        let version = rules?.rules.version ?? 0
        let logged = log.highestVersion(after: rulesLoadedAt ?? .min, otherThan: rules?.rules.hash)
        lowestVersion = min(max(version, logged), version + Self.largestStep)
        let freezes = log.openFreezes(unknownTo: backup.freezes, under: lowestVersion)
        let branches = backup.file.map { log.lostBranches(of: $0, among: logs.manifests) } ?? []
        let unexplained = backup.file.map { log.unexplainedChanges(among: logs.manifests, $0) } ?? []
        let hasRival = logged == version && logged > 0
        if logged > version || hasRival {
            missing.append("other rules, with version \(logged)")
            if logs.isOfThisQuorum { missingVersion = lowestVersion }
        }
        let others = freezes + branches + unexplained
        missing += others
        if hasRival || !others.isEmpty { lowestVersion += 1 }

        // Anyone can upload a rival branch, and a stored state enforces its own members and machines.
        let hasLostBranch = !branches.isEmpty && backup.file.map(log.goesBeyond) == true
        let lacksChange = fleet.storedVersion == nil && (hasLostBranch || !unexplained.isEmpty)
        let showsMore = missingVersion != nil || logs.isOfThisQuorum && (!freezes.isEmpty || lacksChange)
        needsAnswer = showsMore || lacksProof(backup, logs)
    }

    /// Whether the rules at hand are in doubt, and nothing vouches for them.
    private func lacksProof(_ backup: Backup, _ logs: Logs) -> Bool {
        let version = rules?.rules.version ?? 0
        let signed = max(fleet.activeVersion, fleet.storedVersion ?? 0)
        if areRulesLater, rulesLoadedAt == nil, signed < version { return true }
        guard fleet.activeVersion == 0 else { return false }
        // A stored state doesn't vouch for a backup, because its server may have been off for as long.
        if backup.isRestored || backup.lowestVersion > version { return true }
        let isLogLost = fleet.keepsLog && backup.hasSeenRules && logs.kept.isEmpty && !logs.changes.hasVerifiedLoad
        return isLogLost && signed == 0
    }

    /// Whether there is anything to tell or to ask.
    package var isEmpty: Bool { rules == nil && missing.isEmpty }

    /// Whether the log shows later rules than any run knows, and their text isn't at hand.
    package var isFleetBehind: Bool { missingVersion ?? 0 > fleet.activeVersion }

    /// The highest version that the log shows after the member's rules.
    var laterVersion: UInt64? { missingVersion ?? (areRulesLater ? rules?.rules.version : nil) }

    /// Later rules than the member's, whose load an enclave has signed.
    var provenLaterRules: ApprovedRules? { areRulesLater && rulesLoadedAt != nil ? rules : nil }
}

extension LoggedChanges {
    private var loads: [(entry: Entry, version: UInt64, hash: [UInt8])] {
        entries.compactMap { entry in
            guard case .loadedRules(let version, let hash) = entry.change else { return nil }
            return (entry, version, hash)
        }
    }

    private var verified: [Entry] { entries.filter { $0.manifest != nil } }

    /// A log can begin with the runs of an earlier quorum.
    private func mayBeOfThisQuorum(_ entry: Entry) -> Bool {
        entry.manifest != nil || entry.time > genesisTime ?? .min
    }

    fileprivate var hasVerifiedLoad: Bool { loads.contains { $0.entry.manifest != nil } }

    /// Whether an enclave has run under a manifest that the file lacks, or has changed the file's latest members.
    fileprivate func goesBeyond(_ file: QuorumFile) -> Bool {
        let known = Set((file.confirmed + file.abandoned).map(\.hash))
        return entries.contains { entry in
            guard let hash = entry.manifest?.hash else { return false }
            return !known.contains(hash) || entry.change == .changedMembers && hash == file.head.hash
        }
    }

    func firstLoad(of rules: SigningRules) -> Int64? {
        loads.first { $0.hash == rules.hash && $0.entry.manifest != nil }?.entry.time
    }

    fileprivate func highestVersion(after time: Int64, otherThan hash: [UInt8]?) -> UInt64 {
        loads.filter { $0.hash != hash && $0.entry.time > time && mayBeOfThisQuorum($0.entry) }.map(\.version).max()
            ?? 0
    }

    /// The verified runs that began after an entry, and have loaded rules. Members have settled it at such a run,
    /// unless the run has it too.
    private func laterRuns(than entry: Entry) -> [[UInt8]] {
        let begun = Dictionary(verified.map { ($0.run, $0.time) }, uniquingKeysWith: min)
        return loads.map(\.entry).filter { $0.manifest != nil && begun[$0.run] ?? .min > entry.time }.map(\.run)
    }

    /// A freeze that the member knows goes with their share, so it isn't listed.
    fileprivate func openFreezes(unknownTo known: FreezeLog, under version: UInt64) -> [String] {
        let knownWords = (known.open + known.ended.keys).map(\.words)
        var found: [String] = []
        for entry in entries where mayBeOfThisQuorum(entry) {
            if case .voided(let voided) = entry.change, voided >= version, known.voidedVersion ?? 0 < voided {
                found.append("an open freeze of version \(voided)")
            }
            guard case .froze(let words) = entry.change, !knownWords.contains(words) else { continue }
            let hasEnded = verified.contains {
                if case .endedFreeze(let ended) = $0.change { ended.hasPrefix("\(words), ") } else { false }
            }
            let frozenRuns = entries.filter { $0.change == entry.change }.map(\.run)
            if !hasEnded, laterRuns(than: entry).allSatisfy(frozenRuns.contains) {
                found.append("an open freeze \(words)")
            }
        }
        return Set(found).sorted()
    }

    /// The changes of members and machines that the file neither has nor has given up.
    fileprivate func lostBranches(of file: QuorumFile, among manifests: LogManifests) -> [String] {
        let known = Set((file.confirmed + file.abandoned).map(\.hash))
        let loadedUnder = loads.compactMap(\.entry.manifest).filter { file.hasConfirmed($0.hash) }.map(\.nonce).max()
        var found: [String] = []
        for branch in manifests.branches {
            guard let end = branch.last, !known.contains(end.hash),
                let base = branch.last(where: { file.hasConfirmed($0.hash) }), loadedUnder ?? 0 <= base.nonce
            else { continue }
            if !end.hasMembers(of: base) {
                found.append("later members: \(end.shareSet.set.members.map(\.alias.quoted).joined(separator: ", "))")
            }
            if end.machines != base.machines {
                found.append(end.machines.isEmpty ? "a move to Nitro" : "later machines: \(end.machines.names)")
            }
        }
        return Set(found).sorted()
    }

    /// The signs of changes whose manifests are missing beside the log.
    fileprivate func unexplainedChanges(among manifests: LogManifests, _ file: QuorumFile) -> [String] {
        let all = manifests.all
        func isExplained(_ entry: Entry) -> Bool {
            guard let booted = entry.manifest else { return entry.change != .start }
            switch entry.change {
            case .storedManifest(let nonce):
                return all.contains { $0.nonce == nonce && $0.machines.contains(where: booted.machines.contains) }
            case .changedMembers:
                let splits = file.shareSets.map(\.commitments.manifestHash)
                return all.contains {
                    $0.nonce > booted.nonce && (!$0.hasMembers(of: booted) || splits.contains($0.hash))
                }
            case .start, .loadedRules, .froze, .endedFreeze, .voided: return true
            }
        }
        let open = entries.filter { mayBeOfThisQuorum($0) && !isExplained($0) && laterRuns(than: $0).isEmpty }
        return open.suffix(3).map { entry in
            let subject = entry.change == .changedMembers ? "members" : "members, machines or release"
            return "a change of \(subject) that your quorum file lacks, at \(Moment(milliseconds: entry.time).text)"
        }
    }
}
