// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import PaymentEngine
import SignerAPI
import TextFormats

/// What the journal has about some entries of the audit log. It takes one statement for each hundred of them.
package struct KnownPayments: Sendable {
    private struct Entry: Sendable {
        let state: StateName
        let isOpen: Bool
        let review: Review
        var attempts: [(slot: Slot, transaction: TransactionID?)] = []
    }

    private var payments: [String: Entry] = [:]
    /// Of the signatures without an ID.
    private var transactions: Set<TransactionID> = []

    package init(ids: [String], transactions wanted: [TransactionID], in records: Records) throws {
        let sql = """
            SELECT id, state, is_open, review, slot, hash FROM payments LEFT JOIN attempts ON payment = number WHERE id
            """
        for row in try records.rows(sql, among: Array(Set(ids))) {
            let (id, review, slot): (String, Review?, Slot?) = try (row["id"], row["review"], row["slot"])
            var entry =
                try payments[id]
                ?? Entry(state: row["state"], isOpen: row["is_open"], review: review ?? Review())
            if let slot { entry.attempts.append((slot, try row["hash"])) }
            payments[id] = entry
        }
        let hashes = "SELECT hash FROM attempts INDEXED BY attempts_by_hash WHERE hash IS NOT NULL AND hash"
        for row in try records.rows(hashes, among: wanted) { transactions.insert(try row["hash"]) }
    }

    func has(_ transaction: TransactionID, for id: String?) -> Bool {
        guard let id else { return transactions.contains(transaction) }
        return payments[id]?.attempts.contains { $0.transaction == transaction } == true
    }

    /// Whether a payment has the ID.
    package func has(_ id: String) -> Bool { payments[id] != nil }

    /// Whether it is mined and final.
    package func isPaid(_ id: String) -> Bool { payments[id].map { $0.state == .mined && !$0.isOpen } ?? false }

    /// Whether people were ever asked to approve it.
    package func wasInInbox(_ id: String) -> Bool { payments[id].map { $0.review.exposure != .unseen } ?? false }

    /// Whether its payment has the stop.
    package func has(_ stop: StoredStop, for id: String) -> Bool { payments[id]?.review.has(stop) == true }

    /// Whether its payment has a rejection with this note.
    package func hasRejection(ofNote note: String?, for id: String) -> Bool {
        payments[id]?.review.rejections.contains { $0.note ?? "" == note ?? "" } == true
    }

    /// Whether its payment has a signed transaction.
    package func isSigned(_ id: String) -> Bool { payments[id]?.attempts.contains { $0.transaction != nil } == true }

    /// Whether a signature was ever requested for it.
    package func hasAttempt(for id: String) -> Bool { payments[id]?.attempts.isEmpty == false }

    /// Whether no recovery will need this signature.
    package func matches(_ transaction: TransactionID, for id: String?, nonce: Slot?) -> Bool {
        if has(transaction, for: id) { return true }
        // Its response was lost, and another attempt has paid the ID for good.
        guard let id, isPaid(id), let attempts = payments[id]?.attempts else { return false }
        return attempts.contains { nonce == nil ? $0.transaction == nil : $0.slot == nonce }
    }
}
