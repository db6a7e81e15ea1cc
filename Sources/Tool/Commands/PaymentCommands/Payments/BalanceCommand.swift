// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import ChainNaming
import CommandKit
import GatewayAccess
import Intent
import NodeAccess
import PaymentJournal
import PaymentLists
import QuotedText
import Rules
import Session
import Signer
import SignerAPI
import SignerClient
import TextFormats

/// `renclave balance`
struct BalanceCommand: ToolCommand {
    private typealias DepositBalance = (data: String, balance: ReportedBalance)

    static let configuration = CommandConfiguration(
        commandName: "balance", abstract: "Show wallet balances and payments in flight.",
        discussion: """
            With nodes, shows the first address of every wallet in the rules, and doesn't require a caller. Otherwise, \
            shows the wallets of the running signer in RENCLAVE_SIGNER. Only assets in the rules are shown.

            With --deposits, also shows the deposit wallets that hold something, and their totals. That requires a \
            caller that may use them.
            """,
        examples: ["renclave balance --node base=URL --node solana=URL", "renclave balance --json"])

    @Option(
        help: ArgumentHelp("A file or a range of deposit wallets, as for renclave sweep.", valueName: "file"),
        completion: .file())
    var deposits: String?

    @Option(help: ArgumentHelp("The seed type of the deposit wallets. (default: deposit)", valueName: "text"))
    var depositType: String?

    @Flag(help: TableOptions.exactHelp) var exact = false

    @OptionGroup var table: TableOptions
    @OptionGroup var source: JournalSourceOptions
    @OptionGroup var node: NodeOptions
    @OptionGroup var format: AnswerFormatOptions
    @OptionGroup var access: WalletClientOptions

    func validate() throws {
        try table.validate(file: deposits, option: "--deposits")
        guard deposits != nil || depositType == nil && !exact else {
            throw ValidationError("\(exact ? "--exact" : "--deposit-type") requires --deposits.")
        }
        guard source.running.signer == nil || node.node.isEmpty && node.nodeRate.isEmpty else {
            throw ValidationError("Use either --signer or --node.")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        let list = try await balances(in: session)
        let balances = list.balances
        if format.json {
            try session.output.json(list.json.line)
        } else if balances.isEmpty {
            session.output.remark(
                "The rules have no wallets on these chains. To add one, run: renclave rules add wallet FILE")
        } else {
            let headings = ["WALLET", "CHAIN", "BALANCE", "IN FLIGHT", "ADDRESS"]
            let shown = balances.filter { $0.seedData == nil || $0.balance != "0" }
            try session.output.lines(([headings] + shown.map(Self.cells)).inColumns + Self.totals(of: balances))
        }
        let errors = Set(balances.compactMap { $0.error })
        for error in errors.sorted() { session.output.failure(.failed(error)) }
        return errors.isEmpty ? .done : .failed
    }

    private func balances(in session: CommandSession) async throws -> BalanceList {
        let chains = source.running.signer == nil ? try node.readers(in: session) : []
        guard !chains.isEmpty else {
            guard deposits == nil else {
                throw CommandFailure.misuse(
                    "--deposits requires nodes.", hint: "Use --node CHAIN=URL for each chain, without --signer.")
            }
            guard let signer = try source.running.client(in: session) else {
                throw CommandFailure.misuse(
                    "Specify nodes or a running signer to read balances from.",
                    hint: "Add --node CHAIN=URL for each chain, or set \(SignerURLOptions.variable).")
            }
            do { return try await signer.balances() } catch let refusal as SignerRefusal {
                throw refusal.failure(at: .now)
            }
        }
        let rules = try await access.rulesInForce(in: session)
        let list = try await depositList(under: rules, on: chains, in: session)
        if let list, !list.hasAddresses { _ = try list.compare(on: session.output, with: []) }
        let wallets = try wallets(of: list?.deposits ?? [], in: session)
        let isAtService = try source.state == nil && ServiceLink(in: session) != nil
        let location = isAtService ? nil : try JournalOptions.location(named: source.state, in: session)
        // A machine without a signer has no journal in the usual place.
        let journal = try location.flatMap {
            source.state == nil ? try? JournalReader(at: $0) : try JournalReader(at: $0)
        }
        return try await access.withClient(in: session) { client in
            var balances: [[Balance]] = []
            for chain in chains {
                let found = try await chain.balances(
                    under: rules, deposits: wallets, provenBy: client, journal: journal
                ) {
                    session.output.record(.step("reading balances", done: $0, total: $1))
                }
                balances.append(found)
            }
            if let list {
                let read = balances.map { depositBalances(in: BalanceList($0).balances, under: rules) }
                try await check(list, against: read, of: chains, on: session.output)
            }
            return BalanceList(balances.flatMap(\.self))
        }
    }

    /// - Parameter read: for each chain.
    private func check(
        _ list: DepositList, against read: [[DepositBalance]], of chains: [ChainReader], on output: CommandOutput
    ) async throws {
        let all = read.flatMap(\.self)
        let confirmation = try list.compare(on: output, with: all.map { ($0.data, $0.balance.address) })
        try await list.requireUse(unless: confirmation) { wallets in
            let asked = Set(wallets)
            // A balance that couldn't be read fails the command with its own error.
            if all.contains(where: { asked.contains($0.data) && $0.balance.balance != "0" }) { return true }
            for (chain, rows) in zip(chains, read) {
                var seen: Set<String> = []
                let addresses = rows.filter { asked.contains($0.data) }.map(\.balance.address)
                if try await chain.hasHistory(ofAny: addresses.filter { seen.insert($0).inserted }) { return true }
            }
            return false
        }
    }

    private var type: String { depositType ?? "deposit" }

    private func depositList(
        under rules: SigningRules, on chains: [ChainReader], in session: CommandSession
    ) async throws -> DepositList? {
        guard let deposits else { return nil }
        var terms = [type] + rules.names.assets.map(\.symbol)
        for chain in chains {
            if let name = try? await chain.name() { terms += [name.word, name.id, name.description] }
        }
        return try table.deposits(in: deposits, terms: terms, isExact: exact, in: session)
    }

    /// A deposit wallet that the rules name is listed under that name.
    private func depositBalances(in balances: [ReportedBalance], under rules: SigningRules) -> [DepositBalance] {
        balances.compactMap { balance -> DepositBalance? in
            if let data = balance.seedData { return (data, balance) }
            guard let name = balance.wallet, let origin = rules.wallet(named: name)?.origin,
                origin == WalletSource(seedType: type, seedData: origin.data).origin
            else { return nil }
            return (origin.data, balance)
        }
    }

    /// Each once, by its bytes.
    private func wallets(of all: [Deposit], in session: CommandSession) throws -> [WalletSource] {
        for each in all { try WalletOptions.validate(type: type, data: each.data) }
        if let doubt = all.lazy.compactMap(\.doubt).first { session.output.remark("Warning: \(doubt)") }
        var seen: Set<[UInt8]> = []
        return all.filter { seen.insert(Array($0.data.utf8)).inserted }
            .map { WalletSource(seedType: type, seedData: $0.data, strength: nil) }
    }

    /// One line for each asset of the deposit wallets on each chain.
    private static func totals(of balances: [ReportedBalance]) -> [String] {
        let groups = Dictionary(grouping: balances.filter { $0.seedData != nil }) { balance in
            "\(balance.asset) on \(ChainName(balance.chain)?.description ?? "")"
        }
        return groups.sorted { $0.key < $1.key }.map { asset, rows in
            let amounts = rows.compactMap { $0.balance.flatMap { WholeUnits($0) } }
            let total = amounts.reduce(WholeUnits.zero, +).description.withThousands
            let share = "\(String(amounts.count { !$0.isZero }).withThousands) of \(String(rows.count).withThousands)"
            let unread = amounts.count < rows.count ? " \(rows.count - amounts.count) could not be read." : ""
            return "Deposits: \(total) \(asset), in \(share) wallets.\(unread)"
        }
    }

    private static func cells(_ balance: ReportedBalance) -> [String] {
        let symbol = balance.asset
        let inFlight = balance.inFlight.map { $0 == "0" ? "" : "\($0) \(symbol)".asMoney }
        let deposit = balance.seedData.map { "deposit \($0.shown)" }
        return [
            balance.wallet ?? deposit ?? "-", ChainName(balance.chain)?.description ?? "",
            "\(balance.balance ?? "unknown") \(symbol)".asMoney, inFlight ?? "unknown",
            balance.address,
        ]
    }
}
