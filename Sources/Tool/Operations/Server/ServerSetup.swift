// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import GatewayAccess
import Glibc
package import Session

/// Turns the installed services into those of a server.
package struct ServerSetup {
    /// What happens to the machine's identity.
    package enum Identity: Equatable {
        case first
        case replaced
        case kept
    }

    /// The name of the administrator's token.
    package static let administrator = "root"
    /// Settings of a trial that would bind the server to the trial's key, or lock the members out.
    private static let trialSettings = [
        "EXPECTED_QUORUM_KEY", "PEERS", "TLS_CLIENT_CA_FILE", "DEV_ATTESTATION_ROOT_FILE",
    ]

    private let name: String
    private let identity: Identity
    private let session: any ToolSession
    package var usesTPM = true
    package var unlocksItself = false
    package var mayStopEnclave = false
    package var renewsCertificate = false
    /// nil for the present address, or else the host name.
    package var address: ServerAddress?
    package var invited: [(name: String, role: Role)] = []

    package init(name: String, identity: Identity, in session: any ToolSession) {
        self.name = name
        self.identity = identity
        self.session = session
    }

    /// Writes all files, and returns when the server's enclave responds. Until it stops the services, a failure changes
    /// nothing.
    package func run() async throws -> (machine: Machine, address: GatewayAddress) {
        try ServerFiles.lock()
        let units = try ServerUnits(in: session)
        let earlier = try earlierCard()
        if !mayStopEnclave { try await units.requireNoKey() }
        try ServerFiles.makeDirectory(ServerFiles.gatewayDirectory)
        var change = try ServerChange(in: session)
        let card = try writeCard(after: earlier, to: &change)
        try writeTokens(of: card, to: &change)
        try writeSettings(for: card.address, to: &change)
        // The identity is the last file, so a first setup that was interrupted can be repeated.
        let machine = try writeIdentity(to: &change)

        try units.stop()
        if identity != .kept { _ = try ServerState.erase(in: ServerFiles.stateDirectory) }
        try ServerFiles.linkDropIn()
        try change.publish()
        try units.enable()
        // The links of the units must outlast a power cut too.
        sync()
        if let earlier, earlier.certificate != card.certificate || earlier.address.gateway != card.address.gateway {
            session.reporter.remark(
                "Note: Address or certificate have changed. Peers need the new \(name).peer, and everyone else a new "
                    + "invitation: sudo renclave server invite NAME --renew")
        }
        try await units.start()
        return (machine, card.address.gateway)
    }

    private var isRepeated: Bool { identity != .first }

    /// The card of a server that is set up again; nil at the first time.
    private func earlierCard() throws(CommandFailure) -> PeerCard? {
        if isRepeated { return try InstalledServer.card(in: session) }
        guard !MemberFiles.exists(ServerFiles.identity) else {
            throw .failed(
                "This machine already has an identity. Nothing was changed.",
                hint: "To change only its options, add --keep-identity. With --replace-identity it loses its state, "
                    + "and becomes another machine, which the members must approve.")
        }
        let settings = try UnitSettings(ServerFiles.administratorSettings, in: session)
        let left = Self.trialSettings.filter { settings[$0] != nil }
        guard left.isEmpty else {
            throw .failed(
                "\(ServerFiles.administratorSettings) has settings of an earlier instance. Nothing was changed.",
                hint: "Remove \(left.joined(separator: ", ")) there.")
        }
        return nil
    }

    private func writeCard(
        after earlier: PeerCard?, to change: inout ServerChange
    ) throws(CommandFailure) -> PeerCard {
        let address = if let known = address ?? earlier?.address { known } else { try ServerAddress.ofThisMachine() }
        let certificate: String
        if let earlier, earlier.address.gateway.host == address.gateway.host, !renewsCertificate {
            certificate = earlier.certificate
        } else {
            let new = try address.newCertificate(for: name)
            try change.write(new.key, to: ServerFiles.certificateKey, for: .gateway)
            try change.write(new.certificate, to: ServerFiles.certificate, for: .everyone)
            certificate = new.certificate
        }
        let tokenHash = if let earlier { earlier.tokenHash } else { try writePeerToken(to: &change) }
        let card = PeerCard(name: name, address: address, certificate: certificate, tokenHash: tokenHash)
        try change.write(card.text, to: ServerFiles.peerCard, for: .everyone)
        try change.handOut(card.text, as: "\(name).peer", isSecret: false, replacing: isRepeated)
        return card
    }

    private func writePeerToken(to change: inout ServerChange) throws(CommandFailure) -> [UInt8] {
        let new = try TokenList.newToken()
        try change.write(new.token, to: ServerFiles.peerToken, for: .gateway)
        return new.hash
    }

    /// The tokens of a trial end, because they may have travelled without TLS.
    private func writeTokens(of card: PeerCard, to change: inout ServerChange) throws(CommandFailure) {
        var tokens = isRepeated ? try InstalledServer.tokens(in: session) : TokenList()
        let token = try tokens.create(Self.administrator, .operator)
        let own = try Invitation(
            name: Self.administrator, role: Role.operator.rawValue, address: card.address.local,
            certificate: card.certificate, token: token)
        try change.write(token, to: ServerFiles.operatorToken, for: .noOne)
        try change.write(own.text, to: Invitation.installedFile, for: .noOne)
        for (name, role) in invited {
            let text = try card.invitation(for: name, as: role, in: &tokens)
            try change.handOut(text, as: "\(name).invitation", isSecret: true, replacing: isRepeated)
        }
        try change.write(tokens.text, to: ServerFiles.tokens, for: .everyone)
    }

    private func writeSettings(for address: ServerAddress, to change: inout ServerChange) throws(CommandFailure) {
        var settings = try UnitSettings(ServerFiles.settings, in: session)
        settings["AUTO_UNLOCK"] = String(unlocksItself)
        settings["HOST_ADDRESS"] = address.listening
        settings["HOST_PORT"] = String(address.port)
        settings["HOST_ALLOWED_NAMES"] = address.name
        settings["TLS_CERT_FILE"] = ServerFiles.certificate
        settings["TLS_KEY_FILE"] = ServerFiles.certificateKey
        settings["API_TOKENS_FILE"] = ServerFiles.tokens
        settings["AUDIT_FILE"] = ServerFiles.auditLog
        settings["READY_STATE"] = "ReadyToSign"
        try change.write(settings.text, to: ServerFiles.settings, for: .noOne)
    }

    private func writeIdentity(to change: inout ServerChange) throws(CommandFailure) -> Machine {
        if identity == .kept { return try handOutKeptMachine(to: &change) }
        let new = try NewIdentity(name: name)
        try change.handOut(new.machineFile, as: "\(name).machine", isSecret: false, replacing: isRepeated)
        try change.write(new.machineFile, to: ServerFiles.machine, for: .everyone)
        try change.write(new.encrypted(usesTPM: usesTPM), to: ServerFiles.identity, for: .noOne)
        return new.machine
    }

    private func handOutKeptMachine(to change: inout ServerChange) throws(CommandFailure) -> Machine {
        let machine = try Machine.read(ServerFiles.machine, in: session)
        guard machine.name == name else {
            throw .failed("This machine's name is \(machine.name.quoted). Nothing was changed.", hint: "Use that name.")
        }
        let text = try MemberFiles.read(ServerFiles.machine, "file", in: session)
        try change.handOut(text, as: "\(name).machine", isSecret: false, replacing: true)
        return machine
    }
}
