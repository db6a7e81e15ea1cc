// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import FoundationEssentials
import Glibc
import NodeAccess
import QuotedText
import SandboxChain
import Session
import Signer
import TextFormats

/// `renclave sandbox`
struct SandboxStartCommand: SandboxStartingCommand {
    static let configuration = CommandConfiguration(
        commandName: "start", abstract: "Start a sandbox, and optionally run a command in it.",
        discussion: """
            Starts a trial enclave, a gateway, a signer and the console on loopback, with members, rules and a funded \
            wallet. Only the chain is simulated. The sandbox doesn't use your keys or settings, and removes everything \
            when it stops.

            With a command after --, it runs that command with RENCLAVE_SIGNER set, and exits with its status.
            """,
        examples: [
            "renclave sandbox start -- bash",
            "renclave sandbox start --webhook http://127.0.0.1:8080/webhook -- npm test",
        ])

    private static let standardSecretFile = "webhook.secret"

    @Option(help: ArgumentHelp("The signer's port. (default: a free one)", valueName: "number"))
    var port: UInt16?

    @Option(help: ArgumentHelp("The console's port. (default: a free one)", valueName: "number"))
    var consolePort: UInt16?

    @Option(help: ArgumentHelp("Post each event to this URL.", valueName: "url"))
    var webhook: String?

    @Option(help: ArgumentHelp("Ask your program at this URL before each payment.", valueName: "url"))
    var screeningUrl: String?

    @Option(
        help: ArgumentHelp(
            "The file with the secret that signs webhook events. It is created if missing. (default: "
                + "\(standardSecretFile) in the folder that \(SandboxFolder.variable) names)", valueName: "file"),
        completion: .file())
    var webhookSecretFile: String?

    /// Only for a better error than the parser's.
    @Option(help: .private) var node: [String] = []

    @Argument(parsing: .postTerminator, help: "The command to run, such as your tests.")
    var command: [String] = []

    func validate() throws {
        guard node.isEmpty else {
            throw ValidationError(
                "A sandbox uses only its own simulated node. For a test network, see docs/start/trial.md.")
        }
        guard port == nil || port == 0 || port != consolePort else {
            throw ValidationError("--port and --console-port must differ.")
        }
        if let webhook, NodeAddress(webhook) == nil { throw ValidationError("--webhook \(NodeAddress.rule).") }
        if let screeningUrl, NodeAddress(screeningUrl) == nil {
            throw ValidationError("--screening-url \(NodeAddress.rule).")
        }
        guard !signerOptions.isEmpty || webhookSecretFile == nil else {
            throw ValidationError("--webhook-secret-file requires --webhook or --screening-url.")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        let choices = Sandbox.Choices(signerPort: port, consolePort: consolePort, signerOptions: signerOptions)
        guard let name = command.first else {
            try await Sandbox.running(choices, in: session) { try await serve($0, in: session) }
            session.output.remark("The sandbox has stopped, and its files are removed.")
            return .done
        }
        let executables = try Executables(in: session)
        guard let program = name == "renclave" ? executables.tool : executables.path(of: name) else {
            throw CommandFailure.misuse(
                "The sandbox can't run \(name.quoted), because it isn't an executable file or a program in PATH.",
                hint: "Check the name. For a line of shell code, use: renclave sandbox -- sh -c 'CODE'")
        }
        // The status can be any number, and is known only once nothing is left to clean up.
        Glibc.exit(try await Sandbox.running(choices, in: session) { try await run(program, in: $0, session) })
    }

    /// The signer runs in the sandbox's folder, so it needs the absolute path of the user's file.
    private var ownSecretFile: String? {
        webhookSecretFile.map {
            $0.hasPrefix("/") ? $0 : Directory.path(of: $0, in: FileManager.default.currentDirectoryPath)
        }
    }

    private var signerOptions: [String] {
        let urls = [webhook.map { "--webhook=\($0)" }, screeningUrl.map { "--screening-url=\($0)" }].compactMap(\.self)
        return urls.isEmpty ? [] : urls + ["--webhook-secret-file", ownSecretFile ?? Self.standardSecretFile]
    }

    private func serve(_ sandbox: Sandbox, in session: CommandSession) async throws {
        try session.output.lines(page(of: sandbox, tool: session.tool(for: sandbox.workspace.folder)))
        do {
            while true {
                try await sandbox.workspace.pause(.milliseconds(200))
                showWarnings(of: sandbox, on: session.output)
            }
        } catch is CancellationError {
            // A signal is the usual way to stop.
        }
    }

    private func run(_ program: String, in sandbox: Sandbox, _ session: CommandSession) async throws -> CInt {
        let links = sandbox.workspace.folder.file("bin")
        try Directory.make(links)
        try FileManager.default.createSymbolicLink(atPath: "\(links)/renclave", withDestinationPath: sandbox.tool.path)
        // The command keeps the user's HOME. The tool takes its own from the sandbox's folder.
        var environment = ProcessInfo.processInfo.environment
        // These belong to a real signer.
        for name in ["RENCLAVE_SIGNER_TOKEN", "RENCLAVE_SIGNER_CA_FILE"] { environment[name] = nil }
        for (name, value) in sandbox.tool.settings where name.hasPrefix("RENCLAVE_") { environment[name] = value }
        environment["PATH"] = "\(links):\(environment["PATH"] ?? "/usr/bin:/bin")"
        session.remarkOnVariables(replacedBy: sandbox.tool.settings)
        session.output.suggest("The sandbox is running. Its console is at \(sandbox.consoleURL)")
        return try await sandbox.workspace.runInForeground([program] + command.dropFirst(), environment: environment) {
            showWarnings(of: sandbox, on: session.output)
        }
    }

    /// They tell a developer why a webhook isn't delivered.
    private func showWarnings(of sandbox: Sandbox, on output: CommandOutput) {
        for line in sandbox.signerLog.newLines() { output.remark("Sandbox signer: \(line)") }
    }

    private func page(of sandbox: Sandbox, tool: String) -> [String] {
        func usdc(_ amount: String) -> String { "\(amount) USDC".withThousands }
        var facts = LabelledLines()
        facts.add("Wallet", "\(sandbox.walletAddress), with \(usdc(SandboxRules.balance))")
        facts.add(
            "Limits", "\(usdc(SandboxRules.dailyLimit)) a day, and \(usdc(SandboxRules.ceiling)) more if approved")
        facts.add("Recipients", SandboxRecipient.allCases.map(\.rawValue).joined(separator: ", ") + ", or any address")
        facts.add("Signer", sandbox.signerURL)
        facts.add("Console", sandbox.consoleURL)
        if !signerOptions.isEmpty {
            facts.add("Webhook secret", ownSecretFile ?? sandbox.workspace.folder.file(Self.standardSecretFile))
        }
        return ["The SANDBOX is running. Its chain is simulated, and its money isn't real.", ""] + facts.lines + [
            "", "In another terminal, make a payment with either command:", "",
            #"  curl \#(sandbox.signerURL)payments --json '{"id":"T-1","to":"Succeeds","amount":"25 USDC"}'"#,
            "  \(tool) send 25 USDC --to Succeeds --id T-2 --yes",
            "", "If a payment waits for approval, play the members:", "", "  \(tool) sandbox approve PAYMENT_ID",
            "", "To make a customer's deposit:", "", "  \(tool) sandbox deposit 42 100 USDC",
            "", "For your own program, put the signer's URL in RENCLAVE_SIGNER.",
            "Other commands work with the same prefix. See docs/start/sandbox.md. Press Ctrl-C to stop.",
        ]
    }
}
