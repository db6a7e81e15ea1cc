// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
import DepositBook
import Intent
import NodeCache
import QuotedText
import SignerAPI
import TextFormats

/// Why an automatic sweep waits.
struct SweepDelay: Equatable, Sendable {
    let reason: String
    let sentence: String
}

/// What the rules let the automatic sweeps of one token move now. It has no I/O.
struct SweepRoom {
    /// What becomes of one holding's credited deposits.
    enum Part: Equatable {
        case amount(Amount)
        case waitsForBudget
        /// No amount of waiting makes room for the next deposit.
        case aboveBudget
    }

    let threshold: Amount
    /// The most for one sweep, with full budgets; nil without a limit.
    var most: Amount?
    /// nil without a budget.
    var left: Amount?
    /// Smaller deposits must not use the budget that an older one is waiting for.
    private var isExhausted = false

    init(threshold: Amount, most: Amount? = nil, left: Amount? = nil) {
        self.threshold = threshold
        self.most = most
        self.left = left
    }

    /// Call it for the oldest holding first. No deposit is split, and no fee is spent on a part below the threshold,
    /// unless the limit permits no larger one.
    mutating func take(from deposits: [Amount]) -> Part {
        let (best, next) = Self.oldest(deposits, within: most)
        if let next, let most, next > most, best < threshold { return .aboveBudget }
        let part = Self.oldest(deposits, within: [most, left].compactMap(\.self).min()).sum
        isExhausted = isExhausted || part < min(threshold, best)
        guard !isExhausted else { return .waitsForBudget }
        left = left?.reduced(by: part)
        return .amount(part)
    }

    private static func oldest(_ deposits: [Amount], within limit: Amount?) -> (sum: Amount, next: Amount?) {
        var sum = Amount.zero
        for deposit in deposits {
            if let limit, sum + deposit > limit { return (sum, deposit) }
            sum = sum + deposit
        }
        return (sum, nil)
    }
}

/// The holdings of one token whose credited money has reached the threshold, and when each is tried. It has no I/O, and
/// is only a cache: the journal has every step.
struct DueSweeps {
    /// What a holding needs now.
    enum Turn: Equatable {
        case nothing
        /// A sweep's outcome is final, but not in the book.
        case check
        /// Its move doesn't continue by itself, may lack coins, or is only in the audit log.
        case resume
        /// With its credited deposits, the oldest first.
        case begin([Amount])
    }

    /// One holding.
    struct Entry {
        /// When its oldest unswept deposit was mined. If that changes, a sweep has succeeded.
        let oldest: Int64
        let since: Moment
        /// Its credited deposits that are too large for any sweep.
        var aboveBudgetCount = 0
        var delay: SweepDelay?
        fileprivate var notBefore: Moment?
        fileprivate var setbacks = 0
        fileprivate var topUp: String?
        fileprivate var topUpCount = 0
    }

    /// In rounds. A try that costs only calls is repeated sooner than one that costs a fee.
    private static let longestPause = 16
    private static let longestCostlyPause = 1440
    /// Fees can rise twice while a sweep waits for its gas. After that, the coins may be going elsewhere.
    private static let usualTopUps = 2
    /// Payments that never pause must not keep the hot wallet from being refilled.
    private static let longestYield = Duration.seconds(3600)

    let round: Duration
    private(set) var entries: [Address: Entry] = [:]
    /// The holdings that would be due but for a held deposit.
    private var blocked: [Address: (hold: DepositID, since: Moment)] = [:]

    init(round: Duration) { self.round = round }

    /// Adds or removes a holding.
    ///
    /// - Parameter most: see ``SweepRoom/most``.
    mutating func note(_ record: HoldingRecord, threshold: Amount, most: Amount?, at now: Moment) {
        let (address, credited) = (record.book.holding.address, record.credited)
        let earlier = blocked.removeValue(forKey: address)
        guard credited.reduce(.zero, +) >= threshold else {
            entries[address] = nil
            guard let hold = record.book.hold(blocking: threshold) else { return }
            return blocked[address] = (hold, earlier?.since ?? now)
        }
        let oldest = record.book.deposits.first?.time ?? 0
        if entries[address]?.oldest != oldest { entries[address] = Entry(oldest: oldest, since: now) }
        entries[address]?.aboveBudgetCount = most.map { most in credited.count { $0 > most } } ?? 0
    }

    /// Removes all other holdings.
    mutating func keep(_ addresses: Set<Address>) {
        entries = entries.filter { addresses.contains($0.key) }
        blocked = blocked.filter { addresses.contains($0.key) }
    }

    /// The holds that keep a sweep waiting on the journal's word alone. A journal can go back unnoticed, to a time
    /// before the backend credited them.
    ///
    /// - Parameter confirmed: those that the backend has asked for since the signer's start or takeover.
    func doubtfulHolds(besides confirmed: Set<DepositID>) -> [(hold: DepositID, since: Moment)] {
        blocked.values.filter { !confirmed.contains($0.hold) }.sorted { $0.hold.description < $1.hold.description }
    }

    /// Those with gas first, then the oldest.
    func ready(at now: Moment) -> [Address] {
        entries.filter { $0.value.notBefore.map(now.hasReached) ?? true }.sorted { one, other in
            (one.value.topUp == nil ? 1 : 0, one.value.oldest) < (other.value.topUp == nil ? 1 : 0, other.value.oldest)
        }.map(\.key)
    }

    /// - Parameter hasBacklog: whether customers' payments are waiting for their turn.
    mutating func turn(of record: HoldingRecord, hasBacklog: Bool, at now: Moment) -> Turn {
        let address = record.book.holding.address
        guard let entry = entries[address] else { return .nothing }
        guard record.unimported.isEmpty else { return .resume }
        if let move = record.unfinished {
            guard move.isUnderWay else { return .resume }
            postpone(address, because: nil, at: now)
            return .nothing
        }
        guard record.cap().amount > .zero else {
            postpone(address, because: nil, at: now)
            return .check
        }
        // The journal has these, so a restart doesn't shorten the pause.
        let failures = record.payments.reversed().prefix { $0.fate == .ended }
        if let last = failures.first {
            let end = last.since.adding(pause(after: failures.count + 2, atMost: Self.longestCostlyPause))
            if !now.hasReached(end) {
                let sentence = "A sweep has moved nothing, and is tried again later. \(last.explanation ?? "")"
                entries[address]?.notBefore = end
                entries[address]?.delay = SweepDelay(reason: "sweep_failed", sentence: sentence.trimmed)
                return .nothing
            }
        }
        if hasBacklog, entry.topUp == nil, !now.hasReached(entry.since.adding(Self.longestYield)) {
            let delay = SweepDelay(reason: "behind_payments", sentence: "Payments that are queued go first.")
            postpone(address, because: delay, at: now)
            return .nothing
        }
        return .begin(record.credited)
    }

    /// For one round.
    mutating func postpone(_ address: Address, because delay: SweepDelay?, at now: Moment) {
        entries[address]?.notBefore = now.adding(round)
        entries[address]?.delay = delay
    }

    /// For twice as long as the last time.
    mutating func backOff(_ address: Address, because delay: SweepDelay, at now: Moment) {
        guard var entry = entries[address] else { return }
        entry.setbacks += 1
        entry.notBefore = now.adding(pause(after: entry.setbacks, atMost: Self.longestPause))
        entry.delay = delay
        entries[address] = entry
    }

    /// Takes the result of one pass. A holding that only waits for its gas stays ready.
    mutating func record(_ result: SweepResult, of address: Address, at now: Moment) {
        if let id = result.topUp?.id, id != entries[address]?.topUp, var entry = entries[address] {
            entry.topUp = id
            entry.topUpCount += 1
            let surplus = entry.topUpCount - Self.usualTopUps
            if surplus > 0, result.move == nil {
                entry.notBefore = now.adding(pause(after: surplus + 2, atMost: Self.longestCostlyPause))
                entry.delay = SweepDelay(reason: "sweep_failed", sentence: "Several top-ups haven't covered a fee.")
                return entries[address] = entry
            }
            entries[address] = entry
        }
        let delay = SweepDelay(result)
        if result.state == .pending, result.move == nil, result.problem == nil {
            entries[address]?.delay = delay
        } else if let delay {
            backOff(address, because: delay, at: now)
        } else {
            postpone(address, because: nil, at: now)
        }
    }

    private func pause(after setbacks: Int, atMost rounds: Int) -> Duration {
        round * min(1 << min(setbacks - 1, 16), rounds)
    }
}

extension HoldingBook {
    /// The held deposit at which sweeps stop, if the address has at least this much credited money.
    fileprivate func hold(blocking threshold: Amount) -> DepositID? {
        let credited = deposits.filter { $0.state == .credited }.map(\.unswept).reduce(Amount.zero, +)
        let first = deposits.first { $0.state == .held || $0.state == .received }
        guard credited >= threshold, let first, first.state == .held else { return nil }
        return first.id
    }
}

extension SweepDelay {
    /// nil if the sweep is under way, or another one is.
    fileprivate init?(_ result: SweepResult) {
        guard result.state != .swept, result.state != .sweptBefore, result.cause != Reason.busy.rawValue else {
            return nil
        }
        let step = [result.move, result.topUp].compactMap(\.self).first { ![.sent, .mined].contains($0.state) }
        guard let sentence = result.problem ?? result.explanation ?? step?.explanation else { return nil }
        self.init(reason: result.reason ?? result.cause ?? step?.reason ?? "sweep_failed", sentence: sentence)
    }
}
