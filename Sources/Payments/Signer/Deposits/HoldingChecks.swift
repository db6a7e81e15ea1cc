// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import ChainTransfers
import DepositBook
import Intent
import NodeAccess
import PaymentJournal
import SignerAPI
import Synchronization
import TextFormats
import Timing

/// Compares one chain's holdings with their balances, and fetches what an ``Explanation`` asks for.
///
/// Each holding gets a few calls at a time, and a commit of its own, so none waits for another's history.
final class HoldingChecks: Sendable {
    typealias Round = DepositChain.Round

    /// A holding that couldn't be compared.
    struct Failure: Sendable {
        let holding: TokenHolding
        let error: SignerError

        var sentence: String { "The deposits of \(holding.address) can't be checked. \(error.sentence)" }
    }

    /// An explanation that isn't finished. The journal has its holding as due, so losing it only repeats its calls.
    private struct Walk: Sendable {
        var explanation: Explanation
        let term: Term
        /// Whether the book adds up without it. Any other explanation replaces it.
        let isOptional: Bool
        /// Which of the chain's nodes it reads.
        var node: Int
        /// What begins on each further node if it fails. Any other walk is repeated through the journal.
        var repeats: [Explanation]
        /// The rounds in a row in which no node has answered it.
        var failures = 0
        /// The earliest is continued next; nil until the next round, after a failure.
        var turn: Int?
    }

    private static let width = 4
    private static let stepsInTurn = 4
    private static let mostWalks = 1000
    private static let mostTimes = 50
    /// Then its history counts as pruned. Providers refuse old blocks in words of their own.
    private static let mostFailures = 5

    private let chain: DepositChain
    private let walks = Mutex<[TokenHolding: Walk]>([:])
    private let turns = Atomic(0)
    private let changedAddresses = Mutex<Set<[UInt8]>>([])

    init(of chain: DepositChain) { self.chain = chain }

    private var context: ChainContext { chain.paying.context }

    var hasWalks: Bool { walks.withLock { $0.values.contains { $0.turn != nil } } }

    func isWalking(_ holding: TokenHolding) -> Bool { walks.withLock { $0[holding]?.isOptional == false } }

    /// Those that may have got or lost their money since the last call.
    func takeChangedAddresses() -> Set<[UInt8]> { changedAddresses.withLock { exchange(&$0, with: []) } }

    /// Call it after the commit, even a failed one, so that a round which takes them reads its result.
    private func noteChange(of holdings: [TokenHolding]) {
        changedAddresses.withLock { $0.formUnion(holdings.map(\.address.bytes)) }
    }

    func begin(_ round: Round) {
        walks.withLock { walks in
            walks = walks.filter { $1.term == round.watch.term && round.rules.token(at: $0.token.bytes) != nil }
            for (holding, walk) in walks where walk.turn == nil { walks[holding]?.turn = 0 }
        }
    }

    /// Makes holdings due in the journal, so that nothing is lost if the signer ends before it has explained them.
    ///
    /// - Parameter events: what a round has seen of each, if anything.
    func makeDue(_ events: [TokenHolding: [HoldingTransfer]], in round: Round) async throws {
        let now = context.clock.now.milliseconds
        for page in Array(events).pages(of: 100) {
            defer { noteChange(of: page.map(\.key)) }
            try await context.journal.write(in: round.watch.term) { records in
                for (holding, transfers) in page {
                    try records.changeStatus(of: holding) { book in
                        if transfers.isEmpty { book.requestCheck(now: now) } else { book.notice(transfers, now: now) }
                    }
                }
            }
        }
    }

    // MARK: Comparing

    /// Reads the balances, and begins to explain those that differ from their books.
    ///
    /// - Parameter events: what rounds have seen of some of them.
    func compare(
        _ holdings: [TokenHolding], events: [TokenHolding: [HoldingTransfer]] = [:], depth: Explanation.Depth = .usual,
        in round: Round
    ) async throws -> [Failure] {
        let balances = await round.source.balances(of: holdings, at: round.final.number)
        // A holding that has money reports a failure, when it requires the reading.
        try? await context.sweepLog.read(after: round.began)
        let empty = depth == .full ? [] : try await emptyBooks(among: holdings, at: round.final.time)
        let open = zip(holdings, balances).filter { !empty.contains($0) || (try? $1.get())?.amount != .zero }
        let failures = await open.concurrentMap(width: Self.width) { [self] holding, balance -> Failure? in
            do {
                try await compare(holding, with: balance.required(), events[holding] ?? [], depth: depth, in: round)
                return nil
            } catch {
                return Failure(holding: holding, error: SignerError(error))
            }
        }
        return failures.compactMap(\.self)
    }

    /// Most holdings have no money, and cost no query of their own.
    private func emptyBooks(among holdings: [TokenHolding], at time: Int64) async throws -> Set<TokenHolding> {
        try await context.journal.read { records in
            var empty: Set<TokenHolding> = []
            for (token, own) in Dictionary(grouping: holdings, by: \.token) {
                let statuses = try records.statuses(of: own.map(\.address.bytes), token: token, on: own[0].chain)
                for holding in own {
                    let status = statuses[holding.address.bytes] ?? HoldingStatus()
                    if !status.holdsMoney, status.dueAt == nil { empty.insert(holding) }
                }
            }
            let due = try records.otherTransactions(of: holdings).filter { $0.isDue(at: time) }
            return empty.subtracting(due.map(\.holding))
        }
    }

    private func compare(
        _ holding: TokenHolding, with balance: BlockBalance, _ events: [HoldingTransfer], depth: Explanation.Depth,
        in round: Round
    ) async throws {
        guard !isWalking(holding), let terms = round.rules.token(at: holding.token.bytes)?.terms else { return }
        let (stored, owner) = try await context.journal.read {
            (try $0.book(of: holding), try $0.wallets(on: holding.chain.network, at: [holding.address.bytes]).first)
        }
        let wallet = round.watch.wallet(String(decoding: owner?.data ?? [], as: UTF8.self))
        let logged = try await chain.paying.sweeps(of: holding, wallet: wallet, readAfter: round.began)
        let others = try await otherTransactions(of: holding, evenIfNotDue: depth == .full, in: round)
        let outflows = others.compactMap(\.outflow).filter(terms.mayHideDeposit)
        var book = try await reopening(stored, for: outflows, in: round)
        let unbooked = outflows.filter(book.lacks(outflow:))
        let sweeps = logged + unbooked.map(LoggedSweep.init)
        let seen = events + unbooked.filter { outflow in !events.contains { $0.transaction == outflow.transaction } }
        func explain(_ book: HoldingBook, _ depth: Explanation.Depth) async throws -> HoldingBook {
            let explanation = Explanation(
                of: book, balance: balance, round: seen, sweeps: sweeps, terms: terms, depth: depth)
            // Each attempt asks the next node, but an operator has accepted the difference that the last one showed.
            let node = book.status.trouble.map { $0.isAccepted ? $0.failures - 1 : $0.failures } ?? 0
            let walk = Walk(
                explanation: explanation, term: round.watch.term, isOptional: depth == .full,
                node: node,
                repeats: Array(repeating: explanation, count: depth == .full ? context.nodes.all.count - 1 : 0))
            return try await advance(walk, of: holding, in: round)
        }
        if !unbooked.isEmpty || !book.agrees(with: balance, sweeps: sweeps, terms: terms) {
            book = try await explain(book, depth == .full ? .usual : depth)
        }
        let (term, time) = (round.watch.term, round.final.time)
        for (other, outflow) in others {
            // A book that has passed it meanwhile goes back at the next comparison.
            if let outflow, unbooked.contains(outflow), book.status.verified != balance { continue }
            switch other.finding(of: outflow, in: book, under: terms, by: time) {
            case .ended: try await context.journal.write(in: term) { try $0.noteEnd(of: other, by: balance.block) }
            case .missing: try await context.journal.write(in: term) { try $0.noteMissing(other, at: time) }
            case .pending: break
            }
        }
        guard depth == .full, book.status.holdsMoney, walks.withLock({ $0[holding] == nil }) else { return }
        _ = try await explain(book, .full)
    }

    /// A signature can be read after the book has passed its transaction, as in a gateway's outage.
    private func reopening(
        _ book: HoldingBook, for outflows: [HoldingTransfer], in round: Round
    ) async throws -> HoldingBook {
        let (passed, now) = (outflows.filter(book.hasPassed), context.clock.now)
        guard !passed.isEmpty else { return book }
        defer { noteChange(of: [book.holding]) }
        return try await context.journal.write(in: round.watch.term) {
            try $0.reopen(book.holding, for: passed, at: now)
        }
    }

    /// With what each has taken in a final block.
    private func otherTransactions(
        of holding: TokenHolding, evenIfNotDue asksForAll: Bool, in round: Round
    ) async throws -> [(other: OtherTransaction, outflow: HoldingTransfer?)] {
        var found: [(other: OtherTransaction, outflow: HoldingTransfer?)] = []
        let all = try await context.journal.read { try $0.otherTransactions(of: [holding]) }
        for other in all where asksForAll || other.isDue(at: round.final.time) {
            let reading = await round.source.transfers(of: holding, in: other.id, near: round.final.number)
            switch reading {
            // Its block isn't final yet.
            case .failure(.lagging): continue
            case .failure(.pruned): found.append((other, nil))
            case .failure(.failed), .success:
                found.append(
                    (other, try HoldingTransfer.netted(reading.required()).first { $0.direction == .outgoing }))
            }
        }
        return found
    }

    // MARK: Reading history

    /// Gives a turn to the walks that have waited longest, or only to this holding's.
    func continueWalks(of only: TokenHolding? = nil, in round: Round) async -> [Failure] {
        let ready = walks.withLock { $0.filter { $1.turn != nil && (only ?? $0) == $0 } }
        let next = ready.sorted { $0.value.turn ?? 0 < $1.value.turn ?? 0 }.prefix(Self.width)
        let failures = await next.concurrentMap { [self] holding, walk -> Failure? in
            do {
                _ = try await advance(walk, of: holding, in: round)
                return nil
            } catch {
                return Failure(holding: holding, error: SignerError(error))
            }
        }
        return failures.compactMap(\.self)
    }

    /// Takes a few steps, and stores the result, finished or not.
    private func advance(_ begun: Walk, of holding: TokenHolding, in round: Round) async throws -> HoldingBook {
        var walk = begun
        walk.turn = nil
        var failure: SignerError?
        do {
            for _ in 0..<Self.stepsInTurn {
                if walk.explanation.hasFailed, let again = walk.repeats.popLast() {
                    walk.explanation = again
                    walk.node += 1
                }
                try await step(&walk.explanation, of: holding, from: round.source.node(walk.node))
                walk.failures = 0
            }
        } catch {
            failure = error
            walk.node += 1
            walk.failures += 1
            if walk.failures >= max(Self.mostFailures, context.nodes.all.count) { walk.explanation.endHistory() }
        }
        let (explanation, now) = (walk.explanation, context.clock.now)
        defer {
            noteChange(of: [holding])
            walks.withLock { [walk] walks in
                let isOver = explanation.step == .finished && (!explanation.hasFailed || walk.repeats.isEmpty)
                let isKept = !isOver && (walks[holding] != nil || walks.count < Self.mostWalks)
                walks[holding] = isKept ? walk : nil
            }
        }
        let book = try await context.journal.write(in: walk.term) { try $0.apply(explanation, to: holding, at: now) }
        if let failure { throw failure }
        walk.turn = turns.add(1, ordering: .relaxed).newValue
        return book
    }

    private func step(
        _ explanation: inout Explanation, of holding: TokenHolding, from source: NodeSource
    ) async throws(SignerError) {
        switch explanation.step {
        case .finished: return
        case .history(let last, let first, let cursor):
            let reading = await source.history(of: holding, through: last, after: first, cursor: cursor)
            if case .failure(.pruned) = reading { return explanation.endHistory() }
            explanation.add(try reading.required())
        case .times(let blocks):
            let times = await source.times(of: Array(blocks.prefix(Self.mostTimes)))
            guard !times.isEmpty else {
                throw SignerError(.nodeUnavailable, "The node doesn't return the block of a deposit.")
            }
            explanation.add(times: times)
        }
    }
}
