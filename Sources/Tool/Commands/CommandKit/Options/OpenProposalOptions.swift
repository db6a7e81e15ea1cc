// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
package import GatewayAccess
package import Members
package import Quorum
import Rules
import Session
import TextFormats

/// What a member who gives a share says of a proposal that they have approved, and that may never have been loaded.
package struct OpenProposalOptions: ParsableArguments {
    @Flag(
        inversion: .prefixedNo,
        help:
            "Confirm that the proposals you approved were never loaded, so older rules may be restored. (default: ask)")
    var skipProposals: Bool?

    /// Lets the member's record have the version that must go with their share.
    ///
    /// - Parameters:
    ///   - restore: looks for the proposals in the audit log, so that the member is asked only about the others.
    ///   - logs: the member's copies of that log.
    package func settle(
        at address: GatewayAddress?, under manifest: CheckedManifest, asking restore: Restore?, logs: [String] = [],
        in session: CommandSession
    ) async throws {
        let open = try await OpenProposals(at: address, under: manifest, in: session)
        if let restore, try !open.all.isEmpty {
            try await restore.recordProvenRules(of: restore.verdict(withLogs: logs))
        }
        for rules in try open.all {
            let finding =
                "You approved the proposal \(Hex.encode(rules.proposalIdentifier)), version \(rules.version). "
                + open.reportedState(of: rules)
            guard skipProposals != nil || session.input.isTerminal else {
                throw CommandFailure.failed(
                    "\(finding) Your share wasn't sent.",
                    hint: "If the proposal was never loaded, add --skip-proposals. Otherwise add --no-skip-proposals.")
            }
            session.output.remark(finding)
            // A lower one may have been loaded all the same.
            if skipProposals ?? wasNeverLoaded(in: session) { continue }
            try open.keep(rules)
            return session.output.remark(
                "Any enclave that you unlock will refuse rules older than version \(rules.version).")
        }
    }

    private func wasNeverLoaded(in session: CommandSession) -> Bool {
        session.output.remark(
            "A gateway could hide that it was loaded, to bring back older rules. If in doubt, ask the other members.")
        let question = "Are you sure that this proposal was never loaded, and that the earlier rules may be restored?"
        return (try? Confirmation.ask(question, isGiven: false, in: session)) != nil
    }

    /// Creates it without values, as the parser requires.
    package init() {}
}
