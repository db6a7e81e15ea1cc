// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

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
    /// What is missing before the position, and no one has vouched for. Each is a sentence.
    var gaps: [String] = []
    /// Earlier releases left entries here that the journal didn't have.
    var unmatched = LogExtract()

    var json: JSONValue {
        .fields([
            "position": position, "count": .number(signatureCount),
            "first_ms": period.map { .number($0.lowerBound) }, "last_ms": period.map { .number($0.upperBound) },
            "gaps": gaps.isEmpty ? nil : .array(gaps.map(JSONValue.string)),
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
                requests: requests.map { try RecoveredRequest(response: $0.compact()) })
        else { return nil }
        self.init(position: json.member("position"), signatureCount: Int64(count), unmatched: unmatched)
        if case .array(let sentences) = json.member("gaps") {
            for case .string(let sentence) in sentences { gaps.append(sentence) }
        }
        if case .integer(let first) = json.member("first_ms"), case .integer(let last) = json.member("last_ms") {
            let times = [first, last].map { Int64(clamping: $0.magnitude) }
            period = times.min().flatMap { start in times.max().map { start...$0 } }
        }
    }

    /// For a reading that imports the unmatched entries.
    init(after earlier: Bookmark) {
        self = earlier
        unmatched = LogExtract()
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
