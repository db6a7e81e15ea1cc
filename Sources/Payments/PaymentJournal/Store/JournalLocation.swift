// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import SignerAPI

/// The value of `--state`.
package enum JournalLocation: Sendable {
    case folder(String)
    case postgres(PostgresURL)

    package static let rule = "must be a directory or a database URL. The URL \(PostgresURL.rule)"

    /// nil if the text breaks ``rule``. A mistyped URL, or libpq's keywords, must not become a folder: two signers
    /// would each have a journal, and its name is logged.
    package init?(_ text: String) {
        let signs = [
            "://", "postgresql:", "postgres:", "postgresql//", "postgres//", "host=", "dbname=", "password=",
            "service=",
        ]
        let hasUser = text.prefix { $0 != "/" }.contains("@") || text.drop { $0 != ":" }.contains("@")
        guard hasUser || signs.contains(where: text.contains) else {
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
        "must have the form postgresql://user@host/database. In a password, write @ as %40, / as %2F and ? as %3F"

    let text: String

    /// Refuses a URL in which libpq would take a part of the password for a host, a port or a user, because its errors
    /// quote those.
    package init?(_ text: String) {
        guard let scheme = ["postgresql://", "postgres://"].first(where: text.hasPrefix) else { return nil }
        let rest = text.utf8.dropFirst(scheme.utf8.count)
        if let end = rest.lastIndex(of: UInt8(ascii: "@")), rest[..<end].contains(where: "@/?".utf8.contains) {
            return nil
        }
        let hosts = rest.split(separator: UInt8(ascii: "@")).suffix(1).joined().prefix { !"/?".utf8.contains($0) }
        guard String(decoding: Array(hosts), as: UTF8.self).split(separator: ",").allSatisfy(Self.hasNumericPort) else {
            return nil
        }
        self.text = text
    }

    /// In a URL that lacks its host, the password is in the place of the port.
    private static func hasNumericPort(_ host: Substring) -> Bool {
        let afterAddress = host.hasPrefix("[") ? host.drop { $0 != "]" } : host
        let port = afterAddress.drop { $0 != ":" }.dropFirst()
        return port.isEmpty || UInt16(port) != nil
    }

    package var description: String { "in PostgreSQL" }
}

extension JournalLocation {
    /// The payments that a signer would continue. A folder without a journal, or with a moved one, has none.
    package func unfinishedPayments() async throws -> [ReportedPayment] {
        if case .folder(let path) = self {
            let folder = JournalFolder(path: path)
            guard folder.mayHaveFile, !folder.isMoved else { return [] }
        }
        let journal = try JournalReader(at: self)
        return try await ReportedPayment.unfinished { try journal.list($0).payments }
    }
}
