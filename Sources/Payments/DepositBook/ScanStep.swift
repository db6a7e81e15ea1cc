// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The last block whose events a chain's rounds have read.
package struct ScanMark: Equatable, Sendable {
    package let block: Int64
    package let hash: [UInt8]

    package init(block: Int64, hash: [UInt8]) {
        self.block = block
        self.hash = hash
    }
}

/// What a round does on a chain with events.
package enum ScanStep: Equatable, Sendable {
    /// What the node says about the last block that was read.
    package enum Lookup: Equatable, Sendable {
        case hash([UInt8])
        case pruned
    }

    /// Continue at the final block, and compare all balances with their books.
    case startOver
    case read(after: Int64, through: Int64)
    /// The node has no new final block.
    case wait
    /// A final block has changed, so the node or the journal is of another chain. Nothing is read or offered.
    case halt

    /// - Parameters:
    ///   - last: nil in a new journal.
    ///   - lastOnNode: nil if the node wasn't asked, or hasn't reached that block.
    package init(last: ScanMark?, lastOnNode: Lookup?, finalized: Int64) {
        guard let last else {
            self = .startOver
            return
        }
        switch lastOnNode {
        case _ where finalized < last.block: self = .wait
        case nil: self = .wait
        case .pruned: self = .startOver
        case .hash(let hash) where hash != last.hash: self = .halt
        case .hash: self = finalized > last.block ? .read(after: last.block, through: finalized) : .wait
        }
    }
}

/// Spreads the comparisons of all addresses with their balances evenly over a period. Times are in milliseconds.
package struct BalanceCycle: Equatable, Sendable {
    /// How often a recent address is read on Solana, which has no events.
    package static let minute: Int64 = 60_000
    /// How often any other address is read on Solana.
    package static let hour = 60 * minute
    /// How often an address is read on a chain with events.
    package static let day = 24 * hour

    package private(set) var startedAt: Int64
    /// The index of the next address, from 0.
    package private(set) var next: Int

    package init(startedAt: Int64, next: Int = 0) {
        self.startedAt = startedAt
        self.next = next
    }

    /// The indices of the addresses that are due. Keep the changed cycle only once they have been read.
    ///
    /// - Parameters:
    ///   - batch: how many addresses one call reads, so that no call is wasted.
    ///   - most: the limit for one round. A cycle that is behind catches up in the next ones.
    package mutating func take(of count: Int, period: Int64, batch: Int, most: Int, now: Int64) -> Range<Int> {
        if next >= count, now - startedAt >= period {
            startedAt = now - startedAt < 2 * period ? startedAt + period : now
            next = 0
        }
        // The clock has been set back.
        startedAt = min(startedAt, now)
        let share = Int((Int64(count) * min(now - startedAt, period) + period - 1) / period)
        let first = next
        next = max(first, min((share + batch - 1) / batch * batch, first + most, count))
        return first..<next
    }
}
