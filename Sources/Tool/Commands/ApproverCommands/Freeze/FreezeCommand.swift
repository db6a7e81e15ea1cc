// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Contract
import GatewayAccess
import Members
import Quorum
import Session
import TextFormats

/// `renclave freeze`
struct FreezeCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "freeze", abstract: "Stop all signing and exports. Any one member can do this.",
        discussion: """
            Stops this instance and its peers until members run renclave unfreeze. Only enclaves that receive the \
            freeze stop, so check that the output lists all your instances. If a host is compromised, shut down the \
            machines.
            Your freeze is saved locally first, and is sent with your share to any enclave that you unlock.
            Servers store the freeze even while they are locked. The exit status is 1 until every machine has \
            confirmed it.
            If you are an approver with may_freeze, pass your key with --key FILE.
            """,
        examples: ["renclave freeze", "renclave freeze --key dora.secret --quorum treasury.quorum"])

    @OptionGroup var member: OwnKeyOptions
    @OptionGroup var own: QuorumOptions
    @OptionGroup var gateway: GatewayOptions

    @Flag(help: "Freeze without asking.")
    var yes = false

    func run(in session: CommandSession) async throws -> CommandStatus {
        guard let saved = try own.manifestForEmergency(in: session) else { throw QuorumOptions.missing }
        try Confirmation.demandPossible(isGiven: yes, in: session)
        let (key, isMember) = try await person(under: saved, in: session)
        try Confirmation.ask("Stop all signing?", isGiven: yes, in: session)
        guard isMember else { return try await freeze(asApprover: key, under: saved, in: session) }
        var freeze = try FleetFreeze(by: key, under: saved, in: session)
        let address = try gateway.address(in: session)
        // The order goes first, so that a slow or hostile gateway can't delay it with its uploads.
        var outcome = try await freeze.send(to: address)
        if let later = await manifest(after: saved, in: session) {
            let needsOtherKey =
                outcome.receipt.confirmed.isEmpty && !later.manifestSet.keys.contains(key.pair.publicKey)
            let current = needsOtherKey ? try member.find(for: later.manifestSet, in: session) : nil
            freeze = try freeze.renewed(by: current ?? key, under: later)
            outcome = try await freeze.send(to: address)
        }
        try report(outcome, refusal: freeze.refusal, to: session.output)
        if let failure = freeze.recordingFailure {
            throw CommandFailure.failed(
                "The freeze was sent, but can't be recorded. \(failure.sentence)",
                hint: "Restore that file or move it elsewhere. Then run renclave freeze again.")
        }
        guard !outcome.isComplete else { return .done }
        session.output.remark(
            "Your freeze is saved, and will stop any enclave that you unlock. Your next command sends it again. "
                + "Tell the other members now.")
        return .failed
    }

    /// Someone who approved their own admission before the others did has it in their file only as a proposal.
    private func person(
        under saved: CheckedManifest, in session: CommandSession
    ) async throws -> (key: OwnKey, isMember: Bool) {
        var members = saved.manifestSet
        if !member.mayBelong(to: members, in: session) {
            let proposed = own.savedFile(in: session)?.file.newest.checked.manifestSet
            if let proposed, member.mayBelong(to: proposed, in: session) {
                members = proposed
            } else if member.key == nil, member.alias == nil, let later = await manifest(after: saved, in: session) {
                members = later.manifestSet
            }
        }
        let key = try member.person(among: members, orIn: nil, in: session)
        return (key, members.index(ofAlias: key.alias) != nil)
    }

    /// Synchronizes; nil unless that leads to another manifest.
    private func manifest(after saved: CheckedManifest, in session: CommandSession) async -> CheckedManifest? {
        let present = await own.synchronize(deliveringFreezes: false, in: session)?.copy.file.head.checked
        return present?.hash == saved.hash ? nil : present
    }

    private func freeze(
        asApprover key: OwnKey, under saved: CheckedManifest, in session: CommandSession
    ) async throws -> CommandStatus {
        let address = try gateway.address(in: session)
        var outcome = try await ApproverFreeze(by: key, at: address, under: saved, in: session).send()
        if let later = await manifest(after: saved, in: session) {
            outcome = await outcome.judged(under: later, at: address, in: session)
        }
        try report(outcome, refusal: nil, to: session.output)
        session.output.remark("Tell the members now.")
        return outcome.isComplete ? .done : .failed
    }

    private func report(_ outcome: FreezeOutcome, refusal: CommandFailure?, to output: CommandOutput) throws {
        let receipt = outcome.receipt
        guard !outcome.isComplete else {
            try output.lines(["Payments are frozen."] + outcome.confirmations.map { "Confirmed by \($0)" })
            output.remark(
                """
                Only the enclaves listed above have confirmed the freeze. If you have others, run this command \
                with --url for each one, or shut down its machine.
                """
            )
            return output.remark("To resume, members run: renclave unfreeze")
        }
        try output.lines(receipt.confirmed.map { "Frozen: \($0)" } + receipt.behind.map { "NOT FROZEN: \($0)" })
        if let failure = refusal ?? outcome.proof.failure { output.remark("Warning: \(failure.sentence)") }
        if outcome.lacksManifest {
            output.remark(
                "Warning: The machines have a newer manifest than your quorum file, so there may be other "
                    + "machines that are still signing. Get the latest quorum file from a member, and run the "
                    + "command again.")
        }
        guard !outcome.missingMachines.isEmpty else { return }
        output.remark(
            "Warning: The freeze is not stored on \(outcome.missingMachines.joined(separator: ", ")). A "
                + "machine that is off, or has no stored state yet, can start up unfrozen. Run the command again "
                + "once the machine responds and has stored state, or keep it shut down.")
    }
}
