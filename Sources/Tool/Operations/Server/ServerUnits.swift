// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Attestation
import GatewayAccess
import Session

/// This machine's enclave and gateway, as services of systemd. In containers, only the gateway can be restarted.
struct ServerUnits {
    private static let enclave = "renclave-enclave.service"
    private static let gateway = "renclave-host.service"

    private let session: any ToolSession
    private let installation: ServerInstallation

    init(in session: any ToolSession) throws(CommandFailure) {
        installation = ServerInstallation(in: session)
        guard installation.isContainer || MemberFiles.isDirectory("/run/systemd/system") else {
            throw .failed(
                "systemd isn't running on this machine.",
                hint: """
                    If you use Docker Compose, run docker/server/renclave instead. In any other container, use \
                    --directory.
                    """)
        }
        self.session = session
    }

    var runsEnclave: Bool { isActive(Self.enclave) }

    /// Fails unless the enclave is known to hold no quorum key.
    func requireNoKey() async throws {
        guard runsEnclave else { return }
        let hint = "If the members or a peer can restore its key, or if it was only a trial, add --stop-enclave."
        guard let standing = try await standing(within: session.timeLimit) else {
            throw CommandFailure.failed(
                """
                An enclave is running on this machine, and its gateway didn't report whether it holds a key. \
                Nothing was changed.
                """,
                hint: hint)
        }
        guard standing.key == nil else {
            throw CommandFailure.failed(
                "The enclave on this machine holds a quorum key, which it would lose. Nothing was changed.", hint: hint)
        }
    }

    /// The units' order stops the gateway first, which hands the grant to a peer.
    func stop() throws(CommandFailure) {
        try run(SystemProgram("systemctl", "stop", Self.gateway, Self.enclave))
    }

    /// Lets both start with the machine.
    func enable() throws(CommandFailure) {
        try run(SystemProgram("systemctl", "enable", "--no-reload", Self.gateway, Self.enclave))
        try run(SystemProgram("systemctl", "daemon-reload"))
    }

    func start() async throws {
        try run(SystemProgram("systemctl", "start", Self.enclave, Self.gateway))
        try await requireResponse()
    }

    /// Applies the gateway's settings. The enclave keeps running.
    func restartGateway() async throws {
        guard runsEnclave else { return }
        if let containers = ServerContainers(in: session) {
            try await containers.restartGateway()
        } else {
            try run(SystemProgram("systemctl", "restart", Self.gateway))
        }
        try await requireResponse()
    }

    /// The enclave's unit starts this timer too, but may run since before the release that brought it.
    func followRenewals() throws(CommandFailure) {
        guard runsEnclave, !installation.isContainer else { return }
        try run(SystemProgram("systemctl", "start", "renclave-certificate.timer"))
    }

    private func requireResponse() async throws {
        let machine = try Machine.read(installation.machineFile, in: session)
        guard try await standing(within: .seconds(120))?.attestationRoot == machine.root else {
            throw CommandFailure.failed(
                "The change is saved, but this machine's enclave isn't responding through its gateway.",
                hint: installation.logsCommand)
        }
    }

    /// Asks until the enclave responds; nil if the time or one of the services ends first.
    private func standing(within patience: Duration) async throws -> EnclaveStanding? {
        let (address, local) = try localGateway()
        let deadline = ContinuousClock.now + patience
        while ContinuousClock.now < deadline, isActive(Self.gateway), runsEnclave {
            let standing = try? await GatewayClient.withClient(of: address, in: local) { client in
                try await EnclaveStanding.ask(client)
            }
            if let standing { return standing }
            try await Task.sleep(for: .milliseconds(500))
        }
        return nil
    }

    /// The units' gateway, and a session in which no variable or profile of the user names another.
    private func localGateway() throws(CommandFailure) -> (GatewayAddress, any ToolSession) {
        let local = session.withoutEnvironment
        if MemberFiles.exists(Invitation.installedFile) {
            return (try Invitation.read(Invitation.installedFile, in: session).address, local)
        }
        let ports = try UnitSettings(ServerFiles.administratorSettings, in: session)["HOST_PORT"]
        let address = ports.flatMap { GatewayAddress("http://127.0.0.1:" + $0.prefix(while: \.isNumber)) }
        return (address ?? .standard, local)
    }

    private func isActive(_ unit: String) -> Bool {
        installation.isContainer || (try? SystemProgram("systemctl", "is-active", unit).run()) != nil
    }

    private func run(_ program: SystemProgram) throws(CommandFailure) {
        do {
            try program.run()
        } catch {
            throw error.explained(hint: installation.logsCommand)
        }
    }
}
