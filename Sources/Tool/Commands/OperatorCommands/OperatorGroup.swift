// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ArgumentParser
import CommandKit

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

extension DoctorCommand: LongCommand {}
extension AuditVerifyCommand: LongCommand {}
extension AuditShowCommand: LongCommand {}
extension AuditReconcileCommand: LongCommand {}
extension AuditArchiveCommand: LongCommand {}

/// `renclave audit …`
struct AuditCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "audit", abstract: "Verify and read the enclaves' audit log.",
        subcommands: [
            AuditVerifyCommand.self, AuditShowCommand.self, AuditFollowCommand.self, AuditReconcileCommand.self,
            AuditArchiveCommand.self,
        ])
}

/// `renclave token …`
struct TokenCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "token", abstract: "Create and list a gateway's access tokens.",
        subcommands: [TokenCreateCommand.self, TokenListCommand.self])
}
