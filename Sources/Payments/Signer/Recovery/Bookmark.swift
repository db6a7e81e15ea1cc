// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Intent
import LogGaps
import PaymentJournal
import Session
import SignerAPI
import TextFormats
import VerifiedLog

/// One address's place in the audit log. Each earlier entry about its payments is in the journal.
///
/// It advances only by comparing entries, never by the passing of time. So it stays true in a journal that was lost or
/// restored unnoticed.
struct Bookmark: Equatable, Sendable {
    /// What has stopped the address. A reading that fails, or a signer with other chains, wouldn't find it again.
    struct Doubt: Equatable, Sendable {
        var isNew = false
        var hasGoneBack = false
        var archive: ArchivedPeriod?
        var nonce: UnexplainedNonce?
    }

    /// Only the ``PaymentLog`` can read it. nil at the beginning of the log.
    var position: JSONValue?
    /// Up to the position.
    var signatureCount: Int64 = 0
    /// The times of the first and the last entry that were read; nil from an earlier release.
    var period: ClosedRange<Int64>?
    /// What is missing before the position, and no one has vouched for.
    var gaps: [LogGap] = []
    /// Entries before the position that the journal didn't have. Each start imports them again. These are the newest
    /// signatures that belong to no payment, and whose nonce isn't final. Earlier releases left others here too.
    var unmatched = LogExtract()
    var doubt = Doubt()
    /// The archived period that a person has vouched for, while an outage kept the position before it.
    var acceptedArchive: ArchivedPeriod?
    /// Only the ``SweepLog``'s has these. See ``LogReading/watchedWords``.
    var watchedWords: Set<String> = []

    var json: JSONValue {
        .fields([
            "position": position, "count": .number(signatureCount),
            "first_ms": period.map { .number($0.lowerBound) }, "last_ms": period.map { .number($0.upperBound) },
            "missing": gaps.isEmpty ? nil : .array(gaps.map(\.json)),
            // A released field of the API. Without it, a client would take the log before the position for complete.
            "gaps": gaps.isEmpty ? nil : .array(gaps.map { .string($0.sentence) }),
            "doubt": doubt == Doubt() ? nil : doubt.json, "accepted": acceptedArchive?.json,
            "watched": watchedWords.isEmpty ? nil : .array(watchedWords.sorted().map(JSONValue.string)),
            "signatures": .array(unmatched.signatures.map(\.json)),
            "requests": .array(unmatched.requests.map(\.json)),
        ])
    }
}

extension Bookmark {
    init?(_ json: JSONValue) {
        guard case .integer(let number) = json.member("count"), let count = number.uint64, count < 1 << 53,
            case .array(let signatures) = json.member("signatures"),
            case .array(let requests) = json.member("requests"),
            let unmatched = try? LogExtract(
                signatures: signatures.map { try RecoveredSignature(response: $0.compact()) },
                requests: requests.map { try RecoveredRequest(response: $0.compact()) }),
            let gaps = Self.gaps(in: json)
        else { return nil }
        self.init(position: json.member("position"), signatureCount: Int64(count), gaps: gaps, unmatched: unmatched)
        if let stored = json.member("doubt") {
            guard let doubt = Doubt(stored) else { return nil }
            self.doubt = doubt
        }
        if case .array(let words) = json.member("watched") {
            for case .string(let word) in words { watchedWords.insert(word) }
        }
        acceptedArchive = json.member("accepted").flatMap { ArchivedPeriod($0) }
        if case .integer(let first) = json.member("first_ms"), case .integer(let last) = json.member("last_ms") {
            let times = [first, last].map { Int64(clamping: $0.magnitude) }
            period = times.min().flatMap { start in times.max().map { start...$0 } }
        }
    }

    /// nil if one is unreadable, because no gap may be forgotten.
    private static func gaps(in json: JSONValue) -> [LogGap]? {
        if case .array(let stored) = json.member("missing") {
            let gaps = stored.compactMap { LogGap($0) }
            return gaps.count == stored.count ? gaps : nil
        }
        // Earlier releases stored only their descriptions.
        guard case .array(let texts) = json.member("gaps") else { return [] }
        return texts.compactMap { if case .string(let text) = $0 { .described(text) } else { nil } }
    }

    mutating func advance(over reading: LogReading) {
        let periods = [period, reading.period].compactMap(\.self)
        // Where an earlier release began to read is unknown.
        let start = period == nil && position != nil ? 0 : periods.map(\.lowerBound).min()
        period = start.flatMap { start in periods.map(\.upperBound).max().map { start...$0 } }
        position = reading.position
    }

    /// As `POST payments/recover` has it.
    init?(_ written: WrittenJSON) {
        guard let json = try? JSONValue(parsing: written.bytes) else { return nil }
        self.init(json)
    }
}

extension Bookmark.Doubt {
    fileprivate var json: JSONValue {
        .fields([
            "new": .bool(isNew), "gone_back": .bool(hasGoneBack), "archive": archive?.json,
            "nonce": nonce.map { .fields(["account": .string($0.account), "text": .string($0.sentence)]) },
        ])
    }

    /// nil if it's damaged.
    fileprivate init?(_ json: JSONValue) {
        guard case .bool(let isNew) = json.member("new"), case .bool(let hasGoneBack) = json.member("gone_back") else {
            return nil
        }
        self.init(isNew: isNew, hasGoneBack: hasGoneBack)
        if let stored = json.member("archive") {
            guard let period = ArchivedPeriod(stored) else { return nil }
            archive = period
        }
        if let stored = json.member("nonce") {
            guard let account = stored.text("account"), let sentence = stored.text("text") else { return nil }
            nonce = UnexplainedNonce(account: account, sentence: sentence)
        }
    }
}

extension Bookmark {
    /// One from which a reading serves all of these.
    init(covering all: [Bookmark]) {
        let positions = all.map { $0.position.flatMap { LogPosition($0) } }
        let earliest = positions.firstIndex { own in
            positions.allSatisfy { other in own.map { other?.includes($0) == true } ?? true }
        }
        self.init()
        for each in all { unmatched.append(each.unmatched) }
        gaps = all.flatMap(\.gaps).withoutRepeats
        guard let earliest else { return }
        position = all[earliest].position
        period = all[earliest].period
        signatureCount = all.filter { [position] in $0.position == position }.map(\.signatureCount).reduce(0, +)
    }
}

extension AccountName {
    func hasSigned(_ signature: RecoveredSignature) -> Bool {
        signature.chainID == chain.id && signature.from == address.description
    }
}

extension Array where Element: MissingPart {
    /// Readings for several addresses can miss the same part.
    var withoutRepeats: [Element] {
        var seen: Set<GapID> = []
        return filter { seen.insert($0.id).inserted }
    }
}

/// Earlier releases also stored `beyond_gap`, a later place that no person had confirmed.
extension Bookmark: ColumnValue {
    init?(column: Column) {
        guard let bytes = column.bytes, let json = (try? JSONValue(parsing: bytes))?.member("complete") else {
            return nil
        }
        self.init(json)
    }

    var column: Column { .text(JSONValue.fields(["complete": json]).line) }
}
