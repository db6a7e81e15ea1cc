// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import GatewayAccess
import Session

/// `renclave demo`
struct DemoCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "demo", abstract: "Watch renclave sign a payment, stop a thief and wait for your approval.",
        discussion: """
            Starts a development enclave and a gateway in a temporary directory, and shows each command that it runs. \
            The demo doesn't use your keys or settings, doesn't connect to any chain, and removes everything at the \
            end.

            In a terminal, you approve a payment in the console. To run without prompts: renclave demo </dev/null
            """)

    @Flag(help: "Show every command and its full output.")
    var verbose = false

    func run(in session: CommandSession) async throws -> CommandStatus {
        let programs = try DemoPrograms(in: session)
        let screen = DemoScreen(in: session, isVerbose: verbose)
        StopSignals.hold()
        defer { StopSignals.release() }
        let shell = try DemoShell(programs, showingOn: screen, in: session)
        do {
            try await tellStory(in: shell, on: screen, in: session)
        } catch {
            try shell.close()
            throw error
        }
        try shell.close()
        try screen.paragraph(
            "The demo has stopped its processes and removed its directory. Nothing was sent to a chain.")
        return .done
    }

    private func tellStory(in shell: DemoShell, on screen: DemoScreen, in session: CommandSession) async throws {
        for payment in DemoPayment.all { try payment.write(remarkingOn: session.output) }
        let port = try DemoShell.freePort()
        guard let address = GatewayAddress("http://127.0.0.1:\(port)") else {
            throw CommandFailure.failed("No port is available on 127.0.0.1.")
        }
        let hasVisitor = session.input.isTerminal && session.output.isTerminal
        // This client has none of the user's tokens and profiles.
        try await GatewayClient.withClients(of: [address], timeLimit: session.timeLimit) { clients in
            let gateway = DemoGateway(client: clients[0], address: address, port: port)
            let visitor = hasVisitor ? DemoVisitor(shell: shell, screen: screen) : nil
            try await DemoStory(shell: shell, screen: screen, gateway: gateway, visitor: visitor).tell()
        }
    }
}
