// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAccess
import NIOSSL
import Session
import TAPNetwork
import TextFormats

/// The operator's own certificate, as root has read and checked it. The gateway shows a copy on a port of its own, so
/// a renewal never touches the certificate that invitations and peers pin.
struct BrowserCertificate {
    let source: CertificateSource
    /// The chain and the key, in PEM.
    let text: [UInt8]
    /// The name or address under which browsers call the gateway.
    let host: String
    let end: Moment

    /// - Parameter preferred: the host, if the certificate covers it. Otherwise the certificate's first name is used.
    init(_ source: CertificateSource, preferring preferred: String, in session: any ToolSession) throws(CommandFailure)
    {
        let chainText = Array(try MemberFiles.readText(source.certificate, "certificate", in: session).utf8)
        let keyText = Array(try MemberFiles.readText(source.key, "certificate key", in: session).utf8)
        guard !chainText.isEmpty, let chain = try? NIOSSLCertificate.fromPEMBytes(chainText), let leaf = chain.first
        else {
            throw .failed(
                "\(source.certificate) doesn't contain a PEM certificate. Nothing was changed.",
                hint: "Specify the file that contains the full chain, such as certbot's fullchain.pem.")
        }
        text = [chainText, keyText].flatMap { $0 + [0x0A] }
        // The key must be in its own file, or a link in its place could hand the gateway any file of root's.
        try Self.requireKey(in: keyText, of: chain, from: source)
        end = try Self.end(of: leaf, in: source.certificate, at: session.clock())
        host = try Self.host(of: leaf, in: source.certificate, preferring: preferred)
        self.source = source
    }

    /// Loads the key as the gateway will.
    private static func requireKey(
        in text: [UInt8], of chain: [NIOSSLCertificate], from source: CertificateSource
    ) throws(CommandFailure) {
        guard !text.isEmpty, let key = try? NIOSSLPrivateKey(bytes: text, format: .pem) else {
            throw .failed(
                """
                \(source.key) doesn't contain a PEM private key, or the key requires a passphrase. Nothing was \
                changed.
                """,
                hint: "Specify an unencrypted key, such as certbot's privkey.pem.")
        }
        var configuration = TLSConfiguration.makeServerConfiguration(
            certificateChain: chain.map { .certificate($0) }, privateKey: .privateKey(key))
        configuration.trustRoots = .certificates([])
        guard (try? NIOSSLContext(configuration: configuration)) != nil else {
            throw .failed(
                """
                The key in \(source.key) doesn't match the first certificate in \(source.certificate). Nothing was \
                changed.
                """,
                hint:
                    "Use a certificate and key from the same renewal, with the server's certificate first in the chain."
            )
        }
    }

    private static func end(
        of leaf: NIOSSLCertificate, in path: String, at now: Moment
    ) throws(CommandFailure) -> Moment {
        let start = Moment(milliseconds: Int64(leaf.notValidBefore) * 1000)
        let end = Moment(milliseconds: Int64(leaf.notValidAfter) * 1000)
        guard now.milliseconds < end.milliseconds else {
            throw .failed(
                "The certificate in \(path) expired at \(end.text). Nothing was changed.",
                hint: "Renew the certificate, and run the command again.")
        }
        guard start.milliseconds <= now.milliseconds else {
            throw .failed(
                "The certificate in \(path) is not valid before \(start.text). Nothing was changed.",
                hint: "Check this machine's clock, or try again after that time.")
        }
        return end
    }

    private static func host(
        of leaf: NIOSSLCertificate, in path: String, preferring preferred: String
    ) throws(CommandFailure) -> String {
        let names = leaf._subjectAlternativeNames().compactMap { name -> String? in
            if name.nameType == .ipAddress { return IPAddress(bytes: Array(name.contents))?.description }
            return name.nameType == .dnsName ? String(decoding: name.contents, as: UTF8.self).lowercased() : nil
        }
        let wildcard = "*" + preferred.lowercased().drop { $0 != "." }
        if names.contains(preferred.lowercased()) || names.contains(wildcard) { return preferred }
        guard let first = names.first(where: { HostName(text: $0) != nil || IPAddress(text: $0) != nil }) else {
            throw .failed(
                """
                The certificate in \(path) doesn't cover \(preferred) or any other specific host. Nothing was \
                changed.
                """,
                hint: "Get a certificate that lists the gateway's host as a subject alternative name.")
        }
        return first
    }

    /// Where browsers call the gateway.
    var url: String { "https://\(IPAddress(text: host)?.bracketed ?? host):\(source.port)" }

    /// Stages the gateway's copy, and its settings.
    func write(
        to change: inout ServerChange, _ settings: inout UnitSettings, at address: ServerAddress
    )
        throws(CommandFailure)
    {
        guard source.port != address.port, String(source.port) != settings["HOST_PORT"] else {
            throw .misuse(
                "The gateway already uses port \(source.port) for invitations and peers. Nothing was changed.",
                hint: "Choose a different port with --browser-port.")
        }
        try change.write(text, to: ServerFiles.browserCertificate, for: .gateway)
        try change.write("\(source.certificate)\n\(source.key)\n", to: ServerFiles.certificateSource, for: .noOne)
        settings["BROWSER_TLS_FILE"] = ServerFiles.browserCertificate
        settings["BROWSER_PORT"] = String(source.port)
        let name = IPAddress(text: host) == nil && host != address.name ? host : nil
        let names = [address.name, name].compactMap(\.self)
        settings["HOST_ALLOWED_NAMES"] = names.isEmpty ? nil : names.joined(separator: ",")
    }
}
