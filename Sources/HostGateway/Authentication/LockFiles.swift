// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CTokenHash
import Contract
import GatewayAPI
import Glibc
import NIOSSL
import ProcessStart
import Settings
import TextFormats

extension Setting<String> {
    /// Reads the small file that this setting names.
    func read(_ path: String) throws(FileProblem) -> [UInt8] {
        guard !path.isEmpty else { throw FileProblem(self, "is not set, but the other TLS settings require it") }
        // The path is copied for the call, and the buffer has room for the count. A pipe must not block.
        let descriptor = unsafe open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
        defer { if descriptor >= 0 { close(descriptor) } }
        var (bytes, part) = ([UInt8](), [UInt8](repeating: 0, count: 4096))
        while bytes.count <= 1 << 20 {
            let count = descriptor < 0 ? -1 : unsafe Glibc.read(descriptor, &part, part.count)
            guard count >= 0 else { throw FileProblem(self, "\(path) cannot be read: \(SystemError(errno))") }
            guard count > 0 else { return Array(bytes.dropFirst(SavedText.markLength(bytes.span))) }
            bytes += part.prefix(count)
        }
        throw FileProblem(self, "\(path) is larger than 1 MiB")
    }

    /// The certificates in the bytes of this setting's file.
    func certificates(_ bytes: [UInt8]) throws(FileProblem) -> [NIOSSLCertificate] {
        guard !bytes.isEmpty, let all = try? NIOSSLCertificate.fromPEMBytes(bytes), !all.isEmpty else {
            throw FileProblem(self, "does not contain a PEM certificate")
        }
        return all
    }
}

/// The tokens that `API_TOKENS_FILE` lets in.
struct Tokens: Sendable {
    private let holders: [TokensFile.Holder]
    /// The first invalid line.
    let problem: FileProblem?

    init(_ bytes: [UInt8]) {
        let file = TokensFile(bytes)
        let roles = Role.allCases.map(\.rawValue).joined(separator: ", ")
        holders = file.holders
        problem = file.invalidLines.first.map { line in
            FileProblem(
                LockSettings.tokens,
                """
                line \(line) must contain a name, a role (\(roles)) and the SHA-256 of a token that no other line \
                uses
                """)
        }
    }

    var count: Int { holders.count }

    var invitees: [Invitee] { holders.map { Invitee(name: $0.name, role: $0.role) } }

    /// Compares with every hash, in constant time. All of them have 32 bytes.
    func holder(of token: Substring) -> TokensFile.Holder? {
        var (token, found): (Substring, Int?) = (token, nil)
        unsafe withUnsafeTemporaryAllocation(of: UInt8.self, capacity: 32) { hash in
            token.withUTF8 { unsafe renclave_token_hash($0.baseAddress, $0.count, hash.baseAddress) }
            for index in holders.indices where unsafe renclave_token_is_same(holders[index].hash, hash.baseAddress) == 1
            {
                found = index
            }
        }
        return found.map { holders[$0] }
    }
}

/// The bytes of a certificate chain and of its key, and the settings that name their files.
private struct IdentityFiles: Equatable, Sendable {
    let certificate: [UInt8]
    private let key: [UInt8]
    private let use: Use

    enum Use {
        case clients
        case browsers
        case peers
    }

    private static func settings(for use: Use) -> (certificate: Setting<String>, key: Setting<String>) {
        switch use {
        case .clients: (LockSettings.certificate, LockSettings.key)
        case .browsers: (LockSettings.browserFile, LockSettings.browserFile)
        case .peers: (LockSettings.peerCertificate, LockSettings.peerKey)
        }
    }

    init(_ paths: (certificate: String, key: String), for use: Use) throws(FileProblem) {
        let settings = Self.settings(for: use)
        certificate = try settings.certificate.read(paths.certificate)
        key = try settings.key.read(paths.key)
        self.use = use
    }

    func identity() throws(FileProblem) -> ([NIOSSLCertificateSource], NIOSSLPrivateKeySource) {
        let settings = Self.settings(for: use)
        guard !key.isEmpty, let key = try? NIOSSLPrivateKey(bytes: key, format: .pem) else {
            throw FileProblem(settings.key, "does not contain an unencrypted PEM private key")
        }
        return (try settings.certificate.certificates(certificate).map { .certificate($0) }, .privateKey(key))
    }

    /// Creates the context of a configuration with this identity, which shows whether key and certificate fit.
    func context(_ configuration: TLSConfiguration) throws(FileProblem) -> NIOSSLContext {
        guard let context = try? NIOSSLContext(configuration: configuration) else {
            let settings = Self.settings(for: use)
            throw FileProblem(settings.key, "does not match the first certificate in \(settings.certificate.name)")
        }
        return context
    }
}

/// The bytes of the gateway's files for TLS.
struct TLSFiles: Equatable, Sendable {
    private let own: IdentityFiles
    private let clientAuthorities: [UInt8]?

    /// nil without TLS.
    init?(_ settings: LockSettings) throws(FileProblem) {
        guard let paths = settings.tls else { return nil }
        own = try IdentityFiles(paths, for: .clients)
        clientAuthorities = try settings.clientAuthorityFile.map(LockSettings.clientAuthority.read)
    }

    /// nil without a port for browsers.
    init?(forBrowsers settings: LockSettings) throws(FileProblem) {
        guard let path = settings.browser?.file else { return nil }
        own = try IdentityFiles((path, path), for: .browsers)
        clientAuthorities = try settings.clientAuthorityFile.map(LockSettings.clientAuthority.read)
    }

    /// In milliseconds since 1970.
    var certificateEnd: Int64? {
        (try? LockSettings.certificate.certificates(own.certificate))?.first.map { Int64($0.notValidAfter) * 1000 }
    }

    func server() throws(FileProblem) -> NIOSSLContext {
        let (chain, key) = try own.identity()
        var configuration = TLSConfiguration.makeServerConfiguration(certificateChain: chain, privateKey: key)
        configuration.minimumTLSVersion = .tlsv12
        configuration.cipherSuites = "ECDHE+AESGCM:ECDHE+CHACHA20"
        configuration.trustRoots = .certificates(
            try clientAuthorities.map(LockSettings.clientAuthority.certificates) ?? [])
        if clientAuthorities != nil { configuration.certificateVerification = .noHostnameVerification }
        return try own.context(configuration)
    }
}

/// What this gateway shows to its peers, and how it knows them.
struct PeerCredentials: Sendable {
    private(set) var token: String?
    private(set) var tls = TLSConfiguration.makeClientConfiguration()
}

extension PeerCredentials {
    init(_ settings: LockSettings) throws(FileProblem) {
        self.init()
        if let path = settings.peerTokenFile {
            token = SavedText.word(in: try LockSettings.peerToken.read(path))
            guard token != nil else {
                throw FileProblem(LockSettings.peerToken, "must contain exactly one token and nothing else")
            }
        }
        tls.minimumTLSVersion = .tlsv12
        if let path = settings.peerAuthorityFile {
            tls.trustRoots = .certificates(
                try LockSettings.peerAuthority.certificates(LockSettings.peerAuthority.read(path)))
        }
        guard let paths = settings.peerIdentity ?? settings.tls else { return }
        let files = try IdentityFiles(paths, for: settings.peerIdentity == nil ? .clients : .peers)
        let (chain, key) = try files.identity()
        // A server's configuration, because that of a client would read all of the system's authorities.
        var trial = TLSConfiguration.makeServerConfiguration(certificateChain: chain, privateKey: key)
        trial.trustRoots = .certificates([])
        _ = try files.context(trial)
        (tls.certificateChain, tls.privateKey) = (chain, key)
    }
}
