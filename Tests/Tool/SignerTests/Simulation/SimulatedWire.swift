// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

@testable import PaymentEngine
@testable import SignerAPI

/// The way of first broadcasts to a distant node. Each takes its own time, so a later one can arrive first.
struct SimulatedWire {
    static let timeout = BroadcastReply(error: SignerError(.nodeUnavailable, "The node didn't respond in time."))

    var isSlow = false
    /// The percentage of broadcasts that get lost, and of their replies.
    var losses = 0.0
    /// Those that haven't reached the node yet, the oldest first.
    var underWay: [TransactionID] = []
    private var dice: Dice

    init(dice: Dice) { self.dice = dice }

    /// In milliseconds, for one direction. A few outlast what the signer knows about a freeze.
    mutating func delay() -> Int64 {
        guard isSlow else { return 0 }
        return Int64(dice.chance(1.5) ? dice.number(1000...8000) : dice.number(20...400))
    }

    mutating func loses() -> Bool { dice.chance(losses) }

    /// - Returns: whether it has overtaken another.
    mutating func arrive(_ id: TransactionID) -> Bool {
        guard let place = underWay.firstIndex(of: id) else { return false }
        underWay.remove(at: place)
        return place > 0
    }
}
