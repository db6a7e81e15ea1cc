// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ChainNaming
import PaymentEngine
package import SignerAPI

extension Records {
    /// The payments with the IDs of a deposit's moves and top-ups, the oldest first, with the addresses that pay them.
    ///
    /// - Parameter deposit: see ``SweepID/deposit``.
    package func sweepIDs(of deposit: String) throws -> [(id: SweepID, sender: [UInt8])] {
        // Both stores order IDs by their bytes, and a semicolon follows the colon.
        let sql = """
            SELECT id, address FROM payments JOIN accounts ON accounts.number = payments.account
            WHERE id > ? AND id < ? ORDER BY payments.number
            """
        var found: [(id: SweepID, sender: [UInt8])] = []
        for row in try database.run(sql, ["\(deposit):", "\(deposit);"]) {
            let (text, sender): (String, [UInt8]) = try (row["id"], row["address"])
            if let id = SweepID(text), id.deposit == deposit { found.append((id, sender)) }
        }
        return found
    }

    /// Adds a deposit's wallet to its open moves of earlier releases, so that any signer can follow and cancel them.
    package func addWallet(_ wallet: OwnWallet, toSweepsOf account: AccountRow) throws {
        let open: [JournalEntry<UnreadChain>] = try entries(
            "INDEXED BY open_payments WHERE account = ? AND is_open AND to_wallet IS NOT NULL", account.number)
        for entry in open where entry.payment.id.flatMap({ SweepID($0) }) != nil {
            var summary = entry.payment.summary
            guard summary.fromWallet == nil else { continue }
            summary.fromWallet = wallet
            try database.run(
                "UPDATE payments SET to_wallet = ? WHERE number = ?", [PaymentWallets(summary), entry.number])
        }
    }

    /// The open payments of sweeps from deposit addresses, in the order of their accounts' numbers. Those that wait
    /// for another caller are left out, and so are imported ones unless the chain can still change them.
    package func openSweeps(
        on chain: ChainName, caller: String, afterAccount number: Int64, limit: Int
    ) throws -> [PaymentReport] {
        let found: [JournalEntry<UnreadChain>] = try entries(
            """
            INDEXED BY open_payments WHERE is_open AND account > ? AND to_wallet LIKE '%"from":%'
            AND CASE WHEN caller IS NOT NULL THEN caller = ? OR state <> 'waiting' ELSE EXISTS (
                SELECT 1 FROM attempts WHERE attempts.payment = payments.number AND status IN ('open', 'mined')) END
            AND (SELECT chain_id FROM accounts WHERE accounts.number = payments.account) = ? ORDER BY account LIMIT ?
            """, number, caller, chain.id, Int64(limit))
        return try found.map { try report(on: $0, caller: caller) }.sorted { $0.account.number < $1.account.number }
    }
}
