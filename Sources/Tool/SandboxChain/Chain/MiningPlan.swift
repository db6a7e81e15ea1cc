// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import TextFormats

// A test must see each outcome on a slow machine too. So each step waits for calls that show what the signer has seen,
// and the clock only ends the wait for a sender that makes no such calls.

private let longestWaitSeconds: Int64 = 30

/// What the chain will do with a pooled transaction.
enum MiningPlan: Equatable {
    case mine
    case revert
    case mineAndReorg
    /// Counts the sender's resends since this transaction became overdue.
    case hold(since: Moment, resends: Int)

    /// Between two resends, the signer reports every overdue payment as stuck. The third leaves time to cancel.
    static let resendsToRelease = 3

    init(for recipient: SandboxRecipient?, at now: Moment) {
        switch recipient {
        case .succeeds, .needsApproval, .northwind, nil: self = .mine
        case .fails: self = .revert
        case .stuck: self = .hold(since: now, resends: 0)
        case .reorg: self = .mineAndReorg
        }
    }

    mutating func recordResend(at now: Moment) {
        guard case .hold(let since, let resends) = self, now.seconds(since: since) >= SandboxNetwork.stuckAfterSeconds
        else { return }
        self = resends + 1 < Self.resendsToRelease ? .hold(since: since, resends: resends + 1) : .mine
    }

    /// - Returns: whether the transaction has just been released.
    mutating func releaseIfAbandoned(at now: Moment) -> Bool {
        guard case .hold(let since, _) = self, now.seconds(since: since) >= longestWaitSeconds else { return false }
        self = .mine
        return true
    }
}

/// A reorg that waits until the signer has reported its payments as mined, or its deposits as pending.
struct PendingReorg {
    /// The signer reads a new receipt's block for its time, and then again in each later survey.
    private static let blockReadsAsProof = 2
    /// Few backends ask what is pending, and no later block is final in the meantime.
    private static let longestWaitForDepositsSeconds: Int64 = 5

    let firstBlock: Int64
    private let since: Moment
    /// That of the last payment; nil if it has only deposits.
    private var lastBlock: Int64?
    private var unreadReceipts: Set<Int64> = []
    private var unreadBalances: Set<EthereumAddress> = []
    private var blockReads = 0
    /// False after the first read of a receipt, so that a stream of payments can't postpone the reorg.
    private(set) var acceptsMore = true

    init(block: Int64, at now: Moment) {
        firstBlock = block
        since = now
    }

    func isDue(at now: Moment) -> Bool {
        let age = now.seconds(since: since)
        guard lastBlock != nil else { return unreadBalances.isEmpty || age >= Self.longestWaitForDepositsSeconds }
        return blockReads >= Self.blockReadsAsProof || age >= longestWaitSeconds
    }

    mutating func add(depositTo holder: EthereumAddress) { unreadBalances.insert(holder) }

    mutating func recordRead(ofBalanceOf holder: EthereumAddress, at block: Int64) {
        if block >= firstBlock { unreadBalances.remove(holder) }
    }

    mutating func add(block: Int64) {
        lastBlock = block
        unreadReceipts.insert(block)
    }

    mutating func recordRead(ofReceiptIn block: Int64) {
        if unreadReceipts.remove(block) != nil { acceptsMore = false }
    }

    mutating func recordRead(ofBlock block: Int64) {
        if unreadReceipts.isEmpty, block == lastBlock { blockReads += 1 }
    }
}

extension Moment {
    /// Rounded down.
    func seconds(since earlier: Moment) -> Int64 { (milliseconds - earlier.milliseconds) / 1000 }
}
