// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import Books
import CommandKit
import GatewayAccess
import PaymentCommands
import PaymentLists
import QuotedText
import Session
import Signer

/// The wallets to reconcile besides those of the logs and the active rules.
struct ReconcileWalletOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Also check the deposit wallets in this file, as renclave sweep reads it.", valueName: "file"),
        completion: .file())
    var deposits: String?

    @Option(help: ArgumentHelp("The seed type of the deposit wallets.", valueName: "text"))
    var depositType = "deposit"

    @OptionGroup var table: TableOptions
    @OptionGroup var caller: CallerOptions

    @Option(
        name: .customLong("scope"),
        help: ArgumentHelp(
            "Also check everything in this scope.jsonl from --evidence. Can be repeated.", valueName: "file"),
        completion: .file())
    var scopePaths: [String] = []

    func validate() throws { try table.validate(file: deposits, option: "--deposits") }

    /// Includes the scope of an evidence folder that the logs are in.
    func scopeFiles(forLogs logs: [String]) throws -> [ScopeFile] {
        try Set(scopePaths + logs.compactMap(ScopeFile.path(besideLog:))).sorted().map { try ScopeFile($0) }
    }

    func addDeposits(to result: inout Reconciliation, in session: CommandSession) throws {
        guard let deposits else { return }
        let list = try DepositList(
            file: table.contents(of: deposits, in: session), choices: table.choices(), terms: [depositType])
        if list.deposits.isEmpty { session.output.remark("Warning: \(deposits.quoted) lists no deposits.") }
        for deposit in list.deposits {
            result.scope.require(deposit: WalletSource(seedType: depositType, seedData: deposit.data))
        }
        // Misread seed data names an empty wallet, which would always be clean.
        guard let odd = list.deposits.first(where: { $0.oddity != nil }) else { return }
        result.report(
            Finding(
                .doubtful,
                "\(odd.data.shown) in \(deposits.quoted) doesn't look like seed data, so the intended wallet may be "
                    + "missing. Correct it, or if it's right, list the wallets in base64 under the heading data_base64."
            ))
    }
}
