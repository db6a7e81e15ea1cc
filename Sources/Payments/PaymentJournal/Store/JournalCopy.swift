// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Copies all rows of a journal into an empty one, in either store, and compares the two.
struct JournalCopy {
    private struct Table {
        let name: String
        let keys: [String]
    }

    private static let tables = [
        Table(name: "accounts", keys: ["number"]), Table(name: "payments", keys: ["number"]),
        Table(name: "attempts", keys: ["payment", "position"]), Table(name: "events", keys: ["number"]),
        Table(name: "webhooks", keys: ["url"]), Table(name: "signed_ids", keys: ["id", "claim"]),
    ]
    /// A source before version 6 doesn't have it.
    private static let reviews = Table(name: "reviews", keys: ["id", "caller"])
    /// The same before version 8.
    private static let positions = Table(name: "log_positions", keys: ["number"])
    /// The same before version 10.
    private static let lists = Table(name: "lists", keys: ["caller", "name"])
    /// The same before version 13.
    private static let ofDeposits = [
        Table(name: "deposit_watch", keys: ["number"]), Table(name: "deposit_wallets", keys: ["number"]),
        Table(name: "deposit_scans", keys: ["chain_id"]),
        Table(name: "holdings", keys: ["chain_id", "address", "token"]), Table(name: "deposits", keys: ["id"]),
        Table(name: "logged_sweeps", keys: ["chain_id", "address", "hash", "id"]),
        Table(name: "ended_sweeps", keys: ["id"]),
    ]
    private static let pageSize = 500

    /// Both must be in a transaction.
    let source: Records
    let target: Records

    /// - Returns: how many payments the copy has.
    func run() throws -> Int64 {
        // A signer that has only started has left its webhook and its positions there.
        let leftOver = ["webhooks", Self.positions.name, Self.lists.name] + Self.ofDeposits.map(\.name)
        for name in leftOver { try target.database.run("DELETE FROM \(name)") }
        let hasReviews = try source.database.hasTable(Self.reviews.name)
        let added = [Self.reviews, Self.positions, Self.lists] + Self.ofDeposits
        let tables = try Self.tables + added.filter { try source.database.hasTable($0.name) }
        for table in tables { try copy(table) }
        for table in tables { try compare(table) }
        if !hasReviews { try target.recoverRejectionsFromEvents() }
        if try source.stopsNewAccounts() { try target.stopNewAccounts() }
        return try target.countOfPayments()
    }

    private func copy(_ table: Table) throws {
        var last: Row?
        while case let rows = try page(of: table, after: last, in: source), let first = rows.first {
            let names = first.places.sorted { $0.value < $1.value }.map(\.key)
            let marks = names.map { _ in "?" }.joined(separator: ", ")
            let sql = "INSERT INTO \(table.name) (\(names.joined(separator: ", "))) VALUES (\(marks))"
            for row in rows { try target.database.queue(sql, row.columns) }
            last = rows.last
        }
    }

    private func compare(_ table: Table) throws {
        var last: Row?
        repeat {
            let originals = try page(of: table, after: last, in: source)
            guard try page(of: table, after: last, in: target).map(Self.content) == originals.map(Self.content) else {
                throw JournalFault.damaged("the copy of table \(table.name) differs from the original")
            }
            last = originals.last
        } while last != nil
    }

    private func page(of table: Table, after last: Row?, in records: Records) throws -> [Row] {
        let (keys, marks) = (table.keys.joined(separator: ", "), table.keys.map { _ in "?" }.joined(separator: ", "))
        let condition = last == nil ? "" : "WHERE (\(keys)) > (\(marks))"
        return try records.database.run(
            "SELECT * FROM \(table.name) \(condition) ORDER BY \(keys) LIMIT \(Self.pageSize)",
            table.keys.compactMap { last?.column($0) })
    }

    private static func content(of row: Row) -> [String: Column] {
        // The source can be of an earlier version, without a column that is empty in the copy.
        row.places.mapValues { row.columns[$0].bytes.map(Column.blob) ?? row.columns[$0] }.filter { $1 != .null }
    }
}

extension Column: ColumnValue {
    package init(column: Column) { self = column }

    package var column: Column { self }
}

extension Records {
    func countOfPayments() throws -> Int64 {
        try database.run("SELECT count(*) AS count FROM payments").first?["count"] ?? 0
    }

    /// Whether no signer has recorded anything in it.
    func isEmpty() throws -> Bool {
        guard try watchedSeedType() == nil else { return false }
        return try ["accounts", "signed_ids"].allSatisfy { try database.run("SELECT 1 FROM \($0) LIMIT 1").isEmpty }
    }
}
