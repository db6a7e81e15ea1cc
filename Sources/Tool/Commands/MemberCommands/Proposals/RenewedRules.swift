// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
package import CommandKit
import Contract
import GatewayAPI
import GatewayAccess
package import Members
import Quorum
import RuleAnalysis
import Rules
import Session
import TextFormats

/// Ends a freeze in the released form, which has voided a version: members approve the same rules under a higher one.
package struct RenewedRules {
    private let exchange: GrantExchange
    private let resuming: ResumingOptions
    private let own: QuorumOptions
    private let session: CommandSession

    package init(exchange: GrantExchange, resuming: ResumingOptions, own: QuorumOptions, session: CommandSession) {
        self.exchange = exchange
        self.resuming = resuming
        self.own = own
        self.session = session
    }

    /// Approves the proposal that another member has made, or else makes it.
    package func approve(as member: OwnKey, isConfirmed: Bool) async throws {
        let (address, manifest) = (exchange.address, exchange.manifest)
        var options = try ProposalOptions.parse(["--lift-freeze"])
        options.approving.resuming = resuming
        let proven = try await options.provenRules(at: exchange, in: session)
        let old = try await voidedRules(proven)
        let others = try await GatewayClient.withClient(of: address, in: session) { try await $0.proposals() }
        let waiting = try others.waiting(repeating: old, in: session)
        let rules = try waiting ?? old.renumbered(as: proven.freeVersion(for: old, after: others, in: session))
        let review = ProposalReview(
            rules: rules, proven: proven, options: options, own: own, exchange: exchange, session: session)
        try review.requireApprovable()
        session.output.remark(
            """
            Note: This freeze invalidated a version of the rules, so you need to approve the same rules as version \
            \(rules.version).
            """)
        let proposal = try await GatewayClient.withClient(of: address, in: session) {
            try await $0.propose(
                rules, replacing: proven.current, by: member.alias, note: "to end the freeze", under: manifest)
        }
        try await review.show(proposal)
        try review.confirm(isGiven: isConfirmed)
        try await review.approve(proposal, as: member)
    }

    /// A stored freeze without an ID tells only the void version. Older text would undo the changes since, so it serves
    /// only a member who has approved nothing newer.
    private func voidedRules(_ proven: ProvenRules) async throws -> SigningRules {
        if let current = proven.current { return current }
        let manifest = exchange.manifest
        let memory = RulesMemory(quorumKey: manifest.quorumKey.fingerprint, in: session)
        let (approved, voided) = (try memory.highestWithProposals, proven.freezes.openVoidedVersion ?? 0)
        var known = try [ProvenRules.lastSeen(under: manifest, in: session), memory.approved(version: voided)?.rules]
            .compactMap(\.self)
        if let held = await ApprovedRules.held(at: exchange.address, in: session), held.isComplete(under: manifest),
            held.rules.quorumKey == manifest.quorumKey.fingerprint
        {
            known.append(held.rules)
        }
        guard let newest = known.max(by: { $0.version < $1.version }),
            newest.version >= min(approved, voided)
        else {
            throw CommandFailure.failed(
                """
                Only a higher version of the rules can end this freeze, but the tool can't verify which rules were \
                active.
                """,
                hint: "Choose the rules yourself, and run: renclave rules propose FILE")
        }
        return newest
    }
}

extension [RulesProposal] {
    /// The newest proposal that only renumbers the rules, and that this member can approve.
    func waiting(repeating old: SigningRules, in session: CommandSession) throws -> SigningRules? {
        let memory = RulesMemory(quorumKey: old.quorumKey, in: session)
        for proposal in filter({ $0.state == .waiting }).sorted(by: { $0.version > $1.version }) {
            let rules = try old.renumbered(as: UInt64(proposal.version))
            if rules.proposalIdentifier == proposal.identifier, (try? memory.demandNewest(rules)) != nil {
                return rules
            }
        }
        return nil
    }
}

extension SigningRules {
    fileprivate func renumbered(as version: UInt64) throws -> SigningRules {
        var text = JSONDraft(bytes)
        text?.set("version", to: .number(version))
        return try CommandFailure.explaining { try SigningRules(text?.bytes ?? []) }
    }
}
