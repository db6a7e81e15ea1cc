// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The tables of the journal, within one of its transactions. Each kind of row has its queries in its own file.
struct Records {
    let database: Database

    /// - Parameters:
    ///   - index: where SQLite would choose one with which the work grows with the journal.
    ///   - condition: all that follows `WHERE`.
    func all<Kind: Record>(by index: String? = nil, _ condition: String, _ values: any ColumnValue...) throws -> [Kind]
    {
        try select(by: index, condition, values)
    }

    func first<Kind: Record>(by index: String? = nil, _ condition: String, _ values: any ColumnValue...) throws -> Kind?
    {
        let found: [Kind] = try select(by: index, "\(condition) LIMIT 1", values)
        return found.first
    }

    private func select<Kind: Record>(
        by index: String?, _ condition: String, _ values: [any ColumnValue]
    ) throws -> [Kind] {
        let source = Kind.table + (index.map { " INDEXED BY \($0)" } ?? "")
        return try database.run("SELECT * FROM \(source) WHERE \(condition)", values).map(Kind.init)
    }

    /// A row that another one names.
    func numbered<Kind: NumberedRecord>(_ number: Int64) throws -> Kind {
        guard let found: Kind = try first("number = ?", number) else {
            throw JournalFault.damaged("row \(number) of \(Kind.table) is missing")
        }
        return found
    }

    /// For a new row of this kind.
    func nextNumber(of kind: (some NumberedRecord).Type) throws -> Int64 {
        let last: Int64? = try database.run("SELECT max(number) AS last FROM \(kind.table)").first?["last"]
        return (last ?? 0) + 1
    }

    /// Adds a row, or changes the one with its key. It never takes the place of another row.
    func save<Kind: Record>(_ record: Kind) throws {
        let names = record.columns.map(\.key)
        let sql = """
            INSERT INTO \(Kind.table) (\(names.joined(separator: ", ")))
            VALUES (\(names.map { _ in "?" }.joined(separator: ", ")))
            ON CONFLICT (\(Kind.key)) DO UPDATE SET \(names.map { "\($0) = excluded.\($0)" }.joined(separator: ", "))
            """
        try database.run(sql, record.columns.map(\.value))
    }

    /// Changes a row as it is now, so that no older copy of it undoes another change.
    @discardableResult
    func change<Kind: NumberedRecord>(_ record: Kind, _ change: (inout Kind) throws -> Void) throws -> Kind {
        var present: Kind = try numbered(record.number)
        try change(&present)
        try save(present)
        return present
    }
}

/// A row of the journal.
protocol Record: Sendable {
    static var table: String { get }
    /// The columns that name a row.
    static var key: String { get }

    init(_ row: Row) throws
    var columns: KeyValuePairs<String, any ColumnValue> { get }
}

/// A row whose key is its number.
protocol NumberedRecord: Record {
    var number: Int64 { get }
}

extension NumberedRecord {
    static var key: String { "number" }
}
