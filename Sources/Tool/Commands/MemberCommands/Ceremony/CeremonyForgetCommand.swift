// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import GatewayAccess
import Members
import Quorum
import Session

/// `renclave ceremony forget`
struct CeremonyForgetCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "forget",
        abstract: "Forget a release that you approved but the other members dropped.",
        discussion: """
            Once you've approved a release, the tool refuses to give your share to an enclave running the previous \
            one. This command undoes that. Your signature stays valid, so enough members can still complete the \
            approval. If you don't specify a file, the command also withdraws any change that you approved from the \
            gateway.
            """
    )

    @OptionGroup var source: QuorumFileArgument

    @OptionGroup var place: StateOptions

    @Flag(help: "Forget without asking.")
    var yes = false

    @OptionGroup var gateway: GatewayOptions

    func run(in session: CommandSession) async throws -> CommandStatus {
        try Confirmation.demandPossible(isGiven: yes, in: session)
        var copy =
            source.file == nil ? try await source.ownCopy(through: gateway.address(in: session), in: session) : nil
        let quorum = try QuorumFile.read(source.path(in: session), in: session)
        let present = try quorum.presentManifest(in: session).checked
        var memory = try place.memory(after: quorum, in: session)
        let remembered = memory.proposal(for: present)
        let carried = copy != nil && quorum.nonceBeforeProposal != nil ? quorum.newest.checked.nonce : nil
        guard let proposal = remembered ?? carried else {
            throw CommandFailure.failed(
                "You haven't approved any manifest that is still waiting for approvals. Nothing was changed.",
                hint: "To go back to an older release, all members must agree to use renclave unlock --rollback.")
        }
        session.output.remark(
            "Warning: Other members may have finished approving manifest \(proposal). Check with them first.")
        try Confirmation.ask("Forget manifest \(proposal)?", isGiven: yes, in: session)
        if remembered != nil { try memory.forgetProposal(keeping: present, in: session) }
        try await copy?.withdrawProposals()
        try session.output.lines(["Forgot manifest \(proposal). Manifest \(present.nonce) applies again."])
        return .done
    }
}
