// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import PaymentJournal
import Primitives
import Session
import SignerAPI
import TextFormats

/// The journal's place in the audit log. Each earlier entry about its payments is in the journal, or in `unmatched`.
///
/// It advances only by comparing entries, never by the passing of time. So it stays true in a journal that was lost or
/// restored unnoticed.
struct Bookmark: Equatable, Sendable {
    /// Only the ``PaymentLog`` can read it. nil at the beginning of the log.
    var position: JSONValue?
    /// Of the signer's addresses, up to the position.
    var signatureCount: Int64 = 0
    var unmatched = LogExtract()

    var json: JSONValue {
        .fields([
            "position": position, "count": .number(signatureCount),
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
    }

    /// As `POST payments/recover` has it.
    init?(_ written: WrittenJSON) {
        guard let json = try? JSONValue(parsing: written.bytes) else { return nil }
        self.init(json)
    }
}

/// The bookmarks for one caller and one set of addresses.
struct Bookmarks: Equatable, Sendable {
    /// A recovery starts here.
    var complete = Bookmark()
    /// Set while a gap follows `complete`. It takes that one's place once a person has acknowledged the gap.
    var beyondGap: Bookmark?

    /// Identifies their row. Another set of addresses starts at the beginning of the log.
    static func key(caller: String, accounts: [RecoveredAccount]) -> Int64 {
        let text = ([caller] + accounts.map(\.json.line).sorted()).joined(separator: "\n")
        return SHA256.digest(Array(text.utf8)).prefix(7).reduce(0) { $0 << 8 | Int64($1) }
    }

    mutating func advance(to bookmark: Bookmark, isBeyondGap: Bool) {
        if isBeyondGap { beyondGap = bookmark } else { self = Bookmarks(complete: bookmark) }
    }
}

extension Bookmarks: ColumnValue {
    init?(column: Column) {
        guard let bytes = column.bytes, let json = try? JSONValue(parsing: bytes),
            let complete = json.member("complete").flatMap({ Bookmark($0) })
        else { return nil }
        self.init(complete: complete)
        guard let later = json.member("beyond_gap") else { return }
        guard let read = Bookmark(later) else { return nil }
        beyondGap = read
    }

    var column: Column { .text(JSONValue.fields(["complete": complete.json, "beyond_gap": beyondGap?.json]).line) }
}

extension Records {
    func bookmarks(_ key: Int64) throws -> Bookmarks {
        guard let row = try database.run("SELECT body FROM log_positions WHERE number = ?", [key]).first else {
            return Bookmarks()
        }
        return try row["body"]
    }

    func updateBookmarks(_ key: Int64, _ change: (inout Bookmarks) throws -> Void) throws {
        let old = try bookmarks(key)
        var new = old
        try change(&new)
        guard new != old else { return }
        let sql = "INSERT INTO log_positions VALUES (?, ?2) ON CONFLICT (number) DO UPDATE SET body = ?2"
        try database.run(sql, [key, new])
    }

    /// An operator has vouched for the journal, so no later recovery reports the same gaps and conflicts.
    func acknowledgeGaps(_ key: Int64) throws {
        try updateBookmarks(key) { bookmarks in
            var newest = bookmarks.beyondGap ?? bookmarks.complete
            let known = try KnownPayments(of: newest.unmatched, in: self)
            newest.unmatched.signatures.removeAll { $0.id.map(known.isPaid) == true }
            bookmarks = Bookmarks(complete: newest)
        }
    }
}
