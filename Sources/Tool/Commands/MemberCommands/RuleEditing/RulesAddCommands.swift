// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Intent
import Networks
import Primitives
import Protocol
import Quorum
import QuotedText
import RuleAnalysis
import RuleEditing
import Rules
import Session
import TextFormats

/// `renclave rules add …`
struct RulesAddCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "add", abstract: "Add a recipient, caller, wallet, approver, limit or deposits.",
        discussion:
            "Each subcommand edits the rules file, or with --propose the active rules. Members then approve it.",
        subcommands: [
            RulesAddRecipientCommand.self, RulesAddCallerCommand.self, RulesAddWalletCommand.self,
            RulesAddApproverCommand.self, RulesAddLimitCommand.self, RulesAddDepositsCommand.self,
        ])
}

/// `renclave rules add caller`
struct RulesAddCallerCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "caller", abstract: "Add a caller, and let it use the rules.",
        discussion: """
            Uses the key in NAME.pem, or the key that the caller joined with; otherwise creates NAME.pem. To add the \
            caller to an export rule, pass --rule.
            """,
        examples: ["renclave rules add caller refunds", "renclave rules add caller payouts --replace --propose"])

    @Argument(help: "The caller's name.")
    var name: String

    @Option(
        help: ArgumentHelp("The public key printed by renclave caller create, instead of NAME.pem.", valueName: "hex"))
    var publicKey: String?

    @Flag(help: "Replace the key of an existing caller, and revoke its token. Its rules stay as they are.")
    var replace = false

    @OptionGroup var comparison: ComparisonOptions

    @OptionGroup var rules: RuleChoiceOptions
    @OptionGroup var edit: RulesEditOptions

    func validate() throws {
        guard name.isPlainName else { throw ValidationError("The name must have \(String.plainNameRule).") }
        guard !name.hasSuffix(".pem") else { throw ValidationError("Specify the caller's name without .pem.") }
        guard !replace || rules.choice == .fitting else {
            throw ValidationError("--replace can't be combined with --rule or --no-rule.")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        var draft = try await edit.draft(in: session)
        if let known = draft.before.callers.first(where: { $0.name == name }) {
            try await change(known, in: &draft, session)
            return try await edit.finish(draft, in: session)
        }
        guard !replace else {
            throw CommandFailure.failed("The rules have no caller \(name.quoted).", hint: "Leave out --replace.")
        }
        let key =
            publicKey == nil
            ? try await RulesSources(comparison: comparison, session: session).caller(name, isBesideWallet: false) : nil
        let given = JSONValue.fields(["name": .string(name), "public_key": publicKey.map(JSONValue.string)])
        try draft.addCaller(name, entry: key?.entry ?? given, to: rules.choice)
        return try await edit.finish(draft, with: key, in: session)
    }

    private func change(_ known: KnownCaller, in draft: inout RulesDraft, _ session: CommandSession) async throws {
        let sources = RulesSources(comparison: comparison, session: session)
        let other = try await sources.key(otherThan: known, given: publicKey)
        guard !replace else {
            if let other {
                draft.replaceKey(of: try sources.confirmed(other))
                return session.output.remark(
                    "Note: Once the rules are active, the caller's token works only together with the new key.")
            }
            guard publicKey == nil, comparison.words.isEmpty else { return }
            throw CommandFailure.failed(
                "There is no new key for \(name.quoted), here or at the gateway. Nothing was changed.",
                hint: "Run renclave join on a clean machine first, or pass --public-key.")
        }
        try draft.addCaller(name, entry: nil, to: rules.choice)
        guard let other else { return }
        let isMeant = publicKey != nil || !comparison.words.isEmpty || !draft.isChanged
        guard !isMeant else { throw other.conflict }
        session.output.remark(other.warning)
    }
}

/// `renclave rules add wallet`
struct RulesAddWalletCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "wallet", abstract: "Name a wallet, and let the rules use it.",
        discussion: """
            If a rule already covers the wallet, this command only names it. To add the wallet to an export rule, pass \
            --rule.
            """,
        examples: ["renclave rules add wallet cold.wallet --name cold"])

    @Argument(
        help: ArgumentHelp("A sealed wallet's file, or its name at the gateway.", valueName: "wallet"),
        completion: .file())
    var wallet: String?

    @Option(help: "The wallet's name. (default: the file name without its extension)")
    var name: String?

    @Option(help: ArgumentHelp("Add a derived wallet of this seed type instead of a sealed wallet.", valueName: "text"))
    var type: [String] = []

    @Option(help: ArgumentHelp("The seed data that identifies the derived wallet.", valueName: "text"))
    var data: [String] = []

    @Option(help: ArgumentHelp("Bits of entropy of a derived wallet. (default: 256)", valueName: "bits"))
    var strength: SeedStrength?

    @OptionGroup var comparison: ComparisonOptions

    @OptionGroup var rules: RuleChoiceOptions
    @OptionGroup var edit: RulesEditOptions

    func validate() throws {
        try type.requireOneValue(of: "--type")
        try data.requireOneValue(of: "--data")
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        let entry = try await entry(in: session)
        var draft = try await edit.draft(in: session)
        try draft.addWallet(entry, to: rules.choice)
        return try await edit.finish(draft, in: session)
    }

    private func entry(in session: CommandSession) async throws -> Names.KnownWallet {
        if let wallet, type.isEmpty, data.isEmpty, strength == nil {
            return try await RulesSources(comparison: comparison, session: session).wallet(wallet, name: name)
        }
        guard wallet == nil, let name, let type = type.first, let data = data.first else {
            throw CommandFailure.misuse(
                "Specify either a wallet file, or a derived wallet with --name, --type and --data.")
        }
        let origin = WalletOrigin(type: type, data: data, strength: (strength ?? .bits256).rawValue)
        return Names.KnownWallet(name, .derived(origin))
    }
}

/// `renclave rules add limit`
struct RulesAddLimitCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "limit", abstract: "Let a caller pay in an asset, within its own daily budget.",
        discussion: """
            Accepts the same options as rules new, and --wallet also accepts a wallet name. With --approvals or \
            --approver, even payments within the budget require approvals.

            Without --to, the limit gets the allowlist that your rules have on its chain. To add a ceiling to an \
            existing limit, repeat that limit with --ceiling.
            """,
        examples: [
            "renclave rules add limit --chain base --token USDC --daily 100 --ceiling 900",
            "renclave rules add limit --caller agent --wallet hot --chain base --daily 1",
            "renclave rules add limit --chain base --daily 50 --approver fay",
        ])

    @Option(help: #"The name of the rule and its budget. (default: a name like "agent pays USDC on Base")"#)
    var name: String?

    @Option(
        help: ArgumentHelp(
            "Require this many approvals for each payment. (default: 1 with --approver, else none)", valueName: "number"
        ))
    var approvals: Int?

    @Option(
        help: ArgumentHelp(
            "A person who can approve. Can be repeated. (default: same as in the other rules)", valueName: "name"))
    var approver: [String] = []

    @Flag(help: "Let the limit pay anyone, even if other rules have an allowlist.")
    var anyone = false

    @Flag(help: "Add the limit even if it adds to a limit or ceiling for the same asset.")
    var additional = false

    @OptionGroup var limit: DailyLimitOptions
    @OptionGroup var edit: RulesEditOptions

    private var required: LimitApprovals? {
        approvals == nil && approver.isEmpty ? nil : LimitApprovals(count: approvals ?? 1, approvers: approver)
    }

    func validate() throws {
        guard approvals ?? 1 > 0 else {
            throw ValidationError("--approvals must be at least 1. To require no approvals, leave it out.")
        }
        guard !anyone || limit.to.isEmpty else { throw ValidationError("--anyone and --to can't be used together.") }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        var draft = try await edit.draft(in: session)
        guard var terms = try await limit.terms(among: draft.before.names, in: session) else {
            throw CommandFailure.misuse("Specify the limit with --daily AMOUNT, and the chain with --chain.")
        }
        terms.paysAnyone = anyone
        terms.isAdditional = additional
        try draft.chooseWallet(of: limit.caller, for: &terms)
        let subject = try DailyRules(terms).subject
        let name = name ?? (required == nil ? "\(limit.caller) pays \(subject)" : "approved \(subject)")
        let isKnown = draft.before.callers.contains { $0.name == limit.caller }
        for known in draft.before.callers where known.name == limit.caller {
            try await limit.asset.sources(in: session).requireSameKey(as: known)
        }
        let key = isKnown ? nil : try await limit.asset.sources(in: session).caller(limit.caller)
        let daily = try DailyRules(terms, label: name)
        try draft.addLimit(daily, named: name, caller: limit.caller, entry: key?.entry, approvals: required)
        return try await edit.finish(draft, with: key, in: session)
    }
}
