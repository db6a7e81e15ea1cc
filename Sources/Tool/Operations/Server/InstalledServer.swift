// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import GatewayAPI
import GatewayAccess
import Glibc
import Members
import Primitives
package import Quorum
import QuotedText
package import Session
import TAPNetwork
package import TextFormats

/// This machine's server after `renclave server init`, and what root can change about it.
package struct InstalledServer {
    private let session: any ToolSession
    private let units: ServerUnits
    private let card: PeerCard

    package init(in session: any ToolSession) throws(CommandFailure) {
        try ServerFiles.lock(in: session)
        self.session = session
        units = try ServerUnits(in: session)
        card = try Self.card(in: session)
    }

    static func card(in session: any ToolSession) throws(CommandFailure) -> PeerCard {
        guard MemberFiles.exists(ServerFiles.peerCard) else {
            throw .failed("This machine is not set up as a server.", hint: "sudo renclave server init NAME")
        }
        return try PeerCard.read(ServerFiles.peerCard, in: session)
    }

    static func tokens(in session: any ToolSession) throws(CommandFailure) -> TokenList {
        if let containers = ServerContainers(in: session) { return TokenList(try containers.readTokens()) }
        return TokenList(try MemberFiles.readText(ServerFiles.tokens, "token file", in: session))
    }

    // MARK: Invitations

    /// Writes `NAME.invitation`, and returns its role.
    ///
    /// - Parameter role: nil for that of the token that is renewed, or else a member's.
    package func invite(_ name: String, as role: Role?, renewing: Bool) throws(CommandFailure) -> Role {
        var tokens = try self.tokens(toInvite: name, renewing: renewing)
        let usualRole = tokens.role(of: name) ?? .member
        let role = role ?? usualRole
        var change = try ServerChange(in: session)
        let text = try card.invitation(for: name, as: role, in: &tokens)
        try change.handOut(text, as: "\(name).invitation", isSecret: true, replacing: renewing)
        try change.write(tokens)
        try change.publish()
        return role
    }

    /// The name of the quorum whose file the gateway has, for a hint.
    package func quorumName() async -> String? {
        let local = session.withoutEnvironment
        guard let address = try? Profiles(in: local).invitedAddress(),
            let file = try? await Uploads(at: address, in: local).unconfirmedFiles.first
        else { return nil }
        return file.genesis.manifest.manifest.namespace.name.shellWord
    }

    /// Returns a new token for the console, and lets that page call the gateway.
    package func admit(_ name: String, from console: ConsoleAddress, renewing: Bool) async throws -> String {
        var tokens = try self.tokens(toInvite: name, renewing: renewing)
        let token = try tokens.create(name, .approver)
        var settings = try UnitSettings(ServerFiles.settings, in: session)
        let isNewConsole = settings["CONSOLE_URL"] != console.text
        settings["CONSOLE_URL"] = console.text
        var change = try ServerChange(in: session)
        try change.write(tokens)
        try change.write(settings)
        try change.publish()
        if isNewConsole { try await units.restartGateway() }
        return token
    }

    private func tokens(toInvite name: String, renewing: Bool) throws(CommandFailure) -> TokenList {
        let tokens = try Self.tokens(in: session)
        guard tokens.has(name) == renewing else {
            throw renewing
                ? Self.noToken(name)
                : .failed(
                    "\(name.quoted) already has a token. Nothing was changed.", hint: "To replace it, add --renew.")
        }
        return tokens
    }

    /// Ends the token of an invitation.
    package func revoke(_ name: String) throws(CommandFailure) {
        var tokens = try Self.tokens(in: session)
        guard tokens.has(name) else { throw Self.noToken(name) }
        tokens.revoke(name)
        var change = try ServerChange(in: session)
        try change.write(tokens)
        try change.publish()
    }

    private static func noToken(_ name: String) -> CommandFailure {
        .failed(
            "\(name.quoted) has no token. Nothing was changed.",
            hint: "The names that have tokens are listed in \(ServerFiles.tokens).")
    }

    // MARK: Peers

    /// Replaces the gateway's peers and their tokens, and returns their names.
    ///
    /// - Parameters:
    ///   - files: each `NAME.peer`. This machine's own is left out.
    ///   - manifest: names the only key that they may give; nil without files.
    package func setPeers(_ files: [String], under manifest: CheckedManifest?) async throws -> [String] {
        let peers = try files.map { try PeerCard.read($0, in: session) }.filter { $0.tokenHash != card.tokenHash }
        if let manifest { try require(peers, areListedIn: manifest) }
        var tokens = try Self.tokens(in: session)
        tokens.revokeAll(of: .peer)
        for peer in peers { tokens.add(peer.name, .peer, hash: peer.tokenHash) }
        var settings = try UnitSettings(ServerFiles.settings, in: session)
        settings["PEERS"] = peers.isEmpty ? nil : peers.map(\.address.gateway.text).joined(separator: ",")
        settings["PEER_CA_FILE"] = peers.isEmpty ? nil : ServerFiles.peerCertificates
        settings["PEER_TOKEN_FILE"] = peers.isEmpty ? nil : ServerFiles.peerToken
        settings["EXPECTED_QUORUM_KEY"] = manifest.map { Hex.encode($0.quorumKey.fingerprint) }
        let certificates = peers.map(\.certificate).joined(separator: "\n")
        var change = try ServerChange(in: session)
        try change.write(certificates, to: ServerFiles.peerCertificates, for: .everyone)
        try change.write(tokens)
        try change.write(settings)
        try change.publish()
        try await units.restartGateway()
        return peers.map(\.name)
    }

    private func require(_ peers: [PeerCard], areListedIn manifest: CheckedManifest) throws(CommandFailure) {
        let all = [card] + peers
        let counts = [Set(all.map(\.name)).count, Set(all.map(\.address.gateway.text)).count]
        guard counts == [all.count, all.count], Set(all.map(\.tokenHash)).count == all.count else {
            throw .failed(
                "Two machines have the same name, address or token. Nothing was changed.",
                hint: "Pass exactly one file for each machine.")
        }
        let listed = manifest.machines.map(\.name)
        guard let stranger = all.first(where: { !listed.contains($0.name) })?.name else { return }
        throw .failed(
            "The quorum file has no approved machine named \(stranger.quoted). Nothing was changed.",
            hint: """
                Use the quorum file that the members approved after this command: renclave ceremony machines FILE \
                --add \(stranger).machine
                """)
    }

    // MARK: The certificate for browsers

    /// Gives the gateway a copy of the operator's certificate. It restarts only if its port or host names change.
    ///
    /// - Parameter source: nil reads the files of the earlier call again.
    /// - Returns: where browsers call the gateway, and when the certificate expires.
    package func setBrowserCertificate(from source: CertificateSource?) async throws -> (url: String, end: Moment) {
        guard let source = try source ?? CertificateSource.stored(in: session) else {
            throw CommandFailure.misuse(
                "This gateway has no certificate for browsers yet.", hint: "Add --certificate and --certificate-key.")
        }
        let certificate = try BrowserCertificate(source, preferring: card.address.gateway.host, in: session)
        let before = try UnitSettings(ServerFiles.settings, in: session)
        var (change, settings) = (try ServerChange(in: session), before)
        try certificate.write(to: &change, &settings, at: card.address)
        let needsRestart = ["BROWSER_PORT", "HOST_ALLOWED_NAMES"].contains { settings[$0] != before[$0] }
        if needsRestart { try change.write(settings) }
        try change.publish()
        if needsRestart {
            try units.followRenewals()
            try await units.restartGateway()
        }
        return (certificate.url, certificate.end)
    }

    /// Closes the port for browsers, and erases the gateway's copy of the key.
    package func removeBrowserCertificate() async throws {
        var settings = try UnitSettings(ServerFiles.settings, in: session)
        settings["BROWSER_PORT"] = nil
        settings["BROWSER_TLS_FILE"] = nil
        settings["HOST_ALLOWED_NAMES"] = card.address.name
        var change = try ServerChange(in: session)
        try change.write(settings)
        try change.publish()
        // The paths are copied for the calls.
        for path in [ServerFiles.certificateSource, ServerFiles.browserCertificate] { unsafe unlink(path) }
        try await units.restartGateway()
    }

    // MARK: The webhook

    /// Sets where the gateway posts events; nil for nowhere. The secret that signs them is created once.
    ///
    /// - Parameter console: nil keeps the present address, which an invited approver needs too.
    /// - Returns: the console's address; nil if it is not set.
    package func setWebhook(_ url: String?, format: WebhookFormat, console: ConsoleAddress?) async throws -> String? {
        if let url, !Self.isWebhook(url) {
            throw CommandFailure.misuse(
                """
                The URL must begin with https:// or http://, and can't contain a user name, quotation mark or \
                backslash.
                """)
        }
        if let url, format.destination(of: url) == nil {
            throw CommandFailure.misuse("The URL must be \(format.urlRule).")
        }
        var change = try ServerChange(in: session)
        if url != nil, !MemberFiles.exists(ServerFiles.webhookSecret) {
            let secret = Base64.encode(try CommandFailure.explaining { try EntropySource().bytes(32) })
            try change.write("whsec_\(secret)\n", to: ServerFiles.webhookSecret, for: .gateway)
        }
        var settings = try UnitSettings(ServerFiles.settings, in: session)
        settings["WEBHOOK_URL"] = url
        settings["WEBHOOK_FORMAT"] = url == nil ? nil : format.rawValue
        if let console { settings["CONSOLE_URL"] = console.text }
        settings["WEBHOOK_SECRET_FILE"] = url == nil ? nil : ServerFiles.webhookSecret
        try change.write(settings)
        try change.publish()
        try await units.restartGateway()
        return settings["CONSOLE_URL"]
    }

    /// Whether systemd passes the URL on unchanged, and the gateway starts with it.
    private static func isWebhook(_ url: String) -> Bool {
        guard url.hasPrefix("https://") || url.hasPrefix("http://"),
            url.utf8.allSatisfy({ (0x21...0x7E).contains($0) && !"\"'\\".utf8.contains($0) }),
            let host = GatewayAddress(String(url.prefix { $0 != "?" }))?.host
        else { return false }
        return IPAddress(text: host) != nil || HostName(text: host) != nil
    }

    // MARK: The state

    /// Fails unless the enclave is known to hold no quorum key.
    package func requireNoKey() async throws {
        try await units.requireNoKey()
    }

    /// Erases the state, and starts the enclave again if it ran.
    ///
    /// - Returns: whether a state existed.
    package func forget() async throws -> Bool {
        let wasRunning = units.runsEnclave
        try units.stop()
        let existed = try ServerState.erase(in: ServerFiles.stateDirectory)
        if wasRunning { try await units.start() }
        if try UnitSettings(ServerFiles.settings, in: session)["EXPECTED_QUORUM_KEY"] != nil {
            session.reporter.remark(
                "Note: The gateway still expects the same key, and will request it from its peers. To stop "
                    + "that, run: sudo renclave server peers --none")
        }
        return existed
    }
}
