// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import GatewayAccess
import Members
import Quorum
import RuleEditing
import Rules
import Session
import TextFormats

/// `renclave rules add approver`
struct RulesAddApproverCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "approver", abstract: "Add a person whose approvals count under the rules with approvals.",
        discussion: """
            Without a file, it fetches the passkey that the person has created in the console, and you compare its \
            eight words with them. A member needs neither. Only members approve exports and hand-overs.
            """,
        examples: ["renclave rules add approver dora dora.pub"])

    @Argument(help: "The person's name.")
    var name: String

    @Argument(
        help: ArgumentHelp(
            "Their public key, or the entry for their passkey. (default: NAME.pub, if it exists)", valueName: "key"),
        completion: .file())
    var key: String?

    @Flag(help: "Fetch a passkey also for a member or an approver. It replaces the one that they have.")
    var newPasskey = false

    @Option(
        help: ArgumentHelp("The eight words that the person reads to you, instead of a question.", valueName: "text"))
    var words: String?

    @Option(help: ArgumentHelp("Let this many approvals under those rules come from passkeys.", valueName: "number"))
    var passkeys: Int?

    @Flag(inversion: .prefixedNo, help: "Let them stop all signing with their key or passkey.")
    var mayFreeze: Bool?

    @OptionGroup var rules: RuleChoiceOptions
    @OptionGroup var edit: RulesEditOptions
    @OptionGroup var gateway: GatewayOptions

    private var asksForPasskey: Bool { newPasskey || words != nil }

    func validate() throws {
        guard key == nil || !asksForPasskey else { throw ValidationError("A file excludes --new-passkey and --words.") }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        var draft = try edit.draft(in: session)
        let credential = try await credential(under: draft.before, in: session)
        try draft.addApprover(name, credential, passkeys: passkeys, to: rules.choice)
        if let mayFreeze { try draft.setMayFreeze(mayFreeze, of: name) }
        if case .passkey(let new) = credential {
            let origins = draft.before.approvers.compactMap(\.passkey?.origin)
            if !origins.isEmpty, !origins.contains(new.passkey.origin) {
                session.output.remark("Warning: No other passkey in the rules was made on \(new.passkey.origin).")
            }
            if words == nil { try compare(new, in: session) }
        }
        return try edit.finish(draft, in: session)
    }

    private func credential(under rules: SigningRules, in session: CommandSession) async throws -> RulesDraft.Credential
    {
        let hasEntry = rules.approvers.contains { $0.isNamed(name) }
        if let key {
            guard !hasEntry else {
                throw CommandFailure.failed(
                    "The rules already have a key for \(name.quoted).",
                    hint: "Leave out the file, or remove that approver first.")
            }
            return .entry(try entry(from: key, in: session))
        }
        if !asksForPasskey {
            let members = try edit.own.manifest(in: session)?.manifestSet.people.map(\.0) ?? []
            if hasEntry || members.contains(name) { return .known }
            if MemberFiles.exists("\(name).pub") { return .entry(try entry(from: "\(name).pub", in: session)) }
        }
        return .passkey(try await offeredPasskey(under: rules, in: session))
    }

    private func entry(from path: String, in session: CommandSession) throws -> JSONValue {
        let bytes = try MemberFiles.read(path, "approver's key", in: session)
        if PublicKeyFile.isOne(bytes.span) {
            let key = try PublicKeyFile.key(in: bytes.span, "approver's key")
            return .fields(["name": .string(name), "public_key": .hex(key.bytes)])
        }
        guard let entry = try? JSONValue(parsing: bytes), entry.member("name") == .string(name) else {
            throw CommandFailure.failed(
                "The file has neither a public key, nor an entry for \"approvers\" with the name \(name.quoted).",
                hint: "That person runs renclave key generate NAME, and sends you NAME.pub.")
        }
        return entry
    }

    /// The passkey with the given words, or else the only new one.
    private func offeredPasskey(under rules: SigningRules, in session: CommandSession) async throws -> NamedPasskey {
        let offers = try await GatewayClient.withClients(of: [gateway.address(in: session)], in: session) {
            try await $0[0].passkeys(of: name)
        }
        if let words, let same = offers.first(where: { $0.words.match(words) }) { return same }
        let new = offers.filter { offer in !rules.approvers.contains { $0.passkey == offer.passkey } }
        guard let first = new.first else {
            throw CommandFailure.failed(
                "The gateway has no new passkey of \(name.quoted). Nothing was written.",
                hint:
                    "Ask them to open Passkey in the console, and keep it open. For a person with a key, name its file."
            )
        }
        guard words == nil else {
            throw CommandFailure.failed(
                "No passkey of \(name.quoted) at the gateway has these words. Nothing was written.",
                hint: "Check your typing. If it is right, find out who has left another passkey under this name.")
        }
        guard new.count == 1 else {
            throw CommandFailure.failed(
                "The gateway has \(new.count) new passkeys under the name \(name.quoted). Nothing was written.",
                hint: "Let that person read their eight words to you, and add --words \"THE WORDS\".")
        }
        return first
    }

    private func compare(_ new: NamedPasskey, in session: CommandSession) throws {
        guard session.input.isTerminal else {
            throw CommandFailure.misuse(
                "You must compare the passkey's words with \(name.quoted), but there is no terminal.",
                hint: "Let that person read their eight words to you, and add --words \"THE WORDS\".")
        }
        var page = LabelledLines()
        page.add("Passkey of", name.quoted)
        page.add("Made on", new.passkey.origin)
        page.add("Words", new.words.text)
        for line in page.lines { session.output.remark(line) }
        session.output.remark("Let \(name.quoted) read the words on their screen to you, in person or by phone.")
        try Confirmation.ask("Is that your console, and are all eight words the same?", isGiven: false, in: session)
    }
}
