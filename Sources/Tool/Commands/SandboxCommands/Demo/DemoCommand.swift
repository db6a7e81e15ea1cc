// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Session

/// `renclave demo`
struct DemoCommand: SandboxStartingCommand {
    static let configuration = CommandConfiguration(
        commandName: "demo", abstract: "Watch renclave make a payment, stop a thief and wait for your approval.",
        discussion: """
            Starts a sandbox, and shows each command that it runs there. The demo doesn't use your keys or settings, \
            pays only on a simulated chain, and removes everything at the end.

            In a terminal, you approve a payment in the console. To run without prompts: renclave demo </dev/null
            """)

    @Flag(help: "Show every command and its full output.")
    var verbose = false

    func run(in session: CommandSession) async throws -> CommandStatus {
        let screen = DemoScreen(in: session, isVerbose: verbose)
        let hasVisitor = session.input.isTerminal && session.output.isTerminal
        try screen.opening()
        try await Sandbox.running(in: session) { sandbox in
            let visitor = hasVisitor ? DemoVisitor(sandbox: sandbox, screen: screen) : nil
            try await DemoStory(sandbox: sandbox, screen: screen, visitor: visitor).tell()
        }
        try screen.paragraph("The demo has removed its sandbox. To make your own payments, run: renclave sandbox")
        return .done
    }
}
