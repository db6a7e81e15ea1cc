// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import GatewayAccess
import Intent
import Members
import RuleAnalysis
import RuleEditing
import Rules
import Session
import TextFormats

/// Which file a command edits, and what every such command does around its own change.
struct RulesEditOptions: ParsableArguments {
    static let usualFile = "rules.json"

    @Option(help: ArgumentHelp("The rules file.", valueName: "file"), completion: .file())
    var file = Self.usualFile

    @OptionGroup var own: QuorumOptions

    func draft(in session: CommandSession) throws(CommandFailure) -> RulesDraft {
        try RulesDraft(file, under: own.manifest(in: session), in: session)
    }

    /// Raises the version, writes the file, and shows the change.
    ///
    /// - Parameter key: of a new caller. It is saved only if the result is valid.
    func finish(
        _ changed: RulesDraft, with key: CallerKeyFile? = nil, in session: CommandSession
    ) throws -> CommandStatus {
        var draft = changed
        guard draft.isChanged else {
            try session.output.lines(["\(file) already contains this change. Nothing was written."])
            for remark in draft.remarks { session.output.remark(remark) }
            return .done
        }
        let (before, after) = (draft.before, try draft.finish(in: session))
        let created = try key?.saveIfNew(in: session) ?? []
        try draft.write(after, in: session)
        let changes = after.changes(from: before, quote: \.quoted).flatMap(\.page)
        let head = changes.isEmpty ? [] : ["Changes:"]
        try session.output.lines(head + changes + created + ["Updated: \(file)"])
        let known = before.remarks.all
        let new = after.remarks.all.filter { $0.hasPrefix("Warning") && !known.contains($0) }
        for remark in draft.remarks + new { session.output.remark(remark) }
        session.warnIfRulesEnd(at: after.validUntil)
        session.output.suggest("To ask the members for their approval: renclave rules propose \(file.shellWord)")
        return .done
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
