// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ChainNaming
package import DepositBook
import Intent
package import SignerAPI
package import TextFormats

/// A deposit as the journal has it. Only its wallet's proof and the node can confirm it.
package struct StoredDeposit: Equatable, Sendable {
    package let holding: TokenHolding
    package let deposit: BookedDeposit

    /// Continues a list after it.
    package var cursor: DepositCursor {
        DepositCursor(blockTime: deposit.time, block: deposit.block, id: deposit.id.bytes)
    }
}

/// How many deposits of one chain are in one state.
package struct DepositTally: Equatable, Sendable {
    package var count: Int64 = 0
    /// When the first of them got that state.
    package var since: Moment?
}

extension Records {
    /// A deposit is offered only while its holding's transfers add up.
    private static let isOffered = """
        (SELECT trouble IS NULL FROM holdings h
            WHERE h.chain_id = deposits.chain_id AND h.address = deposits.address AND h.token = deposits.token)
        """

    /// nil if the journal doesn't have it.
    package func deposit(_ id: DepositID) throws -> StoredDeposit? {
        try database.run("SELECT * FROM deposits WHERE id = ?", [id]).first.map(StoredDeposit.init)
    }

    /// - Throws: `unknown_deposit` unless the text is the ID of one that the journal has.
    package func deposit(named text: String) throws -> StoredDeposit {
        guard let id = DepositID(text) else {
            throw SignerError(.unknownDeposit, "This is not a deposit ID, which is dep_ and 64 hexadecimal digits.")
        }
        guard let found = try deposit(id) else {
            throw SignerError(
                .unknownDeposit,
                "The journal has no deposit with this ID. A new or restored journal may not have found it yet.",
                hint: "keep polling; a deposit that is still on its address is offered again, with the same ID")
        }
        return found
    }

    /// One page, the oldest first. With the state `received`, it leaves out the deposits of unexplained holdings.
    package func deposits(_ selection: DepositSelection) throws -> [StoredDeposit] {
        var (index, conditions, values) = ("deposits_in_order", ["true"], [any ColumnValue]())
        if let state = selection.state {
            index = "deposits_in_state"
            conditions += ["state = ?"] + (state == .received ? [Self.isOffered] : [])
            values.append(state.rawValue)
        }
        if let number = selection.number {
            index = "deposits_by_address"
            conditions.append("address IN (SELECT w.address FROM deposit_wallets w WHERE w.data = ?)")
            values.append(Array("\(number)".utf8))
        }
        if let transaction = selection.transaction {
            index = "deposits_by_hash"
            conditions.append("hash = ?")
            values.append(transaction)
        }
        if let after = selection.after {
            conditions.append("(time_ms, block, id) > (?, ?, ?)")
            values += [after.blockTime, after.block, after.id]
        }
        let sql = """
            SELECT * FROM deposits INDEXED BY \(index) WHERE \(conditions.joined(separator: " AND "))
            ORDER BY time_ms, block, id LIMIT ?
            """
        return try database.run(sql, values + [selection.limit]).map(StoredDeposit.init)
    }

    /// For a journal that has gone back. The backend may have credited its held deposits since.
    package func doubtHolds() throws {
        try database.queue("UPDATE deposits SET since_ms = 0 WHERE state = 'held' AND is_open", [])
    }

    /// Some of those that ``doubtHolds()`` has marked.
    package func doubtedHolds(on chain: ChainName, limit: Int) throws -> [StoredDeposit] {
        let sql = """
            SELECT * FROM deposits INDEXED BY unfinished_deposits
            WHERE chain_id = ? AND \(DepositSchema.unfinished) AND state = 'held' AND since_ms = 0 LIMIT ?
            """
        return try database.run(sql, [chain.id, Int64(limit)]).map(StoredDeposit.init)
    }

    /// Does nothing if the backend has decided meanwhile.
    package func endDoubt(about id: DepositID, releasing releases: Bool, at now: Moment) throws {
        guard try deposit(id)?.deposit.state == .held else { return }
        try database.queue("UPDATE deposits SET since_ms = ? WHERE id = ?", [now, id])
        if releases { _ = try decide(.release, on: id.description, at: now) }
    }

    /// Credits, holds or releases a deposit, and adds its event.
    ///
    /// - Throws: `unknown_deposit` or `deposit_conflict`.
    package func decide(_ request: BookedDeposit.Request, on id: String, at now: Moment) throws -> StoredDeposit {
        let stored = try deposit(named: id)
        let before = stored.deposit
        guard let after = before.after(request) else { throw SignerError(request, conflictsWith: before.state) }
        guard after != before else { return stored }
        try store(DepositChange(after, previous: before.state), of: stored.holding, at: now)
        if before.awaitsCredit, !after.awaitsCredit { try addMovable(after.unswept, to: stored.holding) }
        return StoredDeposit(holding: stored.holding, deposit: after)
    }

    /// Of the state `received`, `held` or `credited`. It reads each of them, and the first counts only if it's offered.
    package func tally(of state: BookedDeposit.State, on chain: ChainName) throws -> DepositTally {
        let sql = "SELECT count(*) AS count, min(since_ms) AS since \(Self.unfinished) AND state = ?"
        guard let row = try database.run(sql, [chain.id, state]).first else { return DepositTally() }
        return try DepositTally(count: row["count"], since: row["since"])
    }

    /// Whether any ``tally(of:on:)`` counts one.
    package func hasUnfinishedDeposits(on chain: ChainName) throws -> Bool {
        try !database.run("SELECT 1 \(Self.unfinished) LIMIT 1", [chain.id]).isEmpty
    }

    private static let unfinished = """
        FROM deposits INDEXED BY unfinished_deposits
        WHERE chain_id = ? AND \(DepositSchema.unfinished) AND (state <> 'received' OR \(isOffered))
        """

    func store(_ change: DepositChange, of holding: TokenHolding, at now: Moment) throws {
        let deposit = change.deposit
        let senders = deposit.senders.map { Hex.encode($0.bytes) }.joined(separator: " ")
        let values: [any ColumnValue] = [
            deposit.id, deposit.transaction, deposit.block, deposit.time, senders, deposit.amount.description,
            deposit.state, now, deposit.unswept.description, deposit.dustBefore.description, deposit.sweep?.transaction,
            deposit.sweep?.paymentID, deposit.isOpen,
        ]
        try database.queue(Self.storing, holding.key + values)
        if change.isReceived { try addEvent(.received, of: deposit.id, at: now) }
        if change.isSwept { try addEvent(.swept, of: deposit.id, at: now) }
    }

    /// It replaces the whole row, which also repairs one that was tampered with.
    private static let storing: String = {
        let names = [
            "chain_id", "address", "token", "id", "hash", "block", "time_ms", "senders", "amount", "state", "since_ms",
            "unswept", "dust_before", "sweep_hash", "sweep_id", "is_open",
        ]
        let changes = names.filter { !["id", "since_ms"].contains($0) }.map { "\($0) = excluded.\($0)" }
        return """
            INSERT INTO deposits (\(names.joined(separator: ", ")))
            VALUES (\(names.map { _ in "?" }.joined(separator: ", ")))
            ON CONFLICT (id) DO UPDATE SET \(changes.joined(separator: ", ")),
            since_ms = CASE WHEN deposits.state = excluded.state THEN deposits.since_ms ELSE excluded.since_ms END
            """
    }()
}

extension StoredDeposit {
    init(_ row: Row) throws {
        func invalid(_ name: String) -> JournalFault { .damaged("the column \(name) has an invalid value") }
        func amount(_ name: String) throws -> Amount {
            let text: String = try row[name]
            // Parsing a very long number takes seconds.
            guard text.utf8.count <= 100, let amount = Amount(text, decimals: 0) else { throw invalid(name) }
            return amount
        }
        guard let chain = ChainName(try row["chain_id"] as String) else { throw invalid("chain_id") }
        let senders = try (row["senders"] as String).split(separator: " ").map { text in
            guard let bytes = Hex.decode(String(text)) else { throw invalid("senders") }
            return chain.address(bytes)
        }
        let (sweep, sweepID): ([UInt8]?, String?) = try (row["sweep_hash"], row["sweep_id"])
        holding = try TokenHolding(row, on: chain)
        deposit = try BookedDeposit(
            id: row["id"], transaction: row["hash"], block: row["block"], time: row["time_ms"], senders: senders,
            amount: amount("amount"), state: row["state"], unswept: amount("unswept"),
            dustBefore: amount("dust_before"),
            sweep: sweep.map { BookedDeposit.Sweep(transaction: $0, paymentID: sweepID) })
    }
}

extension BookedDeposit {
    var awaitsCredit: Bool { state == .received || state == .held }
}

extension BookedDeposit.State: ColumnValue {}

extension DepositID: ColumnValue {
    package init?(column: Column) {
        guard let bytes = [UInt8](column: column) else { return nil }
        self.init(bytes: bytes)
    }

    package var column: Column { .blob(bytes) }
}

extension SignerError {
    fileprivate init(_ request: BookedDeposit.Request, conflictsWith state: BookedDeposit.State) {
        let fact = state == .tooSmall ? "is below the minimum" : "is already \(state.rawValue)"
        let result = request == .hold ? "so it can't be held" : "so there is no hold to release"
        self.init(.depositConflict, "This deposit \(fact), \(result).")
    }
}
