// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import ChainNaming
import CommandKit
import GatewayAccess
import Intent
import Networks
import NodeAccess
import PaymentLists
import QuotedText
import Rules
import Session
import Signer
import SignerAPI
import SignerClient
import TextFormats
import Timing

/// `renclave sweep`
struct SweepCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "sweep", abstract: "Move customers' deposits into one of your wallets.",
        discussion: """
            When sweeping a token, the command first tops up any deposit wallet that can't pay its fee. It begins \
            only sweeps that the rules and budgets let it finish, largest first. After any failure, run the same \
            command again: no step is paid twice.

            The command sweeps through the running signer whose URL is in RENCLAVE_SIGNER, or directly with --node. \
            With both, it requests only the top-ups from that signer.

            From wallets that a signer watches, it moves only the deposits that the backend has credited.

            To create the rules for sweeping, run renclave rules add deposits.
            """,
        examples: [
            "renclave sweep USDC --data 42 --to hot --gas-from hot",
            "renclave sweep USDT --file list.txt --to hot --gas-from hot --node tron=URL",
        ])

    @Argument(help: "The asset, by its symbol in the rules.")
    var symbol: String

    @Option(
        name: .customLong("type"),
        help: ArgumentHelp("The seed type of the deposit wallets. (default: deposit)", valueName: "text"))
    var types: [String] = []

    private var type: String { types.first ?? "deposit" }

    @Option(help: ArgumentHelp("The seed data of a deposit wallet. Can be repeated.", valueName: "text"))
    var data: [String] = []

    @Option(name: .customLong("data-base64"), help: EncodedSeedData.help)
    var encodedData: [EncodedSeedData] = []

    @Option(
        name: [.long, .customLong("deposits")],
        help: ArgumentHelp(
            "A file with the seed data of one wallet per line, a table with a customer column, or a range such as "
                + "1-5000.", valueName: "file"),
        completion: .file())
    var file: String?

    @OptionGroup var table: TableOptions

    @Flag(help: TableOptions.exactHelp)
    var exact = false

    @Option(help: ArgumentHelp("The name of the wallet that receives the deposits.", valueName: "wallet"))
    var to: String

    @Option(help: ArgumentHelp("The name of the wallet that pays the top-ups.", valueName: "wallet"))
    var gasFrom: String?

    @Option(
        help: ArgumentHelp(
            "Skip deposits smaller than this amount. (default: 1 for a known stablecoin, otherwise 0)",
            valueName: "amount"))
    var min: String?

    @Option(help: ArgumentHelp("The chain, if there are nodes for several.", valueName: "name"))
    var chain: String?

    @Flag(help: "Sweep whole balances, although a signer with another journal watches these wallets.")
    var uncredited = false

    /// Scripts still pass it, although a deposit address needs no confirmation.
    @Flag(help: .hidden) var confirm = false

    @Option(help: ArgumentHelp("How long to wait for blocks and the node.", valueName: "seconds"))
    var timeout: UInt32 = 3600

    @OptionGroup var format: AnswerFormatOptions
    @OptionGroup var running: SignerURLOptions
    @OptionGroup var node: NodeOptions
    @OptionGroup var journal: JournalOptions
    @OptionGroup var access: WalletClientOptions

    func validate() throws {
        try types.requireOneValue(of: "--type")
        try table.validate(file: file)
        guard !data.isEmpty || !encodedData.isEmpty || file != nil else {
            throw ValidationError("Specify the deposit wallets with --data or --file.")
        }
        for each in data { try WalletOptions.validate(type: type, data: each) }
    }

    /// Whether an option is given that only a signer inside the command could obey.
    private var isForOwnSigner: Bool {
        let texts = [journal.state, journal.maxFee, access.caller.caller]
        return node.namesNode || node.describesNode || journal.confirmations != nil || texts.contains { $0 != nil }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        let patience = session.patience(.deadline(.now + .seconds(timeout)))
        let service = isForOwnSigner && gasFrom == nil ? nil : try running.client(patience: patience, in: session)
        var options = SignerOptions(wallets: [], clock: SystemClock())
        try node.apply(to: &options, waiting: patience.waiting, in: session)
        let named = chain.flatMap { ChainName($0) } ?? (options.chains.count == 1 ? options.chains[0].chain : nil)
        let terms = [symbol, type] + (named.map { [$0.word, $0.id, $0.description] } ?? [])
        let list = try file.map { try table.deposits(in: $0, terms: terms, isExact: exact, in: session) }
        if let list, !list.hasAddresses { _ = try list.compare(on: session.output, with: []) }
        let given = try deposits(and: list)
        var order = SweepOrder {
            $0.symbol = symbol
            $0.deposits = given.map(\.data)
            $0.seedType = type
            $0.to = to
            $0.gasFrom = gasFrom
            $0.minimum = min
            $0.chain = chain ?? named?.word
            $0.timeout = Int64(timeout)
            $0.movesUncredited = uncredited
        }
        do {
            if let service, !isForOwnSigner {
                // The environment can name a node and a key for a sweep that the running signer can't do.
                let hasNode = !options.chains.isEmpty
                if hasNode, access.caller.isNamed(in: session) { order.caller = access.caller.name(in: session) }
                do {
                    return try await sweep(order, of: given, list, through: service, in: session)
                } catch let refusal as SignerRefusal {
                    guard hasNode, ["caller", "chain"].contains(refusal.fields.field ?? "") else { throw refusal }
                }
            }
            if gasFrom != nil { options.sending.topUpSigner = service }
            try await complete(&options, for: order, in: session)
            let logger = try SignerAccessOptions.logger(in: session)
            return try await access.withClient(in: session) { client in
                try await Signer.withRunning(options, client: client, logger: logger, patience: patience) { signer in
                    try await sweep(order, of: given, list, through: signer, namesOthers: service == nil, in: session)
                }
            }
        } catch let refusal as SignerRefusal {
            guard ["min", "chain", "deposits"].contains(refusal.fields.field ?? "") else {
                throw refusal.failure(at: .now)
            }
            throw CommandFailure.misuse(refusal.sentence, hint: refusal.fields.hint)
        }
    }

    /// - Parameter namesOthers: whether to list the journal's other waiting payments, because no signer is running.
    private func sweep(
        _ order: SweepOrder, of given: [Deposit], _ list: DepositList?, through signer: SignerClient,
        namesOthers: Bool = false, in session: CommandSession
    ) async throws -> CommandStatus {
        var confirmation = DepositList.Confirmation.noRow
        if let list, list.hasAddresses { confirmation = try await compare(list, order, signer, in: session) }
        signer.carryOn(with: [])
        var results = try await signer.results(of: order, remarkingOn: session.output) { some in
            let shown = some.filter {
                [.swept, .sweptBefore].contains($0.state) || $0.state != .empty && $0.left == nil
            }
            if !format.json, !shown.isEmpty { try session.output.lines(shown.map(line)) }
        }
        let steps = Set(results.flatMap { [$0.topUp?.id, $0.move?.id] })
        if namesOthers { try await signer.nameWaitingPayments(on: session.output) { !steps.contains($0.id) } }
        let misreadings = exact ? [] : Deposit.failMisread(given, in: &results)
        try report(results, on: session.output)
        if let list, misreadings.isEmpty {
            let used = Set(results.lazy.filter { !$0.isUnused }.map(\.data))
            try await list.requireUse(unless: confirmation) { wallets in
                if wallets.contains(where: used.contains) { return true }
                return try await signer.hasUsedWallet(among: wallets, of: order, remarkingOn: session.output)
            }
        }
        for sentence in misreadings { session.output.failure(.failed(sentence)) }
        return results.contains { [.failed, .pending].contains($0.state) } ? .failed : .done
    }

    // MARK: The input

    /// Each once, by its bytes.
    private func deposits(and list: DepositList?) throws -> [Deposit] {
        let all = data.map { Deposit(typed: $0) } + encodedData.map { Deposit(exact: $0.text) } + (list?.deposits ?? [])
        for each in all { try WalletOptions.validate(type: type, data: each.data) }
        var seen: Set<[UInt8]> = []
        return all.filter { seen.insert(Array($0.data.utf8)).inserted }
    }

    /// Compares the file's addresses with the enclave's, before anything is swept.
    private func compare(
        _ list: DepositList, _ order: SweepOrder, _ signer: SignerClient, in session: CommandSession
    ) async throws -> DepositList.Confirmation {
        var query = order
        query.onlyAddresses = true
        let results = try await signer.results(of: query, remarkingOn: session.output) { _ in }
        return try list.compare(on: session.output, with: results.map { ($0.data, $0.address) })
    }

    // MARK: The signer

    /// For a signer inside the command. Its wallets are the named ones that pay: that of the top-ups, unless a running
    /// signer sends for it, and any among the deposits.
    private func complete(
        _ options: inout SignerOptions, for order: SweepOrder, in session: CommandSession
    ) async throws {
        options.caller = access.caller.name(in: session)
        if let chain { options.chains.removeAll { $0.chain == nil || $0.chain != ChainName(chain) } }
        guard options.chains.count == 1 else {
            throw CommandFailure.misuse(
                "A sweep requires a running signer, or a node for exactly one chain.",
                hint: "Set \(SignerURLOptions.variable), and omit all node, caller, journal and fee options. Or add "
                    + "--node CHAIN=URL. If there are nodes for several chains, choose one with --chain.")
        }
        try journal.apply(to: &options, through: access, in: session)
        let rules = try await access.rulesInForce(in: session)
        var wallets = rules.namedWallets(among: order.deposits.map { WalletSource(seedType: type, seedData: $0) })
        if options.sending.topUpSigner == nil, let gasFrom, let gas = rules.wallet(named: gasFrom) {
            wallets.insert(gas, at: 0)
        }
        let network = options.chains[0].chain?.network ?? .ethereum
        options.wallets = wallets.filter { $0.hasKeys(for: network) }
    }

    // MARK: The result

    private func line(for result: SweepResult) -> String {
        let amount = result.move?.amount?.asMoney ?? symbol
        let transaction = result.move?.transaction.map { " in \($0)" } ?? ""
        let words: String
        switch result.state {
        case .swept: words = "Swept \(amount) to \(to)\(transaction)."
        case .sweptBefore: words = "Already swept \(amount)\(transaction). A new sweep can begin once that is final."
        case .empty: words = "Nothing to sweep."
        case .pending, .failed:
            let last = (result.move ?? result.topUp).map { "\($0.handle?.quoted ?? "Its payment") \($0.words)" }
            words =
                Self.approvalStatus(of: result) ?? "Not swept. \(result.problem ?? last ?? "Its sweep hasn't begun.")"
        }
        return "\(result.data.shown) (\(result.address)): \(words)"
    }

    /// nil unless the sweep is only waiting for approvals.
    private static func approvalStatus(of result: SweepResult) -> String? {
        guard result.state == .pending, result.problem == nil, let payment = result.move ?? result.topUp,
            payment.state == .waiting, let request = payment.inboxRequest, let explanation = payment.explanation
        else { return nil }
        return "On hold. \(explanation) Approvers run: renclave inbox approve \(request.shellWord)"
    }

    /// One line for each cause, however many deposits it has left.
    private func remainders(in results: [SweepResult]) -> [String] {
        let left = results.compactMap { result -> (data: String, amount: WholeUnits, cause: String)? in
            guard let number = result.left?.split(separator: " ").first, let amount = WholeUnits(String(number)) else {
                return nil
            }
            return (result.data, amount, result.explanation ?? "")
        }
        return Dictionary(grouping: left, by: \.cause).sorted { $0.key < $1.key }.map { cause, group in
            let total = group.reduce(WholeUnits.zero) { $0 + $1.amount }
            let largest = group.sorted { $0.amount > $1.amount }.prefix(3).map(\.data.shown)
            let others =
                group.count > largest.count ? " and \(String(group.count - largest.count).withThousands) more" : ""
            return "Left \("\(total) \(symbol)".asMoney) in \(largest.joined(separator: ", "))\(others). \(cause)"
        }
    }

    private func report(_ results: [SweepResult], on output: CommandOutput) throws {
        func count(_ states: SweepResult.State...) -> Int { results.count { states.contains($0.state) } }
        if format.json {
            let list = results.map { result in
                JSONValue.fields([
                    "seed_data": .string(result.data), "address": .string(result.address),
                    "state": .string(result.state.rawValue), "top_up": result.topUp?.json, "payment": result.move?.json,
                    "error": result.problem.map(JSONValue.string),
                    "left": result.left.map(JSONValue.string), "reason": result.reason.map(JSONValue.string),
                ])
            }
            try output.json(JSONValue.fields(["sweeps": .array(list)]).line)
        } else if results.count != 1 {
            try output.lines([
                "\(count(.swept)) swept, \(count(.sweptBefore)) already swept, \(count(.empty)) with nothing "
                    + "to sweep, \(count(.pending, .failed)) not swept."
            ])
        } else if results[0].state == .empty, results[0].left == nil {
            try output.lines([line(for: results[0])])
        }
        if !format.json { for line in remainders(in: results) { try output.lines([line]) } }
        guard count(.pending) > 0 else { return }
        // Reading a long file can take all the time, and a repeat would only read it again.
        let advice = file == nil ? "" : " A long file may need a higher --timeout."
        output.remark("Timed out. To keep waiting, run the same command again.\(advice)")
    }
}
