// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import GatewayAccess
import Glibc
import QuotedText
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
    private let containers: ServerContainers?
    package var usesTPM = true
    /// nil if the administrator hasn't said.
    package var unlocksItself: Bool?
    /// Whether the quorum key may be stored on a disk that no TPM protects.
    package var isInsecureTest = false
    package var mayStopEnclave = false
    package var renewsCertificate = false
    /// nil for the present address, or else the host name.
    package var address: ServerAddress?
    /// nil keeps the present certificate for browsers, if there is one.
    package var certificateSource: CertificateSource?
    package var invited: [(name: String, role: Role)] = []

    package init(name: String, identity: Identity, in session: any ToolSession) {
        self.name = name
        self.identity = identity
        self.session = session
        containers = ServerContainers(in: session)
    }

    /// What the administrator must know afterwards.
    package struct Outcome {
        package let machine: Machine
        package let gateway: GatewayAddress
        /// The gateway's URL for browsers; nil without a certificate for them.
        package let browserURL: String?
        /// Why the services don't run. The files are written all the same.
        package var failedStart: CommandFailure?
    }

    /// Writes all files, and returns when the server's enclave responds, or has failed to start. Until it stops the
    /// services, a failure changes nothing. An enclave in a container has created its own identity, and keeps running.
    package func run() async throws -> Outcome {
        try ServerFiles.lock(in: session)
        let units = try ServerUnits(in: session)
        let earlier = try earlierCard()
        try requireSafeUnlocking()
        if let containers {
            try await containers.requireEnclave(unlocksItself: unlocksItself == true, isSetUp: isRepeated)
        } else if !mayStopEnclave {
            try await units.requireNoKey()
        }
        try ServerFiles.makeDirectory(ServerFiles.gatewayDirectory)
        var change = try ServerChange(in: session)
        let card = try writeCard(after: earlier, to: &change)
        try writeTokens(of: card, to: &change)
        let browserURL = try writeSettings(for: card.address, to: &change)
        // These two are the last files, so a first setup that was interrupted can be repeated.
        if containers != nil { try change.write(card.text, to: ServerFiles.peerCard, for: .everyone) }
        let machine = try writeIdentity(to: &change)

        if containers == nil { try install(change, for: units) } else { try change.publish() }
        if let earlier, earlier.certificate != card.certificate || earlier.address.gateway != card.address.gateway {
            session.reporter.remark(
                "Note: The address or certificate has changed. Peers need the new \(name).peer, and everyone "
                    + "else needs a new invitation: sudo renclave server invite NAME --renew")
        }
        var outcome = Outcome(machine: machine, gateway: card.address.gateway, browserURL: browserURL, failedStart: nil)
        do {
            try await start(units)
        } catch let failure as CommandFailure {
            outcome.failedStart = failure
        }
        return outcome
    }

    private func start(_ units: ServerUnits) async throws {
        guard containers == nil else { return try await units.restartGateway() }
        try units.enable()
        // The links of the units must outlast a power cut too.
        sync()
        try await units.start()
    }

    private func install(_ change: ServerChange, for units: ServerUnits) throws(CommandFailure) {
        try units.stop()
        if identity != .kept { _ = try ServerState.erase(in: ServerFiles.stateDirectory) }
        try ServerFiles.linkDropIn()
        try change.publish()
    }

    private var isRepeated: Bool { identity != .first }

    /// The card of a server that is set up again; nil at the first time.
    private func earlierCard() throws(CommandFailure) -> PeerCard? {
        if containers != nil { try requireOptionsOfContainer() }
        if isRepeated { return try InstalledServer.card(in: session) }
        guard !MemberFiles.exists(ServerFiles.identity) else {
            throw .failed(
                "This machine already has an identity. Nothing was changed.",
                hint: "To change only its options, add --keep-identity. With --replace-identity, the machine loses "
                    + "its state and counts as a new machine, which the members must approve.")
        }
        let settings = try UnitSettings(ServerFiles.administratorSettings, in: session)
        let left = Self.trialSettings.filter { settings[$0] != nil }
        guard left.isEmpty else {
            throw .failed(
                "\(ServerFiles.administratorSettings) contains settings from a previous instance. Nothing was changed.",
                hint: "Remove \(left.joined(separator: ", ")) from that file.")
        }
        return nil
    }

    /// Refuses to begin storing the key without a TPM. A server that does so already may keep its setting.
    private func requireSafeUnlocking() throws(CommandFailure) {
        guard identity == .kept else {
            if unlocksItself == true, !usesTPM, !isInsecureTest { throw keyOnDisk }
            return
        }
        // A container has its setting from .env, and this command doesn't change it.
        guard containers == nil else { return }
        let isOn = try UnitSettings(ServerFiles.settings, in: session)["AUTO_UNLOCK"] == "true"
        if isOn, unlocksItself == nil {
            throw .misuse(
                "This server unlocks itself. Nothing was changed.",
                hint: "Add --auto-unlock to keep that, or --no-auto-unlock if the members have turned it off.")
        }
        guard unlocksItself == true, !isOn, !isInsecureTest else { return }
        guard try IdentityProtection(in: session) == .tpm else { throw keyOnDisk }
    }

    private var keyOnDisk: CommandFailure {
        let place = containers == nil ? "" : ", and AUTO_UNLOCK in .env"
        return .misuse(
            "With auto-unlock and no TPM, any snapshot or copy of the disk has the key, and can sign under rules that "
                + "the members have since replaced. Nothing was changed.",
            hint: "Leave out --auto-unlock\(place). If this server will never hold real money, add --insecure-test.")
    }

    private func requireOptionsOfContainer() throws(CommandFailure) {
        guard identity != .replaced else {
            throw .misuse(
                "The enclave's container creates its own identity. Nothing was changed.",
                hint: """
                    To get a new identity, delete the container's volume. See "A lost volume" in \
                    docs/operating/containers.md.
                    """)
        }
        guard identity == .first else { return }
        guard !MemberFiles.exists(ServerFiles.peerCard) else {
            throw .failed(
                "This server is already set up. Nothing was changed.",
                hint: "To change its options, add --keep-identity.")
        }
        guard !usesTPM else {
            throw .misuse(
                "Containers don't use a TPM. Nothing was changed.",
                hint:
                    "Add --no-tpm. Anyone with a copy of the enclave's volume will be able to impersonate this machine."
            )
        }
        guard address != nil else {
            throw .misuse(
                "This machine's host name can't be detected from inside a container. Nothing was changed.",
                hint: "Add --address with the host and port at which others reach the gateway.")
        }
    }

    private func writeCard(
        after earlier: PeerCard?, to change: inout ServerChange
    ) throws(CommandFailure) -> PeerCard {
        let address = if let known = address ?? earlier?.address { known } else { try ServerAddress.ofThisMachine() }
        let certificate: String
        if let earlier, earlier.address.gateway.host == address.gateway.host, !renewsCertificate {
            certificate = earlier.certificate
        } else {
            let new = try PinnedCertificate(for: name, at: address)
            try change.write(new.key, to: ServerFiles.certificateKey, for: .gateway)
            try change.write(new.certificate, to: ServerFiles.certificate, for: .everyone)
            certificate = new.certificate
        }
        let tokenHash = if let earlier { earlier.tokenHash } else { try writePeerToken(to: &change) }
        let card = PeerCard(name: name, address: address, certificate: certificate, tokenHash: tokenHash)
        if containers == nil { try change.write(card.text, to: ServerFiles.peerCard, for: .everyone) }
        try change.handOut(card.text, as: "\(name).peer", isSecret: false, replacing: isRepeated)
        return card
    }

    private func writePeerToken(to change: inout ServerChange) throws(CommandFailure) -> [UInt8] {
        let new = try TokenList.newToken()
        try change.write(new.token, to: ServerFiles.peerToken, for: .gateway)
        return new.hash
    }

    /// The tokens of a trial end, because they may have travelled without TLS. A container has never been a trial.
    private func writeTokens(of card: PeerCard, to change: inout ServerChange) throws(CommandFailure) {
        var tokens = isRepeated || containers != nil ? try InstalledServer.tokens(in: session) : TokenList()
        let token = try tokens.create(Self.administrator, .operator)
        let inContainer = containers.flatMap { GatewayAddress("https://127.0.0.1:\($0.port)") }
        let own = try Invitation(
            name: Self.administrator, role: Role.operator.rawValue, address: inContainer ?? card.address.local,
            certificate: card.certificate, token: token)
        if containers == nil { try change.write(token, to: ServerFiles.operatorToken, for: .noOne) }
        try change.write(own.text, to: Invitation.installedFile, for: .noOne)
        for (name, role) in invited {
            let text = try card.invitation(for: name, as: role, in: &tokens)
            try change.handOut(text, as: "\(name).invitation", isSecret: true, replacing: isRepeated)
        }
        try change.write(tokens)
    }

    /// - Returns: the gateway's URL for browsers, if it has one.
    private func writeSettings(
        for address: ServerAddress, to change: inout ServerChange
    ) throws(CommandFailure) -> String? {
        var settings = try UnitSettings(ServerFiles.settings, in: session)
        settings["HOST_PORT"] = String(containers?.port ?? address.port)
        settings["HOST_ALLOWED_NAMES"] = address.name
        settings["TLS_CERT_FILE"] = ServerFiles.certificate
        settings["TLS_KEY_FILE"] = ServerFiles.certificateKey
        settings["API_TOKENS_FILE"] = ServerFiles.tokens
        // The compose file has these.
        if containers == nil {
            settings["AUTO_UNLOCK"] = String(unlocksItself == true)
            settings["HOST_ADDRESS"] = address.listening
            settings["AUDIT_FILE"] = ServerFiles.auditLog
            settings["READY_STATE"] = "ReadyToSign"
        }
        var source = certificateSource
        if source == nil { source = try CertificateSource.stored(in: session) }
        var browserURL: String?
        if let source {
            let certificate = try BrowserCertificate(source, preferring: address.gateway.host, in: session)
            try certificate.write(to: &change, &settings, at: address)
            browserURL = certificate.url
        }
        try change.write(settings)
        return browserURL
    }

    private func writeIdentity(to change: inout ServerChange) throws(CommandFailure) -> Machine {
        if identity == .kept || containers != nil { return try handOutKeptMachine(to: &change) }
        let new = try NewIdentity(name: name)
        try change.handOut(new.machineFile, as: "\(name).machine", isSecret: false, replacing: isRepeated)
        try change.write(new.machineFile, to: ServerFiles.machine, for: .everyone)
        try change.write(new.encrypted(usesTPM: usesTPM), to: ServerFiles.identity, for: .noOne)
        return new.machine
    }

    private func handOutKeptMachine(to change: inout ServerChange) throws(CommandFailure) -> Machine {
        let path = ServerInstallation(in: session).machineFile
        let machine = try Machine.read(path, in: session)
        guard machine.name == name else {
            throw .failed(
                "This machine is already named \(machine.name.quoted). Nothing was changed.",
                hint: "Run the command again with that name.")
        }
        let text = try MemberFiles.read(path, "file", in: session)
        try change.handOut(text, as: "\(name).machine", isSecret: false, replacing: true)
        return machine
    }
}
