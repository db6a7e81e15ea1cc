// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ArgumentParser
import CommandKit

extension CommandGroup {
    /// The commands that need no installation, node or money.
    package static var sandbox: CommandGroup {
        CommandGroup(name: "Sandbox", subcommands: [SandboxCommand.self, DemoCommand.self])
    }
}

/// `renclave sandbox …`
struct SandboxCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "sandbox", abstract: "Make test payments on a simulated chain, without a node or any money.",
        discussion: """
            The recipient chooses the outcome: Succeeds, Fails, Stuck, Reorg or NeedsApproval. For ports and \
            webhooks, see renclave help sandbox start.
            """,
        examples: [
            "renclave sandbox", "renclave sandbox -- npm test",
            "renclave sandbox -- renclave send 25 USDC --to Succeeds --id T-1 --yes", "renclave sandbox approve T-2",
            "renclave sandbox deposit 42 100 USDC",
        ],
        subcommands: [
            SandboxStartCommand.self, SandboxApproveCommand.self, SandboxRejectCommand.self,
            SandboxDepositCommand.self, SandboxFundCommand.self,
        ],
        defaultSubcommand: SandboxStartCommand.self)
}
