// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import Protocol
import Synchronization

/// The last payments that this instance has signed without the inbox. The caller can ask for one of them again, and a
/// peer can have an entry for one that has not come here yet, such as one made while this gateway was down.
struct RecentSignatures: Sendable {
    typealias Signature = (payment: Payment, time: Int64, transaction: String?)

    private struct Ring: Sendable {
        private static let capacity = 4096

        private(set) var signatures: [Signature] = []
        private var oldest = 0

        mutating func add(_ signature: Signature) {
            guard signatures.count == Self.capacity else { return signatures.append(signature) }
            signatures[oldest] = signature
            oldest = (oldest + 1) % Self.capacity
        }
    }

    /// Only these can pay twice, so the others must not push them out.
    private var flexible = Ring()
    private var exact = Ring()

    mutating func add(_ signature: Signature) {
        if signature.payment.isFlexible { flexible.add(signature) } else { exact.add(signature) }
    }

    func signature(of payment: Payment, after time: Int64 = .min) -> Signature? {
        (payment.isFlexible ? flexible : exact).signatures.first { $0.time > time && $0.payment == payment }
    }
}

extension SharedInbox {
    /// Records a signature in each entry of its payment. It was made with the approvals of one
    /// of them, with files, or under a budget that has enough again. Approvals that it has not used up become void, or
    /// they could pay a second time.
    ///
    /// - Parameter used: the entry whose approvals it had.
    /// - Returns: that entry, or else the newest, if this is its first signature.
    func noteSignature(_ result: WalletResult, _ decision: Decision, used: [UInt8]?) -> InboxEntry? {
        let payment = Payment(decision)
        func transaction() -> String? {
            try? JSONBody(answer: result.answer, WalletRequest.Call.sign.declaration)[WalletCalls.answer.transactionID]
        }
        if used == nil, payment.isFlexible || canMissEntries {
            // Reading the response costs time, and only a warning needs the id.
            let signature = (payment, own.time, payment.isFlexible ? transaction() : nil)
            recent.withLock { $0.add(signature) }
        }
        func isClosed(_ entry: InboxEntry) -> Bool {
            // If people approved a new request, the one that they rejected stays rejected.
            let isOpen = used == nil ? entry.signedAt == nil : entry.isUndecided
            return entry.identifier == used || isOpen
        }
        var related = own.entries(with: .payment(payment))
        if let entry = used.flatMap(own.entry), entry.payment != payment { related.append(entry) }
        let closed = related.filter(isClosed)
            .compactMap { close($0, at: own.time, transaction: transaction(), keepsApprovals: $0.identifier == used) }
        if let callersPayment = result.callersPayment {
            for entry in own.entries(of: callersPayment) { warnOfSignature(in: entry) }
        }
        return closed.first { $0.identifier == used } ?? closed.last
    }

    /// Tells the approvers of a payment's other requests, such as one with an older nonce, that they are too late.
    private func warnOfSignature(in entry: InboxEntry) {
        let changed = own.change(entry.identifier) { entry in
            if entry.isUndecided, entry.warning == nil { entry.warning = PaymentWarning.signedWithSameID }
        }
        if let changed, changed.before != changed.after { publishLater(changed.after) }
    }

    /// The entry with a warning, if this instance has signed its payment without the inbox before it was made.
    func warningOfRecentSignature(_ entry: InboxEntry) -> InboxEntry {
        guard entry.isUndecided, entry.payment.isFlexible, entry.warning == nil,
            let signature = recent.withLock({ $0.signature(of: entry.payment) }), signature.time <= entry.askedAt
        else { return entry }
        var entry = entry
        entry.warning = PaymentWarning.signed(as: signature.transaction)
        return entry
    }

    /// Adds a peer's copy of an entry, and closes it if this instance has signed its payment meanwhile.
    ///
    /// - Returns: whether anything has changed.
    func merge(_ entry: InboxEntry) -> Bool {
        guard own.merge(entry) else { return false }
        own.merge(warningOfRecentSignature(entry))
        // An entry that is younger than a signature asks for a second one.
        if entry.signedAt == nil,
            let signature = recent.withLock({ $0.signature(of: entry.payment, after: entry.askedAt) }),
            let closed = close(entry, at: signature.time, transaction: signature.transaction, keepsApprovals: false)
        {
            notices?.announce(.signed, closed)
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
