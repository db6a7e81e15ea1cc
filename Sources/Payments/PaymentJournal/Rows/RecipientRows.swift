// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// Recipients count across all chains and paying addresses, because people copy an address from any of them. No index
// has them: a signer reads them once, and asks about single ones only if their ends match another address.

/// What the journal's payments say about one recipient. Those that have ended unpaid don't count.
package struct RecipientStanding: Equatable, Sendable {
    /// Whether a payment to it is signed.
    package var isPaid = false
    /// Whether one is mined, too.
    package var isMined = false
    /// The number of its oldest open payment.
    package var firstOpen: Int64?

    package init() {}
}

extension Records {
    /// The last recipients, each with the number of its newest payment, the newest first. It leaves out the quorum's
    /// own wallets, so that a large sweep displaces no one.
    package func recipients(after number: Int64, limit: Int) throws -> [(address: String, number: Int64)] {
        let sql = """
            SELECT recipient, max(number) AS newest FROM payments
            WHERE number > ? AND recipient IS NOT NULL AND amount IS NOT NULL AND to_wallet IS NULL
            GROUP BY recipient ORDER BY newest DESC LIMIT ?
            """
        return try database.run(sql, [number, Int64(limit)]).map { try ($0["recipient"], $0["newest"]) }
    }

    /// Reads all payments once for each hundred addresses.
    package func standings(ofRecipients addresses: [String]) throws -> [String: RecipientStanding] {
        let sql = """
            SELECT DISTINCT recipient, state = 'mined' AS is_mined, CASE WHEN is_open THEN number END AS open_number,
                EXISTS (SELECT 1 FROM attempts WHERE payment = number AND hash IS NOT NULL AND NOT is_cancellation)
                AS is_signed
            FROM payments WHERE state IN ('waiting', 'sent', 'stuck', 'mined', 'outcome_unknown')
                AND phase <> 'cancelled' AND amount IS NOT NULL AND recipient
            """
        var standings: [String: RecipientStanding] = [:]
        for row in try rows(sql, among: addresses) {
            let (address, number): (String, Int64?) = try (row["recipient"], row["open_number"])
            let (isMined, isSigned): (Bool, Bool) = try (row["is_mined"], row["is_signed"])
            var standing = standings[address] ?? RecipientStanding()
            if isMined { standing.isMined = true }
            if isMined || isSigned { standing.isPaid = true }
            if let number { standing.firstOpen = min(number, standing.firstOpen ?? .max) }
            standings[address] = standing
        }
        return standings
    }
}
