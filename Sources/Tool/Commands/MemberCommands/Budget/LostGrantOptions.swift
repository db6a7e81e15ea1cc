// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Contract
import GatewayAccess
import Members
import Quorum
import Rules
import Session
import TextFormats

/// The answers to the two questions before a lost grant is replaced, the same for `unlock` and `budget grant`.
struct LostGrantOptions: ParsableArguments {
    @Flag(
        help: ArgumentHelp(
            "Confirm that every enclave with this key is stopped now, except for the enclaves that the command "
                + "lists, and that every server that sent no proof has been wiped with renclave server forget, or "
                + "has been off or locked for more than an hour."))
    var machinesGone = false

    @OptionGroup var logs: SpentOptions
}

/// Asks a member about earlier grants, unless options have the answers.
struct GrantDialogue: GrantQuestions {
    /// nil for a command that replaces no lost grant.
    let lost: LostGrantOptions?
    var isFirstGrant = false
    let logs: SpentOptions
    let accepted: AttestationOptions
    let exchange: GrantExchange
    let session: CommandSession
    let situation: GrantSituation
    /// Of the rules that the grant is for, if the runs may not have them yet.
    var budgets: [Budget] = []

    /// Lets a member approve a grant or its renewal, with the questions that this takes.
    func approve(as member: OwnKey, rulesVersion: UInt64, until end: Int64) async throws -> GrantApprover.Outcome {
        try await GrantApprover(member, at: exchange).approve(
            rulesVersion: rulesVersion, until: end, in: situation, asking: self)
    }

    func areOthersGone(because doubt: GrantDoubt, beyond proof: GrantProof) -> Bool {
        guard let lost, lost.machinesGone || session.input.isTerminal else { return false }
        let output = session.output
        output.remark(
            """
            The budgets need a new grant, but \(doubt.words). Before you approve a new grant, make sure that no \
            enclave can still use an earlier one.
            """)
        for run in proof.runs {
            let finding =
                run.status.grant == nil
                ? "can keep running, because it has confirmed that it holds no grant"
                : "can keep running, and its expired grant will be replaced"
            output.remark("The enclave (\(run.words)) \(finding).")
        }
        let hasServers = !(proof.machines + proof.unprovenMachines).isEmpty
        if hasServers { remarkOnServers(proof) }
        // A key that has moved from servers to Nitro needs both.
        if exchange.manifest.machines.isEmpty {
            output.remark(
                "Every other enclave with this key must be stopped NOW, even if its gateway is down. This "
                    + "includes any other enclave that you have sent your share to, even if it still appears to be "
                    + "locked. An earlier restart isn't enough, because a grant can move between enclaves. Check "
                    + "that they are stopped in your cloud provider's console.")
        }
        if case .otherMembers = doubt {
            output.remark(
                """
                If the previous members started to approve a grant in the last seven days, also stop the enclave \
                that it was meant for.
                """)
        }
        output.remark(
            "Any enclave that you overlook can spend one extra budget in every window, until its grant expires.")
        let question = hasServers ? question(about: proof) : "Are all the other enclaves stopped now?"
        return (try? Confirmation.ask(question, isGiven: lost.machinesGone, in: session)) != nil
    }

    private func question(about proof: GrantProof) -> String {
        let gone = "been wiped with renclave server forget, or been off or locked for more than an hour?"
        switch (proof.machines.count, proof.unprovenMachines.count) {
        case (1, 0):
            return "Are you sure that no copy of \(proof.machines.names), such as a snapshot, ran in the last hour?"
        case (_, 1): return "Has \(proof.unprovenMachines.names), and any copy of a machine, \(gone)"
        default: return "Have they all \(gone)"
        }
    }

    private func remarkOnServers(_ proof: GrantProof) {
        let output = session.output
        if !proof.machines.isEmpty {
            output.remark("These machines have confirmed that they have no other grant: \(proof.machines.names).")
        }
        if !proof.unprovenMachines.isEmpty {
            output.remark(
                "NO PROOF from: \(proof.unprovenMachines.names). Each of these may still have a grant on disk.")
        }
        output.remark(
            "A server that stops or restarts can restore its grant for up to an hour. So every other machine "
                + "that has ever had this key, including removed machines and copies, must have been wiped (renclave "
                + "server forget), or have been off or locked for MORE THAN AN HOUR. Check this on the machine "
                + "itself, not through the gateway.")
        output.remark("If you started to unlock another enclave and it's still locked, restart it first.")
    }

    func loss(assuming assumed: GrantTerms.Loss, after last: LastGrant) async throws -> GrantTerms.Loss? {
        let windows = budgets.map(\.identity.window) + situation.windows
        let question = SpentQuestion(
            options: logs, windows: windows, lastGrant: last, exchange: exchange, session: session, accepted: accepted)
        return try await question.loss(assuming: assumed)
    }
}

extension GrantApprover.Outcome {
    /// Tells the member what they approve, or why they do not, and returns the approval.
    func remarked(on output: CommandOutput) -> SignedText? {
        switch self {
        case .notNeeded: return nil
        case .declined(let cause):
            output.remark("Note: You haven't approved a grant for the budgets: \(cause).")
            output.remark(
                """
                Without a grant, nothing can be signed under rules that have budgets. See: renclave budget grant \
                --help
                """)
            return nil
        case .approved(let approval, let terms):
            let end = Moment(milliseconds: terms.validUntil).text
            guard case .new(let loss, _, _) = terms.kind else {
                output.remark("You're renewing the grant for the budgets until \(end).")
                return approval
            }
            output.remark("You're approving a grant for the budgets until \(end). \(loss.sentence)")
            return approval
        }
    }

    /// The same for a proposal, which names the grant only if the member approves none.
    func remarkedBriefly(on output: CommandOutput) -> SignedText? {
        guard case .approved(let approval, let terms) = self else { return remarked(on: output) }
        let end = Moment(milliseconds: terms.validUntil).text
        if case .new(let loss, _, _) = terms.kind {
            output.remark("You're approving the limits until \(end). \(loss.sentence)")
        } else {
            output.remark("You're renewing the limits until \(end).")
        }
        return approval
    }
}
