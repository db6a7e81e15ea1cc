// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CommandKit
import GatewayAccess
import Glibc
import SandboxChain
import Session

/// The programs, ports and settings of a sandbox. What is missing or busy shows here, before anything starts.
struct SandboxPlan {
    let tool: String
    let enclaveProgram: String
    let gatewayProgram: String
    let gateway: GatewayAddress
    let consolePort: UInt16
    let signerArguments: [String]
    private let gatewayPort: UInt16
    private let libraryPath: String?

    init(_ choices: Sandbox.Choices, in session: CommandSession) throws(CommandFailure) {
        // The kernel reports any unmapped user with this ID, so the enclave accepts no gateway that has it.
        guard geteuid() != 65534 else {
            throw .failed("The sandbox can't run with the user ID 65534.", hint: "Run it as another user.")
        }
        let executables = try Executables(in: session)
        func find(_ name: String) throws(CommandFailure) -> String {
            if let path = executables.companion(name) { return path }
            throw .failed(
                "The sandbox needs \(name), which isn't in the same directory as renclave or in PATH.",
                hint: "Install the renclave-server package. In a source checkout, run: make sandbox")
        }
        tool = executables.tool
        enclaveProgram = try find("renclave-enclave-dev")
        gatewayProgram = try find("renclave-host")
        libraryPath = session.environment("LD_LIBRARY_PATH")

        let signerPort = try LoopbackPort.reserve(choices.signerPort.map { ($0, "--port") })
        consolePort = try LoopbackPort.reserve(choices.consolePort.map { ($0, "--console-port") })
        gatewayPort = try LoopbackPort.reserve()
        guard let gateway = GatewayAddress("http://127.0.0.1:\(gatewayPort)") else {
            throw .failed("The sandbox can't find a free port on 127.0.0.1.")
        }
        self.gateway = gateway
        signerArguments =
            [
                "signer", SandboxRules.wallet, "--listen", "127.0.0.1:\(signerPort)", "--max-fee",
                SandboxRules.maximumFee,
            ]
            + SandboxRules.depositOptions + SandboxNetwork.signerOptions + choices.signerOptions
    }

    /// The whole environment of the tool.
    func settings(in folder: SandboxFolder, node: String) -> [String: String] {
        var settings = [
            SandboxFolder.variable: folder.path, "HOME": folder.path, GatewayAddress.variable: gateway.text,
            "RENCLAVE_QUORUM": folder.quorumFile, "RENCLAVE_CALLER": folder.callerKey, "RENCLAVE_NODE": node,
            // Without these two, the tool would use the invitation and the token of a server on this machine.
            "RENCLAVE_PROFILE": "", "RENCLAVE_TOKEN": "sandbox",
            // The user sees the signer's log.
            "LOG_LEVEL": "warning",
        ]
        settings["LD_LIBRARY_PATH"] = libraryPath
        return settings
    }

    /// The whole environment of the enclave and the gateway.
    func serverSettings(in folder: SandboxFolder) -> [String: String] {
        var settings = [
            "HOME": folder.path, "ENCLAVE_SOCKET": folder.socket, "HOST_PORT": "\(gatewayPort)",
            "AUDIT_FILE": folder.file("audit.jsonl"),
        ]
        // The gateway's network test must not leave this machine either.
        for target in ["GATEWAY", "TEST_ADDRESS", "TEST_HOSTNAME", "TEST_URL"] { settings["NETWORK_\(target)"] = "" }
        settings["LD_LIBRARY_PATH"] = libraryPath
        return settings
    }
}

extension SandboxFolder {
    var socket: String { file("enclave.sock") }
    var quorumFile: String { file("\(SandboxCeremony.name).quorum") }
    var callerKey: String { file("\(SandboxRules.caller).pem") }
}
