// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Intent

/// A balance as a Tron node has told it. Nodes keep no old balances, and don't say which block a balance is from.
///
/// So it is worked back from every block that it may be from, and no node has to answer within one block.
package struct TronReading: Sendable {
    /// What a transaction has done to a holding.
    package struct Move: Sendable {
        let block: Int64
        var incoming: Amount
        var outgoing: Amount

        package init(block: Int64, incoming: Amount = .zero, outgoing: Amount = .zero) {
            self.block = block
            self.incoming = incoming
            self.outgoing = outgoing
        }
    }

    /// How many blocks the nodes behind one URL may be apart. The signer allows Tron's nodes the same minute.
    package static let spread: Int64 = 20
    /// The newest blocks may not have reached every node behind the URL.
    private static let headMargin: Int64 = 5

    let amount: Amount
    /// The solid blocks that the node named before and after it.
    let blocks: ClosedRange<Int64>

    package init(amount: Amount, blocks: ClosedRange<Int64>) {
        self.amount = amount
        self.blocks = blocks
    }

    /// The last block to read the moves of, after readings at this solid block.
    package static func lastBlock(solid: Int64, head: Int64) -> Int64 { min(solid + spread, head - headMargin) }

    /// What the holding may have had after a block. Each comes with how far the node must have been off, in blocks.
    package func candidates(after end: Int64, _ moves: [Move]) -> [Amount: Int64] {
        var found: [Amount: Int64] = [:]
        let (earliest, latest) = (blocks.lowerBound - Self.spread, blocks.upperBound + Self.spread)
        let near = moves.filter { $0.block > min(end, earliest) }
        for block in earliest...latest {
            var (credit, debit) = (amount, Amount.zero)
            for move in near where move.block > end && move.block <= block {
                credit = credit + move.outgoing
                debit = debit + move.incoming
            }
            for move in near where move.block > block && move.block <= end {
                credit = credit + move.incoming
                debit = debit + move.outgoing
            }
            guard credit >= debit else { continue }
            let balance = credit.reduced(by: debit)
            let distance = max(0, blocks.lowerBound - block, block - blocks.upperBound)
            found[balance] = min(distance, found[balance] ?? distance)
        }
        return found
    }

    /// The one balance that each reading shows if the node was where it said, or else nil. It expects nothing.
    static func agreedBalance(among readings: [[Amount: Int64]]) -> Amount? {
        let agreed = (readings.first ?? [:]).keys.filter { amount in readings.allSatisfy { $0[amount] == 0 } }
        return agreed.count == 1 ? agreed.first : nil
    }

    /// Whether more readings couldn't change the balance.
    ///
    /// - Parameter allowsSurplus: true for TRX, whose deposits aren't all known.
    package static func isCertain(_ candidates: [Amount: Int64], expected: Amount?, allowsSurplus: Bool) -> Bool {
        if let expected, candidates[expected] != nil { return true }
        guard candidates.count == 1, let only = candidates.keys.first else { return false }
        guard let expected else { return true }
        return allowsSurplus && only > expected
    }

    /// The balance that the candidates of several readings show; nil if they have none.
    ///
    /// It shows a loss only if every reading does. Where readings disagree it takes the lowest, because too high a
    /// balance would be a loss in the next run.
    ///
    /// - Parameter expected: what the opening balance and the known transactions leave.
    package static func balance(among readings: [[Amount: Int64]], expected: Amount?) -> Amount? {
        let all = Set(readings.flatMap(\.keys))
        if let expected, all.contains(expected) { return expected }
        let withoutLoss = all.filter { $0 >= expected ?? .zero }
        let possible = (withoutLoss.isEmpty ? all : withoutLoss).sorted()
        let agreed = possible.filter { amount in readings.allSatisfy { $0[amount] != nil } }
        func distance(_ amount: Amount) -> Int64 { readings.compactMap { $0[amount] }.reduce(0, +) }
        return agreed.min { distance($0) < distance($1) } ?? possible.first
    }
}
