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
            Each customer has a derived wallet of one type. The new rules move an asset only from those wallets to \
            the one in --to, and pay them only the coins for their fees. --daily limits what is swept, and \
            --daily-fees counts both the top-ups and the fees.
            """,
        examples: ["renclave rules add deposits --chain base --token USDC --to hot --daily 100000"])

    @Option(help: ArgumentHelp("The seed type of the deposit wallets. (default: deposit)", valueName: "text"))
    var type: [String] = []

    @Option(help: ArgumentHelp("The name of the wallet that receives the deposits.", valueName: "wallet"))
    var to: String

    @Option(help: ArgumentHelp("The name of the wallet that pays a token's fees. (default: --to)", valueName: "wallet"))
    var gasFrom: String?

    @Option(help: "The name of the rule and of its budget. (default: such as \"sweep USDC on Base\")")
    var name: String?

    @OptionGroup var limit: DailyAssetOptions
    @OptionGroup var edit: RulesEditOptions

    func validate() throws { try type.requireOneValue(of: "--type") }

    func run(in session: CommandSession) async throws -> CommandStatus {
        var draft = try edit.draft(in: session)
        guard let terms = try limit.terms(among: draft.before.names, in: session) else {
            throw CommandFailure.misuse("Give the most to sweep with --daily AMOUNT, and its chain with --chain.")
        }
        let name = try name ?? "sweep \(DailyRules(terms).subject)"
        let isKnown = draft.before.callers.contains { $0.name == limit.caller }
        let key = isKnown ? nil : try await limit.sources(in: session).caller(limit.caller)
        try draft.addDeposits(
            DepositTerms(seedType: type.first ?? "deposit", destination: to, gasWallet: gasFrom ?? to),
            within: DailyRules(terms, label: name), named: name, caller: limit.caller, entry: key?.entry)
        return try edit.finish(draft, with: key, in: session)
    }
}
