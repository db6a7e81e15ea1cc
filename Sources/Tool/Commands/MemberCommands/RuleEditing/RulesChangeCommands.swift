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
        case receiver, caller, wallet, approver, budget
    }

    static let configuration = CommandConfiguration(
        commandName: "remove",
        abstract: "Remove a receiver, a caller, a wallet, an approver or a budget from the rules.",
        discussion: "It raises the version, and shows the change. Members then approve and load the file.",
        examples: ["renclave rules remove receiver Acme"])

    @Argument(help: "What to remove.")
    var kind: Kind

    @Argument(help: "Its name; or a receiver's address, or a wallet's id.")
    var name: String

    @Option(help: ArgumentHelp("Remove it only from this rule. Repeat it for more.", valueName: "name"))
    var rule: [String] = []

    @Flag(help: "Also remove each rule whose list has no other entry, or that needs this budget.")
    var withRules = false

    @Option(help: "Remove a recipient only on this chain. ethereum stands for every EVM chain.")
    var chain: ChainWord?

    @OptionGroup var edit: RulesEditOptions

    func validate() throws {
        guard chain == nil || kind == .receiver else { throw ValidationError("--chain is only for a receiver.") }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        var draft = try edit.draft(in: session)
        let removal = RulesDraft.Removal(from: rule.isEmpty ? .fitting : .named(rule), removesRules: withRules)
        switch kind {
        case .receiver: try draft.removeReceiver(name, on: chain, removal)
        case .caller: try draft.removeCaller(name, removal)
        case .wallet: try draft.removeWallet(name, removal)
        case .approver: try draft.removeApprover(name, removal)
        case .budget: try draft.removeBudget(name, removal)
        }
        return try edit.finish(draft, in: session)
    }
}

/// `renclave rules budget`
struct RulesBudgetCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "budget", abstract: "Set the budget of an asset in the rules.",
        discussion: """
            If the asset has no budget, or none with this window, a new one counts the rules that pay it without \
            approvals. It raises the version, and shows the change. Members then approve and load the file.
            """,
        examples: ["renclave rules budget 30000 USDC"])

    @Argument(help: "The limit, in whole units.")
    var amount: String

    @Argument(help: "The asset, such as USDC.")
    var symbol: String

    @Option(help: ArgumentHelp("The period, such as 7d. (default: as it is, or 24h)", valueName: "time"))
    var window: String?

    @Option(help: "Which budget, if the asset has several; or the name of a new one.")
    var name: String?

    @Option(help: ArgumentHelp("Let it count this rule. Repeat it for more.", valueName: "name"))
    var rule: [String] = []

    @OptionGroup var edit: RulesEditOptions

    func run(in session: CommandSession) async throws -> CommandStatus {
        var draft = try edit.draft(in: session)
        try draft.setBudget(amount, symbol, window: window, name: name, for: rule.isEmpty ? .fitting : .named(rule))
        return try edit.finish(draft, in: session)
    }
}

/// `renclave rules renew`
struct RulesRenewCommand: ToolCommand {
    private static let mostDays = 36_500

    static let configuration = CommandConfiguration(
        commandName: "renew", abstract: "Move the end of the rules.",
        discussion: "It raises the version. Members then approve and load the file, which also renews the grant.",
        examples: ["renclave rules renew --days 180"])

    @Option(help: ArgumentHelp("End this many days from today. (default: \(FirstRules.days))", valueName: "number"))
    var days: Int?

    @Option(help: ArgumentHelp("End at this day or time, such as 2027-06-30.", valueName: "day"))
    var until: String?

    @OptionGroup var edit: RulesEditOptions

    func validate() throws {
        guard let days else { return }
        guard until == nil else { throw ValidationError("--days and --until exclude each other.") }
        guard (1...Self.mostDays).contains(days) else {
            throw ValidationError("--days must be from 1 to \(Self.mostDays).")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        if let end = until.flatMap({ Moment(dayOrTime: $0) }), end.milliseconds <= Moment.now.milliseconds {
            throw CommandFailure.failed("--until is in the past. Nothing was written.")
        }
        var draft = try edit.draft(in: session)
        draft.renew(until: until ?? FirstRules.day(after: days ?? FirstRules.days, in: session))
        return try edit.finish(draft, in: session)
    }
}
