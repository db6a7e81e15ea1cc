// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import GatewayAccess
import Members
import Quorum
import Rules
import Session

/// `renclave rules forget`
struct RulesForgetCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "forget", abstract: "Forget a draft of the rules that you approved.",
        discussion: """
            Afterwards, you can approve a lower version, and any enclave that you unlock will accept one. An enclave \
            that you've already unlocked must be restarted. Your signature stays valid, so remove it from \
            FILE.approvals and from every copy of that file.
            """)

    @Argument(help: ArgumentHelp("The draft, or its version.", valueName: "file-or-version"), completion: .file())
    var draft: String

    @OptionGroup var own: QuorumOptions

    @Flag(help: "Forget without asking.")
    var yes = false

    func run(in session: CommandSession) async throws -> CommandStatus {
        let manifests = try await own.manifests(in: session)
        let (version, quorumKey) = try draft(under: manifests.last, in: session)
        let memory = RulesMemory(quorumKey: quorumKey, in: session)
        guard try memory.knows(version) else {
            throw CommandFailure.failed(
                """
                You haven't seen version \(version) of the rules. The highest version you've seen is \
                \(try memory.highest).
                """)
        }
        let known = try? memory.approved(version: version) // Forgetting is also the way to remove a damaged draft.
        if try memory.wasInForce(version) {
            session.output.remark(
                """
                Warning: Version \(version) has already been active, so it is not a draft. Check with the other \
                members first.
                """)
        } else if let known, manifests.contains(where: known.isComplete) {
            session.output.remark(
                "Warning: Enough members have approved version \(version), so it is not a draft. Check with them first."
            )
        } else {
            session.output.remark(
                "Warning: Other members may have finished approving version \(version). Check with them first.")
        }
        session.output.remark("If you forget it, any enclave that you unlock will accept the earlier rules again.")

        try Confirmation.demandPossible(isGiven: yes, in: session)
        try Confirmation.ask("Forget version \(version) of the rules?", isGiven: yes, in: session)
        try memory.forget(version)
        try session.output.lines(["Forgot version \(version). The highest version is now \(memory.highest)."])
        return .done
    }

    private func draft(
        under manifest: CheckedManifest?, in session: CommandSession
    ) throws(CommandFailure) -> (version: UInt64, quorumKey: [UInt8]) {
        guard let version = UInt64(draft) else {
            let rules = try RulesFile(draft, in: session).rules
            return (rules.version, rules.quorumKey)
        }
        guard let manifest else {
            throw .misuse("Specify your quorum file with --quorum, or pass the draft's file instead of its version.")
        }
        return (version, manifest.quorumKey.fingerprint)
    }
}
