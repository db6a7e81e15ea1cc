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

    @Option(help: ArgumentHelp("The rules.", valueName: "file"), completion: .file())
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
            try session.output.lines(["\(file) already says that. Nothing was written."])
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
    @Option(help: ArgumentHelp("Add it to this rule. Repeat it for more. (default: all that fit)", valueName: "name"))
    var rule: [String] = []

    @Flag(help: "Add it to no rule.")
    var noRule = false

    var choice: RulesDraft.Choice { rule.isEmpty && !noRule ? .fitting : .named(rule) }

    func validate() throws {
        guard rule.isEmpty || !noRule else { throw ValidationError("--rule and --no-rule exclude each other.") }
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
        return ["Created: \(unsaved.name).pem, the secret key of the caller"]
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
                "This file has no wallet_id.", hint: "Use the file as renclave wallet new or import wrote it.")
        }
        let ofFile = String((file.split(separator: "/").last ?? "").prefix { $0 != "." })
        guard name != nil || Self.isName(ofFile) else {
            throw .failed(
                "A wallet is named after its file, and a name has \(Self.nameRule).",
                hint: "Rename the file, such as to hot.wallet.")
        }
        self.init(name ?? ofFile, .sealed(text: wallet.sealed, identifier: identifier))
    }
}
