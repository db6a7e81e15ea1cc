// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import Books
import CommandKit
import GatewayAccess
import Intent
import Networks
import NodeAccess
import PaymentCommands
import PaymentLists
import QuotedText
import Session
import Signer

/// The wallets to reconcile besides those of the logs and the active rules.
struct ReconcileWalletOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Also check the deposit wallets that this signer watches. A read token is enough.", valueName: "url"))
    var signer: String?

    @Option(
        help: ArgumentHelp(
            "Also check the deposit wallets in this file or range, as for renclave sweep.", valueName: "file"),
        completion: .file())
    var deposits: String?

    @Option(help: ArgumentHelp("The seed type of the deposit wallets.", valueName: "text"))
    var depositType = "deposit"

    @Flag(help: TableOptions.exactHelp) var exact = false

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

    /// - Returns: the file, which must be checked after the run.
    func addDeposits(to result: inout Reconciliation, in session: CommandSession) throws -> DepositList? {
        guard let deposits else { return nil }
        let list = try table.deposits(in: deposits, terms: [depositType], isExact: exact, in: session)
        for deposit in list.deposits {
            result.scope.require(deposit: WalletSource(seedType: depositType, seedData: deposit.data))
        }
        // Misread seed data names an empty wallet, which would always be clean.
        guard let odd = list.deposits.first(where: { $0.oddity != nil }) else { return list }
        result.report(
            Finding(
                .doubtful,
                "\(odd.data.shown) in \(deposits.quoted) doesn't look like seed data, so the intended wallet may be "
                    + "missing. Correct it, or if it's right, list the wallets in base64 under the heading data_base64."
            ))
        return list
    }

    /// A file with the wrong wallets fails the command. The other wallets are still checked, so that it hides no theft,
    /// and the state stays where it is, so that the right ones miss no block.
    ///
    /// - Returns: why the file is refused.
    func check(
        _ list: DepositList, in result: inout Reconciliation, nodes: [ChainReader], on output: CommandOutput
    ) async -> CommandFailure? {
        // A missing address has a finding of its own, which also holds the state.
        guard let deposits, let derived = addresses(in: result.scope, on: Set(nodes.map(\.network))) else { return nil }
        do {
            let confirmation = try list.compare(on: output, with: derived)
            result.scope.isListConfirmed = confirmation == .everyRow
            guard let used = result.addressesInUse else { return nil }
            let scope = result.scope
            try await list.requireUse(unless: confirmation) { wallets in
                let asked = Set(wallets)
                if derived.contains(where: { asked.contains($0.data) && used.contains($0.address) }) { return true }
                for node in nodes {
                    let own = (addresses(in: scope, on: [node.network]) ?? []).filter { asked.contains($0.data) }
                    if try await node.hasHistory(ofAny: own.map(\.address)) { return true }
                }
                return false
            }
            return nil
        } catch {
            let failure = error as? CommandFailure ?? .failed("Their history couldn't be read.")
            result.report(Finding(.interrupted, "\(deposits.quoted) may list the wrong wallets. \(failure.sentence)"))
            return failure
        }
    }

    /// Those of the listed wallets; nil if one is missing.
    private func addresses(in scope: Scope, on networks: Set<Network>) -> [(data: String, address: String)]? {
        scope.depositAddresses(on: networks)?.filter { $0.origin.type == depositType }.map {
            (data: $0.origin.data, address: $0.address)
        }
    }
}
