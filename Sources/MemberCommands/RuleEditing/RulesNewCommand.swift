// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import Client
import Intent
import Networks
import Primitives
import Quorum
import RuleAnalysis
import Rules
import TextFormats

/// `renclave rules new`
struct RulesNewCommand: MemberCommand {
    static let configuration = CommandConfiguration(
        commandName: "new", abstract: "Write a first document of rules for your quorum.",
        discussion: """
            With --daily, one caller may pay one asset within a budget, and members approve all else. For example: \
            renclave rules new --chain base --token USDC --daily 20000 --wallet hot.wallet

            Without --daily, the document has one caller, and two rules for the derived wallets of the type "hot": \
            small payments are signed at once, and members approve all else. Edit it, then run renclave rules check. \
            Either is valid for \(FirstRules.days) days.
            """)

    @Argument(help: ArgumentHelp("Where to write the rules.", valueName: "file"), completion: .file())
    var file = "rules.json"

    @Option(
        help: ArgumentHelp("The caller. Its key is NAME.pem, which is created if it is missing.", valueName: "name"))
    var caller = "payouts"

    @Option(help: "The chain. Any other EVM chain is ethereum with --chain-id. (default: ethereum)")
    var chain: ChainWord?

    @Option(
        help: ArgumentHelp(
            "The EVM chain. (default: 1 with --daily, otherwise \(FirstRules.sepolia), the test network Sepolia)",
            valueName: "number"))
    var chainId: UInt64?

    @OptionGroup var limit: DailyLimitOptions
    @OptionGroup var own: QuorumOptions

    private var network: Network { chain?.network ?? FirstRules.usualNetwork }

    func validate() throws {
        guard caller.isPlainName else { throw ValidationError("--caller must have \(String.plainNameRule).") }
        guard chainId == nil || network.family.hasManyCoins && chain?.chainID == nil else {
            throw ValidationError("--chain-id is only for ethereum.")
        }
        guard limit.daily == nil || chain != nil || chainId != nil else {
            throw ValidationError("--daily needs --chain, such as base, ethereum, solana or tron.")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        guard let manifest = try own.manifest(in: session) else { throw QuorumOptions.missing }
        guard !MemberFiles.exists(file) else {
            throw CommandFailure.failed(
                "\(file) already exists. Nothing was written.", hint: "Edit it, or name another file.")
        }
        let key = try CallerKeyFile(caller, in: session)
        let chainID = chainId ?? chain?.chainID
        let mainChain: UInt64? = network.family.hasManyCoins ? 1 : nil
        guard let terms = try limit.terms(on: network, chainID: chainID ?? mainChain, in: session) else {
            let coin = chain?.chainID.flatMap { KnownChain.find(network, chainID: $0) }?.coin
            let rules = FirstRules(
                for: manifest, caller: key.entry, name: caller, on: network, chainID: chainID, coin: coin, in: session)
            try write(rules.text, with: key, in: session)
            session.output.remark("Edit the limits, and add \"to\". Then run: renclave rules check \(file.shellWord)")
            return .done
        }
        let rules = try DailyRules(terms)
        try write(rules.text(for: manifest, caller: key.entry, name: caller, in: session), with: key, in: session)
        let summary = rules.summary(caller: caller, approvals: manifest.manifestSet.threshold)
        try session.output.lines([""] + LabelledLines(summary).lines)
        let written = try RulesFile(file, in: session)
        for remark in written.rules.assetRemarks { session.output.remark(remark) }
        written.remarkOnGrant(under: manifest, to: session.output)
        for line in [""] + nextSteps(paysAnyone: terms.receivers.isEmpty) { session.output.remark(line) }
        return .done
    }

    private func write(_ text: String, with key: CallerKeyFile, in session: CommandSession) throws {
        let created = try key.saveIfNew(in: session)
        try FileBatch.write(Array(text.utf8).span, to: file, mode: 0o644, force: false, remarkingOn: session.output)
        try session.output.lines(["Created: \(file)"] + created)
    }

    private func nextSteps(paysAnyone: Bool) -> [String] {
        let option = file == RulesEditOptions.usualFile ? "" : " --file \(file.shellWord)"
        let narrowing = "To pay only listed receivers: renclave rules add receiver NAME ADDRESS --only\(option)"
        return (paysAnyone ? [narrowing] : []) + [
            "Members run: renclave rules approve \(file.shellWord)", "Then: renclave rules load \(file.shellWord)",
        ]
    }
}

/// The options of `rules new` for a daily limit.
struct DailyLimitOptions: ParsableArguments {
    @Option(help: ArgumentHelp("The most in any 24 hours, in whole coins or tokens.", valueName: "amount"))
    var daily: String?

    @Option(help: ArgumentHelp("The token, such as USDC or USDT. (default: the chain's coin)", valueName: "symbol"))
    var token: String?

    @Option(help: ArgumentHelp("For a token that the tool does not know: its contract.", valueName: "address"))
    var contract: String?

    @Option(help: ArgumentHelp("Its decimals.", valueName: "number"))
    var decimals: Int?

    @Option(help: ArgumentHelp("With a token: the most for fees in any 24 hours, in coins.", valueName: "amount"))
    var dailyFees: String?

    @Option(
        help: ArgumentHelp("The sealed wallet. (default: the derived ones of the type hot)", valueName: "file"),
        completion: .file())
    var wallet: String?

    @Option(help: ArgumentHelp("A receiver. Repeat it for more. (default: anyone)", valueName: "name=address"))
    var to: [String] = []

    func validate() throws {
        guard daily != nil || [token, contract, dailyFees, wallet, to.first].allSatisfy({ $0 == nil }) else {
            throw ValidationError("--token, --contract, --daily-fees, --wallet and --to need --daily.")
        }
        guard (contract == nil) == (decimals == nil), contract == nil || token != nil else {
            throw ValidationError("--contract and --decimals need each other, and --token.")
        }
    }

    /// nil without `--daily`.
    func terms(on network: Network, chainID: UInt64?, in session: CommandSession) throws -> DailyRules.Terms? {
        guard let daily else { return nil }
        var terms = DailyRules.Terms(daily: daily, on: network, chainID: chainID)
        terms.token = token
        if let contract, let decimals { terms.contract = (contract, decimals) }
        terms.dailyFees = dailyFees
        terms.wallet = try wallet.map { try Names.KnownWallet(file: $0, name: nil, in: session) }
        terms.receivers = to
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
