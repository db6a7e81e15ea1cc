// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Console
import GatewayAccess
import Members
import QuotedText
import Session

/// `renclave console`
struct ConsoleCommand: ToolCommand {
    private static let standardPort: UInt16 = 8560

    static let configuration = CommandConfiguration(
        commandName: "console", abstract: "Serve the web console for passkey approvals and fleet monitoring.",
        discussion: """
            Open the printed URL in a browser on this machine. If you use --write, host the file where only people you \
            trust can change it: anyone who serves the page can get anything approved.
            """,
        examples: ["renclave console", "renclave console --write index.html --url https://vault1.example.com:3000"])

    @Option(
        help: ArgumentHelp(
            "The port on localhost. A passkey works only on the port where it was created. (default: \(standardPort))",
            valueName: "number"))
    var port: UInt16?

    @Option(
        help: ArgumentHelp("Write the page to a file for hosting, instead of serving it.", valueName: "file"),
        completion: .file())
    var write: String?

    @Flag(help: "Write even if the file exists. The existing file is kept under another name.")
    var force = false

    @OptionGroup var gateway: GatewayOptions

    func validate() throws {
        guard port != 0 else { throw ValidationError("--port must be from 1 to 65535.") }
        guard port == nil || write == nil else { throw ValidationError("Use either --port or --write.") }
        guard !force || write != nil else { throw ValidationError("--force requires --write.") }
        guard write.map(MemberFiles.isStandardInput) != true else {
            throw ValidationError("--write needs a file name.")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        let address = try gateway.address(in: session)
        if let write {
            try writePage(to: write, calling: address, in: session)
            return .done
        }
        let isSandbox = SandboxFolder.named(in: session) != nil
        try await GatewayClient.withClients(of: [address], in: session) { clients in
            try await ConsoleServer.run(on: port ?? Self.standardPort, gateway: clients[0], isSandbox: isSandbox) {
                url in
                try session.output.lines([url])
                session.output.remark(
                    "Open this URL in a browser. The console connects to \(address.text). Press Ctrl-C to stop.")
            }
        }
        return .done
    }

    private func writePage(to path: String, calling address: GatewayAddress, in session: CommandSession) throws {
        guard let page = ConsolePage(calling: address) else {
            throw CommandFailure.misuse(
                """
                A hosted console can't be restricted to a gateway with an IPv6 address or an underscore in its \
                hostname.
                """,
                hint: "Pass a hostname without underscores in --url.")
        }
        try FileBatch.write(page.bytes.span, to: path, mode: 0o644, force: force, remarkingOn: session.output)
        session.output.remark("Wrote \(path.quoted). The page connects to \(address.text).")
        if !address.isEncrypted, !address.isLoopback {
            session.output.remark("Warning: Browsers don't let a hosted page connect over http. Use https in --url.")
        }
    }
}
