// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
package import Quorum
package import Rules

/// The proposals that a member has approved, and has not seen loaded or replaced.
///
/// If one was loaded, the member's share must keep older rules out. If it never was, those must come back. Approvals
/// can prove the first, but nothing proves the second: a gateway can hide them. So the member decides about the rest.
package struct OpenProposals: Sendable {
    private let manifest: CheckedManifest
    private let memory: RulesMemory
    private let session: CommandSession
    private var reported: [RulesProposal] = []

    /// Records the newest proposal that the gateway reports as loaded, if enough members have approved it.
    ///
    /// - Parameter address: nil to ask no gateway.
    package init(
        at address: GatewayAddress?, under manifest: CheckedManifest, in session: CommandSession
    ) async throws(CommandFailure) {
        self.manifest = manifest
        self.session = session
        memory = RulesMemory(quorumKey: manifest.quorumKey.fingerprint, in: session)
        guard newest != nil, let address else { return }
        reported = (try? await GatewayClient.withClient(of: address, in: session) { try await $0.proposals() }) ?? []
        let loaded = reported.filter { $0.state == .loaded }.compactMap { proposal -> ApprovedRules? in
            guard let rules = try? proposal.rules(under: manifest) else { return nil }
            return ApprovedRules(rules, approvals: proposal.approvals.map(\.given)).checked(under: manifest)
        }
        let last = loaded.filter { $0.isComplete(under: manifest) }.max { $0.rules.version < $1.rules.version }
        if let last, last.rules.version > memory.highest { try memory.remember(last, in: session) }
    }

    /// The one with the highest version; nil if none is open.
    package var newest: SigningRules? { newestApproved?.rules }

    private var newestApproved: ApprovedRules? {
        guard let version = memory.proposalVersions.max(), version > memory.highest,
            version >= memory.lowestAllowed(in: session)
        else { return nil }
        return memory.proposal(version: version, in: session)
    }

    private var report: RulesProposal? { reported.first { $0.identifier == newest?.proposalIdentifier } }

    /// What the gateway says of ``newest``, as a sentence.
    package var reportedState: String {
        guard let report else { return "The gateway tells nothing of it." }
        guard report.state != .loaded else { return "The gateway reports it as loaded, but lacks its approvals." }
        return "The gateway reports it as \(report.state.rawValue), and not loaded."
    }

    /// Lets ``newest`` go with the member's shares, as rules that were approved in a file do.
    package func keepNewest() throws(CommandFailure) {
        guard var approved = newestApproved else { return }
        approved.add(ApprovedRules(approved.rules, approvals: report?.approvals.map(\.given) ?? []))
        let valid = approved.checked(under: manifest)
        // After a change of members none may be valid, and a record needs one.
        try memory.remember(valid.approvals.isEmpty ? approved : valid, in: session)
    }
}
