// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import ChainTransfers
import DepositBook
import Intent
import Logging
import NodeAccess
import NodeCache
import PaymentJournal
import SignerAPI
import TextFormats
import Timing

/// The rounds of one chain.
///
/// A round reads the events up to the final block, and then does its jobs in short turns. The next round doesn't wait
/// for them, so neither a first scan nor a long history delays a new deposit.
actor DepositScan {
    private typealias Round = DepositChain.Round

    /// What a round has left to do.
    private enum Job {
        /// The holdings with events, and those that are due.
        case changes
        case suspects
        /// Those of a journal that has gone back.
        case holds
        case walks
        /// The wallets that a backend has asked for, on a chain without events.
        case recent
        case firstBalances(Address)
        case periodicBalances(Address)
    }

    /// Nothing in it outlasts a term.
    private struct Memory {
        let term: Term
        let repairCount: Int
        var reading: EventReading
        var position: ScanPosition
        /// As the journal has it.
        var stored: ScanPosition?
        var walletCount = 0
        /// They only save calls: the journal has their holdings as due.
        var events: [TokenHolding: [HoldingTransfer]] = [:]
        var changed: [TokenHolding] = []
        /// The positions of the wallets that ``Job/recent`` has yet to read.
        var recent: ArraySlice<Int64> = []
    }

    private static let batch = 100
    private static let mostDue = 1000
    private static let mostEvents = 20_000
    private static let timeBetweenProgressLines = Duration.seconds(10)

    private let chain: DepositChain
    private let checks: HoldingChecks
    private let verifier: DepositVerifier
    private var memory: Memory?
    /// nil between two rounds. Without jobs, it's still reading events.
    private var active: (round: Round, jobs: [Job])?
    private var nextRound: Instant?
    /// The first one of this round.
    private var failure: String?
    private var lastProgressLine: Instant?

    init(of chain: DepositChain, checks: HoldingChecks, verifier: DepositVerifier) {
        self.chain = chain
        self.checks = checks
        self.verifier = verifier
    }

    nonisolated var timer: SignerTimer { TimerName.deposits.pacedTimer { await self.run() } }

    private var options: DepositOptions { chain.wallets.options }
    private var journal: Journal { chain.paying.context.journal }
    private var clock: any SignerClock { chain.paying.context.clock }
    private var monitor: PaymentMonitor { chain.paying.context.monitor }

    /// - Returns: the pause before the next turn.
    private func run() async -> Duration {
        guard journal.term != nil else {
            (memory, active) = (nil, nil)
            return min(options.round, .seconds(1))
        }
        let activity = monitor.activity.count
        do {
            if active == nil || nextRound.map({ $0 <= clock.instant }) == true { try await beginRound() }
            if let active, var own = exchange(&memory, with: nil) {
                defer { memory = own }
                self.active = try await takeTurn(active.jobs, of: active.round, &own).map { (active.round, $0) }
            }
        } catch {
            failure = failure ?? SignerError(error).sentence
            active = nil
        }
        if failure != nil || active == nil { publish(failure) }
        guard active == nil else {
            return monitor.activity.count == activity ? .zero : PaymentMonitor.pauseForPayments
        }
        return max((nextRound ?? clock.instant) - clock.instant, options.round / 10)
    }

    private func publish(_ problem: String?) {
        guard chain.update({ exchange(&$0.problem, with: problem) }) != problem, let problem else { return }
        let name = chain.paying.context.nodes.expectedChain?.word ?? ""
        monitor.logger.warning("deposits may be late", metadata: ["chain": "\(name)", "error": "\(problem)"])
    }

    // MARK: The start of a round

    private func beginRound() async throws {
        if active != nil { publish(failure) }
        (active, failure, nextRound) = (nil, nil, clock.instant + options.round)
        let rules = try await chain.rules()
        failure = rules.flaws.first
        guard !rules.tokens.isEmpty else { return }
        guard try chain.claim(rules) else {
            throw SignerError(
                .addressInUse, "Another signer watches \(rules.chain) with this journal. Stop one of them.")
        }
        let round = try await chain.beginRound(under: rules, in: chain.wallets.watch())
        var own = try await recall(for: round)
        defer { memory = own }
        // A wallet that is added later gets its first balance at a later block, so none of its events is missed.
        let count = Int(try await journal.read { try $0.countOfWallets(on: rules.chain.network) })
        let changed = checks.takeChangedAddresses()
        if round.source.hasEvents { try await own.reading.load(wallets: count, changed: changed, in: round) }
        own.walletCount = count
        checks.begin(round)
        active = (round, [])
    }

    private func recall(for round: Round) async throws -> Memory {
        let (name, repairCount) = (round.rules.chain, chain.wallets.repairCount)
        let earlier = exchange(&memory, with: nil).flatMap { $0.term == round.watch.term ? $0 : nil }
        if let earlier, earlier.repairCount == repairCount { return earlier }
        let stored = try await journal.read { try $0.scan(of: name).map { try ScanPosition(stored: $0) } }
        var position = stored ?? ScanPosition(startingAt: round.final)
        // An address was replaced, so its money has never been read.
        if repairCount != earlier?.repairCount ?? 0 { position.tokens = [:] }
        return Memory(
            term: round.watch.term, repairCount: repairCount,
            reading: EventReading(journal: journal, hasDepth: options.depths[name] != nil), position: position,
            stored: stored)
    }

    /// - Returns: the jobs for the next turn; nil at the end of the round.
    private func takeTurn(_ given: [Job], of round: Round, _ memory: inout Memory) async throws -> [Job]? {
        var jobs = given
        if jobs.isEmpty {
            try await readEvents(in: round, &memory)
            try await store(&memory, in: round)
            guard memory.position.last.number >= round.final.number else { return [] }
            jobs = try await plan(round, &memory)
        }
        var left: [Job] = []
        for job in jobs {
            do {
                if try await work(on: job, in: round, &memory) { left.append(job) }
            } catch {
                failure = failure ?? SignerError(error).sentence
            }
        }
        try await store(&memory, in: round)
        if checks.hasWalks { left.append(.walks) }
        return left.isEmpty ? nil : left
    }

    private func readEvents(in round: Round, _ memory: inout Memory) async throws {
        var position = memory.position
        if round.source.hasEvents {
            switch try await memory.reading.read(after: position, in: round) {
            case .halt(let block):
                chain.update { $0.hasChangedBlock = true }
                throw SignerError(
                    .nodeRefused,
                    "The hash of the final block \(block) has changed, so no deposits are read or offered. See "
                        + "docs/operating/deposit-alerts.md.")
            case .startOver: position = ScanPosition(startingAt: round.final)
            case .read(let last, let events):
                try await checks.makeDue(events, in: round)
                let hasRoom = memory.events.values.reduce(0) { $0 + $1.count } < Self.mostEvents
                for (holding, transfers) in events { memory.events[holding, default: []] += hasRoom ? transfers : [] }
                position.last = last
                if !events.isEmpty { position.anchor = last.mark }
            }
            chain.update { $0.hasChangedBlock = false }
        } else if round.final.number > position.last.number {
            position.last = round.final
        }
        let new = ScanPosition.Token(cycle: BalanceCycle(startedAt: clock.now.milliseconds))
        let tokens = round.rules.tokens.map { ($0.contract.bytes, position.tokens[$0.contract.bytes] ?? new) }
        position.tokens = Dictionary(tokens) { first, _ in first }
        memory.position = position
    }

    private func store(_ memory: inout Memory, in round: Round) async throws {
        guard memory.position != memory.stored else { return }
        let body = memory.position.stored
        try await journal.write(in: memory.term) { try $0.store(scan: body, of: round.rules.chain) }
        memory.stored = memory.position
    }

    private func plan(_ round: Round, _ memory: inout Memory) async throws -> [Job] {
        let (name, tokens, now) = (round.rules.chain, round.rules.tokens.map(\.contract), clock.now)
        let due = try await journal.read { try $0.dueHoldings(of: tokens, on: name, at: now, limit: Self.mostDue) }
        memory.events = memory.events.filter { tokens.contains($0.key.token) && !checks.isWalking($0.key) }
        let seen = memory.events
        memory.changed = Array(seen.keys) + due.filter { seen[$0] == nil && !checks.isWalking($0) }
        if !round.source.hasEvents, memory.recent.isEmpty {
            let since = now.adding(.milliseconds(-BalanceCycle.day))
            memory.recent = try await journal.read {
                try $0.positionsOfWallets(on: name.network, requestedSince: since)
            }[...]
        }
        let balances = tokens.flatMap { [Job.firstBalances($0), .periodicBalances($0)] }
        return [.changes, .suspects, .holds, .recent] + balances
    }

    // MARK: Jobs

    /// - Returns: whether the job needs another turn.
    private func work(on job: Job, in round: Round, _ memory: inout Memory) async throws -> Bool {
        switch job {
        case .changes:
            let holdings = Array(memory.changed.prefix(Self.batch))
            memory.changed.removeFirst(holdings.count)
            let events = memory.events
            for holding in holdings { memory.events[holding] = nil }
            if !holdings.isEmpty { note(try await checks.compare(holdings, events: events, in: round)) }
            return !memory.changed.isEmpty
        case .suspects:
            let holdings = Array(chain.update { exchange(&$0.suspects, with: []) }.prefix(Self.batch))
            if !holdings.isEmpty { note(try await checks.compare(holdings, depth: .full, in: round)) }
            return false
        case .holds:
            return try await offerDoubtedHolds(in: round)
        case .walks:
            note(await checks.continueWalks(in: round))
            return false
        case .recent:
            let positions = Array(memory.recent.prefix(Self.batch))
            memory.recent = memory.recent.dropFirst(positions.count)
            for token in round.rules.tokens { try await compare(positions, of: token.contract, in: round) }
            return !memory.recent.isEmpty
        case .firstBalances(let token): return try await readFirstBalances(of: token, in: round, &memory)
        case .periodicBalances(let token):
            guard var progress = memory.position.tokens[token.bytes] else { return false }
            // Without events, nothing else finds a deposit.
            let period = round.source.hasEvents ? options.checkPeriod : options.checkPeriod / 24
            let due = progress.cycle.take(
                of: progress.readCount, period: max(1, Int64(period / .milliseconds(1))), batch: Self.batch,
                most: Self.batch, now: clock.now.milliseconds)
            try await compare(due.map(Int64.init), of: token, in: round)
            memory.position.tokens[token.bytes] = progress
            return !due.isEmpty && due.upperBound < progress.readCount
        }
    }

    /// Only the backend knows whether it has credited them since. A hold stays if its deposit could never be offered.
    private func offerDoubtedHolds(in round: Round) async throws -> Bool {
        let (name, since, now) = (round.rules.chain, options.since.milliseconds, clock.now)
        let doubted = try await journal.read { try $0.doubtedHolds(on: name, limit: Self.batch) }
        guard !doubted.isEmpty else { return false }
        try await chain.paying.context.sweepLog.read(after: round.began)
        var recent: [StoredDeposit] = []
        var ends: [(id: DepositID, releases: Bool)] = []
        for held in doubted {
            // People may have moved its money with another journal, which ends the hold once that is booked.
            let record = try await chain.paying.record(of: held.holding)
            guard !record.isUnsettled, !record.book.lacks(record.sweeps()) else { continue }
            if held.deposit.time >= since, record.book.deposits.contains(where: { $0.id == held.deposit.id }) {
                recent.append(held)
            } else {
                ends.append((held.deposit.id, false))
            }
        }
        for (held, verdict) in zip(recent, await verifier.verdicts(on: recent, asksNode: true, in: round.watch)) {
            switch verdict {
            case .confirmed: ends.append((held.deposit.id, true))
            case .refused: ends.append((held.deposit.id, false))
            case .postponed: break
            }
        }
        guard !ends.isEmpty else { return false }
        try await journal.write(in: round.watch.term) { [ends] records in
            for end in ends { try records.endDoubt(about: end.id, releasing: end.releases, at: now) }
        }
        return doubted.count == Self.batch
    }

    private func readFirstBalances(of token: Address, in round: Round, _ memory: inout Memory) async throws -> Bool {
        let count = memory.walletCount
        guard let first = memory.position.tokens[token.bytes]?.readCount, first < count else { return false }
        let end = min(first + Self.batch, count)
        try await compare((first..<end).map(Int64.init), of: token, depth: .quick, in: round)
        memory.position.tokens[token.bytes]?.readCount = end

        let isLineDue = lastProgressLine.map { end == count || $0 + Self.timeBetweenProgressLines <= clock.instant }
        if isLineDue ?? (end < count) {
            lastProgressLine = end < count ? clock.instant : nil
            let facts: Logger.Metadata = [
                "chain": "\(round.rules.chain.word)",
                "token": "\(round.rules.token(at: token.bytes)?.asset.symbol ?? "")",
                "read": "\(end)", "addresses": "\(count)",
            ]
            monitor.logger.info("first scan of deposit addresses", metadata: facts)
        }
        return end < count
    }

    /// A holding that fails is left to the next rounds. If a whole batch does, it throws, and is repeated.
    private func compare(
        _ positions: [Int64], of token: Address, depth: Explanation.Depth = .usual, in round: Round
    ) async throws {
        guard !positions.isEmpty else { return }
        let name = round.rules.chain
        let holdings = try await journal.read { try $0.wallets(on: name.network, atPositions: positions) }.map {
            TokenHolding(chain: name, address: name.address($0.address), token: token)
        }
        let failures = try await checks.compare(holdings, depth: depth, in: round)
        note(failures)
        if let first = failures.first, failures.count == Self.batch { throw first.error }
        try await checks.makeDue(Dictionary(failures.map { ($0.holding, []) }) { first, _ in first }, in: round)
    }

    private func note(_ failures: [HoldingChecks.Failure]) { failure = failure ?? failures.first?.sentence }
}
