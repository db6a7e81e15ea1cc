// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import Client
import Contract
import Quorum
import Rules
import TextFormats

/// The answers to the two questions before a lost grant is replaced, the same for `unlock` and `budget grant`.
struct LostGrantOptions: ParsableArguments {
    @Flag(help: "Confirm that every enclave with this key is stopped now, except the runs that the command lists.")
    var machinesGone = false

    @OptionGroup var logs: SpentOptions
}

/// Asks a member about earlier grants, unless options have the answers.
struct GrantDialogue: GrantQuestions {
    /// nil for a command that replaces no lost grant.
    let lost: LostGrantOptions?
    var isFirstGrant = false
    let spending: SpentQuestion

    private var session: CommandSession { spending.exchange.session }

    func areOthersStopped(because doubt: GrantDoubt, except runs: [ProvenRun]) -> Bool {
        guard let lost, lost.machinesGone || session.input.isTerminal else { return false }
        let output = session.output
        output.remark("The budgets need a new grant, but \(doubt.words).")
        for run in runs {
            let proof = run.status.grant == nil ? "Proven to hold no grant" : "Its ended grant is replaced"
            output.remark("\(proof): \(run.words).")
        }
        output.remark(
            "Every other enclave with this key must be stopped NOW, also one whose gateway is down. So must any other "
                + "that you began to unlock, even if it still seems locked. An earlier restart proves nothing, "
                + "because grants move. Check it with your cloud's own console.")
        if case .otherMembers = doubt {
            output.remark("If the earlier members began to approve a grant in the last seven days, stop its run too.")
        }
        output.remark("A hidden run costs one more budget in every window, until its grant ends.")
        return (try? Confirmation.ask("Are they all stopped now?", isGiven: lost.machinesGone, in: session)) != nil
    }

    func loss(assuming assumed: GrantTerms.Loss) async throws -> GrantTerms.Loss? {
        try await spending.loss(assuming: assumed)
    }
}

extension GrantApprover.Outcome {
    /// Tells the member what they approve, or why they do not, and returns the approval.
    func remarked(on output: CommandOutput) -> SignedText? {
        switch self {
        case .notNeeded: return nil
        case .declined(let cause):
            output.remark("Note: You approve no grant for the budgets: \(cause).")
            output.remark("Without one, rules with budgets sign nothing. See: renclave budget grant --help")
            return nil
        case .approved(let approval, let terms):
            let end = Moment(milliseconds: terms.validUntil).text
            guard case .new(let loss, _, _) = terms.kind else {
                output.remark("You renew the grant for the budgets until \(end).")
                return approval
            }
            output.remark("You approve a grant for the budgets until \(end). Counted as spent: \(loss.words).")
            return approval
        }
    }
}
