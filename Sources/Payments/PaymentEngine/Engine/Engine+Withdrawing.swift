// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import NodeCache
import TextFormats

// A request that nobody should approve any more leaves the inbox. The journal remembers that until the gateway has
// responded. No promise rests on it, because the signer never uses such a request's approvals for an ended payment.

extension Engine {
    private static var mostWithdrawalsAtOnce: Int { 500 }

    mutating func withdrawRequests(of key: PaymentKey) { book.withdrawRequests(of: key, at: now) }

    mutating func withdrawIfDue() {
        guard !book.withdrawing.isEmpty, withdrawals.isDue(at: now) else { return }
        var ids: [String] = []
        for key in book.withdrawing.sorted() where ids.count < Self.mostWithdrawalsAtOnce {
            guard let payment = book[key], let id = payment.id, let since = payment.review.withdrawingSince else {
                continue
            }
            if now.hasReached(since.adding(Self.longestWait)) {
                book.update(key) { $0.review.withdrawingSince = nil }
            } else if payment.caller == nil || payment.caller == settings.caller {
                ids.append(id)
            }
        }
        withdrawals.begin()
        guard !ids.isEmpty else { return withdrawals.end(hasFailed: true, at: now) }
        perform(.withdraw(ids: ids))
    }

    /// - Parameter ids: nil if the gateway has not confirmed it.
    mutating func withdrawalEnded(of ids: [String]?) {
        withdrawals.end(hasFailed: ids == nil, at: now)
        for payment in (ids ?? []).compactMap(book.payment(withID:)) where payment.review.withdrawingSince != nil {
            book.update(payment.key) { $0.review.withdrawingSince = nil }
        }
    }
}

extension Book {
    /// Does nothing unless the inbox may have a request for the payment.
    mutating func withdrawRequests(of key: PaymentKey, at now: Moment) {
        guard let payment = self[key], payment.id != nil, payment.firstTransaction == nil,
            payment.refusal?.request != nil || payment.review.exposure != .unseen
        else { return }
        update(key) { payment in
            payment.review.withdrawingSince = now
            guard case .waiting(var refusal?, let continues) = payment.phase else { return }
            refusal.request = nil
            payment.phase = .waiting(refusal, continues: continues)
        }
    }
}

extension Payment {
    /// For an approved payment whose slot has been used, so that approvers aren't left with its higher price.
    mutating func withdrawRaise(at now: Moment) {
        guard id != nil, review.requiresApprovals, sending.replacement?.request != nil,
            attempts.last?.isCancellation == false
        else { return }
        review.withdrawingSince = now
    }
}
