// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CommandKit
import Contract
import GatewayAPI
import GatewayAccess
import Members
import Quorum
import QuotedText
import SandboxChain
import Session
import TextFormats

/// A whole company on this machine: the real trial enclave, gateway, signer and console, and a simulated chain.
struct Sandbox {
    /// What the user can choose. A port of nil means any free port.
    struct Choices {
        var signerPort: UInt16?
        var consolePort: UInt16?
        var signerOptions: [String] = []
    }

    let workspace: Workspace
    let gateway: GatewayClient
    /// Runs `renclave` in it.
    let tool: SandboxTool
    let walletAddress: String
    let signerURL: String
    let signerLog: LogFile
    let consoleURL: String

    /// Starts a sandbox, and removes it after `body`.
    static func running<Value>(
        _ choices: Choices = Choices(), in session: CommandSession, _ body: (Sandbox) async throws -> Value
    ) async throws -> Value {
        let plan = try SandboxPlan(choices, in: session)
        return try await Workspace.with(in: session) { workspace in
            try await SandboxNode.serving { node in
                // This client has none of the user's tokens and profiles.
                try await GatewayClient.withClients(of: [plan.gateway], timeLimit: session.timeLimit) { clients in
                    try await body(Sandbox(plan, workspace, gateway: clients[0], node: node, in: session))
                }
            }
        }
    }

    private init(
        _ plan: SandboxPlan, _ workspace: Workspace, gateway: GatewayClient, node: String, in user: CommandSession
    ) async throws {
        self.workspace = workspace
        self.gateway = gateway
        let folder = workspace.folder
        var tool = SandboxTool(path: plan.tool, workspace: workspace, settings: plan.settings(in: folder, node: node))
        try folder.save(tool.settings)
        let session = try user.inside(folder)

        try await Self.startInstance(plan, workspace, gateway)
        let console = try await tool.serve(["console", "--port", "\(plan.consolePort)"])
        let manifest = try await SandboxCeremony.hold(at: gateway, saving: folder.quorumFile, in: session)
        for member in SandboxCeremony.members.prefix(Int(SandboxCeremony.threshold)) {
            try await tool.run(["unlock", "--as", member])
        }
        try await Self.loadRules(under: manifest, with: tool, at: gateway, in: session)

        let lines = try await tool.run(["wallet", "address", SandboxRules.wallet, "--chain", "ethereum"])
        walletAddress = lines.first { $0.hasPrefix("0x") } ?? ""
        try await Faucet(node: node).send(SandboxRules.balance, "USDC", to: walletAddress)
        try await Faucet(node: node).send("100", "ETH", to: walletAddress)

        let signer = try await tool.serve(plan.signerArguments)
        signerLog = signer.log
        signerURL = try await tool.url(of: signer)
        consoleURL = try await tool.url(of: console)
        tool.settings["RENCLAVE_SIGNER"] = signerURL
        try folder.save(tool.settings)
        self.tool = tool
    }

    private static func startInstance(_ plan: SandboxPlan, _ workspace: Workspace, _ client: GatewayClient) async throws
    {
        let environment = plan.serverSettings(in: workspace.folder)
        try await workspace.serve("enclave", [plan.enclaveProgram], environment: environment)
        try await workspace.wait(for: "its enclave") { MemberFiles.exists(workspace.folder.socket) ? () : nil }
        try await workspace.serve("gateway", [plan.gatewayProgram], environment: environment)
        try await workspace.wait(for: "its gateway") {
            (try? await client.call(Service.Readiness.call))?.status == 200 ? () : nil
        }
    }

    private static func loadRules(
        under manifest: CheckedManifest, with tool: SandboxTool, at gateway: GatewayClient, in session: CommandSession
    ) async throws {
        let folder = tool.workspace.folder
        let caller = try CommandFailure.explaining {
            let key = try CallerKey(name: SandboxRules.caller)
            try key.save(to: folder.callerKey, in: session)
            return try key.entry()
        }
        let text = Array(try SandboxRules.text(for: manifest, caller: caller, in: session).utf8)
        try FileBatch.write(
            text.span, to: folder.file("rules.json"), mode: 0o600, force: false, remarkingOn: session.output)
        try await tool.run(["rules", "propose", "--as", SandboxCeremony.members[0], "--approve"])
        let proposal = try await gateway.waitingProposal()
        try await tool.run(["inbox", "approve", proposal, "--as", SandboxCeremony.members[1], "--yes"])
    }
}

/// Runs `renclave` with a sandbox's settings, and without any of the user's.
struct SandboxTool {
    let path: String
    let workspace: Workspace
    var settings: [String: String]

    /// Returns all lines that the command has written.
    @discardableResult
    func run(_ arguments: [String], expecting expected: CommandStatus = .done) async throws -> [String] {
        let (status, lines) = try await workspace.finish([path] + arguments, environment: settings)
        guard status == expected.rawValue else {
            throw workspace.failure(
                "The sandbox's \(arguments[0].quoted) command unexpectedly exited with status \(status).", after: lines)
        }
        return lines
    }

    func serve(_ arguments: [String]) async throws -> Workspace.Server {
        try await workspace.serve(arguments[0], [path] + arguments, environment: settings)
    }

    /// A server prints its URL once it accepts requests.
    func url(of server: Workspace.Server) async throws -> String {
        try await workspace.wait(for: "its \(server.name)") { server.log.newLines().first { $0.hasPrefix("http://") } }
    }
}

extension GatewayClient {
    /// The ID of the rules that were just proposed.
    func waitingProposal() async throws -> String {
        guard let proposal = try await proposals().first(where: { $0.state == .waiting }) else {
            throw CommandFailure.failed("The sandbox's gateway doesn't have the proposed rules.")
        }
        return Hex.encode(proposal.identifier)
    }
}
