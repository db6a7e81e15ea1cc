// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Settings

/// The settings that protect the gateway, and that of its audit log.
package struct LockSettings: Sendable {
    let tokensFile: String?
    let tls: (certificate: String, key: String)?
    /// A further port, with a certificate that browsers trust.
    let browser: (port: UInt16, file: String)?
    let clientAuthorityFile: String?
    let peerTokenFile: String?
    let peerAuthorityFile: String?
    let peerIdentity: (certificate: String, key: String)?
    let callsPerMinute: Int?
    let auditFile: String?
    /// For each peer; 0 if no copies are kept.
    let copyQuotaBytes: Int

    init(from reader: SettingsReader) throws(SettingsError) {
        tokensFile = try reader.optionalValue(Self.tokens)
        clientAuthorityFile = try reader.optionalValue(Self.clientAuthority)
        let (certificate, key) = (try reader.optionalValue(Self.certificate), try reader.optionalValue(Self.key))
        // A missing file is reported when the others are read.
        tls = certificate ?? key ?? clientAuthorityFile == nil ? nil : (certificate ?? "", key ?? "")
        let (port, file) = (try reader.optionalValue(Self.browserPort), try reader.optionalValue(Self.browserFile))
        browser = port == nil && file == nil ? nil : (port ?? 3443, file ?? "")
        peerTokenFile = try reader.optionalValue(Self.peerToken)
        peerAuthorityFile = try reader.optionalValue(Self.peerAuthority)
        let peerCertificate = try reader.optionalValue(Self.peerCertificate)
        let peerKey = try reader.optionalValue(Self.peerKey)
        peerIdentity = peerCertificate == nil && peerKey == nil ? nil : (peerCertificate ?? "", peerKey ?? "")
        callsPerMinute = try reader.optionalValue(Self.rateLimit)
        auditFile = try reader.optionalValue(Self.audit)
        copyQuotaBytes = try reader.value(Self.copyQuota, default: 1024) << 20
    }

    private static func file(_ name: String, _ summary: String) -> Setting<String> {
        Setting(name: name, summary: summary, allowed: "a file path", parse: { $0 })
    }

    /// `API_TOKENS_FILE`.
    package static let tokens = file(
        "API_TOKENS_FILE",
        "The file that lists the access tokens allowed to call the gateway; add one with renclave token create")
    /// `TLS_CERT_FILE`.
    package static let certificate = file(
        "TLS_CERT_FILE", "The gateway's PEM certificate chain; if set, all ports use HTTPS")
    /// `TLS_KEY_FILE`.
    package static let key = file("TLS_KEY_FILE", "The PEM private key for TLS_CERT_FILE, without a passphrase")
    /// `TLS_CLIENT_CA_FILE`.
    package static let clientAuthority = file(
        "TLS_CLIENT_CA_FILE",
        "PEM CA certificates; if set, every client must present a certificate issued by one of them")
    /// `BROWSER_TLS_FILE`.
    package static let browserFile = file(
        "BROWSER_TLS_FILE", "A certificate chain and its key in one PEM file, for HTTPS on BROWSER_PORT")
    /// `BROWSER_PORT`.
    package static let browserPort = Setting<UInt16>(
        name: "BROWSER_PORT", summary: "An additional port, which serves the certificate in BROWSER_TLS_FILE",
        allowed: "a port from 1 to 65535", defaultText: "3443",
        parse: { SettingText.unsigned($0, in: 1...65_535).map { (port: Int) in UInt16(port) } })
    /// `PEER_TOKEN_FILE`.
    package static let peerToken = file(
        "PEER_TOKEN_FILE", "The file with the access token that this gateway sends to PEERS")
    /// `PEER_CA_FILE`.
    package static let peerAuthority = file(
        "PEER_CA_FILE", "PEM CA certificates for verifying PEERS that use https; defaults to the system's CAs")
    /// `PEER_CERT_FILE`.
    package static let peerCertificate = file(
        "PEER_CERT_FILE", "The PEM certificate chain that this gateway presents to PEERS; defaults to TLS_CERT_FILE")
    /// `PEER_KEY_FILE`.
    package static let peerKey = file(
        "PEER_KEY_FILE", "The PEM private key for PEER_CERT_FILE, without a passphrase")
    /// `AUDIT_FILE`.
    package static let audit = file(
        "AUDIT_FILE", "The file to append the enclave's audit log to; required for signing in production")
    /// `AUDIT_COPY_QUOTA_MB`.
    package static let copyQuota = Setting<Int>(
        name: "AUDIT_COPY_QUOTA_MB",
        summary: "The disk space, in MiB, for the copies of each peer's audit log; 0 disables copying",
        allowed: "a number from 0 to 10000000", defaultText: "1024",
        parse: { SettingText.unsigned($0, in: 0...10_000_000) })
    /// `RATE_LIMIT_PER_MINUTE`.
    package static let rateLimit = Setting<Int>(
        name: "RATE_LIMIT_PER_MINUTE",
        summary: """
            The maximum calls per minute for each token, or for each address if there is no token; unlimited by \
            default
            """,
        allowed: "a number from 1 to 100000000", parse: { SettingText.unsigned($0, in: 1...100_000_000) })
}

/// Why a file that a setting names cannot be used. It never repeats the file's content.
package struct FileProblem: Error, Equatable, CustomStringConvertible {
    package let description: String

    init(_ setting: Setting<String>, _ flaw: String) {
        description = "\(setting.name) \(flaw)"
    }

    init(sentence: String) {
        description = sentence
    }
}
