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
        commandName: "freeze", abstract: "Stop all signing and all exports, as one member alone.",
        discussion: """
            It stops this instance and its peers until members run renclave unfreeze. It stops only enclaves that \
            receive it: compare the list with your instances. Against a hostile host, stop the machines.
            Your freeze is saved first, and goes with your share to any enclave that you unlock.
            Servers store it even while they are locked. The exit status is 1 until each machine has signed.
            An approver with may_freeze names their key with --key FILE.
            """,
        examples: ["renclave freeze", "renclave freeze --key dora.secret --quorum treasury.quorum"])

    @OptionGroup var member: OwnKeyOptions
    @OptionGroup var own: QuorumOptions
    @OptionGroup var gateway: GatewayOptions

    @Flag(help: "Freeze without asking.")
    var yes = false

    func run(in session: CommandSession) async throws -> CommandStatus {
        guard let manifest = try own.manifestForEmergency(in: session) else { throw QuorumOptions.missing }
        try Confirmation.demandPossible(isGiven: yes, in: session)
        let key = try member.person(among: manifest.manifestSet, orIn: nil, in: session)
        try Confirmation.ask("Stop all signing?", isGiven: yes, in: session)
        guard manifest.manifestSet.index(ofAlias: key.alias) != nil else {
            let freeze = ApproverFreeze(by: key, at: try gateway.address(in: session), under: manifest, in: session)
            let outcome = try await freeze.send()
            try report(outcome, refusal: nil, to: session.output)
            session.output.remark("Tell the members now.")
            return outcome.isComplete ? .done : .failed
        }
        var freeze = try FleetFreeze(by: key, under: manifest, in: session)
        let outcome = try await freeze.send(to: gateway.address(in: session))
        try report(outcome, refusal: freeze.refusal, to: session.output)
        if let failure = freeze.recordingFailure {
            throw CommandFailure.failed(
                "The freeze was sent, but can't be recorded. \(failure.sentence)",
                hint: "Restore that file or move it away. Then run renclave freeze again.")
        }
        guard !outcome.isComplete else { return .done }
        session.output.remark(
            "Your freeze is saved, and stops any enclave that you unlock. Tell the other members now.")
        return .failed
    }

    private func report(_ outcome: FreezeOutcome, refusal: CommandFailure?, to output: CommandOutput) throws {
        try output.lines(
            outcome.receipt.confirmed.map { "Frozen: \($0)" } + outcome.receipt.behind.map { "NOT FROZEN: \($0)" })
        guard !outcome.isComplete else {
            output.remark(
                "Only these enclaves have signed for it. Run the command with --url for any other, or stop its machine."
            )
            return output.remark("To resume, members run: renclave unfreeze")
        }
        if let failure = refusal ?? outcome.proof.failure { output.remark("Warning: \(failure.sentence)") }
        if outcome.lacksManifest {
            output.remark(
                "Warning: The machines have a newer manifest than your quorum file, so others may exist and still "
                    + "sign. Get the newest quorum file from a member, and run the command again.")
        }
        guard !outcome.missingMachines.isEmpty else { return }
        output.remark(
            "Warning: The freeze is not stored on \(outcome.missingMachines.joined(separator: ", ")). "
                + "A machine that is off, or has no state yet, can start without it. Run the command again when it "
                + "responds and has a state, or keep it stopped.")
    }
}
