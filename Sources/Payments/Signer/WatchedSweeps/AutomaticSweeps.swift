// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
import DepositBook
import GatewayAccess
import Intent
import Logging
import Networks
import NodeAccess
import PaymentJournal
import Protocol
import Rules
import SignerAPI
import TextFormats
import Timing

/// Sweeps one chain's credited deposits. It only does the I/O: ``DueSweeps`` and ``SweepRoom`` decide.
///
/// Each round is one pass of a ``SweepRun``, which waits for no block. The next round continues from the journal.
actor AutomaticSweeps {
    /// What it remembers about one token.
    private struct Queue {
        let symbol: String
        var due: DueSweeps
        /// Where the search for due holdings continues.
        var cursor: MovableHolding?
        /// Why all of them wait.
        var delay: SweepDelay?
    }

    /// About so many top-ups are unmined at a time, which leaves most of the gas wallet's room to payments.
    private static let mostInPass = 16
    /// Of books, in each search and each choice.
    private static let mostRead = 200
    private static let shortestPause = Duration.seconds(2)

    private let chain: any PayingChain
    private let calls: PaymentCalls
    private let options: DepositOptions
    private let rules: @Sendable () async throws -> DepositRules?
    private var term: Term?
    private var queues: [Address: Queue] = [:]
    /// The top-ups that the last round has waited for, and the pause after it.
    private var awaited: (topUps: Set<String>, pause: Duration) = ([], .zero)
    private var logged: Set<[String]> = []
    /// The holds that the backend has asked this process for, and in which term.
    private var holds: (term: Term?, ids: Set<DepositID>) = (nil, [])

    /// - Parameter rules: returns nil while another process watches the chain.
    init(
        on chain: any PayingChain, calls: PaymentCalls, options: DepositOptions,
        rules: @escaping @Sendable () async throws -> DepositRules?
    ) {
        self.chain = chain
        self.calls = calls
        self.options = options
        self.rules = rules
    }

    private var journal: Journal { chain.context.journal }
    private var now: Moment { chain.context.clock.now }

    nonisolated var timer: SignerTimer { TimerName.automaticSweeps.pacedTimer { await self.run() } }

    func noteHold(of id: DepositID, in term: Term) {
        if holds.term != term { holds = (term, []) }
        holds.ids.insert(id)
    }

    private func doubtfulHolds(in queue: Queue) -> [(hold: DepositID, since: Moment)] {
        queue.due.doubtfulHolds(besides: holds.term == term ? holds.ids : [])
    }

    /// Adds its part to a chain's status, from memory.
    func completing(_ status: ChainStatus) -> ChainStatus {
        var status = status
        let entries = queues.values.flatMap(\.due.entries.values)
        let times = entries.map(\.since) + queues.values.flatMap { doubtfulHolds(in: $0) }.map(\.since)
        status.oldestDue = times.min { $0.milliseconds < $1.milliseconds }?.rfc3339
        status.aboveBudgetCount = Int64(entries.map(\.aboveBudgetCount).reduce(0, +))
        status.sweepWaits = waits
        return status
    }

    /// One for each token and reason.
    private var waits: [SweepWait] {
        queues.values.sorted { $0.symbol < $1.symbol }.flatMap { queue in
            let own = queue.due.entries.values.filter { $0.delay != nil }.sorted { $0.oldest < $1.oldest }
            var seen: Set<String> = []
            let held = doubtfulHolds(in: queue).first.map { SweepDelay.behind(hold: $0.hold) }
            let delays = ([queue.delay, held] + own.map(\.delay)).compactMap(\.self)
            return delays.filter { seen.insert($0.reason).inserted }.map { delay in
                SweepWait {
                    $0.symbol = queue.symbol
                    $0.reason = delay.reason
                    $0.explanation = delay.sentence
                }
            }
        }
    }

    // MARK: A round

    /// - Returns: the pause before the next one.
    private func run() async -> Duration {
        if exchange(&term, with: journal.term) != term { queues = [:] }
        guard term != nil else { return options.round }
        var topUps: Set<String> = []
        var hasMore = false
        do {
            let rules = try await rules()
            queues = queues.filter { rules?.token(at: $0.key.bytes) != nil }
            if let rules {
                for token in rules.tokens {
                    let results = await sweep(token, under: rules)
                    topUps.formUnion(results.compactMap(\.awaitedTopUp))
                    hasMore = hasMore || results.count { $0.move?.transaction != nil } >= Self.mostInPass / 2
                }
            }
        } catch {
            for key in queues.keys where queues[key]?.due.entries.isEmpty == false {
                queues[key]?.delay = SweepDelay(error)
            }
        }
        logNewWaits()
        // A move follows its top-up soon, while the fee is still the same.
        let pause = topUps == awaited.topUps && !hasMore ? awaited.pause * 2 : Self.shortestPause
        awaited = (topUps, min(pause, options.round))
        return topUps.isEmpty && !hasMore ? options.round : awaited.pause
    }

    private func logNewWaits() {
        let waits = waits
        for wait in waits where !logged.contains([wait.symbol, wait.reason]) {
            chain.context.monitor.logger.warning(
                "sweeps are waiting",
                metadata: [
                    "chain": "\(chain.context.nodes.expectedChain?.word ?? "")", "symbol": "\(wait.symbol)",
                    "reason": "\(wait.reason)", "cause": "\(wait.explanation)",
                ])
        }
        logged = Set(waits.map { [$0.symbol, $0.reason] })
    }

    private func sweep(_ token: WatchedToken, under rules: DepositRules) async -> [SweepResult] {
        var queue = queues[token.contract] ?? Queue(symbol: token.asset.symbol, due: DueSweeps(round: options.round))
        defer { queues[token.contract] = queue }
        queue.delay = nil
        do {
            try await search(for: token, on: rules.chain, &queue)
            let ready = queue.due.ready(at: now)
            guard !ready.isEmpty else { return [] }
            let parts = try await choose(among: ready, token, on: rules.chain, &queue.due)
            guard !parts.isEmpty else { return [] }
            let results = try await pass(of: parts, token, under: rules)
            for address in parts.keys {
                if let result = results.first(where: { $0.address == address.description }) {
                    queue.due.record(result, of: address, at: now)
                } else {
                    let delay = SweepDelay(SignerError(.depositUnverified, "No watched wallet has \(address)."))
                    queue.due.backOff(address, because: delay, at: now)
                }
            }
            return results
        } catch {
            queue.delay = SweepDelay(error)
            return []
        }
    }

    /// Finds the holdings that have become due. It reads the books of no others.
    private func search(for token: WatchedToken, on name: ChainName, _ queue: inout Queue) async throws {
        let page = try await journal.read { [last = queue.cursor] in
            try $0.movableHoldings(
                of: token.contract, on: name, atLeast: token.sweepAt, after: last, limit: Self.mostRead)
        }
        let isAll = queue.cursor == nil && page.count < Self.mostRead
        queue.cursor = page.count < Self.mostRead ? nil : page.last
        if isAll { queue.due.keep(Set(page.map(\.holding.address))) }
        for holding in page.map(\.holding) where queue.due.entries[holding.address] == nil {
            let record = HoldingRecord(book: try await journal.read { try $0.book(of: holding) }, terms: token.terms)
            queue.due.note(record, threshold: token.sweepAt, most: token.mostInOneSweep(on: name), at: now)
        }
    }

    /// - Returns: the amount of each address's new move; zero to continue its last one.
    private func choose(
        among ready: [Address], _ token: WatchedToken, on name: ChainName, _ due: inout DueSweeps
    ) async throws -> [Address: Amount] {
        var room = try await room(for: token, on: name)
        let hasBacklog = try await journal.read { [payments = calls.payments, chain] records in
            try records.hasQueuedPayments(of: payments.rows(in: records).filter { chain.owns($0) })
        }
        var parts: [Address: Amount] = [:]
        for address in ready.prefix(Self.mostRead) where parts.count < Self.mostInPass {
            let holding = TokenHolding(chain: name, address: address, token: token.contract)
            var record = try await chain.record(of: holding)
            record.terms = token.terms
            due.note(record, threshold: token.sweepAt, most: room.most, at: now)
            switch due.turn(of: record, hasBacklog: hasBacklog, at: now) {
            case .nothing: break
            case .check:
                try await journal.write(in: term) { [now] in
                    _ = try $0.changeStatus(of: holding) { $0.requestCheck(now: now.milliseconds) }
                }
            case .resume: parts[address] = .zero
            case .begin(let deposits):
                switch room.take(from: deposits) {
                case .amount(let amount): parts[address] = amount
                case .waitsForBudget: due.postpone(address, because: .waitsForBudget, at: now)
                case .aboveBudget: due.backOff(address, because: .aboveBudget, at: now)
                }
            }
        }
        return parts
    }

    /// It throws during a freeze, so that no top-up waits for its end with an old price.
    private func room(for token: WatchedToken, on name: ChainName) async throws -> SweepRoom {
        let runs = try await chain.context.rules.runs()
        guard !runs.contains(where: \.isFrozen) else {
            throw SignerError(.failed, .frozen, "Signing is frozen. Sweeps continue once members resume it.")
        }
        let forecast = RulesForecast(try await chain.context.rules.recent(), holder: runs.holder)
        let amounts = try token.budgets(on: name).map { budget in
            guard let left = forecast.left(of: budget) else {
                throw SignerError(
                    .failed, .noGrant, "No enclave holds the budget grant. Sweeps continue once members renew it.")
            }
            return left.amount(decimals: token.asset.decimals)
        }
        return SweepRoom(threshold: token.sweepAt, most: token.mostInOneSweep(on: name), left: amounts.min())
    }

    private func pass(
        of parts: [Address: Amount], _ token: WatchedToken, under rules: DepositRules
    ) async throws -> [SweepResult] {
        let wallets = try await journal.read { try $0.wallets(on: rules.chain.network, at: parts.keys.map(\.bytes)) }
        let order = SweepOrder {
            $0.symbol = token.asset.symbol
            $0.deposits = wallets.map { String(decoding: $0.data, as: UTF8.self) }
            $0.seedType = rules.seedType
            $0.to = token.destination
            $0.gasFrom = token.gasWallet
            $0.minimum = "0"
            $0.chain = rules.chain.word
            $0.timeout = 0
        }
        var route = try await SweepRoute(order, calls.terms, patience: .never(on: chain.context.clock)) { true }
        route.parts = parts
        return try await calls.sweeps.pass(on: route)
    }
}

extension WatchedToken {
    /// Those of its rule that count the token.
    fileprivate func budgets(on chain: ChainName) -> [Budget] {
        let token = Asset.token(contract: contract, decimals: asset.decimals)
        return rule.budgets.filter {
            !$0.countsOnlyFees && !$0.entries(for: token, on: chain.network, chainID: chain.ruleID).isEmpty
        }
    }

    /// nil if its rule has no limit.
    fileprivate func mostInOneSweep(on chain: ChainName) -> Amount? {
        let limits = budgets(on: chain).map { $0.limit.amount(decimals: asset.decimals) }
        let ceiling = rule.tokens.limit.ceiling(on: chain.ruleID)
        return (limits + [ceiling].compactMap(\.self).filter { $0 > .zero }).min()
    }
}

extension SweepDelay {
    fileprivate static let waitsForBudget = SweepDelay(
        reason: Reason.overBudget.rawValue,
        sentence: "The budget for sweeps doesn't have enough left. They continue as it refills, oldest first.")

    fileprivate static let aboveBudget = SweepDelay(
        reason: "above_budget",
        sentence: "A deposit is larger than the rules permit in one sweep, and holds the later money on its address. "
            + "Members can raise the limit with renclave rules budget.")

    fileprivate static func behind(hold: DepositID) -> SweepDelay {
        SweepDelay(
            reason: "held",
            sentence: "Credited money waits behind \(hold), which was held before the signer's start. Have the backend "
                + "credit it, or hold it again. See docs/operating/deposit-alerts.md.")
    }

    fileprivate init(_ error: any Error) {
        let error = SignerError(error)
        self.init(reason: error.reason, sentence: error.sentence)
    }
}

extension SweepResult {
    /// The ID of the top-up that its move is about to follow.
    fileprivate var awaitedTopUp: String? {
        guard state == .pending, move == nil, let topUp, [.sent, .mined].contains(topUp.state) else { return nil }
        return topUp.id
    }
}
