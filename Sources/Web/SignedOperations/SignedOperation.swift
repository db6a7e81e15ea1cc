// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Networks

/// One signature: a `signature` entry, with the `approval` and `actions` entries of the same request before it.
///
/// A repeated request is another signature of the same transaction (``TransactionKey``).
package struct SignedOperation: Sendable {
    /// What a signature is for.
    package enum Purpose: Sendable {
        /// It moves something, or might. This includes what the enclave didn't decode.
        case payment
        /// It only uses up a nonce.
        case cancellation
        /// A message, or a transaction that only costs a fee.
        case other
    }

    /// The entries with the first actions of a long transaction.
    package let earlierEntries: [LoggedEntry]
    /// The `signature` entry.
    package let entry: LoggedEntry
    package let approvers: [String]
    /// The actions of all its entries, without the fee.
    package let actions: [Movement]

    fileprivate init(_ entry: LoggedEntry, after earlier: [LoggedEntry]) {
        self.entry = entry
        earlierEntries = earlier.filter { $0.part == .actions }
        // Not every signature has `approved_by`, but each approval has an entry.
        let listed = entry.approvedBy
        approvers = listed.isEmpty ? earlier.compactMap(\.approver) : listed
        actions = (earlierEntries.flatMap(\.movements) + entry.movements).filter { $0.action != .fee }
    }

    package var purpose: Purpose {
        // The earliest releases logged no intent, so any of their signatures might pay.
        guard entry.payer != nil else { return .payment }
        if entry.signingKind == .message || actions.allSatisfy(\.isIncidental) { return .other }
        return actions.count == 1 && actions[0].paysNothingToItself ? .cancellation : .payment
    }
}

/// Turns the entries of a log into signatures. It returns every signature, including repeats and replacements.
package struct SignatureReader: Sendable {
    private var pending: [LoggedEntry] = []

    package init() {}

    /// Takes the next entry, and returns the signature that it completes.
    package mutating func add(_ entry: LoggedEntry) -> SignedOperation? {
        // If a signature's line is lost, its approvers and actions must not pass to another request.
        if let last = pending.last, last.run != entry.run || last.operation != entry.operation { skip() }
        switch entry.part {
        case .signature: return SignedOperation(entry, after: exchange(&pending, with: []))
        case .approval, .actions: pending.append(entry)
        case nil: skip()
        }
        return nil
    }

    /// Takes a line that is damaged or not needed.
    package mutating func skip() { pending = [] }
}
