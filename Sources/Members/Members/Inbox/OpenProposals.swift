// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
package import GatewayAccess
package import Quorum
package import Rules
package import Session

/// The proposals that a member has approved, and has not seen loaded or replaced.
///
/// If one was loaded, the member's share must keep older rules out. If it never was, those must come back. Approvals
/// can prove the first, but nothing proves the second: a gateway can hide them. So the member decides about the rest.
package struct OpenProposals: Sendable {
    private let manifest: CheckedManifest
    private let memory: RulesMemory
    private let session: any ToolSession
    private var reported: [RulesProposal] = []

    /// Records the newest proposal that the gateway reports as loaded, if enough members have approved it.
    ///
    /// - Parameter address: nil to ask no gateway.
    package init(
        at address: GatewayAddress?, under manifest: CheckedManifest, in session: any ToolSession
    ) async throws(CommandFailure) {
        self.manifest = manifest
        self.session = session
        memory = RulesMemory(quorumKey: manifest.quorumKey.fingerprint, in: session)
        guard try !all.isEmpty, let address else { return }
        reported = try await GatewayClient.lookUp("the proposals", at: address, in: session) {
            try await $0.proposals()
        }
        let loaded = reported.filter { $0.state == .loaded }.compactMap { proposal -> ApprovedRules? in
            guard let rules = try? proposal.rules(under: manifest) else { return nil }
            return ApprovedRules(rules, approvals: proposal.approvals.map(\.given)).checked(under: manifest)
        }
        let last = loaded.filter { $0.isComplete(under: manifest) }.max { $0.rules.version < $1.rules.version }
        if let last, try last.rules.version > memory.highest { try memory.remember(last) }
    }

    /// The highest version first.
    package var all: [SigningRules] {
        get throws(CommandFailure) {
            let lowest = try max(memory.highest + 1, memory.lowestAllowed())
            let versions = try memory.proposalVersions.filter { $0 >= lowest }.sorted(by: >)
            return try versions.map(memory.proposal).compactMap { $0?.rules }
        }
    }

    private func report(of rules: SigningRules) -> RulesProposal? {
        reported.first { $0.identifier == rules.proposalIdentifier }
    }

    /// What the gateway says of one, as a sentence.
    package func reportedState(of rules: SigningRules) -> String {
        guard let report = report(of: rules) else { return "The gateway has no information about it." }
        guard report.state != .loaded else {
            return "The gateway reports it as loaded, but doesn't have its approvals."
        }
        return "The gateway reports it as \(report.state.rawValue), not as loaded."
    }

    /// Lets one go with the member's shares, as rules that were approved in a file do.
    package func keep(_ rules: SigningRules) throws(CommandFailure) {
        guard var approved = try memory.proposal(version: rules.version) else { return }
        approved.add(ApprovedRules(rules, approvals: report(of: rules)?.approvals.map(\.given) ?? []))
        let valid = approved.checked(under: manifest)
        // After a change of members none may be valid, and a record needs one.
        try memory.remember(valid.approvals.isEmpty ? approved : valid)
    }
}
