// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The value of `--state`.
package enum JournalLocation: Sendable {
    case folder(String)
    case postgres(PostgresURL)

    package static let rule = "must be a folder, or it \(PostgresURL.rule)"

    /// nil if the text breaks ``rule``. A mistyped URL must not become the name of a folder, which is logged.
    package init?(_ text: String) {
        guard text.contains("://") || text.hasPrefix("postgresql:") || text.hasPrefix("postgres:") else {
            self = .folder(text)
            return
        }
        guard let url = PostgresURL(text) else { return nil }
        self = .postgres(url)
    }
}

/// A URL for libpq. It can hold a password, so no message shows it.
package struct PostgresURL: Sendable, CustomStringConvertible {
    package static let rule =
        "must be a URL such as postgresql://user@host/database. In a password, write @ as %40, / as %2F and ? as %3F"

    let text: String

    /// Refuses a URL in which libpq would take a part of the password for a host, a port or a user, because its errors
    /// quote those.
    package init?(_ text: String) {
        guard let scheme = ["postgresql://", "postgres://"].first(where: text.hasPrefix) else { return nil }
        let rest = text.utf8.dropFirst(scheme.utf8.count)
        if let end = rest.lastIndex(of: UInt8(ascii: "@")), rest[..<end].contains(where: "@/?".utf8.contains) {
            return nil
        }
        self.text = text
    }

    package var description: String { "in PostgreSQL" }
}
