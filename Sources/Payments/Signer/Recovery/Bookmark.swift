// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import LogGaps
import PaymentJournal
import Primitives
import Session
import SignerAPI
import TextFormats

/// The journal's place in the audit log. Each earlier entry about its payments is in the journal.
///
/// It advances only by comparing entries, never by the passing of time. So it stays true in a journal that was lost or
/// restored unnoticed.
struct Bookmark: Equatable, Sendable {
    /// Only the ``PaymentLog`` can read it. nil at the beginning of the log.
    var position: JSONValue?
    /// Of the signer's addresses, up to the position.
    var signatureCount: Int64 = 0
    /// The times of the first and the last entry that were read; nil from an earlier release.
    var period: ClosedRange<Int64>?
    /// What is missing before the position, and no one has vouched for.
    var gaps: [LogGap] = []
    /// Earlier releases left entries here that the journal didn't have.
    var unmatched = LogExtract()

    var json: JSONValue {
        .fields([
            "position": position, "count": .number(signatureCount),
            "first_ms": period.map { .number($0.lowerBound) }, "last_ms": period.map { .number($0.upperBound) },
            "missing": gaps.isEmpty ? nil : .array(gaps.map(\.json)),
            // A released field of the API. Without it, a client would take the log before the position for complete.
            "gaps": gaps.isEmpty ? nil : .array(gaps.map { .string($0.sentence) }),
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

extension Bookmark {
    /// Identifies its row. Another set of addresses starts at the beginning of the log.
    static func key(caller: String, accounts: [RecoveredAccount]) -> Int64 {
        let text = ([caller] + accounts.map(\.json.line).sorted()).joined(separator: "\n")
        return SHA256.digest(Array(text.utf8)).prefix(7).reduce(0) { $0 << 8 | Int64($1) }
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

extension Records {
    func bookmark(_ key: Int64) throws -> Bookmark? {
        let rows = try database.run("SELECT body FROM log_positions WHERE number = ?", [key])
        return try rows.first.map { try $0["body"] }
    }

    func save(_ bookmark: Bookmark, as key: Int64) throws {
        let sql = "INSERT INTO log_positions VALUES (?, ?2) ON CONFLICT (number) DO UPDATE SET body = ?2"
        try database.run(sql, [key, bookmark])
    }
}
