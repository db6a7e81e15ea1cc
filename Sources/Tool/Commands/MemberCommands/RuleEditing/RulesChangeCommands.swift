// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Members
import Networks
import RuleAnalysis
import RuleEditing
import Session
import TextFormats

/// `renclave rules remove`
struct RulesRemoveCommand: ToolCommand {
    enum Kind: String, CaseIterable, ExpressibleByArgument {
        case recipient, caller, wallet, approver, budget, rule
    }

    static let configuration = CommandConfiguration(
        commandName: "remove",
        abstract: "Remove a recipient, caller, wallet, approver, budget or rule.",
        discussion: "Increments the version and shows the change. Members then approve it.",
        examples: ["renclave rules remove recipient Acme --propose"])

    @Argument(help: "What to remove.")
    var kind: Kind

    @Argument(
        help: ArgumentHelp(
            "Its name. You can also pass a recipient's address, a wallet ID, or several rules.", valueName: "name"))
    var names: [String]

    @Option(help: ArgumentHelp("Remove it only from this rule. Can be repeated.", valueName: "name"))
    var rule: [String] = []

    @Flag(help: "Also remove any rule that would be left with an empty list, or that depends on this budget.")
    var withRules = false

    @Option(help: "Remove a recipient only on this chain. ethereum means every EVM chain.")
    var chain: ChainWord?

    @OptionGroup var edit: RulesEditOptions

    func validate() throws {
        guard chain == nil || kind == .recipient else {
            throw ValidationError("--chain only applies when removing a recipient.")
        }
        guard names.count == 1 || kind == .rule else {
            throw ValidationError("Specify one name. If it contains spaces, put it in quotation marks.")
        }
        guard rule.isEmpty || kind != .rule else { throw ValidationError("--rule doesn't apply when removing a rule.") }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        var draft = try await edit.draft(in: session)
        let removal = RulesDraft.Removal(from: rule.isEmpty ? .fitting : .named(rule), removesRules: withRules)
        let name = names[0]
        switch kind {
        case .recipient: try draft.removeReceiver(name, on: chain, removal)
        case .caller: try draft.removeCaller(name, removal)
        case .wallet: try draft.removeWallet(name, removal)
        case .approver: try draft.removeApprover(name, removal)
        case .budget: try draft.removeBudget(name, removal)
        case .rule: try draft.removeRules(names)
        }
        return try await edit.finish(draft, in: session)
    }
}

/// `renclave rules budget`
struct RulesBudgetCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "budget", abstract: "Set an asset's budget in the rules.",
        discussion: """
            If the asset has no budget, or none with this window, this command creates one and applies it to the rules \
            that pay the asset without approvals. It increments the version and shows the change. Members then approve \
            it.
            """,
        examples: ["renclave rules budget 30000 USDC"])

    @Argument(help: "The limit, in whole units.")
    var amount: String

    @Argument(help: "The asset, such as USDC.")
    var symbol: String

    @Option(
        help: ArgumentHelp("The budget's period, such as 7d. (default: any, or 24h for a new one)", valueName: "time"))
    var window: String?

    @Option(help: "The budget to change, if the asset has several.")
    var name: String?

    @Flag(help: "Add another budget, with the name in --name.")
    var new = false

    @Flag(help: "Set a budget that counts only fees, in a rule that pays a chain's coin. A new one requires --rule.")
    var onlyFees = false

    @Option(help: ArgumentHelp("Apply the budget to this rule. Can be repeated.", valueName: "name"))
    var rule: [String] = []

    @OptionGroup var edit: RulesEditOptions

    func validate() throws {
        guard name != nil || !new else { throw ValidationError("--new requires --name.") }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        var terms = BudgetTerms(amount, symbol)
        terms.window = window
        terms.name = name
        terms.isNew = new
        terms.countsOnlyFees = onlyFees
        var draft = try await edit.draft(in: session)
        try draft.setBudget(terms, for: rule.isEmpty ? .fitting : .named(rule))
        return try await edit.finish(draft, in: session)
    }
}

/// `renclave rules renew`
struct RulesRenewCommand: ToolCommand {
    private static let mostDays = 36_500

    static let configuration = CommandConfiguration(
        commandName: "renew", abstract: "Change when the rules expire.",
        discussion: "Increments the version. Members then approve the change, which also renews the grant.",
        examples: ["renclave rules renew --days 180"])

    @Option(help: ArgumentHelp("Expire this many days from today. (default: \(FirstRules.days))", valueName: "number"))
    var days: Int?

    @Option(help: ArgumentHelp("Expire at this date or time, such as 2027-06-30.", valueName: "day"))
    var until: String?

    @OptionGroup var edit: RulesEditOptions

    func validate() throws {
        guard let days else { return }
        guard until == nil else { throw ValidationError("--days and --until can't be used together.") }
        guard (1...Self.mostDays).contains(days) else {
            throw ValidationError("--days must be between 1 and \(Self.mostDays).")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        if let end = until.flatMap({ Moment(dayOrTime: $0) }), end.milliseconds <= Moment.now.milliseconds {
            throw CommandFailure.failed("--until is in the past. Nothing was written. Specify a future date.")
        }
        var draft = try await edit.draft(in: session)
        draft.renew(until: until ?? FirstRules.day(after: days ?? FirstRules.days, in: session))
        return try await edit.finish(draft, in: session)
    }
}
