// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import Client
import Contract
import GatewayAPI
import Quorum
import Rules
import TextFormats

/// How a member reads and approves a proposal, the same for `rules propose` and `inbox approve`.
struct ProposalOptions: ParsableArguments {
    @Flag(help: "For a proposal: show all its rules, not only what changes.")
    var whole = false

    @Flag(help: "For a proposal, without a question: approve it also if that ends a freeze.")
    var liftFreeze = false

    @OptionGroup var approving: RulesApprovalOptions
}

/// One member's reading and approval of a proposal. What they read and sign comes from ``rules`` and ``proven``. The
/// gateway's report adds only who proposes, and the approvals of others, which are verified.
struct ProposalReview {
    let rules: SigningRules
    let proven: ProvenRules
    let options: ProposalOptions
    let exchange: GrantExchange

    private var session: CommandSession { exchange.session }
    private var manifest: CheckedManifest { exchange.manifest }
    private var memory: RulesMemory { RulesMemory(quorumKey: rules.quorumKey, in: session) }

    /// Refuses rules that could not be loaded, or that this member must not approve.
    func requireApprovable() throws(CommandFailure) {
        guard proven.areInForce(rules) || rules.version >= proven.lowestVersion else {
            throw .failed(
                "This proposal has version \(rules.version), but the enclave takes only \(proven.lowestVersion) or "
                    + "higher.", hint: RulesProposal.howToRepeat(rules.proposalIdentifier))
        }
        try options.approving.requireNew(rules, in: session)
    }

    /// A terminal shows the end of a long screen, so the change against the rules in force comes last.
    func show(_ reported: RulesProposal) async {
        let output = session.output
        var head = InboxPage(for: output)
        head.addHead(of: reported, as: rules, approvals: approved(in: reported), under: manifest)
        head.lines.forEach(output.remark)
        let predecessors = await memory.predecessors(of: rules, under: manifest, at: nil, in: session)
        let comparison = RulesComparison(of: rules, with: predecessors.reversed())
        let isInForce = proven.areInForce(rules)
        // Of rules in force, only the member's own approval shows that they have read them.
        let knowsRest = isInForce ? memory.hasApproved(proposal: rules, in: session) : proven.current != nil
        let showsWhole = options.whole || !knowsRest
        if showsWhole { ([""] + comparison.lines + [""] + LabelledLines(rules.page).lines).forEach(output.remark) }
        let known = showsWhole ? [] : proven.current?.remarks.all ?? []
        for remark in rules.remarks.all where !known.contains(remark) { output.remark(remark) }
        rules.remarkOnGrant(under: manifest, by: "renclave inbox approve", to: output)
        if !showsWhole || !predecessors.isEmpty { ([""] + comparison.lines).forEach(output.remark) }
        output.remark("")
        if proven.current == nil, !predecessors.isEmpty {
            output.remark("Warning: It is not proven which rules these replace. Read all of them above.")
        }
        if let current = proven.current { rules.warnings(ofKeysImportedSince: current).forEach(output.remark) }
        if comparison.permitsMore { output.remark("Warning: These rules permit MORE than before.") }
        if isInForce { output.remark("These rules are in force, but their budgets still need the grant.") }
        if let frozen = proven.frozenVersion {
            output.remark(
                "WARNING: Version \(frozen) of the rules is FROZEN, and your approval ENDS THE FREEZE. "
                    + "First ask why. renclave audit show tells who froze it.")
        }
    }

    /// - Parameter isGiven: whether an option stands for the answer.
    func confirm(isGiven: Bool) throws(CommandFailure) {
        guard proven.frozenVersion != nil else {
            return try Confirmation.ask(RulesApprovalOptions.question, isGiven: isGiven, in: session)
        }
        guard !isGiven || options.liftFreeze else {
            throw .failed(
                "This approval would end a freeze, so it needs an answer. Nothing was signed.",
                hint: "If that is intended, add --lift-freeze.")
        }
        try Confirmation.ask(
            "END THE FREEZE, and let these callers move money as the rules say?", isGiven: isGiven, in: session)
    }

    /// Signs the rules and their grant. With enough approvals, it loads them and delivers the grant.
    func approve(_ reported: RulesProposal, as member: OwnKey) async throws {
        let (rules, lifts) = (rules, proven.liftsFreeze)
        let message = RulesApproval.message(forHash: rules.hash, liftsFreeze: lifts)
        let approval = RulesApproval(try member.approval(of: message), liftsFreeze: lifts)
        try memory.remember(proposal: ApprovedRules(rules, approvals: [approval]))
        let grant = try await options.approving.grant(
            for: rules, by: member, beside: reported.grants.map { GrantOffer($0, run: nil) }, under: exchange.manifests,
            at: exchange.address, in: session)?.approval
        let after = try await GatewayClient.withClient(of: exchange.address, in: session) {
            try await $0.approve(proposal: rules, with: approval, grant: grant)
        }
        let approvals = rules.valid(approved(in: after) + [approval], under: manifest)
        let needed = manifest.manifestSet.threshold
        try session.output.lines([
            "Approved as \(member.alias.quoted). It has \(approvals.count) of \(needed) approvals."
        ])
        guard approvals.count >= needed || proven.areInForce(rules) else {
            return session.output.suggest("Other members run: \(command)")
        }
        do {
            try await finish(
                ApprovedRules(rules, approvals: approvals), grants: after.grants + [grant].compactMap(\.self))
        } catch {
            session.output.remark("Note: The approvals are kept. To finish, any member runs: \(command)")
            throw error
        }
    }

    private var command: String { "renclave inbox approve \(Hex.encode(rules.proposalIdentifier))" }

    /// The approvals that are valid, and that count in spite of a freeze.
    private func approved(in reported: RulesProposal) -> [RulesApproval] {
        let given = reported.approvals.map(\.given).filter { $0.lifts(freezeOf: proven.frozenVersion ?? 0) }
        return rules.valid(given, under: manifest)
    }

    private func finish(_ approved: ApprovedRules, grants: [SignedText]) async throws {
        let isComplete = approved.isComplete(under: manifest)
        if isComplete {
            let answer = try await GatewayClient.withClient(of: exchange.address, in: session) {
                try await $0.call(RulesCalls.load, approved.json)
            }
            guard answer.status == 200 else { throw answer.refusal(from: exchange.address) }
        }
        guard try await ProvenRules(at: exchange.address, under: manifest, in: session).areInForce(rules) else {
            throw CommandFailure.failed(
                "The gateway reports that it has loaded version \(rules.version), but no enclave proves it.",
                hint: "See: renclave rules show")
        }
        try session.output.lines(["Version \(rules.version) of the rules is in force."])
        session.warnIfRulesEnd(at: rules.validUntil)
        guard !rules.budgets.isEmpty else { return }
        session.output.remark(exchange.words(try await exchange.deliver(grants, rules: isComplete ? approved : nil)))
    }
}

extension RulesProposal {
    /// How a proposal that is closed gets a successor.
    static func howToRepeat(_ identifier: [UInt8]) -> String {
        "To propose it again with a higher version: renclave rules get again.json --proposal \(Hex.encode(identifier)) "
            + "&& renclave rules propose again.json"
    }
}
