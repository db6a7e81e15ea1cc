// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Contract
import GatewayAPI
import GatewayAccess
import Members
import Quorum
import RuleAnalysis
import RuleEditing
import Rules
import Session
import TextFormats

/// Who proposes where, the same for `rules propose` and an editing command with `--propose`.
struct ProposerOptions: ParsableArguments {
    @Option(help: ArgumentHelp("Tell the members the reason for the change.", valueName: "text"))
    var note: String?

    @Flag(help: "Also approve the rules, without asking.")
    var approve = false

    @OptionGroup var member: OwnKeyOptions
    @OptionGroup var own: QuorumOptions
    @OptionGroup var gateway: GatewayOptions

    func validate() throws {
        var object = JSONObject()
        let field = RulesProposal.Keys.keys.note
        object.write(field, note)
        do {
            _ = try JSONBody(object.finished(), Fields([field]))[field]
        } catch {
            throw ValidationError("--note must be a single line of visible text, 1 to 256 bytes long.")
        }
    }
}

/// A member who is about to propose rules, with what the gateway has at that moment.
struct Proposer {
    let manifests: [CheckedManifest]
    let manifest: CheckedManifest
    let proven: ProvenRules
    /// The proposals in the inbox, also closed ones.
    let others: [RulesProposal]
    private let name: String
    private let copy: QuorumCopy?
    private let options: ProposerOptions
    private let session: CommandSession

    init(_ options: ProposerOptions, reading: ProposalOptions, in session: CommandSession) async throws {
        self.options = options
        self.session = session
        copy = await options.own.synchronize(in: session)?.copy
        manifests = try options.own.savedManifests(in: session)
        guard let manifest = manifests.last else { throw QuorumOptions.missing }
        self.manifest = manifest
        name = try options.member.name(among: manifest.manifestSet, in: session)
        let address = try options.gateway.address(in: session)
        let exchange = GrantExchange(address: address, manifest: manifest, among: manifests, session: session)
        proven = try await reading.provenRules(at: exchange, in: session)
        others = try await GatewayClient.withClient(of: address, in: session) { try await $0.proposals() }
    }

    /// The active rules, ready to be changed.
    func draft() throws(CommandFailure) -> RulesDraft {
        try RulesDraft(proven.rulesToChange(under: manifest, in: session).bytes, path: "The document", under: manifest)
    }

    /// The changed rules under a free version. A repeated command gets the proposal that is already waiting.
    func finish(_ draft: inout RulesDraft) throws -> SigningRules {
        // A command can wait at a prompt for minutes.
        guard try proven.rulesToChange(under: manifest, in: session).hash == draft.before.hash else {
            throw CommandFailure.failed(
                "Other rules were loaded while this command was running. Nothing was proposed.",
                hint: "Run the command again.")
        }
        let lowest = try proven.freeVersion(for: draft.before, after: others, in: session)
        let new = try draft.finish(lowest: lowest, in: session)
        let rules = try others.waiting(repeating: new, in: session) ?? new
        RulesAncestry.record(rules, from: draft.before.mark, in: session)
        return rules
    }

    func requireReachable(_ rules: SigningRules) throws(CommandFailure) {
        let remarks = rules.remarks
        guard !remarks.areRulesReachable else { return }
        for remark in remarks.all { session.output.remark(remark.line) }
        throw .failed(
            "One of the rules is unreachable, so it would never apply. Nothing was proposed.",
            hint: "Move or remove that rule.")
    }

    /// Puts rules into the inbox, shows them, and approves them if the member wants to.
    ///
    /// - Parameters:
    ///   - remarks: for the author, after the screen.
    ///   - earlier: a proposal of the same change, which is dropped.
    func propose(
        _ rules: SigningRules, reading: ProposalOptions, remarks: [String] = [], after earlier: RulesProposal? = nil
    ) async throws {
        let (address, current) = (proven.address, proven.current)
        let exchange = GrantExchange(address: address, manifest: manifest, among: manifests, session: session)
        let review = ProposalReview(
            rules: rules, proven: proven, options: reading, own: options.own, exchange: exchange, session: session)
        try review.requireApprovable()
        let undone = try await UndoneRemovals(by: rules, since: [current].compactMap(\.self), at: address, in: session)
        let note = options.note ?? earlier?.note
        let proposal = try await GatewayClient.withClient(of: address, in: session) { [name, manifest] in
            try await $0.propose(
                rules, replacing: current, by: name, note: note, warnings: undone.sentences, under: manifest)
        }
        let identifier = Hex.encode(rules.proposalIdentifier)
        try session.output.lines(["Proposed. Ask the members to run: renclave inbox approve \(identifier)"])
        if let earlier, earlier.identifier != rules.proposalIdentifier {
            try await drop(earlier, for: "proposed again as \(identifier)")
        }
        let known = [rules.proposalIdentifier, earlier?.identifier]
        for other in others where other.state == .waiting && !known.contains(other.identifier) {
            session.output.remark(
                """
                Warning: The proposal \(other.name) is also pending. Whichever rules are loaded last replace all \
                others, so agree with the other members on which proposal to approve.
                """)
        }
        try await review.show(proposal)
        remarks.forEach(session.output.remark)
        guard try wantsToApprove(review) else { return }
        let key = try options.member.approver(under: manifest, in: session)
        try await review.approve(proposal, as: key)
        var copy = copy
        await copy?.drillIfMissing(as: key)
    }

    /// Does nothing for one that is closed already.
    func drop(_ proposal: RulesProposal, for reason: String) async throws {
        guard proposal.state == .waiting || proposal.state == .outdated else { return }
        _ = try await GatewayClient.withClient(of: proven.address, in: session) { [name] in
            try await $0.drop(proposal, by: name, reason: reason)
        }
    }

    private func wantsToApprove(_ review: ProposalReview) throws(CommandFailure) -> Bool {
        guard !options.approve else {
            try review.confirm(isGiven: true)
            return true
        }
        guard session.input.isTerminal else { return false }
        session.output.remark("As a member, you can approve it now.")
        if (try? review.confirm(isGiven: false)) != nil { return true }
        session.output.remark("The proposal is in the inbox, but you haven't approved it.")
        return false
    }
}
