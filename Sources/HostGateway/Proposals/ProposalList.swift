// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI

/// This gateway's copy of the proposals. A proposal only ever gains facts, so copies can be merged in any order.
struct ProposalList {
    static let mostWaiting = 8
    static let mostProposals = 16
    /// Of their JSON. All fit into one answer of a peer.
    private static let room = 3 << 19
    /// New proposals, and approvals of grants, which no one has verified, leave the rest for approvals of rules.
    private static let roomForUnverified = room * 5 / 6
    private static let roomForGrants = 1 << 16

    /// The oldest first. None is marked as outdated.
    private(set) var all: [RulesProposal] = []

    subscript(identifier: [UInt8]) -> RulesProposal? { all.first { $0.identifier == identifier } }

    /// Adds a proposal that is not here yet. Closed ones make room, the oldest first, and only then
    /// outdated ones. The last one that was loaded stays, because members who unlock the enclave need its approvals.
    ///
    /// - Parameters:
    ///   - lowest: proposals below this version are outdated.
    ///   - activeVersion: so are those that were made from older rules.
    /// - Returns: whether it is here now.
    mutating func add(_ proposal: RulesProposal, lowest: Int64, activeVersion: UInt64) -> Bool {
        guard self[proposal.identifier] == nil else { return true }
        var proposal = proposal
        proposal.isOutdated = false
        var new = self
        new.all.insert(proposal, at: all.firstIndex { $0.proposedAt > proposal.proposedAt } ?? all.count)
        let listed = all
        let lastLoaded = new.all.filter { $0.state == .loaded }.max { $0.version < $1.version }?.identifier
        while new.all.count > Self.mostProposals || new.byteCount > Self.roomForUnverified {
            let closed = new.all.firstIndex { $0.identifier != lastLoaded && $0.state != .waiting }
            let spare =
                closed
                ?? new.all.firstIndex {
                    $0.state == .waiting && ($0.version < lowest || $0.isOvertaken(by: activeVersion, among: listed))
                }
            guard let spare else { return false }
            new.all.remove(at: spare)
        }
        guard new[proposal.identifier] != nil else { return false }
        self = new
        return true
    }

    /// - Returns: false if the proposal is not here, or if there is no room for the change.
    @discardableResult
    mutating func change(_ identifier: [UInt8], _ change: (inout RulesProposal) -> Void) -> Bool {
        self.change(identifier, within: Self.room, change)
    }

    /// Keeps approvals of a grant while there is room. The gateway cannot verify them, so none replaces another.
    mutating func add(grants: [SignedText], to identifier: [UInt8]) {
        for grant in grants {
            guard let kept = self[identifier]?.grants, !kept.contains(grant), kept.count < RulesProposal.mostApprovals,
                (kept + [grant]).map(\.json.count).reduce(0, +) <= Self.roomForGrants
            else { continue }
            _ = change(identifier, within: Self.roomForUnverified) { $0.grants.append(grant) }
        }
    }

    private mutating func change(
        _ identifier: [UInt8], within room: Int, _ change: (inout RulesProposal) -> Void
    ) -> Bool {
        guard let place = all.firstIndex(where: { $0.identifier == identifier }) else { return false }
        var new = self
        change(&new.all[place])
        guard new.all[place] == all[place] || new.byteCount <= room else { return false }
        self = new
        return true
    }

    private var byteCount: Int { all.map(\.json.count).reduce(0, +) }
}

extension RulesProposal {
    static func identifier(of document: String) -> [UInt8] { Array(Array(document.utf8).sha256.prefix(16)) }

    /// Whether it was made from rules that have been replaced since, so that it would undo the later change. An
    /// approval names those rules. Without one, the gateway's own note does, or else the times.
    func isOvertaken(by activeVersion: UInt64, among others: [RulesProposal]) -> Bool {
        let bases = approvals.compactMap(\.given.base)
        guard bases.isEmpty else { return bases.contains { $0.version < activeVersion } }
        if let baseVersion { return baseVersion < activeVersion }
        return others.contains { $0.version <= activeVersion && ($0.loadedAt ?? 0) > proposedAt }
    }

    /// Whether its member has no approval here, or one that lifts fewer freezes, or an earlier one that lifts as many.
    /// So the replay of an old approval takes nothing away.
    func gains(from approval: Approval) -> Bool {
        guard let liftsFreeze = approval.given.liftsFreeze else { return false }
        guard let earlier = approvals.first(where: { $0.given.memberAlias == approval.given.memberAlias }) else {
            return true
        }
        guard earlier.given != approval.given else { return false }
        return (liftsFreeze, approval.time) > (earlier.given.liftsFreeze ?? .max, earlier.time)
    }

    /// Adds an approval that the enclave has verified.
    mutating func add(verified approval: Approval) {
        guard gains(from: approval) else { return }
        let others = approvals.filter { $0.given.memberAlias != approval.given.memberAlias }
        approvals = (others + [approval]).suffix(Self.mostApprovals)
    }
}

// MARK: AUDIT_FILE.proposals

extension ProposalList: StoredLines {
    private static let head = HashedHead(mark: "renclave_proposals")

    static let mostBytes = 2 * room

    init(salvaging lines: [[UInt8]]) {
        for line in lines {
            guard let proposal = try? RulesProposal(JSONBody(answer: line, RulesProposal.fields)),
                proposal.identifier == RulesProposal.identifier(of: proposal.document), self[proposal.identifier] == nil
            else { continue }
            all.append(proposal)
        }
    }

    init?(head: [UInt8], lines: [[UInt8]]) {
        guard Self.head.covers(lines, in: head) else { return nil }
        self.init(salvaging: lines)
    }

    /// No client has heard of a change that is in only one copy, so either will do.
    func joined(with other: ProposalList) -> ProposalList { self }

    var lines: [[UInt8]] { Self.head.preceding(all.map(\.json)) }
}
