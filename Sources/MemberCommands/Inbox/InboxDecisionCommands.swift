// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import Client
import Contract
import GatewayAPI
import Quorum
import Rules
import TextFormats

/// `renclave inbox approve`
struct InboxApproveCommand: MemberCommand {
    static let configuration = CommandConfiguration(
        commandName: "approve", abstract: "Show an operation that waits, and approve it.",
        discussion: """
            You sign the text that you see. The enclave makes the same text from the transaction, so the approval of \
            a false text fits nothing. Only the gateway vouches for who has approved, and for its warnings.
            Without a share, name the key from renclave key generate with --key FILE, or with --as NAME if \
            NAME.secret is in this directory.
            """)

    @OptionGroup var decision: InboxDecisionOptions
    @OptionGroup var recipient: RecipientOptions

    @Flag(help: "With --yes: approve also if the payment may have been signed before.")
    var despiteWarning = false

    func run(in session: CommandSession) async throws -> CommandStatus {
        let (entry, manifest) = try await decision.show(in: session)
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
        let after = try await decision.send(entry, as: person, rejectingFor: nil, in: session)
        let next = after.state == .approved ? " The caller gets its answer when it asks again." : ""
        try session.output.lines([
            "Approved as \(person.alias.quoted). It has \(after.count()) of \(entry.text.needed) approvals.\(next)"
        ])
        return .done
    }
}

/// `renclave inbox reject`
struct InboxRejectCommand: MemberCommand {
    static let configuration = CommandConfiguration(
        commandName: "reject", abstract: "Show an operation that waits, and reject it.",
        discussion: """
            Any member can reject, and any approver of the rule. The gateway then refuses the caller. A rejection \
            takes no approval back: against a hostile gateway, use renclave freeze.
            """)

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
        let (entry, manifest) = try await decision.show(in: session)
        let person = try await decision.person(under: manifest, in: session)
        try Confirmation.ask("Reject this?", isGiven: decision.yes, in: session)
        _ = try await decision.send(entry, as: person, rejectingFor: reason, in: session)
        try session.output.lines(["Rejected as \(person.alias.quoted). The caller gets your reason when it asks again."]
        )
        return .done
    }
}

/// Which entry is decided, and by whom.
struct InboxDecisionOptions: ParsableArguments {
    private static let digits = 32

    @Argument(help: "The id of the request, or its first digits.")
    var id: String

    @OptionGroup var member: OwnKeyOptions
    @OptionGroup var own: QuorumOptions
    @OptionGroup var gateway: GatewayOptions

    @Flag(help: "Do not ask. Needs the whole id, which stands for the text.")
    var yes = false

    func validate() throws {
        guard (1...Self.digits).contains(id.utf8.count), id.allSatisfy({ $0.isASCII && $0.isHexDigit }) else {
            throw ValidationError("The id has up to \(Self.digits) hexadecimal digits. renclave inbox lists the ids.")
        }
        guard !yes || id.count == Self.digits else {
            throw ValidationError("--yes needs the whole id. Otherwise the gateway could choose what you sign.")
        }
    }

    /// Fetches the entry, checks it, and shows it.
    func show(in session: CommandSession) async throws -> (InboxEntry, CheckedManifest) {
        try MemberFiles.demandOneStandardInput(member.files + [own.quorum])
        guard let manifest = try own.manifest(in: session) else {
            throw CommandFailure.misuse(
                QuorumOptions.missing.sentence, hint: "Without a share, ask a member for a copy. It holds no secret.")
        }
        try Confirmation.demandPossible(isGiven: yes, in: session)
        let entry = try await GatewayClient.withClient(of: gateway.address(in: session), in: session) {
            try await $0.inbox()
        }.entry(beginningWith: id.lowercased())
        try entry.check(against: manifest, at: session.clock())
        var page = InboxPage(for: session.output)
        page.addWhole(entry)
        for line in page.lines + [""] { session.output.remark(line) }
        guard entry.state != .signed, entry.state != .rejected else {
            throw CommandFailure.failed("This request is already \(entry.state.rawValue).")
        }
        return (entry, manifest)
    }

    /// A member, or a person without a share.
    func person(under manifest: CheckedManifest, in session: CommandSession) async throws -> OwnKey {
        let held = await ApprovedRules.held(at: try gateway.address(in: session), in: session)
        return try member.person(among: manifest.manifestSet, orIn: held?.rules, in: session)
    }

    func send(
        _ entry: InboxEntry, as person: OwnKey, rejectingFor reason: String?, in session: CommandSession
    ) async throws -> InboxEntry {
        try await GatewayClient.withClient(of: gateway.address(in: session), in: session) {
            try await $0.decide(entry, as: person, rejectingFor: reason)
        }
    }
}
