// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Contract
import GatewayAPI
import GatewayAccess
import MemberCommands
import Members
import Quorum
import Rules
import Session
import TextFormats

/// `renclave inbox approve`
struct InboxApproveCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "approve", abstract: "Show an operation or a proposal that waits, and approve it.",
        discussion: """
            You sign the text that you see, with the hashes that --whole adds. The enclave makes the same text from \
            the transaction, so the approval of a false text fits nothing. Only the gateway vouches for who has \
            approved, and for its warnings.
            Without a share, name the key from renclave key generate with --key FILE, or with --as NAME if \
            NAME.secret is in this directory.
            For a proposal, a member reads what it changes against the rules in force, and also approves or renews \
            the grant for its budgets. The last approval loads it. If that fails, run the command again.
            """,
        examples: [
            "renclave inbox approve 4b441203",
            "renclave inbox approve 4b441203 --key dora.secret --quorum treasury.quorum",
        ])

    @OptionGroup var decision: InboxDecisionOptions
    @OptionGroup var recipient: RecipientOptions
    @OptionGroup var reading: ProposalOptions

    @Flag(help: "With --yes: approve also if the payment may have been signed before.")
    var despiteWarning = false

    func run(in session: CommandSession) async throws -> CommandStatus {
        var copy = await decision.own.refresh(in: session)
        let manifests = try decision.manifests(in: session)
        switch try await decision.subject(in: session) {
        case .request(let entry): try await approve(entry, under: manifests.present, in: session)
        case .proposal(let proposal):
            let exchange = GrantExchange(
                address: try decision.gateway.address(in: session), manifest: manifests.present, among: manifests.all,
                session: session)
            if let key = try await approve(proposal, at: exchange, in: session) { await copy?.drillIfMissing(as: key) }
        }
        return .done
    }

    /// - Returns: the member's key, if it was needed.
    private func approve(
        _ proposal: RulesProposal, at exchange: GrantExchange, in session: CommandSession
    ) async throws -> OwnKey? {
        let manifest = exchange.manifest
        let rules = try proposal.draft(under: manifest, in: session)
        let proven = try await ProvenRules(at: exchange.address, under: manifest, in: session)
        if proven.areInForce(rules) {
            guard proven.lackGrant(rules) || proven.freezes.isFrozen else {
                _ = try await RulesDelivery(
                    of: rules, resumptions: [], at: exchange.address, under: manifest, in: session)
                try session.output.lines(["These rules are already active."])
                return nil
            }
        } else if let drop = proposal.drop {
            throw CommandFailure.failed(
                "\(drop.name.quoted) has dropped this proposal: \(drop.reason.quoted)",
                hint: RulesProposal.howToRepeat(proposal.identifier))
        } else if proposal.state == .outdated, rules.version >= proven.lowestVersion {
            throw CommandFailure.failed(
                "This proposal is outdated: it would undo rules that were loaded after a member approved it.",
                hint: "Run renclave rules get --force, make the change again, and run renclave rules propose.")
        }
        let review = ProposalReview(
            rules: rules, proven: proven, options: reading, exchange: exchange, session: session)
        try review.requireApprovable()
        try await review.show(proposal)
        try review.confirm(isGiven: decision.yes)
        let key = try decision.member.approver(under: manifest, in: session)
        try await review.approve(proposal, as: key)
        return key
    }

    private func approve(_ entry: InboxEntry, under manifest: CheckedManifest, in session: CommandSession) async throws
    {
        try decision.show(entry, whole: reading.whole, under: manifest, in: session)
        let receiver = entry.text.recipientFingerprint
        guard !decision.yes || receiver == nil || recipient.recipient != nil else {
            throw CommandFailure.misuse("--yes needs --recipient. Otherwise no one would check who gets the phrase.")
        }
        try recipient.check(receiver, in: session)
        guard !decision.yes || entry.warning == nil || despiteWarning else {
            throw CommandFailure.failed(
                "This request has a warning, so --yes does not approve it: it may pay a second time.",
                hint: "If that is intended, or the first transaction can never be mined, add --despite-warning.")
        }
        let person =
            entry.text.isForMembers
            ? try decision.member.read(for: manifest.manifestSet, in: session)
            : try await decision.person(under: manifest, in: session)
        try Confirmation.ask(RecipientOptions.question(for: receiver), isGiven: decision.yes, in: session)
        let after = try await decision.send(entry, as: person, rejectingFor: nil, in: session).entry
        let next = after.state == .approved ? " The caller gets its answer when it asks again." : ""
        try session.output.lines([
            "Approved as \(person.alias.quoted). It has \(after.count()) of \(entry.text.needed) approvals.\(next)"
        ])
    }
}

/// `renclave inbox reject`
struct InboxRejectCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "reject", abstract: "Show an operation or a proposal that waits, and reject it.",
        discussion: """
            Any member can reject, and any approver of the rule. The gateway then refuses the caller. A rejection \
            takes no approval back: against a hostile gateway, use renclave freeze.
            A proposal is dropped with a member's token. Its approvals stay valid too.
            """,
        examples: [#"renclave inbox reject 4b441203 --reason "wrong address""#])

    @OptionGroup var decision: InboxDecisionOptions

    @Option(help: ArgumentHelp("Why, for the caller and the other approvers.", valueName: "text"))
    var reason: String

    func validate() throws {
        var object = JSONObject()
        object.write(InboxCalls.reason, reason)
        guard (try? JSONBody(object.finished(), Fields([InboxCalls.reason]))[InboxCalls.reason]) != nil else {
            throw ValidationError("--reason must be one line of visible text, with 1 to 256 bytes.")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        await decision.own.refresh(in: session)
        let manifest = try decision.manifests(in: session).present
        switch try await decision.subject(in: session) {
        case .request(let entry): try await reject(entry, under: manifest, in: session)
        case .proposal(let proposal): try await drop(proposal, under: manifest, in: session)
        }
        return .done
    }

    private func drop(
        _ proposal: RulesProposal, under manifest: CheckedManifest, in session: CommandSession
    ) async throws {
        var page = InboxPage(for: session.output)
        page.addOverview(of: proposal)
        for line in page.lines + [""] { session.output.remark(line) }
        let name = try decision.member.name(among: manifest.manifestSet, in: session)
        try Confirmation.ask("Drop this proposal?", isGiven: decision.yes, in: session)
        let after = try await GatewayClient.withClient(of: decision.gateway.address(in: session), in: session) {
            [reason] in try await $0.drop(proposal, by: name, reason: reason)
        }
        try session.output.lines(["Dropped as \(name.quoted)."])
        guard !after.approvals.isEmpty else { return }
        session.output.remark("Note: This takes no approval back. They stay valid until a higher version is loaded.")
    }

    private func reject(_ entry: InboxEntry, under manifest: CheckedManifest, in session: CommandSession) async throws {
        try decision.show(entry, whole: true, under: manifest, in: session)
        let person = try await decision.person(under: manifest, in: session)
        try Confirmation.ask("Reject this?", isGiven: decision.yes, in: session)
        let peers = try await decision.send(entry, as: person, rejectingFor: reason, in: session).peers
        try session.output.lines(["Rejected as \(person.alias.quoted). The caller gets your reason when it asks again."]
        )
        guard let peers else { return }
        let count = "\(peers.stored) of \(peers.all) \(peers.all == 1 ? "peer" : "peers") stored the rejection."
        guard peers.stored < peers.all else { return session.output.remark(count) }
        let risk = "The others get it when they return. If they can't reach a gateway that has it, they can still sign."
        guard peers.stored == 0 else { return session.output.remark("Warning: \(count) \(risk)") }
        throw CommandFailure.failed(
            "\(count) \(risk)", hint: "Keep this gateway running until a peer is back. To be certain: renclave freeze")
    }
}

/// Which entry is decided, and by whom.
struct InboxDecisionOptions: ParsableArguments {
    @Argument(help: "The id of the request or the proposal, or its first digits.")
    var id: String

    @OptionGroup var member: OwnKeyOptions
    @OptionGroup var own: QuorumOptions
    @OptionGroup var gateway: GatewayOptions

    @Flag(help: "Do not ask. Needs the whole id, which stands for the text.")
    var yes = false

    func validate() throws {
        try InboxIdentifier.requireDigits(id)
        guard !yes || id.count == InboxIdentifier.digits else {
            throw ValidationError("--yes needs the whole id. Otherwise the gateway could choose what you sign.")
        }
    }

    /// Those that the members stand behind.
    func manifests(in session: CommandSession) throws -> (present: CheckedManifest, all: [CheckedManifest]) {
        try MemberFiles.demandOneStandardInput(member.files + [own.quorum])
        let all = try own.manifests(in: session)
        guard let present = all.last else {
            throw CommandFailure.misuse(
                QuorumOptions.missing.sentence,
                hint: "With an invitation, renclave status shows how to get the file. "
                    + "Without a share, ask a member for a copy. It holds no secret.")
        }
        return (present, all)
    }

    /// Fetches what the id names, unchecked.
    func subject(in session: CommandSession) async throws -> InboxSubject {
        try Confirmation.demandPossible(isGiven: yes, in: session)
        return try await InboxSubject.fetch(id, from: gateway.address(in: session), in: session)
    }

    /// Checks an entry, and shows it.
    func show(_ entry: InboxEntry, whole: Bool, under manifest: CheckedManifest, in session: CommandSession) throws {
        try entry.check(against: manifest, at: session.clock())
        var page = InboxPage(for: session.output)
        if whole { page.addWhole(entry) } else { page.addBrief(entry) }
        for line in page.lines + [""] { session.output.remark(line) }
        guard entry.state != .signed, entry.state != .rejected else {
            throw CommandFailure.failed("This request is already \(entry.state.rawValue).")
        }
    }

    /// A member, or a person without a share.
    func person(under manifest: CheckedManifest, in session: CommandSession) async throws -> OwnKey {
        let held = await ApprovedRules.held(at: try gateway.address(in: session), in: session)
        return try member.person(among: manifest.manifestSet, orIn: held?.rules, in: session)
    }

    func send(
        _ entry: InboxEntry, as person: OwnKey, rejectingFor reason: String?, in session: CommandSession
    ) async throws -> InboxDecision {
        try await GatewayClient.withClient(of: gateway.address(in: session), in: session) {
            try await $0.decide(entry, as: person, rejectingFor: reason)
        }
    }
}
