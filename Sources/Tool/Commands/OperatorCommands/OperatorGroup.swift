// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ArgumentParser

extension CommandGroup {
    /// The commands for people who run servers.
    package static var operators: CommandGroup {
        CommandGroup(
            name: "Operator",
            subcommands: [
                StatusCommand.self, DoctorCommand.self, AuditCommand.self, ServerCommand.self, TokenCommand.self,
            ])
    }
}

/// `renclave audit …`
struct AuditCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "audit", abstract: "Check and read the audit log of what enclaves did.",
        subcommands: [
            AuditVerifyCommand.self, AuditShowCommand.self, AuditFollowCommand.self, AuditReconcileCommand.self,
        ])
}

/// `renclave token …`
struct TokenCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "token", abstract: "Create and list the tokens of a gateway.",
        subcommands: [TokenCreateCommand.self, TokenListCommand.self])
}
