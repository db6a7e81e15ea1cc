// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol

/// What a gateway keeps about freezes. It can verify no signature, so only its own enclave's word removes anything.
struct KeptFreezes: Equatable, Sendable {
    /// Of all offers together. Further ones are refused, so a flood fills no disk and removes no open freeze.
    static let offerBytes = 256 << 10
    /// Of the statuses among them. The rest stays free for orders.
    private static let statusBytes = offerBytes / 2
    /// For each member.
    private static let mostResumptions = 4
    private static let resumptionLimit = OfferLimit.signedTexts(bytes: 128 << 10)

    /// The last status of this instance's enclave that tells of a freeze, open or ended.
    private(set) var confirmed: SignedText?
    /// Orders and statuses that no status of this instance's enclave covers yet.
    private(set) var offers: [SignedText] = []
    /// For the member who resumes last.
    private(set) var resumptions: [SignedText] = []

    /// What a restarted enclave must be shown.
    var evidence: [SignedText] { [confirmed].compactMap(\.self) + offers }

    /// Whether this run of the instance's enclave knows more about freezes than its last recorded status.
    func lacks(_ status: RunStatus) -> Bool {
        guard let earlier = confirmed?.status, earlier.run == status.run else { return !status.freezes.isEmpty }
        return !earlier.freezes.covers(status.freezes)
    }

    /// Records a status that this instance's enclave has just signed.
    mutating func confirm(_ signed: SignedText) {
        guard let status = signed.status, lacks(status) else { return }
        let log = status.freezes
        // After a restart, the earlier status may know more, or be of another quorum key.
        offers = evidence.filter { log.adding(unverified: $0) != log }
        confirmed = signed
        resumptions.removeAll { (try? Resumption($0))?.freezes.allSatisfy { log.ended[$0] != nil } ?? true }
    }

    /// Keeps an order, a status or a resumption, if it is new and there is room. Any other text is ignored.
    mutating func offer(_ text: SignedText) {
        let text = SignedText(text.text, signature: text.signature, member: text.member)
        guard (try? Resumption(text)) == nil else {
            let earlier = resumptions.filter { $0.member == text.member && $0 != text }
            let replaced = earlier.dropLast(Self.mostResumptions - 1)
            resumptions.removeAll(where: replaced.contains)
            resumptions = Self.resumptionLimit.adding([text], to: resumptions)
            return
        }
        guard isNews(text), hasRoom(for: text) else { return }
        offers.append(text)
    }

    /// Drops a text that the enclave has refused for good.
    mutating func forget(_ text: SignedText) {
        offers.removeAll { $0 == text }
        if confirmed == text { confirmed = nil }
    }

    private func isNews(_ text: SignedText) -> Bool {
        var known = confirmed?.status?.freezes ?? FreezeLog()
        // A status with newer rules is the only proof that a freeze in the released form has ended.
        let voided = offers.compactMap { FreezeLog().adding(unverified: $0).openVoidedVersion }.max()
        if text.status?.isFrozen == false { known.merge(FreezeLog(voidedVersion: voided)) }
        guard !offers.contains(text) else { return false }
        // The enclave may come back under later members than those of its last status.
        if let status = text.status, !known.covers(status.freezes) { return true }
        return known.adding(unverified: text) != known
    }

    private func hasRoom(for text: SignedText) -> Bool {
        func bytes(_ texts: [SignedText]) -> Int { (texts + [text]).map(\.json.count).reduce(0, +) }
        let sameAuthor = offers.filter { $0.member == text.member }
        guard bytes(offers) <= Self.offerBytes, offers.count < Limits.members - 1 else { return false }
        return text.member == nil ? bytes(sameAuthor) <= Self.statusBytes : sameAuthor.count < FreezeLog.mostOpen
    }
}

// MARK: AUDIT_FILE.freezes

extension KeptFreezes: StoredLines {
    private enum Head {
        static let version = Field("renclave_freezes", Whole<Int>(1...1), "The version of the format.")
        static let hash = Field("sha256", Digits(32), "Of the other lines, without their line feeds.")
        static let isConfirmed = Field("confirmed", Truth(), "Whether the first line is from this instance's enclave.")
        static let fields = Fields([version, hash, isConfirmed])
    }

    static let mostBytes = 4 * Limits.defaultBodyBytes
    /// So that a freeze also fits on a disk that fills up later. Its status lists every budget.
    static let reservedBytes = 64 << 10

    /// Damaged files are refused as a whole.
    init(salvaging lines: [[UInt8]]) {}

    init?(head: [UInt8], lines: [[UInt8]]) {
        guard let head = try? JSONBody(answer: head, Head.fields), (try? head[Head.version]) != nil,
            (try? head[Head.hash]) == lines.flatMap(\.self).sha256, let isConfirmed = try? head[Head.isConfirmed],
            var texts = try? lines.map(SignedText.init(json:))[...]
        else { return nil }
        if isConfirmed { confirmed = texts.popFirst() }
        resumptions = texts.filter { (try? Resumption($0)) != nil }
        offers = texts.filter { !resumptions.contains($0) }
    }

    func joined(with other: KeptFreezes) -> KeptFreezes {
        var joined = self
        joined.offers += other.evidence.filter { !evidence.contains($0) }
        return joined
    }

    var lines: [[UInt8]] {
        let lines = (evidence + resumptions).map(\.json)
        var head = JSONObject()
        head.write(Head.version, 1)
        head.write(Head.hash, lines.flatMap(\.self).sha256)
        head.write(Head.isConfirmed, confirmed != nil)
        return [head.finished()] + lines
    }
}
