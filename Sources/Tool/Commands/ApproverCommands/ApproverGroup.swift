// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ArgumentParser
import CommandKit

extension CommandGroup {
    /// The commands for people who approve payments.
    package static var approvers: CommandGroup {
        CommandGroup(
            name: "Approver",
            subcommands: [
                InboxCommand.self, ConsoleCommand.self, FreezeCommand.self, UnfreezeCommand.self,
                ApproveOperationCommand.self,
            ])
    }
}

/// `renclave inbox …`
struct InboxCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "inbox", abstract: "Review, approve and reject pending payments, exports and rules.",
        discussion: "renclave inbox lists pending items. Add --all to include those that have been decided.",
        examples: [
            "renclave inbox",
            "renclave inbox show 4b441203",
            "renclave inbox approve 4b441203",
            #"renclave inbox reject 4b441203 --reason "wrong address""#,
        ],
        subcommands: [
            InboxListCommand.self, InboxShowCommand.self, InboxApproveCommand.self, InboxRejectCommand.self,
            InboxInviteCommand.self,
        ],
        defaultSubcommand: InboxListCommand.self)
}
