// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Contract
import GatewayAccess
import Members
import Quorum
import QuotedText
import RuleAnalysis
import Rules
import Session

/// What a member's approval of rules takes, the same for a file and for a proposal.
struct RulesApprovalOptions: ParsableArguments {
    static let question = "Allow these callers to move funds under these rules?"
    static let questionInFreeze = "END THE FREEZE, and allow these callers to move funds under these rules?"

    @OptionGroup var logs: SpentOptions
    @OptionGroup var accepted: AttestationOptions

    @Flag(help: "Allow a rules version that is more than ten billion higher than the previous one.")
    var allowJump = false

    @Flag(help: "Approve the rules during a freeze, but keep signing frozen.")
    var keepFrozen = false

    @OptionGroup var resuming: ResumingOptions

    /// Whether an approval of new rules also ends these freezes.
    func endsFreeze(_ freezes: FreezeLog) throws(CommandFailure) -> Bool {
        guard keepFrozen else { return freezes.isFrozen }
        guard let voided = freezes.openVoidedVersion, freezes.open.isEmpty else { return false }
        throw .failed(
            """
            This freeze invalidated version \(voided) of the rules, so any higher version would end it. Nothing \
            was signed.
            """,
            hint: "To keep signing frozen, upgrade all instances and run renclave freeze again before you approve.")
    }

    /// The member's consent to resume under these rules; nil if it is not wanted or not needed.
    func resumption(of freezes: FreezeLog, under rules: SigningRules, by member: OwnKey) throws -> SignedText? {
        guard !keepFrozen, !freezes.open.isEmpty else { return nil }
        return try member.resumption(of: freezes.open, under: rules.mark, quorumKey: rules.quorumKey)
    }

    /// Refuses a version that this member must not approve.
    func requireNew(_ rules: SigningRules, in session: CommandSession) throws(CommandFailure) {
        let memory = RulesMemory(quorumKey: rules.quorumKey, in: session)
        try memory.demandNewest(rules)
        if !allowJump { try memory.requireSmallStep(to: rules) }
    }

    /// A first grant, a renewal, or a grant after one that has ended. One that is lost needs `budget grant`.
    ///
    /// - Parameter others: what other members have approved.
    func grant(
        for rules: SigningRules, by member: OwnKey, beside others: [GrantOffer], under manifests: [CheckedManifest],
        at address: GatewayAddress?, isBrief: Bool = false, in session: CommandSession
    ) async throws -> GrantOffer? {
        guard !rules.budgets.isEmpty else { return nil }
        guard let manifest = manifests.last, let address else {
            return GrantApprover.Outcome.declined("that requires --quorum").remarked(on: session.output).map {
                GrantOffer($0, run: nil)
            }
        }
        let exchange = GrantExchange(address: address, manifest: manifest, among: manifests, session: session)
        let situation = await exchange.situation(with: others)
        let dialogue = GrantDialogue(
            lost: nil, logs: logs, accepted: accepted, exchange: exchange, session: session, situation: situation,
            budgets: rules.budgets)
        let outcome = try await dialogue.approve(as: member, rulesVersion: rules.version, until: rules.validUntil)
        let approval = isBrief ? outcome.remarkedBriefly(on: session.output) : outcome.remarked(on: session.output)
        return approval.map { GrantOffer($0, run: situation.run(for: outcome)?.signed) }
    }
}

/// What rules change against those that they may replace.
struct RulesComparison {
    let lines: [String]
    let permitsMore: Bool

    init(of rules: SigningRules, with predecessors: [(rules: SigningRules, isInForce: Bool)]) {
        let changes = predecessors.map { rules.changes(from: $0.rules, quote: \.quoted) }
        let pages = zip(changes, predecessors).flatMap { Self.page($0, since: $1) }
        lines = pages.isEmpty ? ["You haven't seen an earlier version, so all of this is new."] : pages
        permitsMore = changes.joined().contains(where: \.permitsMore)
    }

    /// For a proposal: without version numbers, and with new rules in brief.
    ///
    /// - Parameter active: the rules that are proven to be active.
    init(
        briefOf rules: SigningRules, with predecessors: [(rules: SigningRules, isInForce: Bool)], active: SigningRules?
    ) {
        let changes = predecessors.map { rules.changes(from: $0.rules, quote: \.quoted) }
        let pages = zip(changes, predecessors).flatMap { changes, before -> [String] in
            let last = before.isInForce ? "the last rules that you saw active" : "the last rules that you approved"
            let name = before.rules.hash == active?.hash ? "the active rules" : last
            guard !changes.isEmpty else { return ["No changes from \(name)."] }
            return ["Changes from \(name):"] + changes.flatMap(\.briefPage)
        }
        lines = pages.isEmpty ? ["You haven't seen any earlier rules, so all of this is new."] : pages
        permitsMore = changes.joined().contains(where: \.permitsMore)
    }

    private static func page(_ changes: [RuleChange], since before: (rules: SigningRules, isInForce: Bool)) -> [String]
    {
        let status = before.isInForce ? "" : ", the last one that you approved"
        let version = "version \(before.rules.version)\(status)"
        guard !changes.isEmpty else { return ["No changes from \(version)."] }
        return ["Changes from \(version):"] + changes.flatMap(\.page)
    }
}

extension RuleChange {
    /// Its lines on a screen.
    var page: [String] {
        var below = lines.map { "\($0.label) \($0.text)" }
        if let new = newPasskeyHolder.flatMap(NamedPasskey.init) {
            below.append("Confirm these words with \(new.name.quoted), in person or by phone: \(new.words.text)")
            below.append("Check that this is your console: \(new.passkey.origin)")
        }
        return page(with: below)
    }

    /// The same, with a new rule as its sentence and what that leaves out.
    var briefPage: [String] {
        guard let newRule else { return page }
        return page(
            with: ["+ \(newRule.sentence)"] + newRule.statementsBeyondSentence.map { "+ \($0.label): \($0.text)" })
    }

    private func page(with below: [String]) -> [String] {
        ["\(permitsMore ? "PERMITS MORE" : "            ")  \(text)"] + below.map { "                \($0)" }
    }
}
