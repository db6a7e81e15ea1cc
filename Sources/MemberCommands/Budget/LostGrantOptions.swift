// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import Client
import Contract
import Quorum
import Rules
import TextFormats

/// The two questions before a lost grant is replaced, the same for `unlock` and `budget grant`.
struct LostGrantOptions: ParsableArguments {
    @Flag(
        help:
            "Confirm that a lost grant is gone: every machine with the enclave's role is off or restarted."
    )
    var machinesGone = false

    @Option(
        help: ArgumentHelp(
            "Take what the budgets have spent from an audit log. Repeat it for each instance. (default: all is spent)",
            valueName: "file"),
        completion: .file())
    var spent: [String] = []

    /// Asks the member.
    ///
    /// - Parameter runs: those that prove that they hold no grant.
    /// - Returns: nil if the machines are not confirmed gone.
    func loss(
        because doubt: GrantDoubt, runs: [ProvenRun], manifests: [CheckedManifest], _ accepted: AttestationOptions,
        in session: CommandSession
    ) async throws -> GrantTerms.Loss? {
        guard machinesGone || session.input.isTerminal else { return nil }
        let output = session.output
        output.remark("The budgets need a new grant, but \(doubt.words).")
        for run in runs { output.remark("Proven to hold no grant: \(run.words).") }
        output.remark(
            "Every other machine with the enclave's role must be gone, or restarted AFTER your last approval of a "
                + "grant. That includes each enclave that you unlocked then, even if that seemed to fail. Check it "
                + "with your cloud's own console. A hidden run costs one more budget in every window, until its "
                + "grant ends.")
        guard (try? Confirmation.ask("Are they all gone or restarted?", isGiven: machinesGone, in: session)) != nil
        else { return nil }
        var files = spent
        if files.isEmpty, !machinesGone {
            output.prompt(
                "Name the audit logs of all instances to take their figures, or nothing to count all as spent: ")
            let line = (try? session.input.line(limit: SecretOrigin.limit)) ?? []
            files = line.split(whereSeparator: SavedText.isWhiteSpace).map { String(decoding: $0, as: UTF8.self) }
        }
        guard !files.isEmpty else {
            output.remark(
                "Note: To count only what was signed, repeat this with --spent FILE before the last member approves.")
            return .everything
        }
        output.remark("A log that was cut, or a missing one, costs one more budget.")
        var spending = LoggedSpending(at: session.clock().milliseconds)
        let check = try await AuditFiles(files: files, manifests: manifests, accepted: accepted).read(in: session) {
            line in
            if let flaw = line.flaw { throw flaw }
            if let entry = line.entry { try spending.add(entry) }
        }
        guard check.count > 0 else { throw CommandFailure.failed("The audit log has no entries.") }
        return .logged(spending.charges)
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
