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
                hint: "Restore that file or move it elsewhere. Then run renclave freeze again.")
        }
        guard !outcome.isComplete else { return .done }
        session.output.remark(
            "Your freeze is saved, and will stop any enclave that you unlock. Tell the other members now.")
        return .failed
    }

    private func report(_ outcome: FreezeOutcome, refusal: CommandFailure?, to output: CommandOutput) throws {
        try output.lines(
            outcome.receipt.confirmed.map { "Frozen: \($0)" } + outcome.receipt.behind.map { "NOT FROZEN: \($0)" })
        guard !outcome.isComplete else {
            output.remark(
                """
                Only the enclaves listed above have confirmed the freeze. If you have others, run this command \
                with --url for each one, or shut down its machine.
                """
            )
            return output.remark("To resume, members run: renclave unfreeze")
        }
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
