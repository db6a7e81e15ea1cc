// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Where people open the console. It has no sign that could end a link in a chat, and no fragment with a secret.
package struct ConsoleAddress: Sendable {
    /// What ``init(_:)`` demands, for errors.
    package static let rule =
        "an https URL or http://localhost, at most 200 characters long, using only letters, digits and -._~:/%"

    /// The URL.
    package let text: String

    /// As a browser writes it in `Origin`.
    package var origin: String {
        let parts = text.lowercased().split(separator: "/")
        let usualPort = parts[0] == "https:" ? ":443" : ":80"
        return "\(parts[0])//\(parts[1].dropLast(parts[1].hasSuffix(usualPort) ? usualPort.count : 0))"
    }

    /// nil unless the text follows ``rule``.
    package init?(_ text: String) {
        let isPlain = text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-._~:/%".contains($0)) }
        guard isPlain, text.count <= 200, let start = text.firstRange(of: "://")?.upperBound else { return nil }
        let (scheme, host) = (text[..<start], text[start...].prefix { $0 != ":" && $0 != "/" })
        // Passkeys work nowhere else.
        guard scheme == "https://" && !host.isEmpty || scheme == "http://" && host == "localhost" else { return nil }
        self.text = text[start...].contains("/") ? text : "\(text)/"
    }
}
