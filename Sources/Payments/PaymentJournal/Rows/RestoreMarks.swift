// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// A journal that may have gone back has two kinds of marks. Each account keeps `is_restored` until its engine resumes.
// The journal's own mark covers the accounts that it lacks, and lasts until clients have got their event.

extension Records {
    /// For a backup.
    func markAsRestored() throws {
        try database.run("UPDATE accounts SET is_restored = true")
        // A backup can be of an earlier version.
        if try database.hasTable("failovers") { try database.run("DELETE FROM failovers") }
        try stopNewAccounts()
    }

    /// For a journal that is in use. It also notes the last event before which no outcome was withheld.
    package func markAsGoneBack() throws {
        let wasRestored = try accounts().contains(where: \.isRestored)
        let event = try wasRestored ? lastEventBeforeMark() ?? 0 : lastEvent()
        try markAsRestored()
        try database.run("INSERT INTO failovers VALUES (?)", [event])
    }

    /// nil after a backup.
    func lastEventBeforeMark() throws -> Int64? {
        try database.run("SELECT number FROM failovers ORDER BY number LIMIT 1").first.map { try $0["number"] }
    }

    /// In PostgreSQL, a row is the mark, because logical replication doesn't carry a new table. In a file, and before
    /// version 8, an empty table is the mark.
    func stopNewAccounts() throws {
        if try database.hasTable("restorations") {
            try database.run("INSERT INTO restorations VALUES (1) ON CONFLICT DO NOTHING")
        } else {
            try database.execute(script: "CREATE TABLE IF NOT EXISTS is_backup (unused INTEGER PRIMARY KEY)")
        }
    }

    /// Whether the journal has its own mark.
    package func stopsNewAccounts() throws -> Bool {
        if try database.hasTable("is_backup") { return true }
        return try database.hasTable("restorations") && !database.run("SELECT 1 FROM restorations").isEmpty
    }

    /// Removes the journal's own mark.
    package func admitNewAccounts() throws {
        try database.execute(script: "DROP TABLE IF EXISTS is_backup")
        if try database.hasTable("restorations") { try database.run("DELETE FROM restorations") }
    }

    /// Whether the account has its mark.
    package func isRestored(_ address: [UInt8], on chainID: String) throws -> Bool {
        let sql = "SELECT 1 FROM accounts WHERE chain_id = ? AND address = ? AND is_restored"
        return try !database.run(sql, [chainID, address]).isEmpty
    }

    /// Whether the account has a payment. Sweeps don't count, because a deposit address reads no audit log.
    package func hasPayments(of account: AccountRow) throws -> Bool {
        let sql = "SELECT 1 FROM payments WHERE account = ? AND (id IS NULL OR substr(id, 1, 6) <> 'sweep:') LIMIT 1"
        return try !database.run(sql, [account.number]).isEmpty
    }
}
