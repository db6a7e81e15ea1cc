// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAccess
package import Quorum

/// Two lines of changes that have both been completed after the same manifest.
package struct QuorumFork: Sendable {
    /// The last manifest that both have.
    package let base: CheckedManifest
    /// The tool's own changes after the base. It's empty if the other line may continue the base, but doesn't prove it.
    package let own: [CheckedManifest]
    /// It has at least one change.
    package let other: [CheckedManifest]
    /// The members whom neither branch removes. Only their choices count.
    package let remaining: [String]
    /// The latest choice of each remaining member who has made one.
    let choices: [BranchChoice]
    /// Whether our branch only approves releases, while the other changes the members. No removed member returns
    /// if the latter wins, so that needs no choice.
    let isOvertaken: Bool

    /// Returns nil unless the leaf is a rival of the head.
    init?(in tree: ManifestTree, head: [UInt8], leaf: [UInt8], choices offered: [BranchChoice]) {
        guard head != leaf else { return nil }
        let (mine, theirs) = (tree.chain(to: head), tree.chain(to: leaf))
        let shared = zip(mine, theirs).prefix { $0.hash == $1.hash }.count
        let (base, own, other) = (mine[shared - 1], Array(mine[shared...]), Array(theirs[shared...]))
        if let first = own.first {
            let overtakes = tree.changesMembers(first) && tree.areReleases(other, after: base)
            let nameNoBase = (other + [first]).allSatisfy { $0.link == nil && !tree.changesMembers($0) }
            let wasSkipped = nameNoBase && other.allSatisfy { $0.nonce < first.nonce }
            if overtakes || wasSkipped { return nil }
        }
        let people = base.manifestSet.people.filter { _, key in
            (own + other).allSatisfy { $0.manifestSet.keys.contains(key) }
        }
        let relevant = offered.filter { $0.keeps(own + other) || $0.drops(own) }
        choices = people.compactMap { alias, key in
            relevant.filter { $0.alias == alias && $0.isSigned(by: key) }.max { $0.time < $1.time }
        }
        remaining = people.map(\.0)
        isOvertaken = tree.areReleases(own, after: base) && tree.changesMembers(other[0])
        self.base = base
        self.own = own
        self.other = other
    }

    /// The last manifest of the other branch.
    package var rival: CheckedManifest { other[other.count - 1] }

    /// How many remaining members must give up a branch, so that every tool leaves it.
    package func threshold(toDrop branch: [CheckedManifest]) -> Int {
        branch.map(\.manifestSet.threshold).reduce(base.manifestSet.threshold, max)
    }

    /// The remaining members who have chosen the tool's own branch.
    package var supporters: [String] { choices.filter { !disputes($0) }.map(\.alias) }

    private func disputes(_ choice: BranchChoice) -> Bool { choice.keeps(other) || choice.drops(own) }

    /// The manifest of one branch for which enough members have given up exactly the other.
    private func winner(in kept: [CheckedManifest], over dropped: [CheckedManifest]) -> CheckedManifest? {
        kept.last { manifest in
            choices.count { $0.keeps([manifest]) && $0.drops([dropped.last ?? base]) } >= threshold(toDrop: dropped)
        }
    }

    /// Where the tool moves without asking; nil if it keeps its own branch. It never returns to what it has left, so a
    /// gateway can't move it back and forth by replaying choices.
    func destination(avoiding abandoned: Set<[UInt8]>) -> CheckedManifest? {
        guard !other.contains(where: { abandoned.contains($0.hash) }) else { return nil }
        if isOvertaken { return other[0] }
        return winner(in: own, over: other) == nil ? winner(in: other, over: own) : nil
    }

    /// Whether nothing is left to tell the user: they or enough members have given up the other branch, and no
    /// remaining member disagrees.
    func isSettled(given abandoned: Set<[UInt8]>) -> Bool {
        guard !own.isEmpty, !isOvertaken, !choices.contains(where: disputes) else { return false }
        return other.allSatisfy { abandoned.contains($0.hash) } || winner(in: own, over: other) != nil
    }
}

extension BranchChoice {
    fileprivate func keeps(_ branch: [CheckedManifest]) -> Bool { branch.contains { $0.hash == kept } }

    fileprivate func drops(_ branch: [CheckedManifest]) -> Bool { branch.contains { dropped.contains($0.hash) } }
}
