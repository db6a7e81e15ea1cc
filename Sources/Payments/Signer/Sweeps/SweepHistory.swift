// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import SignerAPI

/// What the IDs in the journal say about the sweeps of one asset from one address. It has no I/O.
///
/// A client can give any ID to a payment, so the journal's order tells which step is the last, and no number does.
struct SweepHistory {
    let lastMove: SweepID?
    /// The last top-up, if it has come after the last move, and the journal has no move with its number.
    let topUpWithoutMove: SweepID?
    private let steps: [SweepID]
    private let others: [SweepID]

    /// - Parameters:
    ///   - steps: the moves and top-ups, in the journal's order.
    ///   - others: the IDs of moves that payments from other addresses have taken.
    init(steps: [SweepID], others: [SweepID]) {
        self.steps = steps
        self.others = others
        lastMove = steps.last { $0.topUp == 0 }
        let moves = Set((steps + others).filter { $0.topUp == 0 }.map(\.number))
        topUpWithoutMove = steps.last.flatMap { moves.contains($0.number) ? nil : $0 }
    }

    var isEmpty: Bool { steps.isEmpty }

    /// The top-up that a sweep must wait for. It can have another number, if another journal has requested it.
    ///
    /// - Parameter number: nil for a sweep that has none yet.
    func topUp(forSweep number: Int64?) -> SweepID? {
        steps.last { $0.topUp > 0 && $0.number == number } ?? topUpWithoutMove
    }

    /// A sweep is mined after the block at which it has read its deposit. So the next one, which reads what has arrived
    /// since, gets a higher number even in a journal that knows nothing of the first.
    func newNumber(atBlock block: Int64) -> Int64 {
        let taken = Set((steps + others).map(\.number))
        var number = max(block, 1)
        while taken.contains(number) { number += 1 }
        return number
    }

    /// This top-up, or the first later one of its sweep that the journal doesn't have.
    func unused(from first: SweepID) -> SweepID {
        var id = first
        while steps.contains(id) { id = SweepID(deposit: id.deposit, number: id.number, topUp: id.topUp + 1) }
        return id
    }
}
