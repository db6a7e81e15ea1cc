// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import SignerAPI
import Synchronization
package import TextFormats

/// What a chain's node has said lately, for all payments from all addresses. It does no I/O.
///
/// No proof rests on the age of an entry, because any node can lag. Each fallback node has its own view, so that one
/// survey never mixes two nodes.
package struct NodeView: Sendable {
    /// What an entry is about.
    package enum Fact: Hashable, Sendable {
        case head, finality, finalityLag
        /// The height from which reports count confirmations.
        case reportedHead
        /// The blocks that a new transaction refers to.
        case anchor
        case prices(of: [UInt8])
        /// Empty for the coin.
        case gasForNewAccount(ofToken: [UInt8])
        case account([UInt8])
        case existence([UInt8])
        case program(ofMint: [UInt8])
        /// A finalized block with its transactions, which never changes.
        case block(Int64)
        case blockTime(Int64)
        /// The height of a block that was made after this time, in milliseconds.
        case heightAfter(Int64)
        /// The newest Solana slot in which the node has shown one of the signer's transactions.
        case newestInclusion
        case hasHistory, accountsPerCall, slotPace
    }

    /// Work that can come in bursts.
    enum Series: Hashable, Sendable {
        case allQuotes, reports
        case quotes(of: [UInt8])
    }

    /// So many quotes must follow each other closely before they share what they read. A single payment reads afresh.
    private static let shortestBurst = 8
    private static let longestGapInBurst = Duration.seconds(3)
    /// One lifetime of a Solana transaction, whose blocks have thousands of signatures each.
    private static let mostBlocks = 160

    private var entries: [Fact: (value: any Sendable, time: Moment)] = [:]
    private var blocks: [Fact] = []
    private var bursts: [Series: (length: Int, last: Moment)] = [:]
    private var nextCleaning = Moment(milliseconds: 0)

    /// nil if it's missing or too old. An entry from the future is too, in case the clock was set back.
    func value<Value>(of fact: Fact, youngerThan age: Duration, at now: Moment) -> Value? {
        guard let entry = entries[fact], now.hasReached(entry.time), !now.hasReached(entry.time.adding(age)) else {
            return nil
        }
        return entry.value as? Value
    }

    mutating func record(_ value: some Sendable, as fact: Fact, at time: Moment) {
        if time.hasReached(nextCleaning) { forgetOldEntries(at: time) }
        guard entries.updateValue((value, time), forKey: fact) == nil, case .block = fact else { return }
        blocks.append(fact)
        if blocks.count > Self.mostBlocks { entries[blocks.removeFirst()] = nil }
    }

    private mutating func forgetOldEntries(at now: Moment) {
        nextCleaning = now.adding(.seconds(60))
        entries = entries.filter { !now.hasReached($0.value.time.adding(.settled)) }
        blocks.removeAll { entries[$0] == nil }
        bursts = bursts.filter { !now.hasReached($0.value.last.adding(.seconds(60))) }
    }

    /// Counts the start of a quote or a report.
    ///
    /// - Returns: whether it's part of a burst.
    mutating func begin(_ series: Series, at now: Moment) -> Bool {
        var length = 1
        if let burst = bursts[series], !now.hasReached(burst.last.adding(Self.longestGapInBurst)) {
            length += burst.length
        }
        bursts[series] = (length, now)
        return length > Self.shortestBurst
    }

    /// The time that a slow node takes is no gap.
    mutating func end(_ series: Series, at now: Moment) { bursts[series]?.last = now }

    mutating func endBurst(of series: Series) { bursts[series] = nil }
}

extension Duration {
    /// The age up to which a ``NodeView`` keeps what rarely or never changes.
    package static let settled = Duration.seconds(600)
    /// The age up to which the surveys of several addresses share a head. They begin with the same tick.
    package static let sameSurvey = Duration.milliseconds(200)
}

/// A ``NodeView`` with its clock and its lock.
package final class SharedView: Sendable {
    /// How old the entries that a quote uses may be.
    package struct Ages {
        package let chain: Duration
        package let account: Duration
    }

    /// No transaction that expires is built from an older anchor.
    package static let oldestAnchor = Duration.seconds(5)

    private let view = Mutex(NodeView())
    private let clock: @Sendable () -> Moment

    package init(clock: @escaping @Sendable () -> Moment) { self.clock = clock }

    package var now: Moment { clock() }

    /// nil if it's missing or too old.
    package func known<Value: Sendable>(_ fact: NodeView.Fact, youngerThan age: Duration) -> Value? {
        view.withLock { $0.value(of: fact, youngerThan: age, at: now) }
    }

    /// Remembers what the node has just said.
    package func record(_ value: some Sendable, as fact: NodeView.Fact) {
        view.withLock { $0.record(value, as: fact, at: now) }
    }

    /// Asks the node, unless the view has the fact.
    package func read<Value: Sendable>(
        _ fact: NodeView.Fact, youngerThan age: Duration, _ ask: () async throws(SignerError) -> Value
    ) async throws(SignerError) -> Value {
        if let value: Value = known(fact, youngerThan: age) { return value }
        let start = now
        let value = try await ask()
        view.withLock { $0.record(value, as: fact, at: start) }
        return value
    }

    /// The same for what never changes once the node has it.
    package func readOnce<Value: Sendable>(
        _ fact: NodeView.Fact, _ ask: () async throws(SignerError) -> Value?
    ) async throws(SignerError) -> Value? {
        if let value: Value = known(fact, youngerThan: .settled) { return value }
        guard let value = try await ask() else { return nil }
        record(value, as: fact)
        return value
    }

    /// Call ``endQuote(of:)`` afterwards.
    package func beginQuote(of payer: [UInt8]) -> Ages {
        view.withLock { view in
            Ages(
                chain: view.begin(.allQuotes, at: now) ? Self.oldestAnchor : .zero,
                account: view.begin(.quotes(of: payer), at: now) ? .seconds(10) : .zero)
        }
    }

    /// Ends what `beginQuote` has begun.
    package func endQuote(of payer: [UInt8]) {
        view.withLock { view in
            view.end(.allQuotes, at: now)
            view.end(.quotes(of: payer), at: now)
        }
    }

    /// The next quotes read afresh if the chain has outrun the shared anchor, as when a node catches up.
    package func checkAnchor<Anchor: Sendable>(isOutrun: (Anchor) -> Bool) {
        guard let anchor: Anchor = known(.anchor, youngerThan: Self.oldestAnchor), isOutrun(anchor) else { return }
        view.withLock { $0.endBurst(of: .allQuotes) }
    }

    /// A client that reads a thousand payments must not cost a thousand calls.
    package func headForReport(_ ask: () async throws(SignerError) -> Int64) async throws(SignerError) -> Int64 {
        let isInBurst = view.withLock { $0.begin(.reports, at: now) }
        return try await read(.reportedHead, youngerThan: isInBurst ? .seconds(1) : .zero, ask)
    }
}

/// A node whose responses go into a view.
package protocol ViewedNode {
    var shared: SharedView { get }
}
