// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
import GatewayAccess

/// What a member knows about freezes, as signed texts that an enclave can verify too.
package struct FreezeKnowledge: Equatable, Sendable {
    /// With so many of a member's own freezes open, the newest is sent again. It stays below an enclave's limit, so
    /// that a command which is repeated until it succeeds can still succeed.
    private static let mostOwnOpen = FreezeLog.mostOpen / 2

    /// Statuses that the tool has verified, and the member's own orders.
    package private(set) var evidence: [SignedText]
    /// The highest version that the member has seen active. It ends a lower freeze in the released form.
    private let seenActive: UInt64

    package init(evidence: [SignedText] = [], seenActive: UInt64 = 0) {
        self.evidence = evidence
        self.seenActive = seenActive
    }

    /// All that follows from the evidence.
    package var log: FreezeLog {
        var log = provenLog
        log.keepOpen(logs.stillOpen)
        log.endVoid(under: RulesMark(version: seenActive, hash: nil))
        return log
    }

    /// The member's own orders that no status has confirmed yet.
    var openOrders: [SignedText] {
        let open = log.open
        return evidence.filter { Freeze(order: $0).map(open.contains) == true }
    }

    /// What each text tells, under the members of the enclave that signed it.
    var logs: [FreezeLog] { evidence.map(\.log) }

    /// The evidence as the first members would hold it, for whom every end counts.
    private var provenLog: FreezeLog {
        var log = evidence.reduce(FreezeLog()) { $0.adding(unverified: $1) }
        log.learn(from: evidence.compactMap(\.status))
        return log
    }

    /// Adds a verified status or the member's order if it tells something new, and drops what it covers.
    package mutating func add(_ text: SignedText) {
        let known = provenLog
        let alone = text.log
        let isNewForItsMembers = !alone.members.isEmpty && !alone.isEmpty && !logs.contains { $0.covers(alone) }
        guard isNewForItsMembers || known.adding(unverified: text) != known else { return }
        evidence.removeAll { old in
            // A status without any freeze is kept as the proof that newer rules have ended a void version.
            let told = old.log
            return told.isEmpty ? alone.covers(known) : alone.covers(told)
        }
        evidence.append(SignedText(text.text, signature: text.signature, member: text.member))
    }

    /// Withdraws one of the member's orders.
    mutating func remove(_ text: SignedText) { evidence.removeAll { $0 == text } }

    /// The order to send instead of a new one; nil unless the member has too many open freezes.
    package func orderToRepeat(by member: String) -> Freeze? {
        let own = log.open.filter { $0.author == member }
        return own.count >= Self.mostOwnOpen ? own.last : nil
    }

    /// The freezes that go with the member's share. If they are too many, each author's newest come first, so that one
    /// person's flood keeps out no other's freeze.
    package var forShare: [UInt8] {
        let ranked = Dictionary(grouping: log.open.reversed(), by: \.author).values.flatMap { $0.enumerated() }
        let chosen = ranked.sorted { ($0.offset, $1.element) < ($1.offset, $0.element) }.prefix(FreezeLog.mostInShare)
        return chosen.isEmpty ? [] : FreezeLog(open: chosen.map(\.element)).text
    }

    /// The text that proves an open freeze in the released form, which a share can't name.
    package var releasedFreeze: SignedText? {
        guard let voided = log.openVoidedVersion else { return nil }
        return evidence.last { $0.log.voidedVersion == voided }
    }
}

extension SignedText {
    fileprivate var log: FreezeLog { (status?.freezes ?? FreezeLog()).adding(unverified: self) }
}
