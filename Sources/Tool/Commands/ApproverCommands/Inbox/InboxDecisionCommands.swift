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
import QuotedText
import Rules
import Session
import TextFormats

/// `renclave inbox approve`
struct InboxApproveCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "approve", abstract: "Review and approve a pending request, list or proposal.",
        discussion: """
            Shows what the request does, based on the text that you sign. --whole shows all of that text. The enclave \
            rebuilds it from the transaction, so an approval of a forged text is useless. Why the request waits, who \
            has approved, and warnings about paying twice come from the gateway and aren't verified.
            For a list, you approve its plain payments together, and the totals are computed from the texts that you \
            sign. --whole shows every row.
            If you have already approved a request, the command says so and signs nothing.
            If you don't hold a share, pass your key from renclave key generate with --key FILE, or use --as NAME if \
            NAME.secret is in this directory.
            For a proposal, a member reviews the changes to the active rules, and also approves or renews the grant \
            for its budgets. The last approval loads the new rules. If loading fails, run the command again.
            """,
        examples: [
            "renclave inbox approve 4b441203",
            "renclave inbox approve --list payroll --reject INV-7 --reason duplicate",
            "renclave inbox approve 4b441203 --key dora.secret --quorum treasury.quorum",
        ])

    @OptionGroup var decision: InboxDecisionOptions
    @OptionGroup var recipient: RecipientOptions
    @OptionGroup var reading: ProposalOptions

    @Flag(help: "With --yes, approve even if the payment may already have been signed.")
    var despiteWarning = false

    @Option(help: ArgumentHelp("In a list, reject the payment with this ID. Can be repeated.", valueName: "id"))
    var reject: [String] = []

    @Option(help: ArgumentHelp("With --reject, the reason.", valueName: "text"))
    var reason: String?

    func validate() throws {
        guard reject.isEmpty == (reason == nil) else { throw ValidationError("Use --reject and --reason together.") }
        if let reason { try InboxRejectCommand.validate(reason: reason) }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        var copy = await decision.own.synchronize(in: session)?.copy
        let manifests = try decision.manifests(in: session)
        switch try await decision.subject(in: session) {
        case .list(let list, let group, let reported):
            try await ListReview(
                list: list, namedGroup: group, reported: reported, options: decision, manifest: manifests.present,
                session: session
            )
            .approve(rejecting: reject, for: reason, despiteWarning: despiteWarning, whole: reading.whole)
        case _ where !reject.isEmpty:
            throw CommandFailure.misuse("--reject applies only to a list. Nothing was approved or rejected.")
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
        let proven = try await reading.provenRules(at: exchange, in: session)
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
                hint: RulesProposal.howToRepeat(proposal.identifier))
        }
        let review = ProposalReview(
            rules: rules, proven: proven, options: reading, own: decision.own, exchange: exchange, session: session)
        try review.requireApprovable()
        try await review.show(proposal)
        let others = try await GatewayClient.withClient(of: exchange.address, in: session) { try await $0.proposals() }
        for other in others where other.state == .waiting && other.identifier != proposal.identifier {
            session.output.remark(
                "Warning: Another proposal is pending. If these rules load first, its changes, including any removals, "
                    + "must be proposed again. To see it: renclave inbox show \(Hex.encode(other.identifier))")
        }
        try review.confirm(isGiven: decision.yes)
        let key = try decision.member.approver(under: manifest, in: session)
        try await review.approve(proposal, as: key)
        return key
    }

    private func approve(_ entry: InboxEntry, under manifest: CheckedManifest, in session: CommandSession) async throws
    {
        try entry.check(against: manifest, at: session.clock())
        if let member = decision.knownMember(under: manifest, in: session), Self.isOpen(entry),
            entry.hasApproval(by: member.name, key: member.key)
        {
            return try reportEarlierApproval(of: entry, by: member.name, in: session)
        }
        guard entry.state != .stale else {
            throw CommandFailure.failed(
                "This request can't be approved now: since it was made, the rules have changed, the enclave has "
                    + "restarted, gone down or lost the budget grant, or the caller has replaced or withdrawn it.",
                hint: "A running signer asks again by itself if the payment still needs approvals. Any other caller "
                    + "must retry. Then run: renclave inbox")
        }
        try decision.show(entry, whole: reading.whole, under: manifest, in: session)
        let receiver = entry.text.recipientFingerprint
        guard !decision.yes || receiver == nil || recipient.recipient != nil else {
            throw CommandFailure.misuse("--yes requires --recipient. Otherwise no one would check who gets the phrase.")
        }
        try recipient.check(receiver, in: session)
        guard !decision.yes || entry.warning == nil || despiteWarning else {
            throw CommandFailure.failed(
                "--yes doesn't approve this request, because it has a warning: the payment may be made twice.",
                hint: "If that is intended, or the first transaction can never be mined, add --despite-warning.")
        }
        let person =
            entry.text.isForMembers
            ? try decision.member.read(for: manifest.manifestSet, in: session)
            : try await decision.person(under: manifest, in: session)
        if Self.isOpen(entry), entry.hasApproval(by: person.alias, key: person.pair.publicKey) {
            return try reportEarlierApproval(of: entry, by: person.alias, in: session)
        }
        let isPayment = PaymentHeadline(of: entry.text)?.isPlain == true
        let question = isPayment ? "Approve this payment?" : RecipientOptions.question(for: receiver)
        try Confirmation.ask(question, isGiven: decision.yes, in: session)
        let after = try await decision.send(entry, as: person, rejectingFor: nil, in: session).entry
        let next = after.state == .approved ? " \(Self.nextStep(for: entry))" : ""
        try session.output.lines([
            "Approved as \(person.alias.quoted). It has \(after.count()) of \(entry.text.needed) approvals.\(next)"
        ])
        guard !after.hasApproval(by: person.alias, key: person.pair.publicKey) else { return }
        session.output.remark(
            "Warning: The approval that the gateway has stored in your name doesn't verify, so it may not count. "
                + "If the request is still waiting after the caller retries, run this command again.")
    }

    /// What happens to a request that has all of its approvals.
    private static func nextStep(for entry: InboxEntry) -> String {
        PaymentHeadline(of: entry.text) == nil
            ? "The caller gets the result when it retries."
            : "If the payment is queued in a running signer, the signer now sends it. Otherwise, the caller must retry."
    }

    private static func isOpen(_ entry: InboxEntry) -> Bool { entry.state == .waiting || entry.state == .approved }

    /// Signs and sends nothing, so a gateway gains nothing by leading the command here.
    private func reportEarlierApproval(of entry: InboxEntry, by name: String, in session: CommandSession) throws {
        if recipient.recipient != nil { try recipient.check(entry.text.recipientFingerprint, in: session) }
        if let warning = entry.warning { session.output.remark("Warning from the gateway: \(warning.quoted)") }
        let progress = "It has \(entry.count()) of \(entry.text.needed) approvals."
        var lines = ["You have already approved request \(entry.name) as \(name.quoted). \(progress)"]
        if entry.state == .approved {
            lines.append(Self.nextStep(for: entry))
        } else {
            let names = entry.remainingApprovers.map(\.quoted).joined(separator: ", ")
            let others = names.isEmpty ? "" : " Can still approve: \(names)."
            lines.append("It needs \(entry.text.needed - entry.count()) more.\(others)")
        }
        try session.output.lines(lines)
    }
}

/// `renclave inbox reject`
struct InboxRejectCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "reject", abstract: "Review and reject a pending request, list or proposal.",
        discussion: """
            Any member can reject a request, and so can any of the rule's approvers. The gateway then refuses the \
            caller's request. Rejecting doesn't revoke existing approvals, so if the gateway is compromised, use \
            renclave freeze.
            Rejecting a list also covers its rows that haven't arrived yet.
            Dropping a proposal requires a member's token. Its existing approvals also stay valid.
            """,
        examples: [#"renclave inbox reject 4b441203 --reason "wrong address""#])

    @OptionGroup var decision: InboxDecisionOptions

    @Option(help: ArgumentHelp("The reason, shown to the caller and the other approvers.", valueName: "text"))
    var reason: String

    @Flag(help: "For a request: show all of its text, including hashes and other technical details.")
    var whole = false

    func validate() throws { try Self.validate(reason: reason) }

    static func validate(reason: String) throws {
        var object = JSONObject()
        object.write(InboxCalls.reason, reason)
        guard (try? JSONBody(object.finished(), Fields([InboxCalls.reason]))[InboxCalls.reason]) != nil else {
            throw ValidationError("--reason must be one line of visible text, 1 to 256 bytes long.")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        await decision.own.synchronize(in: session)
        let manifest = try decision.manifests(in: session).present
        switch try await decision.subject(in: session) {
        case .request(let entry): try await reject(entry, under: manifest, in: session)
        case .list(let list, let group, let reported):
            try await ListReview(
                list: list, namedGroup: group, reported: reported, options: decision, manifest: manifest,
                session: session
            )
            .reject(for: reason)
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
        session.output.remark(
            """
            Note: Dropping a proposal doesn't revoke its approvals. They stay valid until a later version of the rules \
            is loaded.
            """)
    }

    private func reject(_ entry: InboxEntry, under manifest: CheckedManifest, in session: CommandSession) async throws {
        try decision.show(entry, whole: whole, under: manifest, in: session)
        let person = try await decision.person(under: manifest, in: session)
        session.output.remark(
            entry.text.paymentID == nil
                ? "This request has no payment ID, so the caller can still get it signed if a budget or a rule later "
                    + "permits it. To stop that, run: renclave freeze"
                : "This ID won't be paid without new approvals.")
        try Confirmation.ask("Reject this request?", isGiven: decision.yes, in: session)
        let result = try await decision.send(entry, as: person, rejectingFor: reason, in: session)
        try session.output.lines(["Rejected as \(person.alias.quoted). The caller sees your reason when it retries."]
        )
        if let warning = result.entry.warning { session.output.remark("Warning: \(warning)") }
        try Self.report(peers: result.peers, in: session)
    }

    /// - Throws: if no peer has stored the rejection.
    static func report(peers: (all: Int, stored: Int)?, in session: CommandSession) throws {
        guard let peers else { return }
        let count = "\(peers.stored) of \(peers.all) \(peers.all == 1 ? "peer" : "peers") stored the rejection."
        guard peers.stored < peers.all else { return session.output.remark(count) }
        let risk = """
            The other peers get it when they are back online. If they can't reach a gateway that has the rejection, \
            they can still sign the request.
            """
        guard peers.stored == 0 else { return session.output.remark("Warning: \(count) \(risk)") }
        throw CommandFailure.failed(
            "\(count) \(risk)",
            hint: """
                Keep this gateway running until a peer is back online. To be certain that nothing is signed, run: \
                renclave freeze
                """)
    }
}
