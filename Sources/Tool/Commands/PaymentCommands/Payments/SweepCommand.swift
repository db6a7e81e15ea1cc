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
import Protocol
import QuotedText
import Rules
import Session
import Signer
import SignerAPI
import TextFormats
import Timing

/// `renclave sweep`
struct SweepCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "sweep", abstract: "Move customers' deposits into one of your wallets.",
        discussion: """
            When sweeping a token, the command first tops up any deposit wallet that can't pay its fee. It begins \
            only sweeps that the rules and budgets let it finish, largest first. After any failure, run the same \
            command again: no step is paid twice. If a running signer already sends from the --gas-from wallet, pass \
            it with --signer.

            To create the rules for sweeping, run renclave rules add deposits.
            """,
        examples: [
            "renclave sweep USDC --data 42 --to hot --gas-from hot --node base=URL",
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
            "A file with the seed data of one wallet per line, or a table with a customer column.", valueName: "file"),
        completion: .file())
    var file: String?

    @OptionGroup var table: TableOptions

    @Flag(help: "Accept seed data that looks like a mistake, such as an address, even if its wallet is unused.")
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

    @Flag(help: "Confirm the journal for each deposit wallet, as renclave payments confirm does.")
    var confirm = false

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

    func run(in session: CommandSession) async throws -> CommandStatus {
        let patience = session.patience(.deadline(.now + .seconds(timeout)))
        var options = try options(waiting: patience.waiting, in: session)
        let chain = options.chains[0].chain
        let terms = [symbol, type] + (chain.map { [$0.word, $0.id, $0.description] } ?? [])
        let list = try file.map { try table.deposits(in: $0, terms: terms, in: session) }
        let given = try deposits(and: list)
        var confirmation = DepositList.Confirmation.noRow
        let (deposits, rules) = (given.map(\.data), try await access.rulesInForce(in: session))
        let logger = try SignerAccessOptions.logger(in: session)
        var results = try await access.withClient(in: session) { client in
            let order = try await order(
                under: rules, of: deposits, client: client, options: &options, patience: patience, in: session)
            if let list, list.hasAddresses {
                confirmation = try await confirm(list, on: chain?.network ?? .ethereum, client, in: session)
            }
            var run = SweepRun(order, options: options, client: client, logger: logger, patience: patience)
            var progress = WalletProgress()
            return try await run.sweep(deposits) {
                progress.show($0, of: deposits.count, on: session.output)
            } report: { some in
                let shown = some.filter { $0.state != .empty && $0.remainder == nil }
                if !format.json, !shown.isEmpty { try session.output.lines(shown.map(line)) }
            }
        }
        let misreadings = exact ? [] : Deposit.failMisread(given, in: &results)
        try report(results, on: session.output)
        if case .someRows(let row) = confirmation {
            session.output.remark("Warning: Rows without an address, such as row \(row), couldn't be checked.")
        }
        if let list, confirmation == .noRow, misreadings.isEmpty, list.isUnused(in: results) {
            session.output.remark(
                "Warning: No wallet in the file holds \(symbol) or was swept before. If customers have paid, the seed "
                    + "data may be wrong. To have it checked, add a deposit_address column.")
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
    private func confirm(
        _ list: DepositList, on network: Network, _ client: WalletClient, in session: CommandSession
    ) async throws -> DepositList.Confirmation {
        var addresses: [[UInt8]: [String]] = [:]
        var progress = WalletProgress()
        for (count, deposit) in list.deposits.enumerated() where addresses[Array(deposit.data.utf8)] == nil {
            let wallet = WalletSource(seedType: type, seedData: deposit.data, strength: nil)
            addresses[Array(deposit.data.utf8)] = [try await client.firstAddress(of: wallet, on: network)]
            progress.show(count + 1, of: list.deposits.count, on: session.output)
        }
        return try list.confirmation { addresses[Array($0.utf8)] ?? [] }
    }

    /// A mistyped type names other wallets, which are all empty.
    private func requireRuleForType(among rules: SigningRules, on network: Network) throws(CommandFailure) {
        let paying = rules.rules.filter { $0.kind.network == network && $0.kind.allowsTransactions }.map(\.wallets)
        let types = Set(paying.flatMap(\.seedTypes))
        let typesOfNamed = paying.flatMap(\.origins).map { Array($0.type.utf8) }
        guard !types.union(typesOfNamed).contains(Array(type.utf8)) else { return }
        let others = types.map { "--type \(String(decoding: $0, as: UTF8.self).shellWord)" }.sorted()
        throw .failed(
            "No rule lets wallets of type \(type.quoted) send on this chain. Nothing was swept.",
            hint: others.isEmpty
                ? "Members can add one. See: renclave rules add deposits --help"
                : "The rules cover \(others.joined(separator: " and "))")
    }

    private func options(waiting: NodeWaiting, in session: CommandSession) throws(CommandFailure) -> SignerOptions {
        var options = SignerOptions(wallets: [], clock: SystemClock())
        options.caller = access.caller.name(in: session)
        try node.apply(to: &options, waiting: waiting, in: session)
        if let chain { options.chains.removeAll { $0.chain == nil || $0.chain != ChainName(chain) } }
        guard options.chains.count == 1 else {
            throw .misuse(
                "A sweep requires a node for exactly one chain.",
                hint: "Add --node CHAIN=URL. If there are nodes for several chains, choose one with --chain.")
        }
        try journal.apply(to: &options, through: access, in: session)
        return options
    }

    private func order(
        under rules: SigningRules, of deposits: [String], client: WalletClient, options: inout SignerOptions,
        patience: NodePatience, in session: CommandSession
    ) async throws -> SweepOrder {
        let network = options.chains[0].chain?.network ?? .ethereum
        try requireRuleForType(among: rules, on: network)
        func wallet(_ name: String) throws(CommandFailure) -> WalletSource {
            guard let wallet = rules.wallet(named: name), wallet.hasKeys(for: network) else {
                throw .failed(
                    "The rules have no wallet named \(name.quoted) on \(network.name).",
                    hint: "To list the wallets, run: renclave wallet list")
            }
            if let origin = wallet.origin, origin.type == type,
                deposits.contains(where: { $0.utf8.elementsEqual(origin.data.utf8) })
            {
                throw .misuse(
                    """
                    The wallet \(name.quoted) is one of the deposit wallets to sweep. Remove \(origin.data.quoted) \
                    from the deposits.
                    """)
            }
            return wallet
        }
        let destination = try await client.firstAddress(of: wallet(to), on: network)
        var order = SweepOrder(
            symbol: symbol, seedType: type, destination: (to, try wallet(to), destination), rules: rules)
        order.minimum = min
        order.confirmsJournal = confirm
        guard let gasFrom else { return order }
        order.gasSource = try (gasFrom, wallet(gasFrom), await client.firstAddress(of: wallet(gasFrom), on: network))
        order.gasSigner = try running.client(patience: patience, in: session)
        if order.gasSigner == nil { options.wallets = [try wallet(gasFrom)] }
        return order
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
        let left = results.compactMap { result in result.remainder.map { (data: result.data, remainder: $0) } }
        return Dictionary(grouping: left, by: \.remainder.explanation).sorted { $0.key < $1.key }.map { cause, group in
            let total = group.reduce(WholeUnits.zero) { $0 + $1.remainder.amount }
            let largest = group.sorted { $0.remainder.amount > $1.remainder.amount }.prefix(3).map(\.data.shown)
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
                    "left": result.remainder.map { .string("\($0.amount) \(symbol)") },
                    "reason": result.remainder.map { .string($0.reason) },
                ])
            }
            try output.json(JSONValue.fields(["sweeps": .array(list)]).line)
        } else if results.count != 1 {
            try output.lines([
                "\(count(.swept)) swept, \(count(.sweptBefore)) already swept, \(count(.empty)) with nothing "
                    + "to sweep, \(count(.pending, .failed)) not swept."
            ])
        } else if results[0].state == .empty, results[0].remainder == nil {
            try output.lines([line(for: results[0])])
        }
        if !format.json { for line in remainders(in: results) { try output.lines([line]) } }
        guard count(.pending) > 0 else { return }
        // Reading a long file can take all the time, and a repeat would only read it again.
        let advice = file == nil ? "" : " A long file may need a higher --timeout."
        output.remark("Timed out. To keep waiting, run the same command again.\(advice)")
    }
}

extension TableOptions {
    /// Reads a file of deposit wallets.
    ///
    /// - Parameter terms: what other columns may repeat.
    func deposits(in file: String, terms: [String], in session: CommandSession) throws(CommandFailure) -> DepositList {
        let list = try DepositList(file: contents(of: file, in: session), choices: choices(), terms: terms)
        if let heading = list.heading { session.output.remark("Reading seed data from the column \(heading.shown).") }
        if list.deposits.isEmpty { session.output.remark("Warning: \(file.quoted) lists no deposits.") }
        return list
    }
}
