// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import PaymentEngine
import Synchronization

/// Writes the steps of one engine. It sends only what has changed, and seldom needs a result, so that a commit takes
/// one round trip.
package final class AccountWriter: Sendable {
    private let account: Int64
    /// Of the open payments that it has written.
    private let numbers = Mutex<[PaymentKey: Int64]>([:])

    package init(account: Int64) {
        self.account = account
    }

    /// nil unless it has written the payment, which is still open.
    package func number(of key: PaymentKey) -> Int64? { numbers.withLock { $0[key] } }

    /// Writes a step's changes, in the caller's transaction.
    ///
    /// - Returns: the number of each changed payment.
    /// - Throws: by the commit, ``IDTaken`` if another account or signer has just taken the ID of a new payment.
    @discardableResult
    package func write<Family: StoredChain>(_ step: Step<Family>, in records: Records) throws -> [Int64]
    where Family.Stored: ColumnValue {
        if let state = step.account {
            try records.database.queue(
                "UPDATE accounts SET head = ?, is_restored = ?, family = ? WHERE number = ?",
                [state.head, state.isRestored, state.family, account])
        }
        let unwritten = step.payments.filter { $0.before != nil }.map { $0.payment.key }.filter {
            number(of: $0) == nil
        }
        let found = try records.numbers(ofPayments: unwritten, of: account)
        let written = try step.payments.map { change in
            let number = try write(change, foundAs: found[change.payment.key], in: records)
            numbers.withLock { $0[change.payment.key] = change.payment.isOpen ? number : nil }
            return number
        }
        for list in step.rejectedLists { try records.add(list) }
        return written
    }

    private func write<Chain: StoredChain>(
        _ change: Book<Chain>.Change, foundAs found: Int64?, in records: Records
    ) throws -> Int64 {
        guard let before = change.before else {
            let number = try records.newPaymentNumber()
            try records.add(change.payment, number: number, account: account)
            return number
        }
        if let found {
            try records.rewrite(change.payment, number: found, account: account)
            return found
        }
        guard let number = number(of: before.key) else { throw JournalFault.missingPayment }
        try records.save(change.payment, over: before, number: number, account: account)
        return number
    }

    /// After a rollback, it must not rely on what it has written.
    package func forgetWrites() { numbers.withLock { $0 = [:] } }
}

extension JournalFault {
    static let missingPayment = JournalFault.damaged("the row of an open payment is missing")
}

extension Records {
    fileprivate func newPaymentNumber() throws -> Int64 {
        let sql = "SELECT coalesce(max(number), 0) AS last FROM payments"
        let number = try (database.lastPaymentNumber ?? database.run(sql).first?["last"] ?? 0) + 1
        database.lastPaymentNumber = number
        return number
    }

    fileprivate func numbers(ofPayments keys: [PaymentKey], of account: Int64) throws -> [PaymentKey: Int64] {
        var numbers: [PaymentKey: Int64] = [:]
        for row in try rows("SELECT key, number FROM payments WHERE account = ? AND key", [account], among: keys) {
            numbers[try row["key"]] = try row["number"] as Int64
        }
        return numbers
    }
}
