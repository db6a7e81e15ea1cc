// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Intent
import Members
import Networks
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
            "A sealed wallet's file, or its name at the gateway. (default: the derived ones of the type hot)",
            valueName: "wallet"),
        completion: .file())
    var wallets: [String] = []

    @Option(help: ArgumentHelp("A receiver. Repeat it for more. (default: anyone)", valueName: "name=address"))
    var to: [String] = []

    var caller: String { asset.caller }

    func validate() throws {
        guard wallets.count <= 1 else { throw DailyAssetOptions.repeated }
        guard asset.daily != nil || wallets.isEmpty && to.isEmpty else { throw DailyAssetOptions.withoutDaily }
    }

    /// nil without `--daily`.
    ///
    /// - Parameter names: those of the document, in which `--wallet` can be a name.
    func terms(among names: Names, in session: CommandSession) async throws -> DailyRules.Terms? {
        guard var terms = try asset.terms() else { return nil }
        if let word = wallets.first, !MemberFiles.exists(word), let known = names.wallet(named: word) {
            terms.wallet = known
        } else if let word = wallets.first {
            let new = try await asset.sources(in: session).wallet(word, name: nil)
            terms.wallet = names.wallets.first(where: new.isSameWallet) ?? new
        }
        terms.receivers = to
        return terms
    }
}

/// Who may move how much of which asset.
struct DailyAssetOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "The caller. Its key is NAME.pem, or else the one with which it has joined, or else a new NAME.pem.",
            valueName: "name"))
    var caller = "payouts"

    @Option(help: "The chain. Any other EVM chain is ethereum with --chain-id. (default: ethereum)")
    var chain: ChainWord?

    @Option(
        help: ArgumentHelp(
            "The chain's id: a number, or on cosmos and osmosis a text such as noble-1. (default for ethereum: 1 with "
                + "--daily, otherwise \(FirstRules.sepolia), the test network Sepolia)",
            valueName: "id"))
    var chainId: String?

    @Option(help: ArgumentHelp("The most in any 24 hours, in whole coins or tokens.", valueName: "amount"))
    var daily: String?

    @Option(
        name: .customLong("token"),
        help: ArgumentHelp("The token, such as USDC or USDT. (default: the chain's coin)", valueName: "symbol"))
    var tokens: [String] = []

    @Option(help: ArgumentHelp("For a token that the tool does not know: its contract.", valueName: "address"))
    var contract: String?

    @Option(help: ArgumentHelp("Its decimals.", valueName: "number"))
    var decimals: Int?

    @Option(help: ArgumentHelp("With a token: the most for fees in any 24 hours, in coins.", valueName: "amount"))
    var dailyFees: String?

    @OptionGroup var comparison: ComparisonOptions

    func sources(in session: CommandSession) -> RulesSources { RulesSources(comparison: comparison, session: session) }

    private var token: String? { tokens.first }

    /// The parser would take the last one, and the limit would be for another asset than was meant.
    fileprivate static let repeated = ValidationError(
        "Give one --token and one --wallet. renclave rules add limit adds another.")
    fileprivate static let withoutDaily = ValidationError(
        "--token, --contract, --daily-fees, --wallet and --to need --daily.")
    var network: Network { chain?.network ?? FirstRules.usualNetwork }

    /// The chain that `--chain-id` or `--chain` names, in the form of the network's ids.
    func namedChainID() throws -> ChainID? {
        guard let chainId else { return chain?.chainID.map { ChainID.number(Amount($0)) } }
        guard let form = network.family.chainIDs, chain?.chainID == nil else {
            throw ValidationError("--chain-id is only for ethereum, aptos, cosmos and osmosis.")
        }
        switch form {
        case .numbers:
            guard let number = UInt64(chainId) else {
                throw ValidationError(
                    "--chain-id must be a number for \(network.name). A text needs --chain cosmos or osmosis.")
            }
            return .number(Amount(number))
        case .texts:
            guard let text = ChainID(text: Array(chainId.utf8)) else {
                throw ValidationError("--chain-id must have 1 to 50 letters, digits, points or hyphens.")
            }
            return text
        }
    }

    func validate() throws {
        guard tokens.count <= 1 else { throw Self.repeated }
        guard caller.isPlainName else { throw ValidationError("--caller must have \(String.plainNameRule).") }
        _ = try namedChainID()
        guard daily == nil || chain != nil || chainId != nil else {
            throw ValidationError("--daily needs --chain, such as base, ethereum, solana or tron.")
        }
        guard daily != nil || [token, contract, dailyFees].allSatisfy({ $0 == nil }) else { throw Self.withoutDaily }
        guard (contract == nil) == (decimals == nil), contract == nil || token != nil else {
            throw ValidationError("--contract and --decimals need each other, and --token.")
        }
    }

    /// In many countries, `20.000` is twenty thousand.
    private static func requireOneReading(of amount: String, in option: String) throws(CommandFailure) {
        let parts = amount.split(separator: ".")
        guard parts.count == 2, (1...3).contains(parts[0].count), !parts[0].hasPrefix("0"), parts[1].count == 3,
            parts.joined().allSatisfy(\.isNumber)
        else { return }
        throw .misuse("\(option) \(amount) can be read in two ways.", hint: "Write \(parts.joined()), or \(amount)0.")
    }

    /// nil without `--daily`.
    func terms() throws -> DailyRules.Terms? {
        guard let daily else { return nil }
        try Self.requireOneReading(of: daily, in: "--daily")
        if let dailyFees { try Self.requireOneReading(of: dailyFees, in: "--daily-fees") }
        let mainChain: ChainID? = network.family.hasManyCoins ? .number(Amount(1)) : nil
        var terms = try DailyRules.Terms(daily: daily, on: network, chainID: namedChainID() ?? mainChain)
        terms.token = token
        if let contract, let decimals { terms.contract = (contract, decimals) }
        terms.dailyFees = dailyFees
        return terms
    }
}

/// A network, or a common EVM chain by its own word.
struct ChainWord: ExpressibleByArgument {
    let network: Network
    /// nil for the name of a network, also for `ethereum`.
    let chainID: UInt64?

    init?(argument: String) {
        if let network = Network(named: argument) {
            self.network = network
            chainID = nil
        } else {
            guard let chain = EVMChain.all.first(where: { $0.word == argument }) else { return nil }
            network = FirstRules.usualNetwork
            chainID = chain.identifier
        }
    }

    static var allValueStrings: [String] {
        Network.all.map(\.name) + EVMChain.all.map(\.word).filter { Network(named: $0) == nil }
    }
}
