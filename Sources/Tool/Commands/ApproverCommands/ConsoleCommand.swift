// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Console
import GatewayAccess
import Members
import Session

/// `renclave console`
struct ConsoleCommand: ToolCommand {
    private static let standardPort: UInt16 = 8560

    static let configuration = CommandConfiguration(
        commandName: "console", abstract: "Serve the page on which people approve with a passkey and watch the fleet.",
        discussion: """
            Open the URL that it prints in a browser on this machine. With --write, host the file where only people \
            you trust can change it: the server of the page can have anything approved.
            """,
        examples: ["renclave console", "renclave console --write index.html --url https://vault1.example.com:3000"])

    @Option(
        help: ArgumentHelp(
            "The port on localhost. A passkey counts only on the port where it was made. (default: \(standardPort))",
            valueName: "number"))
    var port: UInt16?

    @Option(
        help: ArgumentHelp("Write the page to a file for hosting, and serve nothing.", valueName: "file"),
        completion: .file())
    var write: String?

    @Flag(help: "Write even if the file exists, and keep the existing one under another name.")
    var force = false

    @OptionGroup var gateway: GatewayOptions

    func validate() throws {
        guard port != 0 else { throw ValidationError("--port must be from 1 to 65535.") }
        guard port == nil || write == nil else { throw ValidationError("Use either --port or --write.") }
        guard !force || write != nil else { throw ValidationError("--force needs --write.") }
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
        try await GatewayClient.withClients(of: [address], in: session) { clients in
            try await ConsoleServer.run(on: port ?? Self.standardPort, gateway: clients[0]) { url in
                try session.output.lines([url])
                session.output.remark("Open this URL in a browser. It calls \(address.text). Ctrl-C stops it.")
            }
        }
        return .done
    }

    private func writePage(to path: String, calling address: GatewayAddress, in session: CommandSession) throws {
        guard let page = ConsolePage(calling: address) else {
            throw CommandFailure.misuse(
                "A page cannot be limited to an IPv6 address, or to a name with an underscore.",
                hint: "Give the gateway's name in --url.")
        }
        try FileBatch.write(page.bytes.span, to: path, mode: 0o644, force: force, remarkingOn: session.output)
        session.output.remark("Wrote \(path.quoted). It calls \(address.text).")
        if !address.isEncrypted, !address.isLoopback {
            session.output.remark("Warning: Browsers do not let a hosted page call http. Use https in --url.")
        }
    }
}
