// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import TextFormats

/// A notice of the gateway or of a reconciliation, as a chat shows it. Its lines have no sign with a meaning
/// (``inert(_:)``). Each body also marks them as plain text or code, so that the chat finds nothing in them to link.
package struct ChatMessage {
    /// In bytes of UTF-8, which are never fewer than a chat's characters. Slack's section takes 3,000, Mattermost
    /// 4,000, Telegram and ntfy 4,096, and Teams 28 KB; the rest is for the link and the marks.
    private static let usualRoom = 3000
    /// Discord takes 2,000.
    private static let discordRoom = 1700
    private static let cutMark = " (CUT)"
    /// `SUPPRESS_EMBEDS`
    private static let discordFlags: Int64 = 4

    private let lines: [String]
    private let link: (label: String, url: String)?

    /// The body to post; nil for `standard`, which each sender has its own of.
    ///
    /// - Parameter lines: each must be inert.
    package static func body(
        of lines: [String], at time: Moment, link: (label: String, url: String)? = nil, as format: WebhookFormat,
        topic: String?
    ) -> JSONValue? {
        // A chat shows when a message arrived, which can be days later.
        let all = lines.map(Self.withoutAddresses) + ["Time: \(time.text)"]
        let message = ChatMessage(lines: fit(all, in: format == .discord ? discordRoom : usualRoom), link: link)
        return switch format {
        case .standard: nil
        case .slack: message.slack
        case .discord: message.discord
        case .teams: message.teams
        case .mattermost: message.mattermost
        case .telegram: message.telegram
        case .ntfy: message.ntfy(topic: topic)
        }
    }

    private var text: String { lines.joined(separator: "\n") }

    // MARK: The text

    /// A line that chat programs show as it is. They make links, mentions, emoji and formatting of certain signs, and
    /// differ in how those can be escaped. So each such sign becomes one without a meaning.
    package static func inert(_ line: String) -> String {
        let scalars = Array(line.unicodeScalars.prefix(300))
        func isDigit(_ place: Int) -> Bool { scalars.indices.contains(place) && ("0"..."9").contains(scalars[place]) }
        var text = String.UnicodeScalarView()
        for (place, scalar) in scalars.enumerated() {
            let endsWord = place + 1 == scalars.count || scalars[place + 1] == " "
            let isInert =
                switch scalar {
                case ".", ":": endsWord || isDigit(place - 1) && isDigit(place + 1)
                default:
                    scalar.properties.isAlphabetic || isDigit(place) || " ,;-+=%?'\"()".unicodeScalars.contains(scalar)
                }
            // Unicode counts some blank characters as letters.
            let isSeen = scalar.isVisible && !scalar.properties.isDefaultIgnorableCodePoint
            text.append(isInert && isSeen ? scalar : "·")
        }
        return String(text) + (scalars.count < line.unicodeScalars.count ? " (CUT)" : "")
    }

    /// An inert line keeps points between digits, for amounts. Phones make a link of a word with three, an IP address.
    private static func withoutAddresses(_ line: String) -> String {
        line.unicodeScalars.split(separator: " ", omittingEmptySubsequences: false).map { word in
            let isAddress = word.count { $0 == "." } >= 3
            return word.map { isAddress && $0 == "." ? "·" : String($0) }.joined()
        }
        .joined(separator: " ")
    }

    /// Shortens the longest lines and drops none, so that a caller's long note cannot push out a warning.
    private static func fit(_ lines: [String], in room: Int) -> [String] {
        var (fitted, width) = (lines, lines.map(\.utf8.count).max() ?? 0)
        while width > 0, fitted.joined(separator: "\n").utf8.count > room {
            width -= 8
            fitted = lines.map { cut($0, to: width) }
        }
        return fitted
    }

    /// Only between words, because a part of an amount or an address would mislead.
    private static func cut(_ line: String, to width: Int) -> String {
        guard line.utf8.count > width else { return line }
        let start = line.utf8.prefix(max(0, width - cutMark.utf8.count))
        let end = start.lastIndex(of: UInt8(ascii: " ")) ?? start.startIndex
        return String(decoding: start[..<end], as: UTF8.self) + cutMark
    }

    // MARK: The bodies

    private var slack: JSONValue {
        func section(_ text: JSONValue) -> JSONValue { .fields(["type": .string("section"), "text": text]) }
        var blocks = [section(.fields(["type": .string("plain_text"), "text": .string(text), "emoji": .bool(false)]))]
        if let link {
            blocks.append(
                section(.fields(["type": .string("mrkdwn"), "text": .string("<\(link.url)|\(link.label)>")])))
        }
        // Beside blocks, `text` is what a phone's notification shows.
        return .fields([
            "text": .string(text), "mrkdwn": .bool(false), "blocks": .array(blocks), "unfurl_links": .bool(false),
        ])
    }

    private var discord: JSONValue {
        let end = link.map { "\n\($0.label): <\($0.url)>" } ?? ""
        return .fields([
            "content": .string("```\n\(text)\n```\(end)"), "allowed_mentions": .fields(["parse": .array([])]),
            "flags": .number(Self.discordFlags),
        ])
    }

    /// A `TextRun` has no Markdown, unlike a `TextBlock`.
    private var teams: JSONValue {
        let blocks = lines.map { line -> JSONValue in
            let run = JSONValue.fields(["type": .string("TextRun"), "text": .string(line)])
            return .fields(["type": .string("RichTextBlock"), "spacing": .string("Small"), "inlines": .array([run])])
        }
        let action = link.map { link -> JSONValue in
            .fields(["type": .string("Action.OpenUrl"), "title": .string(link.label), "url": .string(link.url)])
        }
        let card = JSONValue.fields([
            "type": .string("AdaptiveCard"), "version": .string("1.2"), "body": .array(blocks),
            "actions": action.map { .array([$0]) },
        ])
        let attachment = JSONValue.fields([
            "contentType": .string("application/vnd.microsoft.card.adaptive"), "contentUrl": JSONValue.null,
            "content": card,
        ])
        return .fields(["type": .string("message"), "attachments": .array([attachment])])
    }

    /// Outside code, a first name or a keyword can mention a person, even without `@`.
    private var mattermost: JSONValue {
        let end = link.map { "\n[\($0.label)](\($0.url))" } ?? ""
        return .fields(["text": .string(lines.map { "`\($0)`" }.joined(separator: "\n") + end)])
    }

    /// The URL's query names the chat. Without `parse_mode`, Telegram reads no markup.
    private var telegram: JSONValue {
        let end = link.map { "\n\($0.label): \($0.url)" } ?? ""
        let code = JSONValue.fields([
            "type": .string("pre"), "offset": .number(Int64(0)), "length": .number(Int64(text.utf16.count)),
        ])
        return .fields([
            "text": .string(text + end), "entities": .array([code]),
            "link_preview_options": .fields(["is_disabled": .bool(true)]),
        ])
    }

    private func ntfy(topic: String?) -> JSONValue {
        .fields([
            "topic": topic.map(JSONValue.string), "title": .string("renclave"), "message": .string(text),
            "click": link.map { .string($0.url) },
        ])
    }
}
