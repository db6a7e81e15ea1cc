// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import GatewayAccess
import Members
import Primitives
import Quorum
import QuotedText
import RuleEditing
import Rules
import Session
import TextFormats

/// `renclave rules add approver`
struct RulesAddApproverCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "approver", abstract: "Add a person who can approve requests.",
        discussion: """
            The person's approvals count in rules that require approvals. If you don't pass a file, this command \
            fetches the passkey that they created in the console, and asks you to compare its eight words with them. \
            Members need neither a file nor a passkey. Only members can approve exports and changes of control.
            """,
        examples: ["renclave rules add approver dora dora.pub"])

    @Argument(help: "The person's name.")
    var name: String

    @Argument(
        help: ArgumentHelp(
            "Their public key file, or their passkey entry. (default: NAME.pub, if it exists)", valueName: "key"),
        completion: .file())
    var key: String?

    @Flag(help: "Fetch a passkey for an existing member or approver, replacing their current one.")
    var newPasskey = false

    @Option(
        help: ArgumentHelp("The eight words that the person reads to you. Skips the prompt.", valueName: "text"))
    var words: String?

    @Option(
        help: ArgumentHelp("Allow up to this many approvals in those rules to come from passkeys.", valueName: "number")
    )
    var passkeys: Int?

    @Flag(inversion: .prefixedNo, help: "In this person's rules, let one touch of a passkey approve a whole list.")
    var passkeyLists: Bool?

    @Flag(inversion: .prefixedNo, help: "Allow them to freeze all signing with their key or passkey.")
    var mayFreeze: Bool?

    @OptionGroup var rules: RuleChoiceOptions
    @OptionGroup var edit: RulesEditOptions

    private var asksForPasskey: Bool { newPasskey || words != nil }

    func validate() throws {
        guard key == nil || !asksForPasskey else {
            throw ValidationError("A key file can't be combined with --new-passkey or --words.")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        var draft = try await edit.draft(in: session)
        let credential = try await credential(under: draft.before, in: session)
        if joinsRules(with: credential) {
            try draft.addApprover(name, credential, passkeys: passkeys, to: rules.choice)
        }
        if let passkeyLists { try draft.setPasskeyLists(passkeyLists, of: name, in: rules.choice) }
        if let mayFreeze { try draft.setMayFreeze(mayFreeze, of: name) }
        if case .known = credential, key == nil, !draft.isChanged {
            try await requireNoNewPasskey(under: draft.before, in: session)
        }
        if case .passkey(let new) = credential {
            let origins = draft.before.approvers.compactMap(\.passkey?.origin)
            if !origins.isEmpty, !origins.contains(new.passkey.origin) {
                session.output.remark(
                    """
                    Warning: No other passkey in the rules was created on \(new.passkey.origin). Confirm that this is \
                    your console's address.
                    """)
            }
            if words == nil { try compare(new, in: session) }
        }
        if passkeys == nil, !draft.before.approvers.contains(where: { $0.isNamed(name) && $0.passkey != nil }) {
            offerMorePasskeys(to: &draft, in: session)
        }
        return try await edit.finish(draft, in: session)
    }

    /// Otherwise the person would find out only when a payment waits. A script gets a warning, and permits no more.
    private func offerMorePasskeys(to draft: inout RulesDraft, in session: CommandSession) {
        // Invalid rules are reported when the draft is finished.
        for shortage in (try? draft.passkeyShortages(for: name)) ?? [] {
            guard session.input.isTerminal else {
                draft.warn(of: shortage)
                continue
            }
            session.output.remark(shortage.words)
            if Confirmation.choose(shortage.question, in: session) {
                draft.acceptPasskeys(shortage)
            } else {
                draft.warn(of: shortage)
            }
        }
    }

    /// Switching lists on or off must not add an existing approver to rules that the author hasn't named.
    private func joinsRules(with credential: RulesDraft.Credential) -> Bool {
        guard case .known = credential, let passkeyLists, passkeys == nil else { return true }
        return passkeyLists && !rules.rule.isEmpty
    }

    private func credential(under rules: SigningRules, in session: CommandSession) async throws -> RulesDraft.Credential
    {
        let known = rules.approvers.first { $0.isNamed(name) }
        if !asksForPasskey {
            let members = try edit.proposing.own.savedManifest(in: session)?.manifestSet.people ?? []
            let own = known?.key ?? members.first { $0.0 == name }?.1
            let file = key ?? (MemberFiles.exists("\(name).pub") ? "\(name).pub" : nil)
            let isNew = known == nil && (own == nil || key != nil)
            if let file, isNew { return .entry(try entry(from: file, in: session)) }
            if !isNew {
                if let file { try requireKey(own, or: known?.passkey, in: file, session) }
                return .known
            }
        }
        return .passkey(try await offeredPasskey(under: rules, in: session))
    }

    private func requireKey(
        _ own: QuorumPublicKey?, or passkey: Passkey?, in file: String, _ session: CommandSession
    ) throws {
        let entry = try entry(from: file, in: session)
        let given = [entry.text("public_key"), entry.member("passkey")?.text("public_key")].compactMap(\.self)
        let known = [own?.bytes, passkey?.point, passkey.map { P256.compressed($0.point) }].compactMap(\.self)
        guard given.isEmpty || !given.allSatisfy({ Hex.decode($0).map(known.contains) == true }) else { return }
        throw CommandFailure.failed(
            "\(name.quoted) already has a different key than \(file.quoted). Nothing was changed.",
            hint: "To replace it, first run: renclave rules remove approver \(name.shellWord)")
    }

    /// A repeated name must not pass for success while that person's new passkey waits.
    private func requireNoNewPasskey(under rules: SigningRules, in session: CommandSession) async throws {
        guard let address = try Profiles(in: session).invitedAddress() else { return }
        let offers = try? await GatewayClient.withClients(of: [address], in: session) {
            try await $0[0].passkeys(of: name)
        }
        guard offers?.contains(where: { offer in !rules.approvers.contains { $0.passkey == offer.passkey } }) == true
        else { return }
        throw CommandFailure.failed(
            "\(name.quoted) has created a passkey that the rules don't have. Nothing was changed.",
            hint: "To add it in place of any earlier one, add --new-passkey.")
    }

    private func entry(from path: String, in session: CommandSession) throws -> JSONValue {
        let bytes = try MemberFiles.read(path, "approver's key", in: session)
        if PublicKeyFile.isOne(bytes.span) {
            let key = try PublicKeyFile.key(in: bytes.span, "approver's key")
            return .fields(["name": .string(name), "public_key": .hex(key.bytes)])
        }
        guard let entry = try? JSONValue(parsing: bytes), entry.member("name") == .string(name) else {
            throw CommandFailure.failed(
                "The file contains neither a public key nor an \"approvers\" entry named \(name.quoted).",
                hint: "Ask that person to run renclave key generate NAME and send you NAME.pub.")
        }
        return entry
    }

    /// The passkey with the given words, or else the only new one.
    private func offeredPasskey(under rules: SigningRules, in session: CommandSession) async throws -> NamedPasskey {
        let address = try edit.proposing.gateway.address(in: session)
        let offers = try await GatewayClient.withClients(of: [address], in: session) {
            try await $0[0].passkeys(of: name)
        }
        if let words, let same = offers.first(where: { $0.words.match(words) }) { return same }
        let new = offers.filter { offer in !rules.approvers.contains { $0.passkey == offer.passkey } }
        guard let first = new.first else {
            throw CommandFailure.failed(
                "The gateway has no new passkey for \(name.quoted). Nothing was written.",
                hint:
                    """
                    Ask them to open the Passkey page in the console and keep it open. If they use a key instead, \
                    pass their public key file.
                    """
            )
        }
        guard words == nil else {
            throw CommandFailure.failed(
                "These words don't match any passkey for \(name.quoted) at the gateway. Nothing was written.",
                hint: """
                    Check for typos. If the words are correct, find out who submitted a different passkey under this \
                    name.
                    """)
        }
        guard new.count == 1 else {
            throw CommandFailure.failed(
                "The gateway has \(new.count) new passkeys under the name \(name.quoted). Nothing was written.",
                hint: #"Ask that person to read their eight words to you, then add --words "THE WORDS"."#)
        }
        return first
    }

    private func compare(_ new: NamedPasskey, in session: CommandSession) throws {
        guard session.input.isTerminal else {
            throw CommandFailure.misuse(
                "Can't compare the passkey's words with \(name.quoted) without a terminal.",
                hint: #"Ask that person to read their eight words to you, then add --words "THE WORDS"."#)
        }
        var page = LabelledLines()
        page.add("Passkey for", name.quoted)
        page.add("Created on", new.passkey.origin)
        page.add("Words", new.words.text)
        for line in page.lines { session.output.remark(line) }
        session.output.remark("Ask \(name.quoted) to read you the words on their screen, in person or by phone.")
        try Confirmation.ask(
            "Is that your console's address, and do all eight words match?", isGiven: false, in: session)
    }
}
