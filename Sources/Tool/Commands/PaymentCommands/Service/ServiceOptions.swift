// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import ChainNaming
import CommandKit
import Operations
import PaymentLists
import Session
import Signer
import Timing

/// The settings that `renclave service` can change.
struct ServiceOptions: ParsableArguments {
    /// The signer's options that hold no secret, and that the command shows.
    static let plainOptions = ["--min-deposit", "--sweep-at", "--max-fee", "--low-balance", "--node-rate", "--listen"]

    @Option(
        help: ArgumentHelp(
            "Ask for the URL of a node for this chain, such as base. Repeat it for more chains, or for failover. It "
                + "replaces the chain's earlier nodes and headers.", valueName: "chain"))
    var node: [String] = []

    @Option(
        help: ArgumentHelp("Send the headers in this file to a node in --node.", valueName: "chain=file"),
        completion: .file())
    var nodeHeaderFile: [String] = []

    @Flag(help: "Ask for the URL to which each payment update is posted.")
    var webhook = false

    @Option(
        help: ArgumentHelp(
            "Serve this wallet, by its name in the rules or its file. Repeat it for more. The first pays unless a "
                + "payment names another. (default: those that the rules name for the caller)", valueName: "wallet"),
        completion: .file())
    var wallet: [String] = []

    @Option(help: ArgumentHelp("Watch and sweep deposits from this date or time on, in UTC.", valueName: "time"))
    var depositsSince: String?

    @Option(help: ArgumentHelp(#"Offer only deposits of at least this amount, such as "1 USDC"."#, valueName: "amount"))
    var minDeposit: [String] = []

    @Option(help: ArgumentHelp("Sweep an address once it has this much credited money.", valueName: "amount"))
    var sweepAt: [String] = []

    @Option(help: ArgumentHelp(#"The maximum fee for an EVM payment, such as "0.02 ETH"."#, valueName: "amount"))
    var maxFee: String?

    @Flag(help: "Raise the fee of a transaction that isn't being mined, within --max-fee and the rules.")
    var bump = false

    @Option(help: ArgumentHelp("Report in a metric each balance below this amount.", valueName: "amount"))
    var lowBalance: [String] = []

    @Option(help: ArgumentHelp("Send each node at most this many calls a second.", valueName: "number"))
    var nodeRate: [String] = []

    @Option(help: ArgumentHelp("The address to listen on. (default: 127.0.0.1:8550)", valueName: "address:port"))
    var listen: String?

    @Option(help: ArgumentHelp("Remove a setting: \(ServiceRequest.Removal.rule).", valueName: "setting"))
    var without: [String] = []

    /// Catches unexpected arguments. The parser would repeat them in its error, and one may be a secret.
    @Argument(help: .hidden) var misplaced: [String] = []

    /// Those that the signer gets as they are.
    var passedOn: [(name: String, values: [String])] {
        [
            ("--deposits-since", depositsSince.map { [$0] } ?? []), ("--min-deposit", minDeposit),
            ("--sweep-at", sweepAt), ("--max-fee", maxFee.map { [$0] } ?? []), ("--low-balance", lowBalance),
            ("--node-rate", nodeRate), ("--listen", listen.map { [$0] } ?? []),
        ]
    }

    func validate() throws {
        guard !(node + misplaced).contains(where: { $0.contains("://") }) else {
            throw ValidationError(
                "Don't pass a URL as an argument, where other users can read it. Use --node CHAIN or --webhook, and "
                    + "enter the URL at the prompt.")
        }
        guard misplaced.isEmpty else {
            throw ValidationError("This command has only options. For example: sudo renclave service --node base")
        }
        let chains = node.compactMap { ChainName($0) }
        guard chains.count == node.count else { throw ValidationError("--node must be \(ChainName.examples).") }
        guard nodeHeaderFile.allSatisfy({ ServiceRequest.chain(of: $0).map(chains.contains) ?? false }) else {
            throw ValidationError("Each --node-header-file must be CHAIN=FILE, and requires --node CHAIN.")
        }
        guard without.allSatisfy({ ServiceRequest.Removal($0) != nil }) else {
            throw ValidationError("--without must be \(ServiceRequest.Removal.rule).")
        }
        for option in passedOn where !option.values.allSatisfy(ServiceRequest.isPassedOn) {
            throw ValidationError("\(option.name) can't be empty, or contain a quotation mark or a backslash.")
        }
    }
}

/// Where a service with some settings listens.
struct ServiceEndpoint {
    let port: UInt16
    /// How this machine reaches it.
    let origin: String
    /// The same; nil if that takes a certificate or crosses a network.
    let localOrigin: String?

    /// Lets the signer's own code read the settings, as far as it needs no file and no server.
    init(checking settings: SignerSettings, in session: CommandSession) throws {
        var readable = settings
        for option in ["--node-header-file", "--deposits-file"] { readable.set(option, to: []) }
        let command: SignerCommand
        do {
            command = try SignerCommand.parse(readable.arguments)
        } catch {
            throw CommandFailure.misuse("\(SignerCommand.message(for: error)) Nothing was changed.")
        }
        guard command.wallets.words == settings.wallets else {
            throw CommandFailure.failed(
                "The service's ARGUMENTS have a wallet after an option. Nothing was changed.",
                hint: "Move the wallets to the front.")
        }
        let nodes = settings[ServiceRequest.nodeVariable]
        let own = session.with { $0 == ServiceRequest.nodeVariable ? nodes : nil }
        var options = SignerOptions(wallets: [], clock: SystemClock())
        try command.node.apply(to: &options, in: own)
        try command.deposits.apply(to: &options, in: own)
        for amount in command.lowBalance { _ = try TypedAmount(amount, in: "--low-balance") }

        let parts = command.listen.split(separator: ":", omittingEmptySubsequences: false)
        guard let address = ListenAddress(command.listen), let port = parts.last.flatMap({ UInt16($0) }), port > 0
        else { throw CommandFailure.misuse("--listen \(ListenAddress.rule).") }
        try command.credentials.check(address, in: session)
        let host = parts.dropLast().joined(separator: ":")
        let loopback = ["0.0.0.0": "127.0.0.1", "localhost": "127.0.0.1", "[::]": "[::1]"][host]
        let local: String? = loopback ?? (address.isLoopback ? host : nil)
        self.port = port
        origin = "\(command.credentials.tlsCert == nil ? "http" : "https")://\(local ?? host):\(port)"
        localOrigin = command.credentials.tlsCert == nil ? local.map { "http://\($0):\(port)" } : nil
    }
}
