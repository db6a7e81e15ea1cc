// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TextFormats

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
        case genesis
        /// The header of the newest block, while surveys show this head.
        case newestHeader(atHead: Int64?)
        case finalizedHeader(atHead: Int64)
        /// `isFinal` if it was requested after the node had shown that height as final.
        case header(Int64, isFinal: Bool)
        case prices(of: [UInt8])
        case rollupFee(forDataSize: Int)
        /// The estimate for a sender's transaction.
        case gas(of: [UInt8], effect: [UInt8])
        /// The token is empty for the coin.
        case balance(of: [UInt8], token: [UInt8])
        /// Those of the Solana transactions that many addresses are looking for.
        case statuses
        /// Those of the EVM transactions that many deposits are looking for.
        case receipts(inBlock: Int64)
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
    /// More addresses than this are a crowd, whose surveys share more than the chain's head.
    private static let mostSeparateSurveys = 8

    private var entries: [Fact: (value: any Sendable, time: Moment)] = [:]
    private var blocks: [Fact] = []
    private var bursts: [Series: (length: Int, last: Moment)] = [:]
    /// The last survey of each address, with the transactions that it has looked for.
    private var surveys: [[UInt8]: (ids: [[UInt8]], time: Moment)] = [:]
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
        surveys = surveys.filter { !now.hasReached($0.value.time.adding(.seconds(60))) }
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

    func isInBurst(_ series: Series, at now: Moment) -> Bool {
        guard let burst = bursts[series] else { return false }
        return burst.length > Self.shortestBurst && !now.hasReached(burst.last.adding(Self.longestGapInBurst))
    }

    /// - Returns: whether the address is one of a crowd.
    mutating func beginSurvey(of address: [UInt8], lookingFor ids: [[UInt8]], at now: Moment) -> Bool {
        if now.hasReached(nextCleaning) { forgetOldEntries(at: now) }
        surveys[address] = (ids, now)
        return surveys.count > Self.mostSeparateSurveys
    }

    /// The transactions that surveys have looked for since then.
    func soughtIDs(since start: Moment) -> [[UInt8]] {
        surveys.values.filter { $0.time.hasReached(start) }.flatMap { $0.ids }
    }
}

extension Duration {
    /// The age up to which a ``NodeView`` keeps what rarely or never changes.
    package static let settled = Duration.seconds(600)
    /// The age up to which the surveys of several addresses share a head. They begin with the same tick.
    package static let sameSurvey = Duration.milliseconds(200)
    /// The age up to which the quote of a sweep's step uses what the sweep has read to decide on that step.
    package static let sameStep = Duration.seconds(5)
}
