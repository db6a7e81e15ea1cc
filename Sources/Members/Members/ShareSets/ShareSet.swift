// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
package import Quorum
package import SecretMemory
package import Session
import TextFormats

/// The shares from one time that an enclave split the key. `Models/shares.pml` models it.
///
/// Without the quorum key's signature, only a share's owner can tell whether it's damaged. So differing copies are kept
/// side by side, and each member uses one that opens.
package struct ShareSet: Sendable {
    /// How many copies a gateway can add without a signature or a drill that speaks for them.
    private static let mostUnprovenCopies = 4

    /// In the order of their arrival. None is ever dropped from a file.
    private var copies: [SplitShares]
    /// Valid answers, at most one for each member in each form.
    private(set) var drills: [DrillAnswer] = []

    init(_ split: SplitShares) { copies = [split] }

    /// Signed by the quorum key.
    package var commitments: ShareCommitments { reference.commitments }
    /// Unchanged, to be sent to enclaves.
    package var commitmentsText: [UInt8] { reference.commitmentsText }

    /// Only the signature over the shares covers the whole list of successions.
    private var reference: SplitShares { copies.first(where: \.isSigned) ?? copies[0] }

    /// Tells it from the other sets of the same members.
    var identifier: [UInt8] { SHA256.digest(commitments.message()) }

    var isSigned: Bool { copies.contains(where: \.isSigned) }

    /// Anyone can turn a signature into another valid one, so signatures aren't compared.
    func hasCommitments(of split: SplitShares) -> Bool { commitments.message() == split.commitments.message() }

    // MARK: Adding

    mutating func add(_ split: SplitShares) {
        guard !isSigned else { return }
        guard let same = copies.firstIndex(where: { $0.envelopes == split.envelopes }) else {
            return copies.append(split)
        }
        if split.isSigned { copies[same] = split }
    }

    /// Whether an answer is valid, and is about shares that this set has.
    func accepts(_ answer: DrillAnswer) -> Bool {
        guard answer.envelope == nil || copies.contains(where: { $0.wasOpened(in: answer) }) else { return false }
        return commitments.shares.contains(where: answer.isValid)
    }

    /// Adds an answer that it accepts, unless there is a later one.
    mutating func add(_ answer: DrillAnswer) {
        func supersedes(_ one: DrillAnswer, _ other: DrillAnswer) -> Bool {
            one.alias == other.alias && one.moment.milliseconds >= other.moment.milliseconds
                && (one.envelope != nil || other.envelope == nil)
        }
        guard !drills.contains(where: { supersedes($0, answer) }), accepts(answer) else { return }
        drills.removeAll { supersedes(answer, $0) }
        drills.append(answer)
    }

    /// Keeps a flood of copies out of the file. Those that it had stay, and so does the first that opens for a member.
    func limitingCopies(beyond earlier: [ShareSet]) -> ShareSet {
        guard copies.count > Self.mostUnprovenCopies else { return self }
        let known = earlier.first { $0.hasCommitments(of: copies[0]) }
        var limited = self
        limited.copies = Array(copies.prefix(max(known?.copies.count ?? 0, Self.mostUnprovenCopies)))
        limited.drills = known?.drills ?? []
        for answer in drills { limited.add(answer) }
        for copy in copies.dropFirst(limited.copies.count) {
            let isNeeded = drills.contains { copy.wasOpened(in: $0) && !limited.openers.contains($0.alias) }
            guard copy.isSigned || isNeeded else { continue }
            limited.copies.append(copy)
            for answer in drills { limited.add(answer) }
        }
        return limited
    }

    // MARK: Who can open it

    /// The last answer of each member, in their order. One that names no bytes counts only for signed shares.
    var lastDrills: [DrillAnswer?] {
        commitments.shares.map { share in
            drills.filter { $0.alias == share.member.alias && ($0.envelope != nil || isSigned) }.max {
                $0.moment.milliseconds < $1.moment.milliseconds
            }
        }
    }

    /// The members who have opened their share.
    package var openers: [String] { lastDrills.compactMap { $0?.alias } }

    /// Whether enough members have opened their shares to restore the key.
    package var isKnownToWork: Bool { openers.count >= commitments.threshold }

    /// Orders the sets of the same members, in the same way in every file with the same drills.
    func isPreferred(to other: ShareSet) -> Bool {
        if isKnownToWork != other.isKnownToWork { return isKnownToWork }
        if isSigned != other.isSigned { return isSigned }
        if openers.count != other.openers.count { return openers.count > other.openers.count }
        return other.commitments.signature.lexicographicallyPrecedes(commitments.signature)
    }

    /// Tools of earlier releases read only the first.
    var bestCopiesFirst: [SplitShares] {
        func rank(_ copy: SplitShares) -> Int { copy.isSigned ? .max : drills.count(where: copy.wasOpened) }
        return copies.sorted { rank($0) > rank($1) }
    }

    // MARK: Opening

    /// Whether a key's owner is one of its members.
    package func hasShare(of key: QuorumPublicKey) -> Bool {
        commitments.shares.contains { $0.member.publicKey == key.bytes }
    }

    /// Decrypts a member's share, from the first copy that opens.
    package func open(with key: MemberKey) throws(CommandFailure) -> SecretBytes {
        try open(with: key) { _, _ in }
    }

    /// Checks that a member's key opens their share, and adds their signed answer.
    mutating func drill(with key: MemberKey, at moment: Moment) throws(CommandFailure) -> DrillAnswer {
        var (place, envelope) = (0, [UInt8]())
        _ = try open(with: key) { (place, envelope) = ($0, $1) }
        let answer = try DrillAnswer(opening: envelope, of: commitments.shares[place], at: moment, by: key)
        add(answer)
        return answer
    }

    private func open(
        with key: MemberKey, found: (_ place: Int, _ envelope: [UInt8]) -> Void
    ) throws(CommandFailure) -> SecretBytes {
        var failure = CommandFailure.failed("This key has no share of the quorum key.")
        guard let place = commitments.shares.firstIndex(where: { $0.member.publicKey == key.publicKey.bytes }) else {
            throw failure
        }
        let entry = commitments.shares[place]
        var tried: Set<[UInt8]> = []
        for envelope in bestCopiesFirst.map({ $0.envelopes[place] }) where tried.insert(envelope).inserted {
            let sealed = SealedShare(
                envelope: envelope, expectation: .init(identifier: entry.identifier, hash: entry.shareHash))
            do {
                let share = try sealed.open(with: key)
                found(place, envelope)
                return share
            } catch {
                failure = error
            }
        }
        throw failure
    }
}

extension SplitShares {
    /// The envelope must be in its owner's place, where they will look for it.
    fileprivate func wasOpened(in answer: DrillAnswer) -> Bool {
        zip(commitments.shares, envelopes).contains { $0.member.alias == answer.alias && $1 == answer.envelope }
    }
}
