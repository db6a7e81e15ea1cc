// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TextFormats

/// Which body a webhook gets. The gateway and `renclave server webhook` both check a URL with it.
package enum WebhookFormat: String, CaseIterable, Sendable {
    case standard, slack, discord, teams, mattermost, telegram, ntfy

    /// What a URL means in a format. Either part may be a secret.
    package struct Destination: Sendable {
        /// The path and the query to post to.
        package let path: String
        /// Only for ntfy, which takes it in the body.
        package let topic: String?
    }

    /// The format of a hosted chat that doesn't show a plain `text`; nil for any other URL.
    package init?(ofURL url: String) {
        guard let start = url.firstRange(of: "://")?.upperBound else { return nil }
        let host = "." + url[start...].prefix { !"/:?".contains($0) }.lowercased()
        let domains: [(String, Self)] = [
            ("ntfy.sh", .ntfy), ("logic.azure.com", .teams), ("powerplatform.com", .teams),
            ("webhook.office.com", .teams),
        ]
        guard let known = domains.first(where: { host.hasSuffix(".\($0.0)") }) else { return nil }
        self = known.1
    }

    /// What ``destination(of:)`` demands of a URL, for errors.
    package var urlRule: String {
        switch self {
        case .telegram: "a URL that ends in /botTOKEN/sendMessage?chat_id=ID, for Telegram"
        case .ntfy: "a URL that ends in the name of a topic, for ntfy"
        case .standard, .slack, .discord, .teams, .mattermost: "an http or https URL without a user name"
        }
    }

    /// Reads what follows the host of a URL; nil if this format cannot use it.
    package func destination(of url: String) -> Destination? {
        guard let host = url.firstRange(of: "://")?.upperBound else { return nil }
        let rest = url[host...].drop { $0 != "/" && $0 != "?" }.prefix { $0 != "#" }
        let target = Self.escaped(rest.hasPrefix("/") ? String(rest) : "/\(rest)")
        let path = target.prefix { $0 != "?" }
        let query = target[path.endIndex...]
        let parameters = query.dropFirst().split(separator: "&")
        switch self {
        case .standard, .slack, .teams, .mattermost:
            return Destination(path: target, topic: nil)
        case .discord:
            // Without it, Discord also confirms a message that it does not save.
            let waiting = parameters.filter { !$0.hasPrefix("wait=") } + ["wait=true"]
            return Destination(path: "\(path)?\(waiting.joined(separator: "&"))", topic: nil)
        case .telegram:
            let namesChat = parameters.contains { $0.hasPrefix("chat_id=") && $0 != "chat_id=" }
            guard path.lowercased().hasSuffix("/sendmessage"), namesChat else { return nil }
            return Destination(path: target, topic: nil)
        case .ntfy:
            // ntfy reads JSON only at its root. At a topic's URL, it would show the JSON as the message.
            guard let slash = path.lastIndex(of: "/") else { return nil }
            let topic = String(path[slash...].dropFirst())
            guard topic.isPlainName, !topic.contains(".") else { return nil }
            return Destination(path: "\(path[...slash])\(query)", topic: topic)
        }
    }

    /// Percent-encodes the signs that browsers accept in a URL, but HTTP forbids (RFC 3986).
    private static func escaped(_ target: String) -> String {
        target.map { sign in
            guard "\"<>\\^`{|}".contains(sign), let code = sign.asciiValue else { return String(sign) }
            return "%" + String(code, radix: 16, uppercase: true)
        }
        .joined()
    }
}
