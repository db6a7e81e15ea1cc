// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import GatewayAccess
import Intent
import LocalServer
package import Logging
import Networks
package import NodeAccess
import PaymentEngine
import PaymentJournal
import PaymentLists
import Protocol
import ServiceLifecycle
import Session
import SignerAPI
package import SignerClient
import TextFormats
import Timing
import UnixSignals
import Wallets

/// Runs beside a program with its caller's key, and speaks the protocols that the program already knows
/// (`docs/guides/tools.md`). It decides nothing: the enclave's rules do.
package struct Signer: Sendable {
    let credentials: SignerCredentials
    private let clock: any SignerClock
    private let gateway: GatewayClient
    private let monitor: Monitor
    private let rpc: RPCEndpoint
    private let web3Signer: Web3SignerCalls
    private let wallets: WalletProxy
    private let budgets: BudgetReport
    private let waiter: ApprovalWaiter
    private let lowBalances: [TypedAmount]
    private let screens: Bool
    private let copier: LogCopier?
    private let journalIfOpen: @Sendable () async -> Journal?
    /// These are nil without a node.
    let paymentCalls: PaymentCalls?
    private let follower: LogFollower?
    private let webhook: EventWebhook?
    private let health: HealthWatch?
    /// nil unless it watches deposits.
    private let deposits: Deposits?

    /// Asks the enclave for the addresses, and opens the journal.
    private init(_ options: SignerOptions, client: WalletClient, logger: Logger) async throws {
        let accounts = try await Accounts(options, client: client, logger: logger)
        credentials = options.credentials
        clock = options.clock
        gateway = client.gateway
        lowBalances = options.lowBalances
        screens = options.sending.screening != nil
        waiter = ApprovalWaiter(limit: options.wait, clock: clock, logger: logger)
        monitor = Monitor(logger: logger, clock: clock)
        let served = try await ServedChains(options, accounts: accounts, monitor: monitor)
        try await Self.proveKeysOfOtherChains(options.wallets, client: client, logger: logger)
        let rules = served.rules
        journalIfOpen = served.journalIfOpen
        paymentCalls = served.payments.map {
            PaymentCalls(payments: $0, terms: PaymentTerms(payments: $0, rules: rules))
        }
        let copier = LogCopier(client: client, options: options.sending, monitor: monitor, clock: options.clock)
        self.copier = copier
        follower = served.payments.map { LogFollower($0, client: client, options: options.sending, copier: copier) }
        if let target = options.webhook, let journal = served.payments?.journal {
            webhook = await EventWebhook(target, journal: journal, clock: clock, logger: logger)
        } else {
            webhook = nil
        }
        let deposits = paymentCalls.flatMap { calls in
            options.deposits.map { Deposits($0, calls: calls, client: client) }
        }
        self.deposits = deposits
        health = paymentCalls.map { [credentials] in
            HealthWatch($0.payments, webhook: options.webhook, copier: copier, deposits: deposits) {
                credentials.certificate?.current.expiry
            }
        }
        let chain = ChainIdentity(named: options.chainID, nodes: served.firstEVM?.context.nodes)
        let sender = served.firstEVM.map { [waiter] in
            TransactionSender(chain: $0, waiter: waiter, patience: options.nodeTimeLimit)
        }
        rpc = RPCEndpoint(
            methods: EthereumMethods(
                accounts: accounts, chain: chain, payments: sender, waiter: waiter, result: options.result,
                screens: screens, watchedType: served.watchedType),
            monitor: monitor)
        web3Signer = Web3SignerCalls(accounts: accounts, chain: chain, watchedType: served.watchedType)
        wallets = WalletProxy(
            client: client, wallets: ServedWallets(all: options.wallets, rules: rules), accounts: accounts,
            chain: chain, signedIDs: SignedIDs(journal: served.journal, payments: served.payments),
            watchedType: served.watchedType)
        budgets = BudgetReport(rules: rules, caller: options.caller)
        try await checkNodes()
        try await deposits?.checkSetup()
        // With these, a payment can be accepted while the enclave is locked.
        if paymentCalls != nil { _ = try? await rules.recent() }
    }

    /// nil without TLS.
    var certificateExpiry: Moment? { credentials.certificate?.current.expiry }

    /// A key that the enclave cannot open stops the start, as a wallet with an account does.
    private static func proveKeysOfOtherChains(
        _ wallets: [WalletSource], client: WalletClient, logger: Logger
    ) async throws {
        for wallet in wallets {
            guard let network = wallet.networkOfKey, network != Accounts.network else { continue }
            let address = try await client.addresses(of: wallet, on: network, at: [network.defaultPath])[0]
            logger.info("imported key", metadata: ["chain": "\(network.name)", "address": "\(address)"])
        }
    }

    /// Serves until SIGTERM or SIGINT, and reloads its credentials on SIGHUP.
    ///
    /// - Parameter announce: gets the URL without its path, once requests are accepted.
    package static func run(
        _ options: SignerOptions, on address: ListenAddress, client: WalletClient, reloader: Reloader, logger: Logger,
        announce: @escaping @Sendable (String) throws -> Void
    ) async throws {
        let signer = try await Signer(options, client: client, logger: logger)
        // A signer that has waited for its enclave handles signals already.
        guard !Task.isShuttingDownGracefully else { return }
        let (listener, url) = try await address.listen(for: SignerResponder(signer: signer), with: signer.credentials)
        let others = (signer.paymentCalls?.payments.accounts ?? []).map(\.payer).filter { $0.network != .ethereum }
        for payer in signer.rpc.methods.accounts.all.map(\.payer) + others {
            var facts: Logger.Metadata = ["address": "\(payer.address)"]
            facts["path"] = payer.path.map { "\($0)" }
            facts["wallet"] = payer.wallet.name.map { "\($0.text)" }
            logger.info("account", metadata: facts)
        }
        let watching = reloader.timers(logger: logger)
        // The group handles signals before it starts a service.
        let service = ClosureService {
            let reporter = signer.paymentCalls.map {
                Reporter(terms: $0.terms, gateway: client.gateway, health: signer.health, logger: logger)
            }
            let timers = await signer.timersOfService(with: reporter) + watching
            try await signer.lookingAfterPayments(alsoRunning: timers) {
                await signer.paymentCalls?.payments.awaitFirstReading(atMost: .seconds(3))
                logger.info("listening", metadata: ["url": "\(url)"])
                try announce(url)
                try await listener.run()
            }
            await reporter?.signOff()
        }
        var reloader = reloader
        let (gateway, session) = (client.gateway, reloader.session)
        reloader.add("gateway token") { try gateway.reloadCredentials(in: session) }
        // The task ends with this function, which cancels it.
        let reloading = Task { [reloader] in await reloader.run(logger: logger) }
        defer { reloading.cancel() }
        try await ServiceGroup(services: [service], gracefulShutdownSignals: [.sigterm, .sigint], logger: logger).run()
        logger.info("stopped")
    }

    /// Pays while a command runs, and signs only what that gives it. It has no listener, and handles no signal: the
    /// journal makes it safe to end at any time.
    package static func withRunning<Value>(
        _ options: SignerOptions, client: WalletClient, logger: Logger, patience: NodePatience,
        _ body: (SignerClient) async throws -> Value
    ) async throws -> Value {
        let gate = SendingGate()
        var options = options
        options.sending.gate = gate
        let signer = try await Signer(options, client: client, logger: logger)
        guard let calls = signer.paymentCalls else { throw CommandFailure.misuse("This command requires --node.") }
        let payments = calls.payments
        let own = SignerClient(OwnSigner(calls: calls, monitor: signer.monitor), patience: patience) { ids in
            for (chain, payer) in payments.accounts { chain.give(ids, to: payer) }
            gate.open()
        }
        return try await signer.lookingAfterPayments {
            // Without an address of its own, it has nothing to read the log for, and nothing to report.
            guard !payments.accounts.isEmpty else { return try await body(own) }
            _ = await payments.readings.firstReport(in: payments.journal.term)
            let reporter = Reporter(terms: calls.terms, gateway: client.gateway, health: nil, logger: logger)
            return try await reporter.reporting(after: gate) { try await body(own) }
        }
    }

    /// Those that a signer inside a command doesn't have.
    private func timersOfService(with reporter: Reporter?) async -> [SignerTimer] {
        var timers = copier?.timers ?? []
        guard let calls = paymentCalls else { return timers }
        timers.append(TimerName.auditLog.timer { _ = await calls.payments.readings.ask(.tick) })
        timers += BalanceWatch(limits: lowBalances, terms: calls.terms, monitor: monitor).timers
        timers += calls.payments.chains.map { OpenSweeps(of: $0).timer }
        timers.append(TimerName.sweeps.timer { calls.sweeps.forgetOldJobs(at: clock.instant) })
        timers += deposits?.timers ?? []
        if let webhook { timers.append(webhook.timer) }
        if let reporter { timers += reporter.timers() }
        if let health { timers += await health.startTimers() }
        return timers
    }

    private func lookingAfterPayments<Value>(
        alsoRunning timers: [SignerTimer] = [], while serve: () async throws -> Value
    ) async throws -> Value {
        let payments = paymentCalls?.payments
        let checkpoint = TimerName.checkpoint.timer { await journalIfOpen()?.checkpointIfDue() }
        do {
            let value = try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask { await payments?.run() }
                if let follower { group.addTask { await follower.run() } }
                if let sweeps = paymentCalls?.sweeps { group.addTask { await sweeps.run() } }
                group.addTask { await clock.run((payments?.timers ?? []) + timers + [checkpoint]) }
                defer { group.cancelAll() }
                return try await serve()
            }
            await journalIfOpen()?.finish()
            return value
        } catch {
            await journalIfOpen()?.finish()
            throw error
        }
    }

    /// A node on another chain is a mistake. One that is down may come back.
    private func checkNodes() async throws(CommandFailure) {
        for chain in paymentCalls?.payments.chains ?? [] {
            for error in await chain.context.nodes.verifyAll() {
                guard error.reason != Reason.badChainID.rawValue else { throw .failed(error.sentence) }
                monitor.logger.warning("cannot determine the node's chain", metadata: ["error": "\(error.sentence)"])
            }
        }
    }

    func answer(_ request: SignerRequest) async -> SignerResponse {
        let head = request.route
        do {
            try head.requireHonored(with: request.body)
        } catch {
            return refusal(error, on: head.route)
        }
        guard !screens || head.route.call.isServedWithScreening else {
            return await rest("invalid") { throw SignerError.cannotBeScreened }
        }
        return await answer(request, with: head)
    }

    private func answer(_ request: SignerRequest, with head: SignerHead) async -> SignerResponse {
        let (route, body) = (head.route, request.body)
        let call = route.call
        return switch call {
        case .rpc: await rpc.answer(request, key: head.key?.text)
        case .pay: await rest(call) { try await $0.pay(PaymentOrder(request: body)) }
        case .list: await rest(call) { try await $0.list(route.payments) }
        case .show: await rest(call) { try await $0.show(route.parameter) }
        case .cancel: await rest(call) { try await $0.cancel(route.parameter) }
        case .check: await rest(call) { try await $0.check(ListToCheck(request: body)) }
        case .announce: await rest(call) { try await $0.announce(AnnouncedList(request: body)) }
        case .cancelList: await rest(call) { try await $0.cancel(ListToCancel(request: body)) }
        case .removeRows: await rest(call) { try await $0.remove(RemovedRows(request: body)) }
        case .sweep: await rest(call) { try await $0.sweep(SweepOrder(request: body)) }
        case .sweepProgress: await rest(call) { try await $0.progress(ofSweep: route.parameter, route.sweeps) }
        case .confirm:
            await rest(call) { try await $0.confirm(body.isEmpty ? ConfirmationOrder() : .init(request: body)) }
        case .recover: await rest(call) { try await $0.recover(RecoveryStep(request: body)) }
        case .deposit(let deposit):
            await rest(call.label) {
                guard let deposits else { throw SignerError.watchesNoDeposits }
                return SignerResponse(try await deposits.answer(deposit, on: route, body: body).written)
            }
        case .balances: await rest(call) { try await $0.balances() }
        case .events:
            await rest(call) {
                try await EventFeed(journal: $0.payments.journal, waiter: waiter).answer(
                    route.events, for: request.client)
            }
        case .wallet(let wallet):
            await rest(call.label) {
                guard WalletProxy.canWait(wallet, body) else { return try await wallets.answer(wallet, body) }
                return try await waiter.outcome(for: request.client) { try await wallets.answer(wallet, body) }
            }
        case .signBatch: await rest(call.label) { try await wallets.answerBatch(body) }
        case .publicKeys: await rest(call.label) { try await web3Signer.publicKeys() }
        case .signBytes:
            await rest(call.label) {
                try await waiter.outcome(for: request.client) { try await web3Signer.sign(body, key: route.parameter) }
            }
        case .upcheck: SignerResponse(text: "OK")
        case .healthcheck: await web3Signer.health(of: gateway, rules: paymentCalls?.terms.rules)
        case .ready: readiness()
        case .metrics: await metrics()
        case .openAPI: SignerResponse(SignerOpenAPI.json)
        case .budgets: await rest(call.label) { try await budgets.answer() }
        }
    }

    /// For a call that needs a node.
    private func rest(_ call: SignerCall, _ work: (PaymentCalls) async throws -> some APIObject) async -> SignerResponse
    {
        await rest(call.label) {
            guard let paymentCalls else { throw EthereumMethods.needsNode(call.label) }
            return SignerResponse(try await work(paymentCalls).written)
        }
    }

    /// Anyone may ask, so the response doesn't say what is wrong with the journal. Nodes and the gateway don't count,
    /// because the sender accepts payments while they are down.
    private func readiness() -> SignerResponse {
        guard let payments = paymentCalls?.payments, payments.role != .sender else { return SignerResponse(text: "OK") }
        let word = payments.role == .standby ? "standby" : "journal_unavailable"
        return SignerResponse(.object([("status", .text(word))]), status: 503)
    }

    private func metrics() async -> SignerResponse {
        if let expiry = certificateExpiry {
            monitor.set(
                "renclave_signer_certificate_expiry_timestamp_seconds", to: expiry.milliseconds / 1000,
                help: "When the signer's TLS certificate expires, in seconds since 1970.")
        }
        return SignerResponse(text: monitor.exposition + (await health?.exposition() ?? ""))
    }

    /// The answer to a request that didn't reach its route.
    ///
    /// - Parameter route: nil if its head was refused.
    func refusal(_ cause: RequestError, on route: SignerRoute?) -> SignerResponse {
        let error = SignerError(cause, as: .badRequest)
        monitor.count("invalid", error)
        guard route?.call == .rpc else { return SignerResponse(error) }
        return SignerResponse(RPCCall.answer(.null, .failure(error)), status: error.status)
    }

    private func rest(_ call: String, _ work: () async throws -> SignerResponse) async -> SignerResponse {
        switch await monitor.watch(call, work) {
        case .success(let response): response
        case .failure(let error): SignerResponse(error)
        }
    }
}
