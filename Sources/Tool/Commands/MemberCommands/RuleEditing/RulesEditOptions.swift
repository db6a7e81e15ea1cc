// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import GatewayAccess
import Intent
import Members
import QuotedText
import RuleAnalysis
import RuleEditing
import Rules
import Session
import TextFormats

/// Which rules a command edits, and what every such command does around its own change.
struct RulesEditOptions: ParsableArguments {
    static let usualFile = "rules.json"

    @Option(
        name: .customLong("file"), help: ArgumentHelp("The rules file. (default: \(usualFile))", valueName: "file"),
        completion: .file())
    var namedFile: String?

    @Flag(
        help: "Change the active rules instead of a file, and propose them. Accepts rules propose's approval options.")
    var propose = false

    @OptionGroup var proposing: ProposerOptions
    @OptionGroup(visibility: .hidden) var reading: ProposalOptions

    private var file: String { namedFile ?? Self.usualFile }

    func validate() throws {
        guard !propose || namedFile == nil else {
            throw ValidationError("--propose and --file can't be used together.")
        }
        guard propose || proposing.note == nil && !proposing.approve && proposing.member.key == nil else {
            throw ValidationError("--note, --approve and --key require --propose.")
        }
    }

    func draft(in session: CommandSession) async throws -> RulesDraft {
        if propose {
            var draft = try await Proposer(proposing, reading: reading, in: session).draft()
            draft.hintOptions = ["--propose"] + (proposing.member.alias.map { ["--as", $0] } ?? [])
            return draft
        }
        var draft = try RulesDraft(file, under: proposing.own.savedManifest(in: session), in: session)
        draft.hintOptions = namedFile.map { ["--file", $0] } ?? []
        try warnIfOlder(draft.before, in: session)
        return draft
    }

    /// Editing works offline, so only `rules propose` can compare the file with the active rules.
    private func warnIfOlder(_ rules: SigningRules, in session: CommandSession) throws {
        guard let seen = try RulesMemory(quorumKey: rules.quorumKey, in: session).newest()?.rules,
            try RulesAncestry(of: rules, in: session).standing(against: seen, known: []) != .current
        else { return }
        session.output.remark(
            "Warning: You have already seen version \(seen.version), but \(file) was made from earlier rules, so it "
                + "may be missing later changes. To change the active rules instead, use --propose.")
    }

    /// Raises the version, writes the file or proposes the result, and shows the change.
    ///
    /// - Parameter key: of a new caller. It is saved only if the result is valid.
    func finish(
        _ changed: RulesDraft, with key: CallerKeyFile? = nil, in session: CommandSession
    ) async throws -> CommandStatus {
        var draft = changed
        if !draft.isChanged {
            try session.output.lines([
                propose
                    ? "The active rules already contain this change. Nothing was proposed."
                    : "\(file) already contains this change. Nothing was written."
            ])
            for remark in draft.remarks { session.output.remark(remark) }
        } else if propose {
            try await submit(&draft, with: key, in: session)
        } else {
            try write(&draft, with: key, in: session)
        }
        return .done
    }

    private func submit(_ draft: inout RulesDraft, with key: CallerKeyFile?, in session: CommandSession) async throws {
        let proposer = try await Proposer(proposing, reading: reading, in: session)
        let rules = try proposer.finish(&draft)
        if let expiry = rules.objectionsToEnd(in: session).first {
            throw CommandFailure.failed(
                "\(expiry.sentence) Nothing was proposed.", hint: "First run: renclave rules renew --propose")
        }
        // A rule that was already unreachable must not block other changes, such as removing a stolen key.
        if draft.before.remarks.areRulesReachable { try proposer.requireReachable(rules) }
        for line in try key?.saveIfNew(in: session) ?? [] { try session.output.lines([line]) }
        try await proposer.propose(rules, reading: reading, remarks: draft.remarks)
    }

    private func write(_ draft: inout RulesDraft, with key: CallerKeyFile?, in session: CommandSession) throws {
        let (before, after) = (draft.before, try draft.finish(in: session))
        let created = try key?.saveIfNew(in: session) ?? []
        try draft.write(after, in: session)
        let changes = after.changes(from: before, quote: \.quoted).flatMap(\.page)
        let head = changes.isEmpty ? [] : ["Changes:"]
        try session.output.lines(head + changes + created + ["Updated: \(file)"])
        let known = before.remarks.all
        let new = after.remarks.all.filter { $0.isWarning && !known.contains($0) }.map(\.line)
        for remark in draft.remarks + new + after.warnings(ofCeilingsLostSince: before) {
            session.output.remark(remark)
        }
        session.warnIfRulesEnd(at: after.validUntil)
        session.output.suggest("To ask the members for their approval: renclave rules propose \(file.shellWord)")
    }
}

/// The rules that an addition is for.
struct RuleChoiceOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp("Add it to this rule. Can be repeated. (default: all applicable rules)", valueName: "name"))
    var rule: [String] = []

    @Flag(help: "Don't add it to any rule.")
    var noRule = false

    var choice: RulesDraft.Choice { rule.isEmpty && !noRule ? .fitting : .named(rule) }

    func validate() throws {
        guard rule.isEmpty || !noRule else { throw ValidationError("--rule and --no-rule can't be used together.") }
    }
}

/// The key in `NAME.pem`, or a new one that is not saved yet.
struct CallerKeyFile {
    /// For `callers` in the rules.
    let entry: JSONValue
    private let unsaved: CallerKey?

    /// For a caller whose secret key is on another machine.
    init(entry: JSONValue) {
        self.entry = entry
        unsaved = nil
    }

    init(_ name: String, in session: CommandSession) throws(CommandFailure) {
        let path = "\(name).pem"
        let isNew = !MemberFiles.exists(path)
        let key = try CommandFailure.explaining {
            try isNew ? CallerKey(name: name) : CallerKey(file: path, in: session)
        }
        entry = try CommandFailure.explaining { try key.entry() }
        unsaved = isNew ? key : nil
    }

    /// - Returns: a line for the user if a file was created.
    func saveIfNew(in session: CommandSession) throws(CommandFailure) -> [String] {
        guard let unsaved else { return [] }
        try CommandFailure.explaining { try unsaved.save(in: session) }
        return ["Created: \(unsaved.name).pem, the caller's secret key"]
    }
}

extension Names.KnownWallet {
    /// The sealed wallet in a file.
    ///
    /// - Parameter name: nil for the file's name without its ending.
    init(file: String, name: String?, in session: CommandSession) throws(CommandFailure) {
        let wallet = try WalletFile(file, in: session)
        guard let identifier = wallet.identifier else {
            throw .failed(
                "This wallet file is missing wallet_id.",
                hint: "Use the unmodified file from renclave wallet new or renclave wallet import.")
        }
        let ofFile = String((file.split(separator: "/").last ?? "").prefix { $0 != "." })
        guard name != nil || Self.isName(ofFile) else {
            throw .failed(
                "The wallet's name comes from its file name, and must have \(Self.nameRule).",
                hint: "Rename the file, for example to hot.wallet.")
        }
        self.init(name ?? ofFile, .sealed(text: wallet.sealed, identifier: identifier))
    }
}
