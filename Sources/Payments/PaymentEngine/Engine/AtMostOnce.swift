// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// Why a payment with an id is mined at most once. `Models/payments.pml` is a model of this argument.
//
// 1. Every transaction that could pay it is one of its attempts. The engine adds the attempt with `addAttempt`, and
//    the shell commits that to the journal before it requests the signature.
// 2. The chain executes at most one transaction in each slot. On EVM chains, a slot is a nonce. On Solana and Tron, a
//    slot holds the bytes of one transaction, which the chain executes at most once.
// 3. `addAttempt` accepts an attempt only if every earlier one is in the same slot, or is dead.
// 4. An attempt is dead only if finalized blocks prove that it can never be mined. A refusal by the gateway, a timeout
//    and a node that doesn't know the transaction are no such proof. An attempt whose very bytes were signed for
//    another ID becomes that ID's (`EqualTransfers.swift`).
//
// So all attempts that are mined, or still can be, share one slot, and at most one of them is executed.
//
// The argument assumes that the journal has every attempt (`LogStanding.swift`), that no finalized block is undone,
// and that nodes don't lie about finalized blocks.
// A node that still serves an abandoned fork at a height that is final counts as lying. Each family
// decides in `ChainFamily.record(_:in:at:)` when a slot is final or has expired.

/// The slots in which a payment may make its next attempt.
enum PermittedSlots: Equatable {
    case any
    case only(Slot)
    case none
}

extension Payment {
    var permittedSlots: PermittedSlots {
        var permitted = PermittedSlots.any
        for attempt in attempts where !isDead(attempt) {
            guard attempt.status == .open else { return .none }
            guard permitted == .any || permitted == .only(attempt.slot) else { return .none }
            permitted = .only(attempt.slot)
        }
        return permitted
    }

    /// The only way to an attempt whose signature will be requested.
    ///
    /// - Returns: false if both this attempt and an earlier one could be mined. Then nothing has changed.
    mutating func addAttempt(_ new: Attempt<Chain>) -> Bool {
        let permitted = permittedSlots
        guard permitted == .any || permitted == .only(new.slot) else { return false }
        let isOtherTransaction = attempts.contains { $0.slot == new.slot && $0.transaction != new.transaction }
        guard !(new.expires && isOtherTransaction) else { return false }
        // Of an unsigned attempt only the slot matters, and the new attempt keeps that on record.
        attempts.removeAll { $0.signature == .requested && $0.slot == new.slot }
        attempts.append(new)
        return true
    }

    private func isDead(_ attempt: Attempt<Chain>) -> Bool {
        if attempt.expires { return attempt.status == .expired }
        return switch attempt.status {
        case .open, .unexplained, .unprovable, .abandoned, .unchecked:
            false
        case .mined(let receipt):
            // A payment without an id has no such promise, and its client can't wait for finality.
            id == nil && receipt.transaction != attempt.id
        case .final(let receipt):
            receipt.transaction != attempt.id
        case .expired:
            true
        }
    }
}
