// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Quorum
import QuotedText
import SecretMemory
package import Session
package import TextFormats

extension QuorumFile {
    /// The sets that enclaves accept for a manifest, the best first. Two enclaves can have made the same change.
    package func shareSets(for manifest: CheckedManifest) -> [ShareSet] {
        let fitting = shareSets.filter { set in
            let (commitments, members) = (set.commitments, manifest.shareSet.set)
            return commitments.shares.map(\.member) == members.members && commitments.threshold == members.threshold
                && hasConfirmed(commitments.manifestHash)
        }
        let last = fitting.max { $0.commitments.namespaceNonce < $1.commitments.namespaceNonce }?.commitments
            .manifestHash
        return fitting.filter { $0.commitments.manifestHash == last }.sorted { $0.isPreferred(to: $1) }
    }

    /// The best of those.
    package func shares(for manifest: CheckedManifest) -> ShareSet? { shareSets(for: manifest).first }

    /// The newest confirmed manifest, and its best shares.
    package var present: (manifest: ApprovedManifest, shares: ShareSet) {
        (head, shares(for: head.checked) ?? shareSets[0])
    }

    /// How often the members have changed.
    package var epoch: UInt32 { present.shares.commitments.epoch }

    /// The last finished change of members: its manifest, and the shares that an enclave made for it.
    var lastChange: (manifest: ApprovedManifest, shares: ShareSet)? {
        let shares = present.shares
        guard shares.commitments.epoch > 0 else { return nil }
        return manifest(withHash: shares.commitments.manifestHash).map { ($0, shares) }
    }

    /// The best of the present sets in which a member's share opens; nil if they have no share.
    @discardableResult
    package func checkShare(of member: OwnKey) throws(CommandFailure) -> ShareSet? {
        var failure: CommandFailure?
        for set in shareSets(for: head.checked) where set.hasShare(of: member.pair.publicKey) {
            do {
                _ = try set.open(with: member.pair)
                return set
            } catch {
                failure = error
            }
        }
        if let failure { throw failure }
        return nil
    }

    // MARK: Drills

    /// The last answer of each present member for the best shares, in the order of the share set.
    package var lastDrills: [DrillAnswer?] { present.shares.lastDrills }

    /// The present members who haven't shown that they can open their present share.
    package var membersWithoutDrill: [String] {
        let shares = present.shares
        return shares.commitments.shares.map(\.member.alias).filter { !shares.openers.contains($0) }
    }

    /// Tries a member's share in every present set, and adds a signed answer for each that opens.
    ///
    /// - Throws: ``CommandFailure`` if none opens.
    @discardableResult
    package mutating func drill(as member: OwnKey, at moment: Moment) throws(CommandFailure) -> [DrillAnswer] {
        let current = present.shares.commitments.manifestHash
        var answers: [DrillAnswer] = []
        var failure = CommandFailure.damagedShares
        for place in shareSets.indices where shareSets[place].commitments.manifestHash == current {
            do {
                answers.append(try shareSets[place].drill(with: member.pair, at: moment))
            } catch {
                failure = error
            }
        }
        guard !answers.isEmpty else { throw failure }
        return answers
    }

    /// Adds the answer to a drill, unless there is a later one.
    ///
    /// - Throws: ``CommandFailure`` if the member did not sign it for their share in this file.
    package mutating func add(_ answer: DrillAnswer) throws(CommandFailure) {
        guard let place = shareSets.firstIndex(where: { $0.accepts(answer) }) else {
            throw .failed(
                """
                The drill response from \(answer.alias.quoted) is not valid for this quorum file. Ask this member to \
                run renclave drill with the same file.
                """)
        }
        shareSets[place].add(answer)
    }

    // MARK: Recovery

    /// Restores the quorum key from any set in which enough of these keys open their shares. Keys of members who have
    /// left still open the shares of their time.
    package func combineShares(of keys: [MemberKey]) throws -> QuorumKeyPair {
        var failure: CommandFailure?
        for set in shareSets.reversed() {
            let owners = set.commitments.shares.compactMap { share in
                keys.first { $0.publicKey.bytes == share.member.publicKey }
            }
            guard owners.count >= set.commitments.threshold else { continue }
            var shares = try ShareCollection(capacity: owners.count, shareBytes: ShareCollection.seedShareBytes)
            var opened = 0
            for owner in owners {
                do {
                    try set.open(with: owner).withBytes { share throws(QuorumError) in try shares.append(share) }
                    opened += 1
                } catch let error as CommandFailure {
                    failure = error
                }
            }
            guard opened >= set.commitments.threshold else { continue }
            return try shares.combined(memory: .guarded).withBytes { seed throws(QuorumError) in
                try QuorumKeyPair(seed: seed)
            }
        }
        if let failure { throw failure }
        let members = head.checked.shareSet
        let count = members.keys.count { member in keys.contains { $0.publicKey == member } }
        throw CommandFailure.failed(
            "Not enough member keys: you provided \(count), but \(members.threshold) are required.",
            hint: genesis.recoveryKey == nil
                ? "Pass more members' keys with --key, or their folders with --backup."
                : "Pass more members' keys with --key, or use the recovery key on its own.")
    }
}
