// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Intent
import Members
import Networks
import RuleAnalysis
import RuleEditing
import Rules
import Session
import TextFormats

/// Who may pay what from which wallet, for `rules new` and `rules add limit`.
struct DailyLimitOptions: ParsableArguments {
    @OptionGroup var asset: DailyAssetOptions

    @Option(
        name: .customLong("wallet"),
        help: ArgumentHelp(
            "A sealed wallet's file, or its name at the gateway. (default: the wallet that the caller already pays "
                + "from, otherwise all derived wallets of type hot)",
            valueName: "wallet"),
        completion: .file())
    var wallets: [String] = []

    @Option(
        help: ArgumentHelp(
            "An allowed recipient. Can be repeated. (default: the rules' allowlist, or anyone if there is none)",
            valueName: "name=address"))
    var to: [String] = []

    @Option(
        help: ArgumentHelp(
            "Let approvers pay at most this much more in any 24 hours, and only to the same recipients.",
            valueName: "amount"))
    var ceiling: String?

    @Flag(help: "Set no ceiling, so that approvers can approve any transaction.")
    var noCeiling = false

    var caller: String { asset.caller }

    func validate() throws {
        guard wallets.count <= 1 else { throw DailyAssetOptions.repeated }
        guard asset.daily != nil || wallets.isEmpty && to.isEmpty && ceiling == nil else {
            throw DailyAssetOptions.withoutDaily
        }
        guard !noCeiling || ceiling == nil else { throw ValidationError("Use either --ceiling or --no-ceiling.") }
    }

    /// Approvers can be deceived, so the first rules give them everything only if the author says so.
    func requireChoiceOfCeiling() throws(CommandFailure) {
        guard ceiling == nil, !noCeiling else { return }
        throw .misuse(
            "Without a ceiling, deceived approvers could send everything to anyone. Nothing was written.",
            hint: "Add --ceiling AMOUNT, the most that they can approve in 24 hours. To let them approve any "
                + "transaction, add --no-ceiling.")
    }

    /// nil without `--daily`.
    ///
    /// - Parameter names: those of the document, in which `--wallet` can be a name.
    func terms(among names: Names, in session: CommandSession) async throws -> DailyRules.Terms? {
        guard var terms = try asset.terms(among: names, in: session) else { return nil }
        if let ceiling { try DailyAssetOptions.requireOneReading(of: ceiling, in: "--ceiling") }
        terms.ceiling = ceiling
        terms.waivesCeiling = noCeiling
        if let word = wallets.first, !MemberFiles.exists(word), let known = names.wallet(named: word) {
            try await asset.sources(in: session).requireSameWallet(as: known)
            terms.wallet = known
        } else if let word = wallets.first {
            let new = try await asset.sources(in: session).wallet(word, name: nil)
            terms.wallet = names.wallets.first(where: new.isSameWallet) ?? new
        }
        let chain = ChainWord(terms.network, chainID: terms.chainID)
        terms.receivers = try to.map { try Self.recipient($0, on: chain, among: names) }
        return terms
    }

    /// A value of `--to`, without the spaces and the prefix that were pasted with it.
    private static func recipient(_ given: String, on chain: ChainWord, among names: Names) throws -> String {
        if names.addresses.contains(where: { $0.name == given }) { return given }
        guard let mark = given.lastIndex(of: "=") else { return try PastedAddress(given, on: chain).text }
        let address = try PastedAddress(String(given[mark...].dropFirst()), on: chain)
        return "\(String(given[..<mark]).trimmed)=\(address.text)"
    }
}

/// Who may move how much of which asset.
struct DailyAssetOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            """
            The caller's name. Uses the key in NAME.pem, or the key that the caller joined with; otherwise creates \
            NAME.pem.
            """,
            valueName: "name"))
    var caller = "payouts"

    @Option(help: "The chain. For other EVM chains, use the chain ID. (default: ethereum)")
    var chain: ChainWord?

    @Option(
        help: ArgumentHelp(
            "The chain ID: a number, or on cosmos and osmosis a string such as noble-1. (default for ethereum: "
                + "1 with --daily, otherwise \(FirstRules.sepolia), the Sepolia testnet)",
            valueName: "id"))
    var chainId: String?

    @Option(
        help: ArgumentHelp(
            "The coin of an EVM chain that renclave doesn't know, such as xDAI. (default: ask)", valueName: "symbol")
    )
    var coin: String?

    @Option(help: ArgumentHelp("The spending limit for any 24 hours, in whole coins or tokens.", valueName: "amount"))
    var daily: String?

    @Option(
        name: .customLong("token"),
        help: ArgumentHelp("The token, such as USDC or USDT. (default: the chain's coin)", valueName: "symbol"))
    var tokens: [String] = []

    @Option(help: ArgumentHelp("The contract address of a token that renclave doesn't know.", valueName: "address"))
    var contract: String?

    @Option(help: ArgumentHelp("The number of decimals that the token uses.", valueName: "number"))
    var decimals: Int?

    @Option(help: ArgumentHelp("The fee limit for any 24 hours, in coins.", valueName: "amount"))
    var dailyFees: String?

    @OptionGroup var comparison: ComparisonOptions

    func sources(in session: CommandSession) -> RulesSources { RulesSources(comparison: comparison, session: session) }

    private var token: String? { tokens.first }

    /// The parser would take the last one, and the limit would be for another asset than was meant.
    fileprivate static let repeated = ValidationError(
        "Pass --token and --wallet only once each. To add more, run renclave rules add limit.")
    fileprivate static let withoutDaily = ValidationError(
        "--token, --contract, --daily-fees, --ceiling, --wallet and --to require --daily.")
    var network: Network { chain?.network ?? FirstRules.usualNetwork }

    /// The chain that `--chain-id` or `--chain` names, in the form of the network's ids.
    func namedChainID() throws -> ChainID? {
        guard let chainId else { return chain?.chainID }
        guard let form = network.family.chainIDs, chain?.chainID == nil else {
            throw ValidationError("--chain-id only applies to ethereum, aptos, cosmos and osmosis.")
        }
        switch form {
        case .numbers:
            guard let number = UInt64(chainId) else {
                throw ValidationError(
                    """
                    --chain-id must be a number for \(network.name). For a non-numeric ID, pass --chain cosmos or \
                    osmosis.
                    """)
            }
            return .number(Amount(number))
        case .texts:
            guard let text = ChainID(text: Array(chainId.utf8)) else {
                throw ValidationError("--chain-id must have 1 to 50 letters, digits, periods or hyphens.")
            }
            return text
        }
    }

    /// The symbol of an EVM chain's coin; nil on other networks.
    func coin(on chain: ChainID?, among names: Names, in session: CommandSession) throws(CommandFailure) -> String? {
        guard network.family.hasManyCoins, let chain else {
            guard coin == nil else { throw .misuse("--coin only applies to an EVM chain specified with --chain-id.") }
            return nil
        }
        let inRules = names.assets(on: network).first { $0.contract == nil && $0.chainID == chain }?.symbol
        if let known = KnownChain.find(network, on: chain)?.coin ?? inRules {
            guard (coin ?? known).uppercased() == known.uppercased() else {
                throw .misuse("This chain's coin is \(known).", hint: "Leave out --coin.")
            }
            return known
        }
        guard let symbol = coin ?? Self.askForCoin(of: chain, in: session) else {
            throw .misuse(
                "renclave doesn't know the coin of chain \(chain). Nothing was changed.",
                hint: "Specify it with --coin SYMBOL, such as --coin ETH.")
        }
        guard (1...16).contains(symbol.count), symbol.utf8.isAlphanumeric(or: "._-") else {
            throw .misuse(
                "The coin's symbol must have 1 to 16 letters or digits.", hint: "Specify it with --coin SYMBOL.")
        }
        return symbol
    }

    /// nil without a terminal.
    private static func askForCoin(of chain: ChainID, in session: CommandSession) -> String? {
        guard session.input.isTerminal else { return nil }
        session.output.prompt("Symbol of the coin used for fees on chain \(chain), such as ETH: ")
        let answer = try? session.input.line(limit: 256)
        if answer == nil { session.output.endPrompt() }
        return String(decoding: answer ?? [], as: UTF8.self).trimmed
    }

    func validate() throws {
        guard tokens.count <= 1 else { throw Self.repeated }
        guard caller.isPlainName else { throw ValidationError("--caller must have \(String.plainNameRule).") }
        _ = try namedChainID()
        guard daily == nil || chain != nil || chainId != nil else {
            throw ValidationError("--daily requires --chain, such as base, ethereum, solana or tron.")
        }
        guard daily != nil || [token, contract, dailyFees].allSatisfy({ $0 == nil }) else { throw Self.withoutDaily }
        guard (contract == nil) == (decimals == nil), contract == nil || token != nil else {
            throw ValidationError("--contract and --decimals must be used together, and require --token.")
        }
    }

    /// In many countries, `20.000` is twenty thousand.
    fileprivate static func requireOneReading(of amount: String, in option: String) throws(CommandFailure) {
        let parts = amount.split(separator: ".")
        guard parts.count == 2, (1...3).contains(parts[0].count), !parts[0].hasPrefix("0"), parts[1].count == 3,
            parts.joined().allSatisfy(\.isNumber)
        else { return }
        throw .misuse(
            "\(option) \(amount) is ambiguous: the period could be a decimal point or a thousands separator.",
            hint: "Use \(parts.joined()) or \(amount)0 instead.")
    }

    /// nil without `--daily`.
    func terms(among names: Names, in session: CommandSession) throws -> DailyRules.Terms? {
        guard let daily else { return nil }
        try Self.requireOneReading(of: daily, in: "--daily")
        if let dailyFees { try Self.requireOneReading(of: dailyFees, in: "--daily-fees") }
        let mainChain: ChainID? = network.family.hasManyCoins ? .number(Amount(1)) : nil
        var terms = try DailyRules.Terms(daily: daily, on: network, chainID: namedChainID() ?? mainChain)
        terms.coin = try coin(on: terms.chainID, among: names, in: session)
        terms.token = token
        if let contract, let decimals {
            terms.contract = (contract.trimmed, decimals)
        } else {
            terms.contract = contractInRules(on: terms.chainID, among: names)
        }
        terms.dailyFees = dailyFees
        return terms
    }

    /// Only for a token that the tool doesn't know. Members have vouched for it, and retyping it invites mistakes.
    private func contractInRules(on chain: ChainID?, among names: Names) -> (address: String, decimals: Int)? {
        guard let token, KnownChain.find(network, on: chain)?.token(token) == nil else { return nil }
        // Without a chain ID, the limit is for the main network, so a token of one test network doesn't count.
        let matches = names.assets(on: network).filter { $0.symbol == token && [nil, chain].contains($0.chainID) }
        guard matches.count == 1, let contract = matches[0].contract else { return nil }
        return (contract.description, matches[0].decimals)
    }
}
