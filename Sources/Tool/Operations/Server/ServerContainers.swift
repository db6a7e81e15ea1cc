// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAccess
import Glibc
import Session

/// The containers of `docker/server/docker-compose.yml`, as the tool sees them from its own. It cannot reach the
/// engine, so it exchanges files with their start scripts.
struct ServerContainers {
    /// `start-server.sh` writes it before the machine's file.
    private static let enclaveSettings = "/run/renclave/enclave.conf"
    /// `rotate-log.sh` restarts the gateway when it sees this file, and `apply-settings.sh` removes it.
    private static let restartRequest = "\(ServerFiles.gatewayDirectory)/restart-now"

    private let installation: ServerInstallation
    private let session: any ToolSession

    /// nil under systemd.
    init?(in session: any ToolSession) {
        installation = ServerInstallation(in: session)
        self.session = session
        guard installation.isContainer else { return nil }
    }

    /// The gateway's port inside its container. Compose publishes it under the port of `--address`.
    var port: UInt16 { session.environment("HOST_PORT").flatMap { UInt16($0.prefix(while: \.isNumber)) } ?? 3000 }

    /// The owner of the gateway's volume.
    func gatewayUser() throws(CommandFailure) -> UInt32 {
        var status = stat()
        // The path is copied for the call, and the pointer is valid during it.
        guard unsafe stat(ServerFiles.gatewayDirectory, &status) == 0 else {
            throw .system("\(ServerFiles.gatewayDirectory) cannot be read", errno)
        }
        return status.st_uid
    }

    /// The gateway can write its volume, so a link there must not make root copy another file.
    func readTokens() throws(CommandFailure) -> String {
        // The path is copied for the call.
        let number = unsafe open(ServerFiles.tokens, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)
        guard number >= 0 else { throw .system("\(ServerFiles.tokens) cannot be opened", errno) }
        defer { close(number) }
        let bytes = try? FileDescriptor(number: number).read(limit: MemberFiles.limit)
        guard let text = bytes.flatMap(String.init(savedFile:)) else {
            throw .failed("\(ServerFiles.tokens) cannot be read as text, or is too large.", hint: "Repair the file.")
        }
        return text
    }

    /// Waits for the enclave's first start, and fails unless it has the chosen way of unlocking.
    ///
    /// - Parameter isSetUp: whether `server init` has succeeded here before.
    func requireEnclave(unlocksItself: Bool, isSetUp: Bool) async throws {
        try await wait(orFail: "The enclave's container hasn't started. Nothing was changed.") {
            MemberFiles.exists(installation.machineFile) && MemberFiles.exists(ServerFiles.tokens)
        }
        let isOn = try UnitSettings(Self.enclaveSettings, in: session)["AUTO_UNLOCK"] == "true"
        guard isOn != unlocksItself else { return }
        // A new server would be refused with --auto-unlock.
        let lead = isOn && !isSetUp ? "Set" : "\(isOn ? "Add" : "Omit") --auto-unlock, or set"
        let setting = unlocksItself ? "AUTO_UNLOCK=true and INSECURE_TEST=true (only for tests)" : "AUTO_UNLOCK=false"
        throw CommandFailure.failed(
            "The enclave's container is running with AUTO_UNLOCK=\(isOn). Nothing was changed.",
            hint: "\(lead) \(setting) in .env and run: \(installation.upgradeCommand)")
    }

    /// Returns when the old gateway has ended.
    func restartGateway() async throws {
        var change = try ServerChange(in: session)
        try change.write("", to: Self.restartRequest, for: .gateway)
        try change.publish()
        try await wait(orFail: "The change is saved, but the gateway has not restarted.") {
            !MemberFiles.exists(Self.restartRequest)
        }
    }

    private func wait(orFail sentence: String, until isDone: () -> Bool) async throws {
        let deadline = ContinuousClock.now + .seconds(120)
        while !isDone() {
            guard ContinuousClock.now < deadline else {
                throw CommandFailure.failed(sentence, hint: installation.logsCommand)
            }
            try await Task.sleep(for: .milliseconds(200))
        }
    }
}
