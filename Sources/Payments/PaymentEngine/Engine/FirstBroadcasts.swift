// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import SignerAPI

/// The first broadcasts that continue beside later jobs, and the replies that wait for them.
///
/// Only a payment with an ID leaves one, because no reply of a node withdraws its transaction. So later nonces can be
/// signed before that reply arrives. They overlap more as the node keeps accepting them, and not at all once it fails.
struct FirstBroadcasts: Sendable {
    /// One that is under way.
    struct Item: Sendable {
        fileprivate let number: Int
        fileprivate let id: TransactionID
        let slot: Slot
        /// Whether it can reach the node before a lower nonce does.
        fileprivate let mayOvertake: Bool
    }

    /// A reply that leaves once all broadcasts up to a number have ended.
    struct HeldReply: Sendable {
        let call: CallID
        let result: Result<Reply, SignerError>
        fileprivate let lastNumber: Int
    }

    /// After so many are accepted, one more may be under way.
    private static let acceptancesPerStep = 4
    /// So many go one at a time after the node has refused a nonce that may have come too early.
    private static let countInOrder = 200

    private var underWay: [Item] = []
    private var heldReplies: [HeldReply] = []
    private var lastNumber = 0
    /// Since the last failure. It's negative while the node gets them in order.
    private var acceptedCount = 0
    /// Those that the node has refused, perhaps only because of their order.
    private var overtakers: [Slot] = []
    /// Whether the ``Broadcaster`` is sending those again. A new one would overtake them in turn.
    var isResending = false

    var count: Int { underWay.count }

    var isIdle: Bool { underWay.isEmpty && !isResending }

    /// Whether another may begin.
    var hasRoom: Bool {
        let width = min(1 + max(acceptedCount, 0) / Self.acceptancesPerStep, EngineSettings.mostOverlapping)
        return underWay.count < width && overtakers.isEmpty && !isResending
    }

    /// - Parameter isOrdered: whether a node may need the lower slots first.
    mutating func begin(_ id: TransactionID, in slot: Slot, isOrdered: Bool) {
        lastNumber += 1
        let mayOvertake = isOrdered && underWay.contains { $0.slot < slot }
        underWay.append(Item(number: lastNumber, id: id, slot: slot, mayOvertake: mayOvertake))
    }

    /// Keeps a reply until those that are now under way have ended.
    mutating func hold(_ result: Result<Reply, SignerError>, for call: CallID) {
        heldReplies.append(HeldReply(call: call, result: result, lastNumber: lastNumber))
    }

    /// nil if a job waits for this broadcast itself.
    mutating func remove(_ id: TransactionID) -> Item? {
        guard let place = underWay.firstIndex(where: { $0.id == id }) else { return nil }
        return underWay.remove(at: place)
    }

    mutating func record(_ delivery: Delivery, of item: Item) {
        let mayBeTooEarly: Bool
        switch delivery {
        case .accepted, .alreadyKnown:
            acceptedCount += 1
            return
        case .poolFull: mayBeTooEarly = item.mayOvertake
        // Not every node's words for a gap are known.
        case .unclear(let error): mayBeTooEarly = item.mayOvertake && error.isOfNode
        case .slotUsed, .refused: mayBeTooEarly = false
        }
        acceptedCount = min(acceptedCount, mayBeTooEarly ? -Self.countInOrder : 0)
        if mayBeTooEarly { overtakers.append(item.slot) }
    }

    /// The slots to send again, the lowest first. There are none until all lower ones have had their reply.
    mutating func takeOvertakers() -> [Slot] {
        guard underWay.isEmpty, !overtakers.isEmpty else { return [] }
        isResending = true
        return exchange(&overtakers, with: []).sorted()
    }

    mutating func takeDueReplies() -> [HeldReply] {
        let oldest = underWay.first?.number ?? .max
        let due = Array(heldReplies.prefix { $0.lastNumber < oldest })
        heldReplies.removeFirst(due.count)
        return due
    }
}
