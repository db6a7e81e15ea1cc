// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TextFormats

/// What the journal has about some entries of the audit log. It takes one statement for each hundred of them.
struct KnownPayments: Sendable {
    private struct Entry: Sendable {
        let state: StateName
        let isOpen: Bool
        let wasInInbox: Bool
        var attempts: [(slot: Slot, transaction: TransactionID?)] = []
    }

    private static let pageSize = 100

    private var payments: [String: Entry] = [:]
    /// Of the signatures without an ID.
    private var transactions: Set<TransactionID> = []

    init(ids: [String], transactions wanted: [TransactionID], in records: Records) throws {
        let sql = """
            SELECT id, state, is_open, review, slot, hash FROM payments LEFT JOIN attempts ON payment = number WHERE id
            """
        for row in try Self.rows(sql, among: Array(Set(ids)), in: records) {
            let (id, review, slot): (String, Review?, Slot?) = try (row["id"], row["review"], row["slot"])
            var entry =
                try payments[id]
                ?? Entry(
                    state: row["state"], isOpen: row["is_open"], wasInInbox: review?.exposure ?? .unseen != .unseen)
            if let slot { entry.attempts.append((slot, try row["hash"])) }
            payments[id] = entry
        }
        let hashes = "SELECT hash FROM attempts INDEXED BY attempts_by_hash WHERE hash IS NOT NULL AND hash"
        for row in try Self.rows(hashes, among: wanted, in: records) { transactions.insert(try row["hash"]) }
    }

    init(of extract: LogExtract, in records: Records) throws {
        try self.init(
            ids: (extract.signatures + extract.requests).compactMap { $0.text("id") },
            transactions: extract.signatures.filter { $0.text("id") == nil }.compactMap(\.transaction), in: records)
    }

    /// A short page repeats its last value, so that one prepared statement serves all.
    private static func rows(_ sql: String, among values: [some ColumnValue], in records: Records) throws -> [Row] {
        let marks = Array(repeating: "?", count: pageSize).joined(separator: ", ")
        return try values.pages(of: pageSize).flatMap { page in
            try records.database.run("\(sql) IN (\(marks))", (0..<pageSize).map { page[min($0, page.count - 1)] })
        }
    }

    func has(_ transaction: TransactionID, for id: String?) -> Bool {
        guard let id else { return transactions.contains(transaction) }
        return payments[id]?.attempts.contains { $0.transaction == transaction } == true
    }

    func isPaid(_ id: String) -> Bool { payments[id].map { $0.state == .mined && !$0.isOpen } ?? false }

    /// Whether no recovery will need this signature.
    func matches(_ transaction: TransactionID, for id: String?, nonce: Slot?) -> Bool {
        if has(transaction, for: id) { return true }
        // Its response was lost, and another attempt has paid the ID for good.
        guard let id, isPaid(id), let attempts = payments[id]?.attempts else { return false }
        return attempts.contains { nonce == nil ? $0.transaction == nil : $0.slot == nonce }
    }

    /// The signatures and waits that a recovery would have to import.
    func unmatched(in extract: LogExtract, caller: String, at now: Moment) -> LogExtract {
        let signatures = extract.signatures.filter { each in
            guard let transaction = each.transaction else { return true }
            return !matches(transaction, for: each.text("id"), nonce: each.text("nonce").flatMap { Slot($0) })
        }
        let waits = extract.waits(at: now).filter { each in
            guard let id = each.text("id"), each.text("caller") ?? caller == caller else { return false }
            return payments[id]?.wasInInbox != true && !isPaid(id)
        }
        return LogExtract(signatures: signatures, requests: waits)
    }

    /// The signed IDs for which the journal has no attempt at all.
    func unknownIDs(in extract: LogExtract) -> [String] {
        extract.signatures.compactMap { $0.text("id") }.filter { payments[$0]?.attempts.isEmpty ?? true }
    }
}

extension JSONValue {
    fileprivate var transaction: TransactionID? { text("transaction_id").flatMap { ChainName.transactionID(in: $0) } }
}
