// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import GatewayAccess
import Intent
import Networks
import Protocol
import Rules
import Session
import Signer
import TextFormats

/// `renclave sweep`
struct SweepCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "sweep", abstract: "Move customers' deposits into one of your wallets.",
        discussion: """
            When sweeping a token, the command first tops up any deposit wallet that can't pay its fee. After any \
            failure, run the same command again: no step is paid twice. If a running signer already sends from the \
            --gas-from wallet, pass it with --signer.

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

    @Option(
        help: ArgumentHelp("A file with the seed data of one wallet per line.", valueName: "file"),
        completion: .file())
    var file: String?

    @Option(help: ArgumentHelp("The name of the wallet that receives the deposits.", valueName: "wallet"))
    var to: String

    @Option(help: ArgumentHelp("The name of the wallet that pays the top-ups.", valueName: "wallet"))
    var gasFrom: String?

    @Option(help: ArgumentHelp("Skip deposits smaller than this amount.", valueName: "amount"))
    var min = "0"

    @Option(help: ArgumentHelp("The chain, if there are nodes for several.", valueName: "name"))
    var chain: String?

    @Flag(help: "Confirm the journal for each deposit wallet, as renclave payments confirm does.")
    var confirm = false

    @Option(help: ArgumentHelp("How long to wait for blocks.", valueName: "seconds"))
    var timeout: UInt32 = 3600

    @OptionGroup var format: AnswerFormatOptions
    @OptionGroup var running: SignerURLOptions
    @OptionGroup var node: NodeOptions
    @OptionGroup var journal: JournalOptions
    @OptionGroup var access: WalletClientOptions

    func validate() throws {
        try types.requireOneValue(of: "--type")
        guard !data.isEmpty || file != nil else {
            throw ValidationError("Specify the deposit wallets with --data or --file.")
        }
        for each in data { try WalletOptions.validate(type: type, data: each) }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        let (deposits, rules) = (try deposits(in: session), try await access.rulesInForce(in: session))
        let (logger, deadline) = (try SignerAccessOptions.logger(in: session), ContinuousClock.now + .seconds(timeout))
        var options = try options(in: session)
        let results = try await access.withClient(in: session) { client in
            let order = try await order(under: rules, of: deposits, client: client, options: &options, in: session)
            var results: [SweepResult] = []
            for start in stride(from: 0, to: deposits.count, by: Signer.mostDeposits) {
                let some = try await Signer.sweep(
                    Array(deposits[start...].prefix(Signer.mostDeposits)), order, options: options, client: client,
                    logger: logger, until: deadline)
                if !format.json {
                    try session.output.lines(some.compactMap { line(for: $0, isAlone: deposits.count == 1) })
                }
                results += some
            }
            return results
        }
        try report(results, on: session.output)
        return results.contains { [.failed, .pending].contains($0.state) } ? .failed : .done
    }

    // MARK: The input

    /// Each once, by its bytes.
    private func deposits(in session: CommandSession) throws -> [String] {
        var all = data
        if let file {
            let bytes = try MemberFiles.read(file, "list of deposits", in: session)
            guard let text = String(validating: bytes.dropFirst(SavedText.markLength(bytes.span)), as: UTF8.self) else {
                throw CommandFailure.failed("\(file.quoted) is not UTF-8 text. Nothing was swept.")
            }
            all += text.split(whereSeparator: \.isNewline).filter { !$0.allSatisfy(\.isWhitespace) }.map(String.init)
            // The space would name another wallet, which is empty.
            if let odd = all.dropFirst(data.count).first(where: {
                [$0.first, $0.last].contains { $0?.isWhitespace == true }
            }) {
                throw CommandFailure.failed(
                    "The line \(odd.quoted) begins or ends with a space. Nothing was swept.",
                    hint: "Remove the space. If it really is part of the seed data, use --data.")
            }
        }
        for each in all { try WalletOptions.validate(type: type, data: each) }
        var seen: Set<[UInt8]> = []
        return all.filter { seen.insert(Array($0.utf8)).inserted }
    }

    private func options(in session: CommandSession) throws(CommandFailure) -> SignerOptions {
        guard let address = ListenAddress("127.0.0.1:0") else { throw .failed("The signer has no address.") }
        var options = SignerOptions(wallets: [], address: address, token: try SignerCommand.newToken())
        options.caller = access.caller.name(in: session)
        try node.apply(to: &options, in: session)
        if let chain { options.chains.removeAll { $0.chain == nil || $0.chain != ChainName(chain) } }
        guard options.chains.count == 1 else {
            throw .misuse(
                "A sweep requires a node for exactly one chain.",
                hint: "Add --node CHAIN=URL. If there are nodes for several chains, choose one with --chain.")
        }
        try journal.apply(to: &options, in: session)
        return options
    }

    private func order(
        under rules: SigningRules, of deposits: [String], client: WalletClient, options: inout SignerOptions,
        in session: CommandSession
    ) async throws -> SweepOrder {
        let network = options.chains[0].chain?.network ?? .ethereum
        func wallet(_ name: String) throws(CommandFailure) -> WalletSource {
            guard let wallet = rules.wallet(named: name), wallet.hasKeys(for: network) else {
                throw .failed(
                    "The rules have no wallet named \(name.quoted) on \(network.name).",
                    hint: "To list the wallets, run: renclave wallet list")
            }
            if let origin = wallet.origin, origin.type == type, deposits.contains(origin.data) {
                throw .misuse(
                    """
                    The wallet \(name.quoted) is one of the deposit wallets to sweep. Remove \(origin.data.quoted) \
                    from the deposits.
                    """)
            }
            return wallet
        }
        let destination = try await client.firstAddress(of: wallet(to), on: network)
        var order = SweepOrder(symbol: symbol, seedType: type, destination: (to, destination))
        order.minimum = min
        order.confirmsJournal = confirm
        guard let gasFrom else { return order }
        order.gasAddress = try await client.firstAddress(of: wallet(gasFrom), on: network)
        order.gasSigner = try running.client(in: session)
        if order.gasSigner == nil { options.wallets = [try wallet(gasFrom)] }
        return order
    }

    // MARK: The result

    /// nil for an empty deposit among many.
    private func line(for result: SweepResult, isAlone: Bool) -> String? {
        let amount = result.move?.json.text("amount")?.withThousands ?? symbol
        let transaction = result.move?.transaction.map { " in \($0)" } ?? ""
        let words: String
        switch result.state {
        case .swept: words = "Swept \(amount) to \(to)\(transaction)."
        case .sweptBefore: words = "Already swept \(amount)\(transaction). A new sweep can begin once that is final."
        case .empty where isAlone: words = "Nothing to sweep."
        case .empty: return nil
        case .pending, .failed:
            let last = (result.move ?? result.topUp).map { "\($0.handle?.quoted ?? "Its payment") \($0.words)" }
            words = Self.approvalStatus(of: result) ?? "Not swept. \(result.problem ?? last ?? "")"
        }
        return "\(result.data.quoted) (\(result.address)): \(words)"
    }

    /// nil unless the sweep is only waiting for approvals.
    private static func approvalStatus(of result: SweepResult) -> String? {
        guard result.state == .pending, result.problem == nil, let payment = result.move ?? result.topUp,
            payment.state == .waiting, let request = payment.inboxRequest, let explanation = payment.explanation
        else { return nil }
        return "Waiting for approval: \(explanation) Approvers run: renclave inbox approve \(request.shellWord)"
    }

    private func report(_ results: [SweepResult], on output: CommandOutput) throws {
        func count(_ states: SweepResult.State...) -> Int { results.count { states.contains($0.state) } }
        if format.json {
            let list = results.map { result in
                JSONValue.fields([
                    "seed_data": .string(result.data), "address": .string(result.address),
                    "state": .string(result.state.rawValue), "top_up": result.topUp?.json, "payment": result.move?.json,
                    "error": result.problem.map(JSONValue.string),
                ])
            }
            try output.json(JSONValue.fields(["sweeps": .array(list)]).line)
        } else if results.count != 1 {
            try output.lines([
                "\(count(.swept)) swept, \(count(.sweptBefore)) already swept, \(count(.empty)) with nothing "
                    + "to sweep, \(count(.pending, .failed)) not swept."
            ])
        }
        if count(.pending) > 0 { output.remark("Timed out. To keep waiting, run the same command again.") }
    }
}
