// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol
import Synchronization

/// The last payments that this instance has signed without the inbox. A peer can have an entry for one of them that has
/// not come here yet, such as one made while this gateway was down.
struct RecentSignatures: Sendable {
    typealias Signature = (payment: Payment, time: Int64, transaction: String?)

    private static let capacity = 4096

    private var signatures: [Signature] = []
    private var oldest = 0

    mutating func add(_ signature: Signature) {
        guard signatures.count == Self.capacity else { return signatures.append(signature) }
        signatures[oldest] = signature
        oldest = (oldest + 1) % Self.capacity
    }

    /// An entry that is younger than a signature asks for a second one.
    func signature(of entry: InboxEntry) -> Signature? {
        let payment = entry.payment
        return signatures.first { $0.time > entry.askedAt && $0.payment == payment }
    }
}

extension SharedInbox {
    /// Records a signature in each entry of its payment, also in a rejected one. It was made with the approvals of one
    /// of them, with files, or under a budget that has enough again. Approvals that it has not used up become void, or
    /// they could pay a second time.
    ///
    /// - Parameter used: the entry whose approvals it had.
    /// - Returns: that entry, or else the newest, if this is its first signature.
    func noteSignature(_ answer: [UInt8], _ decision: Decision, used: [UInt8]?) -> InboxEntry? {
        let payment = Payment(
            caller: decision.caller, hash: decision.fixedHash ?? decision.operation, identifier: decision.flexibleID)
        func transaction() -> String? {
            try? JSONBody(answer: answer, WalletRequest.Call.sign.declaration)[WalletCalls.answer.transactionID]
        }
        if used == nil, canMissEntries {
            let signature = (payment, own.time, transaction())
            recent.withLock { $0.add(signature) }
        }
        let closed = own.entries { $0.identifier == used || $0.payment == payment && $0.signedAt == nil }
            .compactMap { close($0, at: own.time, transaction: transaction(), keepsApprovals: $0.identifier == used) }
        return closed.first { $0.identifier == used } ?? closed.last
    }

    /// Adds a peer's copy of an entry, and closes it if this instance has signed its payment meanwhile.
    ///
    /// - Returns: whether anything has changed.
    func merge(_ entry: InboxEntry) -> Bool {
        guard own.merge(entry) else { return false }
        if entry.signedAt == nil, let signature = recent.withLock({ $0.signature(of: entry) }),
            let closed = close(entry, at: signature.time, transaction: signature.transaction, keepsApprovals: false)
        {
            webhook?.send(.signed(closed))
        }
        return true
    }

    /// - Returns: the entry, if this has changed it.
    private func close(_ entry: InboxEntry, at time: Int64, transaction: String?, keepsApprovals: Bool) -> InboxEntry? {
        let changed = own.change(entry.identifier) { entry in
            entry.noteSignature(at: time, transaction: transaction)
            if !keepsApprovals { entry.voidApprovals() }
        }
        guard let changed, changed.before != changed.after else { return nil }
        publishLater(changed.after)
        return changed.after
    }
}
