// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Intent
import RuleEditing
import Rules
import Session

/// `renclave rules add deposits`
struct RulesAddDepositsCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "deposits", abstract: "Let a caller sweep customers' deposits into one of your wallets.",
        discussion: """
            Each customer has a derived wallet, and all of these wallets share one seed type. The new rules only allow \
            moving an asset from those wallets to the wallet in --to, and sending them the coins they need for fees. \
            --daily limits the amount swept, and --daily-fees limits the fees, including any top-ups.
            """,
        examples: ["renclave rules add deposits --chain base --token USDC --to hot --daily 100000"])

    @Option(help: ArgumentHelp("The seed type of the deposit wallets. (default: deposit)", valueName: "text"))
    var type: [String] = []

    @Option(help: ArgumentHelp("The name of the wallet that receives the deposits.", valueName: "wallet"))
    var to: String

    @Option(
        help: ArgumentHelp(
            "The name of the wallet that pays the fees for token sweeps. (default: --to)", valueName: "wallet"))
    var gasFrom: String?

    @Option(help: #"The name of the rule and its budget. (default: a name like "sweep USDC on Base")"#)
    var name: String?

    @OptionGroup var limit: DailyAssetOptions
    @OptionGroup var edit: RulesEditOptions

    func validate() throws { try type.requireOneValue(of: "--type") }

    func run(in session: CommandSession) async throws -> CommandStatus {
        var draft = try await edit.draft(in: session)
        guard let terms = try limit.terms(among: draft.before.names, in: session) else {
            throw CommandFailure.misuse(
                "Specify the daily sweep limit with --daily AMOUNT, and the chain with --chain.")
        }
        let isKnown = draft.before.callers.contains { $0.name == limit.caller }
        let key = isKnown ? nil : try await limit.sources(in: session).caller(limit.caller)
        try draft.addDeposits(
            DepositTerms(seedType: type.first ?? "deposit", destination: to, gasWallet: gasFrom ?? to),
            within: terms, named: name, caller: limit.caller, entry: key?.entry)
        return try await edit.finish(draft, with: key, in: session)
    }
}
