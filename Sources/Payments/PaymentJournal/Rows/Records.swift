// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ChainNaming
package import Intent
package import PaymentEngine

/// The tables of the journal, within one of its transactions.
package struct Records {
    package let database: any Database
}

/// A family whose payments and accounts the journal can store.
package protocol StoredChain: ChainTypes where Transfer: ColumnValue, Transaction: ColumnValue {}

/// Leaves transfers and transactions as bytes, for readers that need only the state of a payment.
package enum UnreadChain: StoredChain {
    package typealias Transfer = [UInt8]
    package typealias Transaction = [UInt8]
}

/// One address on one chain.
package struct AccountRow: Sendable {
    package let number: Int64
    package let chain: ChainName
    package let sender: Address
    package var head: Int64
    package var isRestored: Bool
    private let family: Column

    fileprivate init(_ row: Row) throws { try self.init(row, number: row["number"]) }

    init(_ row: Row, number: Int64) throws {
        self.number = number
        guard let chain = ChainName(try row["chain_id"] as String) else {
            throw JournalFault.damaged("the column chain_id has an invalid value")
        }
        self.chain = chain
        sender = chain.address(try row["address"])
        head = try row["head"]
        isRestored = try row["is_restored"]
        family = row.column("family") ?? .null
    }

    /// What the account's engine continues from.
    package func state<Stored: ColumnValue>() throws(JournalFault) -> AccountState<Stored> {
        guard let stored = Stored(column: family) else { throw .damaged("the column family has an invalid value") }
        return AccountState(head: head, isRestored: isRestored, family: stored)
    }
}

extension Records {
    /// In the order in which they were first used.
    package func accounts() throws -> [AccountRow] {
        try database.run("SELECT * FROM accounts ORDER BY number").map(AccountRow.init)
    }

    /// The same for these addresses, on any chain. A journal can also have a row for each of a great many deposits.
    package func accounts(at addresses: [Address]) throws -> [AccountRow] {
        guard !addresses.isEmpty else { return [] }
        let marks = addresses.map { _ in "?" }.joined(separator: ", ")
        let values: [any ColumnValue] = addresses.map { $0.bytes }
        // The index begins with the chain, so the query steps from each chain to the next.
        let sql = """
            SELECT * FROM accounts WHERE address IN (\(marks)) AND chain_id IN (
                WITH RECURSIVE chains (id) AS (
                    SELECT min(chain_id) FROM accounts UNION ALL
                    SELECT (SELECT min(chain_id) FROM accounts WHERE chain_id > id) FROM chains WHERE id IS NOT NULL)
                SELECT id FROM chains)
            """
        return try database.run(sql, values).map(AccountRow.init).sorted { $0.number < $1.number }
    }

    /// Those that need an engine at startup.
    package func accountsWithOpenPayments() throws -> [AccountRow] {
        let open = "SELECT account FROM payments INDEXED BY open_payments WHERE is_open"
        return try database.run("SELECT * FROM accounts WHERE number IN (\(open)) ORDER BY number").map(AccountRow.init)
    }

    /// A missing row means that the journal is damaged.
    package func account(numbered number: Int64) throws -> AccountRow {
        guard let row = try database.run("SELECT * FROM accounts WHERE number = ?", [number]).first else {
            throw JournalFault.damaged("row \(number) of accounts is missing")
        }
        return try AccountRow(row)
    }

    /// Adds the row if the journal doesn't have it.
    package func account(
        _ address: [UInt8], on chainID: String, startingWith family: some ColumnValue
    ) throws -> AccountRow {
        let sql = "SELECT * FROM accounts WHERE chain_id = ? AND address = ?"
        if let row = try database.run(sql, [chainID, address]).first { return try AccountRow(row) }
        let added = try database.run(
            "INSERT INTO accounts (chain_id, address, head, is_restored, family) VALUES (?, ?, 0, ?, ?) RETURNING *",
            [chainID, address, stopsNewAccounts(), family])
        guard let row = added.first else { throw JournalFault.damaged("an account cannot be added") }
        return try AccountRow(row)
    }

    /// All that an engine needs to continue.
    package func book<Chain: StoredChain>(of account: Int64) throws -> Book<Chain> {
        let last: Int64? = try database.run("SELECT max(key) AS last FROM payments WHERE account = ?", [account])
            .first?["last"]
        return Book(try openPayments(of: account), nextKey: (last ?? 0) + 1)
    }

    /// Runs a query for many values, with one statement for each hundred. A short page repeats its last value, so that
    /// one prepared statement serves all.
    ///
    /// - Parameter sql: all before `IN`.
    func rows(
        _ sql: String, _ first: [any ColumnValue] = [], among values: [some ColumnValue], followedBy end: String = ""
    ) throws -> [Row] {
        let pageSize = 100
        return try values.pages(of: pageSize).flatMap { page in
            let marks = Array(repeating: "?", count: pageSize).joined(separator: ", ")
            return try database.run(
                "\(sql) IN (\(marks))\(end)", first + (0..<pageSize).map { page[min($0, page.count - 1)] })
        }
    }
}
