// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import GatewayAPI
import HTTPClient
package import Settings
import WebhookSigning

/// Where events go.
package struct WebhookSettings: Sendable {
    /// The parts of a URL.
    struct Target: Sendable {
        let origin: HTTPOrigin
        let path: String
        let topic: String?

        init?(_ url: String, format: WebhookFormat = .standard) {
            guard let start = url.firstRange(of: "://")?.upperBound, url.utf8.allSatisfy({ (0x21...0x7E).contains($0) })
            else { return nil }
            let end = url[start...].firstIndex { $0 == "/" || $0 == "?" } ?? url.endIndex
            let site = String(url[..<end])
            let usualPort = url.hasPrefix("https") ? 443 : 80
            guard let peer = PeerAddress(text: site) ?? PeerAddress(text: "\(site):\(usualPort)") else { return nil }
            origin = HTTPOrigin(host: peer.host, port: peer.port, isEncrypted: peer.isSecure)
            guard let destination = format.destination(of: url) else { return nil }
            path = destination.path
            topic = destination.topic
        }
    }

    /// It may be a secret, so no error and no log repeats it.
    private let url: String
    private let secretFile: String?
    /// For the links in notices.
    let console: ConsoleSettings
    let format: WebhookFormat

    /// nil without a URL.
    init?(from reader: SettingsReader) throws(SettingsError) {
        secretFile = try reader.optionalValue(Self.secret)
        console = try ConsoleSettings(from: reader)
        format = try reader.value(Self.format, default: .standard)
        guard let url = try reader.optionalValue(Self.url) else { return nil }
        self.url = url
    }

    var isSigned: Bool { secretFile != nil }

    func target() throws(FileProblem) -> Target {
        guard Target(url) != nil else { throw FileProblem(Self.url, "must be \(Self.url.allowed)") }
        guard let target = Target(url, format: format) else { throw FileProblem(Self.url, "must be \(format.urlRule)") }
        return target
    }

    /// nil if events are not signed. The file is read for each event.
    func secret() throws(FileProblem) -> WebhookSecret? {
        guard let secretFile else { return nil }
        guard let secret = WebhookSecret(file: try Self.secret.read(secretFile)) else {
            throw FileProblem(Self.secret, WebhookSecret.rule)
        }
        return secret
    }

    /// `WEBHOOK_URL`.
    package static let url = Setting<String>(
        name: "WEBHOOK_URL",
        summary: "The URL to post events to: approvals, budgets running low, and anything that members need to act on",
        allowed: WebhookFormat.standard.urlRule, parse: { $0 })
    /// `WEBHOOK_FORMAT`.
    package static let format = Setting<WebhookFormat>(
        name: "WEBHOOK_FORMAT",
        summary: "The format of webhook events: standard for programs, or a chat service's format",
        allowed: WebhookFormat.allCases.map(\.rawValue).joined(separator: ", "),
        defaultText: WebhookFormat.standard.rawValue, parse: { WebhookFormat(rawValue: $0) })
    /// `WEBHOOK_SECRET_FILE`.
    package static let secret = Setting<String>(
        name: "WEBHOOK_SECRET_FILE",
        summary: "The file with the secret for signing webhook events, following the Standard Webhooks specification",
        allowed: "a file path", parse: { $0 })
}
