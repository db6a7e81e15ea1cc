// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Members
import Quorum
import Session

/// `renclave ceremony forget`
struct CeremonyForgetCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "forget",
        abstract: "Forget a release that you approved, and that the other members dropped.",
        discussion: """
            After you have approved a release, you give no share to an enclave of the one before it. This command \
            undoes that. Your signature stays valid: enough members can still finish the approval.
            """
    )

    @Argument(help: "The quorum file.", completion: .file())
    var file: String

    @OptionGroup var place: StateOptions

    @Flag(help: "Forget without asking.")
    var yes = false

    func run(in session: CommandSession) async throws -> CommandStatus {
        try Confirmation.demandPossible(isGiven: yes, in: session)
        let quorum = try QuorumFile.read(file, in: session)
        let present = try quorum.presentManifest(in: session).checked
        var memory = try place.memory(after: quorum, in: session)
        guard let proposal = memory.proposal(for: present) else {
            throw CommandFailure.failed(
                "You have approved no manifest that still waits for approvals. Nothing was changed.",
                hint: "To go back to an older release, all members must agree on renclave unlock --rollback.")
        }
        session.output.remark("Warning: Other members may have finished manifest \(proposal). Ask them first.")
        try Confirmation.ask("Forget manifest \(proposal)?", isGiven: yes, in: session)
        try memory.forgetProposal(keeping: present, in: session)
        try session.output.lines(["Forgotten: manifest \(proposal). Manifest \(present.nonce) counts again."])
        return .done
    }
}
