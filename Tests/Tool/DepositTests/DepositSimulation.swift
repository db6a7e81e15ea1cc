// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import DepositBook
import Intent
import VectorKit

/// One random history of an address. It stands in for the watcher's and the sweeper's I/O, and drives the real book.
struct DepositSimulation {
    private enum Action: CaseIterable {
        case pay, block, round, poll, sweep, mineSweep, learnOutcomes, checkBalance, fault
    }

    private enum Fault: CaseIterable {
        case restart, lose, backUp, restore, prune, changeNode, dropSweep, accept, lowerMinimum, decideHolds
    }

    /// Equal deposits, dust, several transfers in one transaction, and nothing.
    private static let payments = [[100], [100], [100], [50], [50, 50], [10], [6], [6], [3], [0], [6, 6]]
    private static let actions: [Action] = Action.allCases + [.block, .round, .round, .poll]

    /// The guarantees that this history has broken.
    private(set) var violations: [String] = []
    /// What has happened in it, to show that the histories reach each case.
    private(set) var reached: Set<String> = []

    private var random: SeededGenerator
    /// Whether the chain has events, unlike Solana.
    private let hasEvents: Bool
    /// Whether someone accepts remainders.
    private let hasOperator: Bool
    private var chain = HoldingChain()
    private var terms = BookTerms(minimum: Amount(10), since: 0)
    private var now: Int64 = 0

    private var journal = HoldingJournal()
    private var scanned: ScanMark?
    private var backup = (status: HoldingStatus().stored, rows: [DepositID: BookedDeposit](), scanned: ScanMark?.none)
    private var explanation: Explanation?
    private var wanted: Explanation.Depth?

    private var omittedPercent = 25
    private var pruned: Int64 = -1
    private var isHealthy = false

    /// The backend's table, which has a unique key on the ID.
    private var table: [DepositID: Amount] = [:]
    private var screened: Set<DepositID> = []
    /// The deposits that were at least the minimum when they arrived.
    private var due: [HoldingTransfer] = []
    private var mempool: [(transaction: [UInt8], amount: Int)] = []
    private var hasAccepted = false

    init(seed: UInt64) {
        random = SeededGenerator(seed: seed)
        hasEvents = seed % 3 != 0
        hasOperator = seed % 2 == 0
    }

    mutating func run(steps: Int) throws {
        for _ in 0..<steps {
            now += 20_000
            try perform(Self.actions.randomElement(using: &random) ?? .block)
        }
        (isHealthy, omittedPercent, pruned, screened) = (true, 0, -1, [])
        for _ in 0..<6 {
            now += BalanceCycle.day
            decideHolds()
            for action in [Action.mineSweep, .block, .learnOutcomes, .checkBalance, .round, .poll, .round, .sweep] {
                try perform(action)
            }
            if journal.status.remainder != .zero { wanted = .full }
            round()
        }
        checkEnd()
    }

    private mutating func chance(_ percent: Int) -> Bool { Int.random(in: 0..<100, using: &random) < percent }

    private mutating func perform(_ action: Action) throws {
        switch action {
        case .pay: pay()
        case .block: chain.head += 1
        case .round: round()
        case .poll: poll()
        case .sweep: sweep()
        case .mineSweep: mineSweep()
        case .learnOutcomes: chain.learnOutcomes()
        case .checkBalance: wanted = wanted ?? .usual
        case .fault: try inject(Fault.allCases.randomElement(using: &random) ?? .restart)
        }
    }

    private mutating func inject(_ fault: Fault) throws {
        switch fault {
        case .restart: explanation = nil
        case .lose: (journal, scanned, explanation, wanted) = (HoldingJournal(), nil, nil, nil)
        case .backUp: backup = (journal.status.stored, journal.rows, scanned)
        case .restore:
            journal = try HoldingJournal(status: HoldingStatus(stored: backup.status), rows: backup.rows)
            (scanned, explanation, wanted) = (backup.scanned, nil, nil)
        case .prune: pruned = chain.head - Int64.random(in: 1...4, using: &random)
        case .changeNode: (pruned, omittedPercent) = (-1, chance(50) ? 10 : 50)
        case .dropSweep:
            chain.sweeps.removeAll { sweep in
                mempool.contains { sweep.outcome == .open(transactions: [$0.transaction]) }
            }
            mempool = []
        case .accept:
            if hasOperator, journal.change({ [now] in $0.acceptRemainder(now: now) }) { hasAccepted = true }
        case .lowerMinimum:
            if chance(30) { (terms, explanation) = (BookTerms(minimum: Amount(5), since: 0), nil) }
        case .decideHolds: decideHolds()
        }
    }

    // MARK: The chain and its nodes

    private mutating func pay() {
        let added = chain.add(Self.payments.randomElement(using: &random) ?? [])
        guard let deposit = HoldingTransfer.netted(added).first, deposit.amount >= terms.minimum else { return }
        due.append(deposit)
        if chance(15) { screened.insert(deposit.id) }
    }

    private mutating func mineSweep() {
        guard let sweep = mempool.popLast() else { return }
        // An uncredited deposit holds the later money too, unless it is inside an accepted remainder.
        let known = due.filter { $0.block <= chain.head }
        let uncredited = known.filter { table[$0.id] == nil }
        let first = hasAccepted ? nil : uncredited.map(\.block).min()
        let held = known.filter { table[$0.id] == nil || $0.block > first ?? .max }.map(\.units).reduce(0, +)
        let leaving = chain.events.filter { $0.block > chain.head && $0.direction == .outgoing }.map(\.units)
        guard Int(chain.balance.amount.low) - leaving.reduce(sweep.amount, +) >= held else {
            violations.append("a sweep moved uncredited money")
            return
        }
        chain.add([-sweep.amount], as: sweep.transaction)
    }

    /// The events as one response has them.
    private mutating func served(_ events: [HoldingTransfer]) -> [HoldingTransfer] {
        events.flatMap { event in chance(omittedPercent) ? [] : chance(10) ? [event, event] : [event] }
    }

    // MARK: The watcher

    private mutating func round() {
        let final = isHealthy || chance(80) ? chain.head : max(0, chain.head - 2)
        let lookup = scanned.map { $0.block <= pruned ? ScanStep.Lookup.pruned : .hash([]) }
        var seen: [HoldingTransfer] = []
        switch ScanStep(last: scanned, lastOnNode: lookup, finalized: final) {
        case .startOver:
            (scanned, wanted) = (ScanMark(block: final, hash: []), .quick)
        case .read(let first, let last):
            let holdsMoney = journal.status.holdsMoney
            let events = chain.events.filter { $0.block > first && $0.block <= last }
            if hasEvents { seen = served(events.filter { holdsMoney || $0.direction == .incoming }) }
            scanned = ScanMark(block: last, hash: [])
        case .wait, .halt: break
        }
        if explanation == nil, isHealthy || chance(90) {
            start(at: chain.balance(at: final), seen: seen)
        } else {
            journal.change { [now] in $0.notice(seen, now: now) }
        }
        guard var running = explanation else { return }
        for _ in 0..<(isHealthy ? 1000 : Int.random(in: 0...5, using: &random)) where running.step != .finished {
            running.serve(
                from: served(chain.events), blocks: Int64.random(in: 1...8, using: &random), prunedThrough: pruned)
        }
        let changes = journal.apply(running, now: now)
        explanation = running.step == .finished ? nil : running
        record(changes)
    }

    private mutating func start(at balance: BlockBalance, seen: [HoldingTransfer]) {
        let book = journal.book
        let isDue = book.status.dueAt.map { $0 <= now } ?? false
        let differs = (wanted != nil || !hasEvents) && !book.agrees(with: balance, sweeps: chain.sweeps, terms: terms)
        let isNeeded = !seen.isEmpty || isDue || differs || book.lacks(chain.sweeps)
        let depth = !seen.isEmpty && wanted == .full ? .usual : wanted ?? .usual
        if depth == wanted { wanted = nil }
        guard isNeeded || depth == .full else { return }
        explanation = Explanation(
            of: book, balance: balance, round: seen, sweeps: chain.sweeps, terms: terms, depth: depth)
    }

    private mutating func record(_ changes: BookChanges) {
        if let trouble = journal.status.trouble { reached.insert(trouble.cause.rawValue) }
        if journal.status.remainder != .zero { reached.insert("remainder") }
        for change in changes.deposits { reached.insert(change.deposit.state.rawValue) }
        let book = journal.book
        let listed = book.deposits.reduce(book.status.remainder) { $0 + $1.unswept + $1.dustBefore }
        if listed > book.status.verified?.amount ?? .zero { violations.append("the book has more than its balance") }
    }

    // MARK: The backend and the sweeper

    private mutating func poll() {
        for deposit in journal.offered {
            let receipt = chain.events.filter { $0.transaction == deposit.transaction }.map(\.dated)
            guard deposit.isConfirmed(by: receipt, to: HoldingChain.holding) else {
                reached.insert("unconfirmed")
                wanted = .full
                continue
            }
            guard !screened.contains(deposit.id) else {
                journal.request(.hold, deposit.id)
                continue
            }
            if table.updateValue(deposit.amount, forKey: deposit.id) != nil { reached.insert("offered again") }
            // The backend crashes between booking and crediting.
            guard isHealthy || chance(80) else { return }
            journal.request(.credit, deposit.id)
        }
    }

    private mutating func decideHolds() {
        screened = []
        for deposit in journal.listed where deposit.state == .held {
            reached.insert("released")
            journal.request(.release, deposit.id)
        }
    }

    private mutating func sweep() {
        let book = journal.book
        guard case .amount(let all) = book.sweepable(sweeps: chain.sweeps, terms: terms) else { return }
        // A budget may allow only the first deposit.
        let amount = isHealthy || chance(80) ? all : book.sweepableParts[0]
        let transaction = chain.newTransaction()
        chain.sweeps.append(
            LoggedSweep(paymentID: "sweep", amount: amount, outcome: .open(transactions: [transaction])))
        mempool.append((transaction, Int(amount.low)))
    }

    private mutating func checkEnd() {
        let arrived = HoldingTransfer.netted(chain.events).filter { $0.direction == .incoming }
        if due.contains(where: { table[$0.id] != $0.amount }) { violations.append("a deposit was missed") }
        let amounts = Dictionary(uniqueKeysWithValues: arrived.map { ($0.id, $0.amount) })
        if table.contains(where: { amounts[$0.key] != $0.value }) { violations.append("a deposit was invented") }
        if chain.balance.amount != .zero { violations.append("money stayed on the address") }
        if journal.status.trouble != nil { violations.append("the address stayed unexplained") }
        if journal.rows.values.contains(where: { $0.state != .swept && $0.state != .tooSmall }) {
            violations.append("a deposit didn't end as swept")
        }
    }
}
