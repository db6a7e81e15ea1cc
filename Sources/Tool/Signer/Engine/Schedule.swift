// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TextFormats

/// Decides which job the engine starts next by itself.
struct Schedule: Sendable {
    private struct Retry {
        let due: Moment
        /// Whether it is about this payment alone. Such retries are spaced out, because each counts against the
        /// caller's rate, which other payments need too.
        let isPaced: Bool
    }

    private static let firstPause = Duration.milliseconds(500)
    private static let longestPause = Duration.seconds(5)
    /// For retries that cost calls to a node. It's reached after a quarter of an hour.
    private static let longestCostlyPause = Duration.seconds(120)
    /// During an outage, a payment that keeps failing pauses longer than this, so that the next one gets a try.
    private static let longestCommonPause = Duration.seconds(2)
    private static let scanInterval = Duration.milliseconds(250)

    /// The payments that only wait for their turn, the oldest first.
    private var backlog: [PaymentKey] = []
    private var retries: [PaymentKey: Retry] = [:]
    private var pauses: [PaymentKey: Duration] = [:]
    private var costlySince: [PaymentKey: Moment] = [:]
    private var bumps: [Slot] = []
    private var outageEnd = Moment(milliseconds: 0)
    private var nextPacedRetry = Moment(milliseconds: 0)
    private var nextScan = Moment(milliseconds: 0)
    private var nextExpiry = Moment(milliseconds: 0)

    var hasBacklog: Bool { !backlog.isEmpty }

    /// For a payment that has no retry, because the engine has just started or the chain has changed its state.
    mutating func resume(_ payment: Payment<some ChainTypes>, at now: Moment) {
        retries[payment.key] = Retry(due: now, isPaced: payment.refusal?.request != nil || payment.isBoundToSlot)
    }

    mutating func enqueue(_ key: PaymentKey) {
        retries[key] = nil
        let before = backlog.lastIndex { $0 <= key }
        if before.map({ backlog[$0] }) != key { backlog.insert(key, at: before.map { $0 + 1 } ?? 0) }
    }

    /// - Parameter isCostly: whether the try has asked a node.
    mutating func retry(
        _ payment: Payment<some ChainTypes>, after setback: Setback, isCostly: Bool = false, at now: Moment
    ) {
        let key = payment.key
        let pause = pauses[key].map { min($0 * 3 / 2, Self.longestPause) } ?? Self.firstPause
        pauses[key] = pause
        let since = isCostly ? costlySince[key] ?? now : now
        costlySince[key] = isCostly ? since : nil
        let backoff = min(.milliseconds((now.milliseconds - since.milliseconds) / 8), Self.longestCostlyPause)
        retries[key] = Retry(due: now.adding(max(pause, backoff)), isPaced: setback != .outage || payment.isBoundToSlot)
        if setback == .outage {
            outageEnd = now.adding(max(min(pause, Self.longestCommonPause), backoff / 4))
        } else {
            nextPacedRetry = now.adding(Self.firstPause)
        }
    }

    mutating func endBackoff(of key: PaymentKey, at now: Moment) {
        guard costlySince.removeValue(forKey: key) != nil, let retry = retries[key] else { return }
        retries[key] = Retry(due: now, isPaced: retry.isPaced)
    }

    /// For a payment that has stopped waiting.
    mutating func forget(_ key: PaymentKey) {
        retries[key] = nil
        costlySince[key] = nil
        // The next paced retry need not wait after a success.
        if pauses.removeValue(forKey: key) != nil { nextScan = Moment(milliseconds: 0) }
    }

    /// - Parameter hasRoom: whether another payment may be signed. Paced retries need no room.
    mutating func next(hasRoom: Bool, at now: Moment) -> PaymentKey? {
        guard now.hasReached(outageEnd) else { return nil }
        if !retries.isEmpty, now.hasReached(nextScan) {
            nextScan = now.adding(Self.scanInterval)
            let due = retries.filter { now.hasReached($0.value.due) }
            for key in due.filter({ !$0.value.isPaced }).keys.sorted() { enqueue(key) }
            let paced = due.filter(\.value.isPaced).min {
                ($0.value.due.milliseconds, $0.key) < ($1.value.due.milliseconds, $1.key)
            }
            if let paced, now.hasReached(nextPacedRetry) {
                retries[paced.key] = nil
                return paced.key
            }
        }
        return hasRoom && hasBacklog ? backlog.removeFirst() : nil
    }

    mutating func bump(_ slots: [Slot]) { bumps += slots.filter { !bumps.contains($0) } }

    mutating func nextBump() -> Slot? { bumps.isEmpty ? nil : bumps.removeFirst() }

    /// True once a minute.
    mutating func isTimeToExpire(at now: Moment) -> Bool {
        guard now.hasReached(nextExpiry) else { return false }
        nextExpiry = now.adding(.seconds(60))
        return true
    }
}

extension Payment {
    /// Such a payment must not wait for room, because the unmined ones can be waiting for its slot.
    fileprivate var isBoundToSlot: Bool { permittedSlots != .any }
}
