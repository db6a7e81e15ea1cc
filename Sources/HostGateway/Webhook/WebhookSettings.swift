// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import HTTPClient
package import Settings
import TextFormats

/// Where events go.
package struct WebhookSettings: Sendable {
    /// The parts of a URL.
    struct Target: Sendable {
        let origin: HTTPOrigin
        let path: String

        init?(_ url: String) {
            guard let start = url.firstRange(of: "://")?.upperBound, url.utf8.allSatisfy({ (0x21...0x7E).contains($0) })
            else { return nil }
            let end = url[start...].firstIndex { $0 == "/" || $0 == "?" } ?? url.endIndex
            let (site, rest) = (String(url[..<end]), url[end...].prefix { $0 != "#" })
            let usualPort = url.hasPrefix("https") ? 443 : 80
            guard let peer = PeerAddress(text: site) ?? PeerAddress(text: "\(site):\(usualPort)") else { return nil }
            origin = HTTPOrigin(host: peer.host, port: peer.port, isEncrypted: peer.isSecure)
            path = rest.hasPrefix("/") ? String(rest) : "/\(rest)"
        }
    }

    /// It may be a secret, so no error and no log repeats it.
    private let url: String
    private let secretFile: String?

    /// nil without a URL.
    init?(from reader: SettingsReader) throws(SettingsError) {
        secretFile = try reader.optionalValue(Self.secret)
        guard let url = try reader.optionalValue(Self.url) else { return nil }
        self.url = url
    }

    var isSigned: Bool { secretFile != nil }

    func target() throws(FileProblem) -> Target {
        guard let target = Target(url) else { throw FileProblem(Self.url, "must be \(Self.url.allowed)") }
        return target
    }

    /// The key of the signatures; nil if events are not signed. It is read for each event, so that it can change.
    func key() throws(FileProblem) -> [UInt8]? {
        guard let secretFile else { return nil }
        let word = SavedText.word(in: try Self.secret.read(secretFile)) ?? ""
        let digits = Array(word.trimmingPrefix("whsec_").utf8)
        guard let key = Base64.decode(digits.span), (24...64).contains(key.count) else {
            throw FileProblem(
                Self.secret, "must hold whsec_ and 24 to 64 bytes in base64, such as from: openssl rand -base64 32")
        }
        return key
    }

    /// `WEBHOOK_URL`.
    package static let url = Setting<String>(
        name: "WEBHOOK_URL",
        summary: "Where to post events: approvals, budgets that run out, and whatever needs members",
        allowed: "a URL with http or https, without a user name", parse: { $0 })
    /// `WEBHOOK_SECRET_FILE`.
    package static let secret = Setting<String>(
        name: "WEBHOOK_SECRET_FILE", summary: "The secret that signs those events, as Standard Webhooks describes",
        allowed: "the path of a file", parse: { $0 })
}
