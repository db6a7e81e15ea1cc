// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import PaymentEngine
import PaymentJournal
import TextFormats

extension KnownPayments {
    init(of extract: LogExtract, in records: Records) throws {
        try self.init(
            ids: (extract.signatures + extract.requests).compactMap { $0.text("id") },
            transactions: extract.signatures.filter { $0.text("id") == nil }.compactMap(\.transaction), in: records)
    }

    /// The signatures and waits that a recovery would have to import.
    func unmatched(in extract: LogExtract, caller: String, at now: Moment) -> LogExtract {
        let signatures = extract.signatures.filter { each in
            guard let transaction = each.transaction else { return true }
            return !matches(transaction, for: each.text("id"), nonce: each.text("nonce").flatMap { Slot($0) })
        }
        let waits = extract.waits(at: now).filter { each in
            guard let id = each.text("id"), each.text("caller") ?? caller == caller else { return false }
            return !wasInInbox(id) && !isPaid(id)
        }
        return LogExtract(signatures: signatures, requests: waits)
    }

    /// The signed IDs for which the journal has no attempt at all.
    func unknownIDs(in extract: LogExtract) -> [String] {
        extract.signatures.compactMap { $0.text("id") }.filter { !hasAttempt(for: $0) }
    }
}

extension JSONValue {
    fileprivate var transaction: TransactionID? { text("transaction_id").flatMap { ChainName.transactionID(in: $0) } }
}
