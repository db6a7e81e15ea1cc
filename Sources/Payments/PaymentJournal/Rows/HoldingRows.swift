// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ChainNaming
package import DepositBook
package import Intent
package import TextFormats

/// A holding that may have enough to sweep.
package struct MovableHolding: Equatable, Sendable {
    package let holding: TokenHolding
    /// Its credited money and dust. A sweep can move less, which only its book tells.
    package let amount: Amount
}

extension Records {
    private static let ofHolding = "chain_id = ? AND address = ? AND token = ?"

    /// nil for a holding that has never had money.
    package func status(of holding: TokenHolding) throws -> HoldingStatus? {
        try database.run("SELECT status FROM holdings WHERE \(Self.ofHolding)", holding.key).first.map {
            try $0["status"]
        }
    }

    /// The same for many addresses, by their bytes. Those that have never had money are missing.
    package func statuses(
        of addresses: [[UInt8]], token: Address, on chain: ChainName
    ) throws -> [[UInt8]: HoldingStatus] {
        var found: [[UInt8]: HoldingStatus] = [:]
        let sql = "SELECT address, token, status FROM holdings WHERE chain_id = ? AND address"
        for row in try rows(sql, [chain.id], among: addresses) where row.column("token") == .blob(token.bytes) {
            let address: [UInt8] = try row["address"]
            found[address] = try row["status"] as HoldingStatus
        }
        return found
    }

    /// With the deposits that are still on its address.
    package func book(of holding: TokenHolding) throws -> HoldingBook {
        let sql = "SELECT * FROM deposits INDEXED BY open_deposits WHERE \(Self.ofHolding) AND is_open"
        let open = try database.run(sql, holding.key).map { try StoredDeposit($0).deposit }
        return HoldingBook(holding: holding, status: try status(of: holding) ?? HoldingStatus(), deposits: open)
    }

    /// Applies an explanation, finished or not, to the stored book, and adds the events of its deposits.
    ///
    /// - Returns: the book as it's stored now.
    @discardableResult
    package func apply(_ explanation: Explanation, to holding: TokenHolding, at now: Moment) throws -> HoldingBook {
        let earlier = try explanation.earlierIDs.compactMap { try deposit($0)?.deposit }
        return try change(holding, at: now) { $0.apply(explanation, stored: earlier, now: now.milliseconds) }
    }

    /// Stores a change of a book's status, such as a requested check.
    @discardableResult
    package func changeStatus(
        of holding: TokenHolding, _ work: (inout HoldingBook) throws -> Void
    ) throws -> HoldingBook {
        var book = try book(of: holding)
        let before = book.status
        try work(&book)
        if book.status != before { try storeStatus(of: book) }
        return book
    }

    private func change(
        _ holding: TokenHolding, at now: Moment, _ work: (inout HoldingBook) -> BookChanges
    ) throws -> HoldingBook {
        var book = try book(of: holding)
        let changes = work(&book)
        for id in changes.removed { try database.queue("DELETE FROM deposits WHERE id = ?", [id]) }
        for change in changes.deposits { try store(change, of: holding, at: now) }
        if changes.deposits.contains(where: { $0.deposit.state != .tooSmall }) { try noteFunded(holding.address.bytes) }
        try storeStatus(of: book)
        return book
    }

    private func storeStatus(of book: HoldingBook) throws {
        let status = book.status
        let staying = book.deposits.reduce(status.remainder) { $1.awaitsCredit ? $0 + $1.unswept : $0 }
        let free = (status.verified?.amount ?? .zero).reduced(by: staying)
        let movable = free == .zero ? nil : free.word
        try database.queue(
            """
            INSERT INTO holdings VALUES (?, ?, ?, ?, ?, ?, ?, ?) ON CONFLICT (chain_id, address, token) DO UPDATE
            SET status = excluded.status, holds_money = excluded.holds_money, due_ms = excluded.due_ms,
                trouble = excluded.trouble, movable = excluded.movable
            """,
            book.holding.key + [status, status.holdsMoney, status.dueAt, status.trouble?.cause.rawValue, movable])
    }

    /// For a credit, which doesn't load the book, because a backend can credit thousands of its deposits in a row.
    func addMovable(_ amount: Amount, to holding: TokenHolding) throws {
        guard let row = try database.run("SELECT movable FROM holdings WHERE \(Self.ofHolding)", holding.key).first
        else { return }
        let before: [UInt8]? = try row["movable"]
        let sum = min(Amount(bytes: before ?? []) + amount, .highest)
        try database.queue("UPDATE holdings SET movable = ? WHERE \(Self.ofHolding)", [sum.word] + holding.key)
    }

    // MARK: Finding holdings

    /// The bytes of the addresses that hold a token, in their order.
    ///
    /// - Parameter last: the end of the previous page.
    package func addresses(
        holding token: Address, on chain: ChainName, after last: [UInt8] = [], limit: Int
    ) throws -> [[UInt8]] {
        let sql = """
            SELECT address FROM holdings INDEXED BY holdings_with_money
            WHERE chain_id = ? AND token = ? AND address > ? AND holds_money ORDER BY address LIMIT ?
            """
        return try database.run(sql, [chain.id, token.bytes, last, Int64(limit)]).map { try $0["address"] }
    }

    /// Those that must be explained by now, the longest overdue first.
    package func dueHoldings(
        of tokens: [Address], on chain: ChainName, at now: Moment, limit: Int
    ) throws
        -> [TokenHolding]
    {
        guard !tokens.isEmpty else { return [] }
        let sql = """
            SELECT address, token FROM holdings INDEXED BY due_holdings WHERE chain_id = ? AND due_ms <= ?
            AND token IN (\(Self.marks(for: tokens))) ORDER BY due_ms LIMIT ?
            """
        let values = Self.values([chain.id, now], and: tokens)
        return try database.run(sql, values + [Int64(limit)]).map { try TokenHolding($0, on: chain) }
    }

    /// Those whose transfers have failed to add up. One that is only being read doesn't count.
    ///
    /// - Returns: how many there are, and up to `limit` of them.
    package func unexplainedHoldings(
        of tokens: [Address], on chain: ChainName, limit: Int
    ) throws -> (count: Int64, first: [TokenHolding]) {
        guard !tokens.isEmpty else { return (0, []) }
        let found = """
            FROM holdings INDEXED BY troubled_holdings WHERE chain_id = ? AND trouble IS NOT NULL AND trouble <> ?
            AND token IN (\(Self.marks(for: tokens)))
            """
        let values = Self.values([chain.id, HoldingStatus.Trouble.Cause.reading.rawValue], and: tokens)
        let count: Int64 = try database.run("SELECT count(*) AS count \(found)", values).first?["count"] ?? 0
        let rows = try database.run("SELECT address, token \(found) LIMIT ?", values + [Int64(limit)])
        return (count, try rows.map { try TokenHolding($0, on: chain) })
    }

    /// Those with at least this much that is credited or dust, the largest first. It reads no other row.
    ///
    /// - Parameter last: the end of the previous page.
    package func movableHoldings(
        of token: Address, on chain: ChainName, atLeast threshold: Amount, after last: MovableHolding? = nil, limit: Int
    ) throws -> [MovableHolding] {
        let sql = """
            SELECT address, token, movable FROM holdings INDEXED BY holdings_by_movable
            WHERE chain_id = ? AND token = ? AND movable >= ? \(last == nil ? "" : "AND (movable, address) < (?, ?)")
            ORDER BY movable DESC, address DESC LIMIT ?
            """
        var values: [any ColumnValue] = [chain.id, token.bytes, max(threshold, Amount(1)).word]
        if let last { values += [last.amount.word, last.holding.address.bytes] }
        return try database.run(sql, values + [Int64(limit)]).map { row in
            try MovableHolding(holding: TokenHolding(row, on: chain), amount: Amount(bytes: row["movable"]))
        }
    }

    private static func marks(for tokens: [Address]) -> String { tokens.map { _ in "?" }.joined(separator: ", ") }

    private static func values(_ first: [any ColumnValue], and tokens: [Address]) -> [any ColumnValue] {
        first + tokens.map { $0.bytes as any ColumnValue }
    }
}

extension TokenHolding {
    init(_ row: Row, on chain: ChainName) throws {
        try self.init(chain: chain, address: chain.address(row["address"]), token: chain.address(row["token"]))
    }

    /// The values of `chain_id`, `address` and `token`.
    var key: [any ColumnValue] { [chain.id, address.bytes, token.bytes] }
}

extension HoldingStatus: ColumnValue {
    package init?(column: Column) {
        guard let text = String(column: column), let status = try? HoldingStatus(stored: text) else { return nil }
        self = status
    }

    package var column: Column { .text(stored) }
}
