// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import PaymentEngine
import PaymentJournal
import SignerAPI
import TextFormats

extension KnownPayments {
    init(of extract: LogExtract, in records: Records) throws {
        try self.init(
            ids: extract.signatures.compactMap(\.id) + extract.requests.map(\.id),
            transactions: extract.signatures.filter { $0.id == nil }.compactMap {
                ChainName.transactionID(in: $0.transaction)
            }, in: records)
    }

    /// The signatures and waits that a recovery would have to import.
    func unmatched(in extract: LogExtract, caller: String, at now: Moment) -> LogExtract {
        let signatures = extract.signatures.filter { each in
            guard let transaction = ChainName.transactionID(in: each.transaction) else { return true }
            return !matches(transaction, for: each.id, nonce: each.slot)
        }
        let waits = extract.waits(at: now).filter { each in
            each.caller ?? caller == caller && !wasInInbox(each.id) && !isPaid(each.id)
        }
        return LogExtract(signatures: signatures, requests: waits)
    }

    /// The signed IDs for which the journal has no attempt at all.
    func unknownIDs(in extract: LogExtract) -> [String] {
        extract.signatures.compactMap(\.id).filter { !hasAttempt(for: $0) }
    }
}
