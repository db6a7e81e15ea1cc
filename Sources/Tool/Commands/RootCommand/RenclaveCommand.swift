// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ApproverCommands
package import ArgumentParser
import CommandKit
import ExpertCommands
import GatewayAccess
import MemberCommands
import OperatorCommands
import PaymentCommands
import Protocol
import SandboxCommands

/// The tool of payers, approvers, members and operators: `renclave <noun> <verb>`.
package struct RenclaveCommand: ShortHelpCommand {
    /// The name, the help page and the nouns.
    package static let configuration = CommandConfiguration(
        commandName: "renclave",
        abstract: "Make payments within limits that your team approves.",
        discussion: """
            Wallet keys stay in an enclave, which signs only what the rules permit: who may pay whom, and how much a \
            day. Larger payments can wait in the inbox until people approve them. Members are the people who guard the \
            keys and set the rules together. Any one of them can freeze all signing.

            Commands reach the enclave through a gateway. Its address comes from --url, RENCLAVE_URL or your profile, \
            and defaults to \(GatewayAddress.standard.text). For tokens and certificates, see renclave help profile.

            Exit status: 0 success; 1 refused, failed or still waiting for approval; 2 incorrect usage.
            """,
        examples: [
            "renclave send 2500 USDC --to Northwind --id INV-0007", "renclave budget show",
            "renclave inbox",
            "renclave inbox approve 4b441203", "renclave rules get", "renclave rules budget 30000 USDC",
            "renclave rules propose", "renclave freeze", "renclave sandbox",
        ],
        version: Version.product,
        groupedSubcommands: [.payers, .sandbox, .approvers, .members, .operators, .experts]
    )

    /// The help page with only the everyday commands.
    package static var shortHelp: String {
        EverydayCommands.helpMessage() + "\n  For setup, recovery and expert commands, run: renclave help all"
    }

    /// Creates the command without values, as the parser needs it.
    package init() {}
}

/// The tool as its main help page shows it. It never parses a command line.
private struct EverydayCommands: ParsableCommand {
    private static let names: Set<String?> = [
        "send", "payments", "balance", "deposits", "wallet", "signer", "sandbox", "demo", "inbox", "console", "freeze",
        "unfreeze", "rules", "budget", "join", "unlock", "status", "doctor", "audit", "server",
    ]

    static var configuration: CommandConfiguration {
        var configuration = RenclaveCommand.configuration
        configuration.groupedSubcommands = configuration.groupedSubcommands.compactMap { group in
            let everyday = group.subcommands.filter { names.contains($0.configuration.commandName) }
            return everyday.isEmpty ? nil : CommandGroup(name: group.name, subcommands: everyday)
        }
        return configuration
    }
}
