// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
package import CommandKit
import Contract
package import GatewayAPI
import GatewayAccess
import Intent
package import Members
import Quorum
import QuotedText
import RuleAnalysis
package import Rules
package import Session
import TextFormats

/// How a member reads and approves a proposal, the same for `rules propose` and `inbox approve`.
package struct ProposalOptions: ParsableArguments {
    /// Whether the screen leaves nothing out.
    @Flag(help: "Show everything: a request's details, or every condition in a proposal's rules.")
    package var whole = false

    @Flag(help: "Approve a proposal even if that ends a freeze (when approving without a prompt).")
    var liftFreeze = false

    @OptionGroup var approving: RulesApprovalOptions
    @OptionGroup var unread: UnreadLogOptions

    /// The rules that a proposal would replace.
    package func provenRules(at exchange: GrantExchange, in session: CommandSession) async throws -> ProvenRules {
        try await ProvenRules(
            toChangeAt: exchange.address, under: exchange.manifests, approving.accepted,
            allowingUnreadLog: unread.allowUnreadLog, in: session)
    }
}

/// One member's reading and approval of a proposal. What they read and sign comes from ``rules`` and ``proven``. The
/// gateway's report adds only who proposes, and the approvals of others, which are verified.
///
/// The member's share doesn't automatically claim an approved proposal, because one that never loads would block the
/// active rules. Omitting it silently would let a gateway bring back older rules, so `unlock` looks for its approvals,
/// and asks the member if it can't find them.
package struct ProposalReview {
    let rules: SigningRules
    let proven: ProvenRules
    let options: ProposalOptions
    let own: QuorumOptions
    let exchange: GrantExchange
    let session: CommandSession

    /// Prepares the review; it shows and signs nothing yet.
    package init(
        rules: SigningRules, proven: ProvenRules, options: ProposalOptions, own: QuorumOptions,
        exchange: GrantExchange, session: CommandSession
    ) {
        self.rules = rules
        self.proven = proven
        self.options = options
        self.own = own
        self.exchange = exchange
        self.session = session
    }

    private var manifest: CheckedManifest { exchange.manifest }
    private var memory: RulesMemory { RulesMemory(quorumKey: rules.quorumKey, in: session) }
    private var page: ProposalPage { ProposalPage(rules: rules, proven: proven, manifest: manifest, session: session) }

    /// Refuses rules that could not be loaded, or that this member must not approve.
    package func requireApprovable() throws(CommandFailure) {
        guard proven.areInForce(rules) || rules.version >= proven.lowestVersion else {
            throw .failed(
                "This proposal is for version \(rules.version), but the enclave only accepts version "
                    + "\(proven.lowestVersion) or higher. Ask for the rules to be proposed again.",
                hint: RulesProposal.howToRepeat(rules.proposalIdentifier))
        }
        try options.approving.requireNew(rules, in: session)
        _ = try options.approving.endsFreeze(proven.freezes)
    }

    /// Shows the proposal before the question.
    package func show(_ reported: RulesProposal) async throws {
        try await page.show(
            reported, whole: options.whole, keepsFreeze: options.approving.keepFrozen, say: session.output.remark)
    }

    /// The usual question would make a removal sound like a grant.
    private var question: String {
        guard let active = proven.current, case let changes = rules.changes(from: active, quote: \.quoted),
            !changes.isEmpty, !changes.contains(where: \.permitsMore)
        else { return RulesApprovalOptions.question }
        let removed = Set(active.names.addresses.map(\.name)).subtracting(rules.names.addresses.map(\.name))
        guard removed.count == 1, let name = removed.first,
            changes.allSatisfy({ !$0.lines.isEmpty && $0.lines.allSatisfy { $0.text.firstRange(of: name) != nil } })
        else {
            return "Approve these changes, which permit nothing new?"
        }
        return "Remove \(name.quoted)?"
    }

    /// - Parameter isGiven: whether an option stands for the answer.
    package func confirm(isGiven: Bool) throws(CommandFailure) {
        guard try options.approving.endsFreeze(proven.freezes) else {
            return try Confirmation.ask(question, isGiven: isGiven, in: session)
        }
        guard !isGiven || options.liftFreeze else {
            throw .failed(
                "This approval would end a freeze, so you must confirm it explicitly. Nothing was signed.",
                hint: "To end the freeze, add --lift-freeze. To keep signing frozen, add --keep-frozen.")
        }
        try Confirmation.ask(RulesApprovalOptions.questionInFreeze, isGiven: isGiven, in: session)
    }

    /// Signs the rules and their grant. With enough approvals, it loads them and delivers the grant.
    package func approve(_ reported: RulesProposal, as member: OwnKey) async throws {
        if try options.approving.endsFreeze(proven.freezes) {
            try await options.approving.resuming.requireNone(
                of: WaitingRemovals(
                    resumingUnder: rules, at: exchange.address, under: manifest, file: own.savedFile(in: session)?.file,
                    in: session))
        }
        let (rules, lifts) = (rules, proven.liftsFreeze)
        let message = RulesApproval.message(forHash: rules.hash, liftsFreeze: lifts, base: proven.base)
        let approval = RulesApproval(try member.approval(of: message), liftsFreeze: lifts, base: proven.base)
        let resumptions = [try options.approving.resumption(of: proven.freezes, under: rules, by: member)].compactMap(
            \.self)
        await FreezeExchange(at: exchange.address, under: manifest, in: session).leave(resumptions)
        try memory.remember(proposal: ApprovedRules(rules, approvals: [approval]))
        let grant = try await options.approving.grant(
            for: rules, by: member, beside: reported.grants.map { GrantOffer($0, run: nil) }, under: exchange.manifests,
            at: exchange.address, isBrief: true, in: session)?.approval
        let after = try await GatewayClient.withClient(of: exchange.address, in: session) {
            try await $0.approve(proposal: rules, with: approval, grant: grant)
        }
        let approvals = rules.valid(page.approved(in: after) + [approval], under: manifest)
        let needed = manifest.manifestSet.threshold
        try session.output.lines([
            "Approved as \(member.alias.quoted). It has \(approvals.count) of \(needed) approvals."
        ])
        guard approvals.count >= needed || proven.areInForce(rules) else {
            remarkOnLeftOut(of: after, beside: approvals)
            return session.output.suggest("Ask the other members to run: \(command)")
        }
        do {
            try await finish(
                ApprovedRules(rules, approvals: approvals), grants: after.grants + [grant].compactMap(\.self),
                resumptions: resumptions)
        } catch {
            session.output.remark("Note: The approvals have been saved. To finish, any member can run: \(command)")
            throw error
        }
    }

    private func remarkOnLeftOut(of proposal: RulesProposal, beside counted: [RulesApproval]) {
        let given = proposal.approvals.flatMap { rules.valid([$0.given], under: manifest) }.map(\.memberAlias)
        for name in given where !counted.contains(where: { $0.memberAlias == name }) {
            session.output.remark(
                "Note: \(name.quoted) must approve again. Their approval was based on different rules, or made "
                    + "with an earlier release of the tool.")
        }
    }

    private var command: String { "renclave inbox approve \(Hex.encode(rules.proposalIdentifier))" }

    private func finish(_ approved: ApprovedRules, grants: [SignedText], resumptions: [SignedText]) async throws {
        let isComplete = approved.isComplete(under: manifest)
        if isComplete {
            let all = try await FreezeExchange(at: exchange.address, under: manifest, in: session)
                .resumptions(of: proven.freezes.open, under: rules.mark, beside: resumptions).texts
            let answer = try await GatewayClient.withClient(of: exchange.address, in: session) {
                try await $0.call(RulesCalls.load, approved.json(beside: all))
            }
            guard answer.status == 200 else { throw answer.refusal(from: exchange.address) }
        }
        let delivery = try await RulesDelivery(
            of: rules, resumptions: resumptions, at: exchange.address, under: manifest, in: session)
        if isComplete { try memory.rememberInForce(approved) }
        try session.output.lines([delivery.briefWords])
        delivery.remarkOnFreeze(to: session.output)
        session.warnIfRulesEnd(at: rules.validUntil)
        guard !rules.budgets.isEmpty else { return }
        let grant = try await exchange.deliver(grants, rules: isComplete ? approved : nil)
        session.output.remark(exchange.briefWords(grant))
    }
}

extension RulesProposal {
    /// How a change gets a successor after other rules were loaded.
    package static let howToStartAgain =
        "Repeat the editing command with --propose. Or make the change again after: renclave rules get --force"

    /// How a proposal that is closed gets a successor.
    package static func howToRepeat(_ identifier: [UInt8]) -> String {
        "To propose its change again: renclave rules propose --again \(Hex.encode(identifier))"
    }
}
