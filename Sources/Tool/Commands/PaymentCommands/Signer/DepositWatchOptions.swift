// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import ChainNaming
import CommandKit
import NodeAccess
import PaymentLists
import Session
import Signer
import TextFormats

/// How a signer watches deposit addresses.
struct DepositWatchOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Watch deposit addresses, and sweep what the backend has credited. Deposits from before this date or "
                + "time, in UTC, start as held. Keep it the same at every start.", valueName: "time"))
    var depositsSince: String?

    @Option(
        help: ArgumentHelp(
            """
            Offer only deposits of at least this amount, such as "1 USDC" or "tron=5 USDT". Repeat it for more \
            tokens. (default: 1 of a known stablecoin)
            """, valueName: "amount"))
    var minDeposit: [String] = []

    @Option(
        help: ArgumentHelp(
            "Sweep an address once it has this much credited money. Write it like --min-deposit. (default: 100 of "
                + "a known stablecoin on Ethereum and Tron, and 10 elsewhere)", valueName: "amount"))
    var sweepAt: [String] = []

    @Option(
        help: ArgumentHelp("Also watch the wallets in this file, which is read like that of sweep.", valueName: "file"),
        completion: .file())
    var depositsFile: String?

    @Option(help: ArgumentHelp("The seed type to watch, if the deposit rules have several.", valueName: "type"))
    var depositsType: String?

    @Option(
        help: ArgumentHelp(
            "Treat a deposit as final at this depth, on an EVM chain without finalized blocks.",
            valueName: "chain=number"))
    var depositsDepth: [String] = []

    /// In seconds. The sandbox and the benchmarks shorten these.
    @Option(help: .private) var depositsRound: UInt32?
    @Option(help: .private) var depositsCheck: UInt32?

    func validate() throws {
        let hasOthers = depositsFile != nil || depositsType != nil || !(minDeposit + sweepAt + depositsDepth).isEmpty
        guard depositsSince != nil || !hasOthers else {
            throw ValidationError("The options for deposits require --deposits-since.")
        }
        guard depositsRound != 0, depositsCheck != 0 else {
            throw ValidationError("--deposits-round and --deposits-check must be at least 1.")
        }
    }

    /// Call it after ``NodeOptions/apply(to:waiting:in:)``.
    func apply(to signer: inout SignerOptions, in session: CommandSession) throws {
        guard let depositsSince else { return }
        guard let since = Moment(dayOrTime: depositsSince) else {
            throw CommandFailure.misuse(
                "--deposits-since must be a date or a time, such as 2027-02-01 or 2027-02-01T09:30:00Z.")
        }
        guard !signer.chains.isEmpty else { throw CommandFailure.misuse("--deposits-since requires --node.") }
        var options = DepositOptions(since: since)
        options.minimums = try minDeposit.map { try Self.threshold($0, of: "--min-deposit") }
        options.sweepThresholds = try sweepAt.map { try Self.threshold($0, of: "--sweep-at") }
        options.seedType = depositsType
        for text in depositsDepth {
            let (chain, number) = try Self.parts(of: text, in: "--deposits-depth")
            guard let chain, chain.evmID != nil, let depth = UInt32(number), depth > 0 else {
                throw CommandFailure.misuse("--deposits-depth must be an EVM chain and a number, such as 137=256.")
            }
            options.depths[chain] = Int64(depth)
        }
        if let depositsFile { options.watch(try list(in: depositsFile, of: signer, session)) }
        if let depositsRound { options.round = .seconds(depositsRound) }
        if let depositsCheck { options.checkPeriod = .seconds(depositsCheck) }
        signer.deposits = options
    }

    /// The signer compares the file's addresses once it has derived them.
    private func list(in file: String, of signer: SignerOptions, _ session: CommandSession) throws -> DepositList {
        let terms = [depositsType ?? "deposit"] + signer.chains.compactMap(\.chain).flatMap { [$0.word, $0.id] }
        let list = try TableOptions.parse([]).deposits(in: file, terms: terms, isExact: false, in: session)
        for each in list.deposits { try WalletOptions.validate(type: terms[0], data: each.data) }
        if !list.hasAddresses { _ = try list.compare(on: session.output, with: []) }
        if let doubt = list.deposits.lazy.compactMap(\.doubt).first { session.output.remark("Warning: \(doubt)") }
        return list
    }

    private static func threshold(_ text: String, of option: String) throws -> DepositOptions.Threshold {
        let (chain, amount) = try parts(of: text, in: option)
        return DepositOptions.Threshold(try TypedAmount(amount, in: option), on: chain)
    }

    private static func parts(of text: String, in option: String) throws -> (chain: ChainName?, value: String) {
        guard let mark = text.firstIndex(of: "=") else { return (nil, text) }
        guard let chain = ChainName(String(text[..<mark])) else {
            throw CommandFailure.misuse("\(option) names an unknown chain.", hint: "Use \(ChainName.examples).")
        }
        return (chain, String(text[mark...].dropFirst()))
    }
}
