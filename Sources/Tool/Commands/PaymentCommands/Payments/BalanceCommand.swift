// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Intent
import Session
import Signer
import TextFormats

/// `renclave balance`
struct BalanceCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "balance", abstract: "Show wallet balances and payments in flight.",
        discussion: """
            With nodes, shows the first address of every wallet in the rules, and doesn't require a caller. Otherwise, \
            shows the wallets of the running signer in RENCLAVE_SIGNER. Only assets in the rules are shown.
            """,
        examples: ["renclave balance --node base=URL --node solana=URL", "renclave balance --json"])

    @OptionGroup var source: JournalSourceOptions
    @OptionGroup var node: NodeOptions
    @OptionGroup var format: AnswerFormatOptions
    @OptionGroup var access: WalletClientOptions

    func validate() throws {
        guard source.running.signer == nil || node.node.isEmpty && node.nodeRate.isEmpty else {
            throw ValidationError("Use either --signer or --node.")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        let json = try await balances(in: session)
        let balances = json.list("balances")
        if format.json {
            try session.output.json(json.line)
        } else if balances.isEmpty {
            session.output.remark(
                "The rules have no wallets on these chains. To add one, run: renclave rules add wallet FILE")
        } else {
            let headings = ["WALLET", "CHAIN", "BALANCE", "IN FLIGHT", "ADDRESS"]
            try session.output.lines(([headings] + balances.map(Self.cells)).inColumns)
        }
        let errors = Set(balances.compactMap { $0.text("error") })
        for error in errors.sorted() { session.output.failure(.failed(error)) }
        return errors.isEmpty ? .done : .failed
    }

    private func balances(in session: CommandSession) async throws -> JSONValue {
        let chains = source.running.signer == nil ? try node.readers(in: session) : []
        guard !chains.isEmpty else {
            guard let signer = try source.running.client(in: session) else {
                throw CommandFailure.misuse(
                    "Specify nodes or a running signer to read balances from.",
                    hint: "Add --node CHAIN=URL for each chain, or set \(SignerURLOptions.variable).")
            }
            do { return try await signer.balances() } catch let refusal as SignerRefusal { throw refusal.failure }
        }
        let rules = try await access.rulesInForce(in: session)
        let location = try JournalOptions.location(named: source.state, in: session)
        // A machine without a signer has no journal in the usual place.
        let journal = try location.flatMap {
            source.state == nil ? try? JournalReader(at: $0) : try JournalReader(at: $0)
        }
        return try await access.withClient(in: session) { client in
            var balances: [Balance] = []
            for chain in chains {
                balances += try await chain.balances(under: rules, provenBy: client, journal: journal)
            }
            return Balance.json(of: balances)
        }
    }

    private static func cells(_ balance: JSONValue) -> [String] {
        let symbol = balance.text("asset") ?? ""
        let inFlight = balance.text("in_flight").map { $0 == "0" ? "" : "\($0.withThousands) \(symbol)" }
        return [
            balance.text("wallet") ?? "-", balance.text("chain").flatMap(ChainName.init)?.description ?? "",
            "\(balance.text("balance")?.withThousands ?? "unknown") \(symbol)", inFlight ?? "unknown",
            balance.text("address") ?? "",
        ]
    }
}
