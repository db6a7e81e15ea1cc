// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import NIOSSL
import Session
import TextFormats

/// What the tool shows to a gateway, and how it knows one. It comes from the environment, else from a profile.
package struct GatewayCredentials: Sendable {
    /// Where a package puts the token of its first installation.
    package static let installedFile = "/etc/renclave/token"

    private var token: String?
    private var installedToken: String?
    /// nil for the system's authorities, and no certificate of its own.
    private(set) var tls: TLSConfiguration?
    private var hasNamedAuthorities = false
    private var profiles: Profiles?
    private var session: (any ToolSession)?
    /// nil until a gateway has refused the token by itself.
    private(set) var tokenProof: String?

    init() {}

    init(in session: any ToolSession) throws(CommandFailure) {
        func file(_ variable: String) throws(CommandFailure) -> [UInt8]? {
            guard let path = session.environment(variable) else { return nil }
            return Array(try MemberFiles.readText(path, "file in \(variable)", isNamed: false, in: session).utf8)
        }
        if let text = try file("RENCLAVE_TOKEN_FILE") ?? session.environment("RENCLAVE_TOKEN").map({ Array($0.utf8) }) {
            token = SavedText.word(in: text)
            guard token != nil else {
                throw .misuse("RENCLAVE_TOKEN_FILE or RENCLAVE_TOKEN must contain exactly one token and nothing else.")
            }
        }
        // With compose, that file links into the gateway's volume, where the gateway could point it at any other.
        if session.environment("RENCLAVE_SERVER_COMPOSE") == nil || !MemberFiles.exists(Invitation.installedFile) {
            installedToken = (try? MemberFiles.read(Self.installedFile, "token", in: session)).flatMap(SavedText.word)
        }
        let (authorities, chain, key) = try (
            file("RENCLAVE_CA_FILE"), file("RENCLAVE_CERT_FILE"), file("RENCLAVE_KEY_FILE")
        )
        hasNamedAuthorities = authorities != nil
        profiles = Profiles(in: session)
        self.session = session
        guard authorities ?? chain ?? key != nil else { return }
        let misuse = CommandFailure.misuse(
            "RENCLAVE_CA_FILE and RENCLAVE_CERT_FILE must contain PEM certificates, and RENCLAVE_KEY_FILE must "
                + "contain the private key for RENCLAVE_CERT_FILE."
        )
        guard (chain == nil) == (key == nil), ![authorities, chain, key].contains([]) else { throw misuse }
        var tls = TLSConfiguration.makeClientConfiguration()
        do {
            if let authorities { tls.trustRoots = .certificates(try NIOSSLCertificate.fromPEMBytes(authorities)) }
            if let chain { tls.certificateChain = try NIOSSLCertificate.fromPEMBytes(chain).map { .certificate($0) } }
            if let key { tls.privateKey = .privateKey(try NIOSSLPrivateKey(bytes: key, format: .pem)) }
        } catch {
            throw misuse
        }
        self.tls = tls
    }

    /// The credentials for this address alone: its invitation fills in what the environment leaves open.
    func completed(for address: GatewayAddress) throws(CommandFailure) -> GatewayCredentials {
        let lacksAuthorities = address.isEncrypted && !hasNamedAuthorities
        guard token == nil || lacksAuthorities, let invitation = try profiles?.invitation(for: address) else {
            return self
        }
        var completed = self
        completed.token = token ?? invitation.token
        if lacksAuthorities, let authorities = invitation.authorities {
            completed.tls = tls ?? .makeClientConfiguration()
            completed.tls?.trustRoots = .certificates(authorities)
        }
        return completed
    }

    /// Signs the token with the command's caller key, if it has one. Otherwise the gateway's refusal stands.
    mutating func proveToken() {
        guard tokenProof == nil, let token, let session,
            let file = session.environment(CallerKey.variable) ?? profiles?.callerKey
        else { return }
        tokenProof = try? CallerKey(file: file, in: session).proof(of: token)
    }

    /// The installed token goes only to this machine.
    package func authorization(for address: GatewayAddress) -> String? {
        (token ?? (address.isLoopback ? installedToken : nil)).map { "Bearer \($0)" }
    }
}
