// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ArgumentParser
import CommandKit

extension CommandGroup {
    /// The commands for the members, who guard the quorum key and set the rules.
    package static var members: CommandGroup {
        CommandGroup(
            name: "Member",
            subcommands: [
                RulesCommand.self, BudgetCommand.self, JoinCommand.self, CeremonyCommand.self, ApproveCommand.self,
                UnlockCommand.self, DrillCommand.self, CheckBackupCommand.self, RecoverCommand.self, KeyCommand.self,
            ])
    }
}

/// `renclave rules …`
struct RulesCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "rules", abstract: "Decide who may pay whom, and how much.",
        examples: [
            "renclave rules get",
            "renclave rules add recipient Acme 0x52908400098527886E0F7030069857D2E4169EE7",
            "renclave rules budget 30000 USDC",
            #"renclave rules propose --note "for the May invoices""#,
        ],
        subcommands: [
            RulesNewCommand.self, RulesCheckCommand.self, RulesExposureCommand.self, RulesProposeCommand.self,
            RulesApproveCommand.self, RulesLoadCommand.self, RulesShowCommand.self, RulesGetCommand.self,
            RulesAddCommand.self, RulesRemoveCommand.self,
            RulesBudgetCommand.self, RulesRenewCommand.self, RulesForgetCommand.self,
        ])
}

/// `renclave budget …`
struct BudgetCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "budget", abstract: "Show what's left in each budget, and approve the grant to spend them.",
        subcommands: [BudgetShowCommand.self, BudgetGrantCommand.self])
}

/// `renclave ceremony …`
struct CeremonyCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "ceremony",
        abstract: "Create a quorum key, and change its release, members or machines.",
        discussion: """
            The quorum key protects all wallets, and each member holds a share of it. Creating one takes five \
            commands: join, ceremony start, approve, unlock, status.
            """,
        subcommands: [
            CeremonyStartCommand.self, CeremonyUpdateCommand.self, CeremonyMembersCommand.self,
            CeremonyMachinesCommand.self, CeremonyForgetCommand.self, CeremonyChooseCommand.self,
        ]
    )
}

/// `renclave key …`
struct KeyCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "key",
        abstract: "Create and inspect members' keys.",
        subcommands: [KeyGenerateCommand.self, KeyShowCommand.self, KeyPassphraseCommand.self, KeyRetireCommand.self]
    )
}
