// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import GatewayAccess
import Logging
import Networks
import NodeAccess
import PaymentJournal
import Session
import SignerAPI
import Timing

/// Sets up the payments of each chain that the signer has a node for.
struct ServedChains: Sendable {
    /// nil without a node.
    let payments: Payments?
    /// The chain of JSON-RPC.
    let firstEVM: ChainPayments<EVMService>?
    let rules: VerifiedRules
    /// A signer without a node opens it at the first use.
    let journal: @Sendable () async -> Journal
    /// nil until then.
    let journalIfOpen: @Sendable () async -> Journal?
    let watchedType: WatchedType

    init(_ options: SignerOptions, accounts: Accounts, monitor: Monitor) async throws {
        let (client, state, logger) = (accounts.client, options.sending.state, monitor.logger)
        let clock = options.clock
        guard !options.chains.isEmpty else {
            (payments, firstEVM, rules) = (nil, nil, VerifiedRules(client: client, directory: nil, clock: clock))
            let late = LateJournal(at: state, clock: clock, logger: logger)
            journal = late.opened
            journalIfOpen = { await late.ifOpen() }
            watchedType = WatchedType(at: state, clock: clock) { await late.ifOpen() }
            return
        }
        var payers: [[Payer]] = []
        for each in options.chains {
            payers.append(try await Self.payers(on: each.chain?.network ?? .ethereum, options, accounts))
        }
        let journal = await Journal(at: state, for: payers.joined().map(\.address), clock: clock, logger: logger)
        do { try journal.requireOwnDatabase() } catch { throw CommandFailure.failed(error.sentence, hint: error.hint) }
        let readings = LogReadings(clock: clock)
        let sweepLog = SweepLog(journal: journal, readings: readings, client: client, options: options.sending)
        let watchedType = WatchedType(at: state, clock: clock) { journal }
        let rules = VerifiedRules(
            client: client, directory: Self.rulesDirectory(options.sending, journal), clock: clock)
        let doubts = RecipientDoubts(rules: rules, client: client, journal: journal, clock: clock)
        let (budget, paymentMonitor, caller) = (AnswerBudget(), PaymentMonitor(logger: logger), options.caller ?? "")
        let chains = zip(options.chains, payers).map { each, payers -> any PayingChain in
            let nodes = Nodes(
                each.nodes.map { Node($0, timeLimit: options.nodeTimeLimit, budget: budget) },
                on: each.chain ?? options.chainID.map(ChainName.init))
            let context = ChainContext(
                nodes: nodes, payers: payers, client: client, journal: journal, readings: readings, sweepLog: sweepLog,
                watchedType: watchedType, rules: rules, doubts: doubts, monitor: paymentMonitor,
                options: options.sending, caller: caller, clock: clock)
            return switch nodes.network.family {
            case .solana: ChainPayments(SolanaService(context: context))
            case .tron: ChainPayments(TronService(context: context))
            default: ChainPayments(EVMService(context, maxFee: options.maxFee))
            }
        }
        payments = Payments(
            chains: chains, journal: journal, readings: readings, monitor: paymentMonitor, caller: caller, clock: clock)
        firstEVM = chains.lazy.compactMap { $0 as? ChainPayments<EVMService> }.first
        self.rules = rules
        self.watchedType = watchedType
        self.journal = { journal }
        journalIfOpen = { journal }
    }

    private static func rulesDirectory(_ options: SendingOptions, _ journal: Journal) -> String? {
        switch options.state {
        case .folder(let path): journal.isDurable ? path : nil
        case .postgres: options.rulesDirectory.flatMap { JournalFolder(path: $0).prepare() ? $0 : nil }
        case nil: nil
        }
    }

    private static func payers(
        on network: Network, _ options: SignerOptions, _ accounts: Accounts
    ) async throws -> [Payer] {
        let payers =
            network == .ethereum
            ? accounts.all.map(\.payer) : try await Payer.all(of: options.wallets, on: network, client: accounts.client)
        // A sweep without top-ups needs none.
        guard payers.isEmpty, !options.wallets.isEmpty else { return payers }
        let own = options.wallets.lazy.compactMap(\.networkOfKey).first
        throw CommandFailure.failed(
            "The node is for \(network == .ethereum ? "an EVM chain" : network.name), but none of the signer's "
                + "wallets has a key for \(network.name).",
            hint: own.map { "Use another wallet, or use a node for this wallet's chain: --node \($0.name)=URL" })
    }
}

/// A journal that is opened only if it is needed.
private actor LateJournal {
    private let location: JournalLocation?
    private let clock: any SignerClock
    private let logger: Logger
    private var opening: Task<Journal, Never>?

    init(at location: JournalLocation?, clock: any SignerClock, logger: Logger) {
        self.location = location
        self.clock = clock
        self.logger = logger
    }

    /// Calls that arrive while it opens share one task, which ends when the journal has opened or failed to.
    @Sendable nonisolated func opened() async -> Journal { await task().value }

    func ifOpen() async -> Journal? { await opening?.value }

    private func task() -> Task<Journal, Never> {
        let task =
            opening ?? Task { [location, clock, logger] in await Journal(at: location, clock: clock, logger: logger) }
        opening = task
        return task
    }
}
