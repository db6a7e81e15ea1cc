// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import PaymentJournal
import Primitives
import Session
import SignerAPI
import TextFormats

/// What the journal has of an address's ``Bookmark``.
enum StoredBookmark: Sendable {
    case none
    case own(Bookmark)
    /// From the row that all of the signer's addresses had in common.
    case shared(Bookmark)

    /// At the beginning of the log if there is none.
    var bookmark: Bookmark {
        switch self {
        case .none: Bookmark()
        case .own(let bookmark), .shared(let bookmark): bookmark
        }
    }
}

extension Records {
    /// One for each of a signer's addresses, in their order.
    func bookmarks(of accounts: [AccountName], caller: String) throws -> [StoredBookmark] {
        let keys = accounts.map(Bookmark.key(of:)) + [Bookmark.key(caller: caller, accounts: accounts)]
        let queries = keys.map { Statement("SELECT body FROM log_positions WHERE number = ?", [$0]) }
        try database.prefetch { queries }
        var found: [Bookmark?] = try queries.map { try database.run($0).first.map { try $0["body"] as Bookmark } }
        let shared = found.removeLast()
        return zip(accounts, found).map { account, own in
            if let own { return .own(own) }
            return shared.map { .shared($0.part(of: account, isFirst: account == accounts.first)) } ?? .none
        }
    }

    /// A deposit address's engine ends its account's mark without reading the log. Any other payment from that address
    /// must still wait for a complete reading.
    func keepDoubt(about row: AccountRow) throws {
        guard try hasPayments(of: row) else { return }
        var bookmark = try bookmarks(of: [AccountName(row)], caller: "")[0].bookmark
        bookmark.doubt.hasGoneBack = true
        try save(bookmark, of: AccountName(row))
    }

    func bookmark(numbered key: Int64) throws -> Bookmark? {
        try database.run("SELECT body FROM log_positions WHERE number = ?", [key]).first.map { try $0["body"] }
    }

    func save(_ bookmark: Bookmark, of account: AccountName) throws {
        try save(bookmark, numbered: Bookmark.key(of: account))
    }

    func save(_ bookmark: Bookmark, numbered key: Int64) throws {
        let sql = "INSERT INTO log_positions VALUES (?, ?2) ON CONFLICT (number) DO UPDATE SET body = ?2"
        try database.queue(sql, [key, bookmark])
    }
}

extension Bookmark {
    /// One address's part of a bookmark that all of a signer's addresses had in common.
    fileprivate func part(of account: AccountName, isFirst: Bool) -> Bookmark {
        var part = self
        part.signatureCount = isFirst ? signatureCount : 0
        part.unmatched.signatures = unmatched.signatures.filter(account.hasSigned)
        return part
    }

    /// Identifies a set of addresses. Up to the stored format 33, each set had one row, under this number.
    static func key(caller: String, accounts: [AccountName]) -> Int64 {
        let text = ([caller] + accounts.map(\.reported.json.line).sorted()).joined(separator: "\n")
        return SHA256.digest(Array(text.utf8)).prefix(7).reduce(0) { $0 << 8 | Int64($1) }
    }

    /// Identifies an address's row, whatever the caller is.
    fileprivate static func key(of account: AccountName) -> Int64 { key(caller: "", accounts: [account]) }
}
