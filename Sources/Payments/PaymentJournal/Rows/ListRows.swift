// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
package import Contract
import PaymentEngine
package import SignerAPI
import TextFormats

// A list's rows are the payments with its caller and its name. The table `lists` has what holds for all of it: the rows
// that are still to come, whether it was held, and its last rejection.

/// What a summary needs of one row of a list.
package struct ListRow: Sendable {
    /// nil if the row is only announced.
    package let state: StateName?
    package let reason: String?
    package let isInInbox: Bool
    package let amount: String?
    /// As the signer's API names it.
    package let chain: String
}

extension Records {
    /// Replaces the rows that are still to come.
    package func announce(_ list: AnnouncedList, caller: String) throws {
        let text = list.payments.isEmpty ? nil : String(decoding: list.written.bytes, as: UTF8.self)
        try database.queue(
            """
            INSERT INTO lists (caller, name, announced) VALUES (?, ?, ?3)
            ON CONFLICT (caller, name) DO UPDATE SET announced = ?3
            """, [caller, list.list, text])
    }

    /// Keeps the last rejection of each list.
    func add(_ list: RejectedList) throws {
        let rejection = list.rejection
        try database.queue(
            """
            INSERT INTO lists (caller, name, rejected_ms, rejected_by, rejection_reason) VALUES (?, ?, ?3, ?4, ?5)
            ON CONFLICT (caller, name) DO UPDATE SET rejected_ms = ?3, rejected_by = ?4, rejection_reason = ?5
            WHERE lists.rejected_ms IS NULL OR lists.rejected_ms < ?3
            """, [list.caller, list.name, rejection.time, rejection.name.withoutNulls, rejection.reason.withoutNulls])
    }

    /// From now on, each new row of the list needs approvals.
    package func hold(list name: String, caller: String) throws {
        try database.run(
            """
            INSERT INTO lists (caller, name, is_held) VALUES (?, ?, ?3)
            ON CONFLICT (caller, name) DO UPDATE SET is_held = ?3
            """, [caller, name, true])
    }

    /// Before version 11, only a list's rows showed that it was held.
    func holdListsOfEarlierRelease() throws {
        let sql = """
            SELECT number, caller, list, review FROM payments
            WHERE list IS NOT NULL AND caller IS NOT NULL AND number > ? AND (state <> 'rejected' OR reason = ?)
            ORDER BY number LIMIT 1000
            """
        var held: Set<[String]> = []
        var page = try database.run(sql, [Int64(0), Reason.rejected.rawValue])
        while let last = page.last {
            for row in page {
                let review: Review? = try row["review"]
                if review?.isHeldBySender == true { held.insert([try row["list"], try row["caller"]]) }
            }
            page = try database.run(sql, [try last["number"] as Int64, Reason.rejected.rawValue])
        }
        for names in held { try hold(list: names[0], caller: names[1]) }
    }

    /// Finds the list only if it was rejected or held.
    static func query(ofStoppedList name: String, caller: String) -> Statement {
        let sql = """
            SELECT rejected_ms, rejected_by, rejection_reason, is_held FROM lists
            WHERE caller = ? AND name = ? AND (rejected_ms IS NOT NULL OR is_held)
            """
        return Statement(sql, [caller, name])
    }

    /// nil if no one has rejected the whole list.
    package func rejection(ofList name: String, caller: String) throws -> ListRejection? {
        guard let row = try database.run(Self.query(ofStoppedList: name, caller: caller)).first,
            let time = try row["rejected_ms"] as Moment?
        else { return nil }
        return try ListRejection(name: row["rejected_by"], reason: row["rejection_reason"], at: time)
    }

    /// Whether its sender has ever held one of its rows for approval. If only the audit log knows of a hold or a
    /// rejection, either counts.
    package func isHeld(list name: String, caller: String) throws -> Bool {
        guard let row = try database.run(Self.query(ofStoppedList: name, caller: caller)).first else {
            return try !database.run(Self.query(ofMarkedList: name, caller: caller)).isEmpty
        }
        return try row["is_held"] as Bool? == true
    }

    /// The payments of a list that aren't mined, the oldest first.
    package func unpaidReports(ofList name: String, caller: String) throws -> [PaymentReport] {
        let found: [JournalEntry<UnreadChain>] = try entries(
            "INDEXED BY payments_of_list WHERE list = ? AND caller = ? AND state <> 'mined'", name, caller)
        return try found.map { try report(on: $0, caller: caller) }
    }

    /// Those that the journal has, and then those that are only announced. A row that has left its file is left
    /// out.
    package func rows(ofList name: String, caller: String) throws -> [ListRow] {
        let sql = """
            SELECT id, state, phase, reason, request, amount, chain_id
            FROM payments INDEXED BY payments_of_list JOIN accounts ON accounts.number = account
            WHERE list = ? AND caller = ?
            """
        let found = try database.run(sql, [name, caller])
        let rows = try found.filter { try $0["reason"] as String? != ReportedPayment.removedReason }.map { row in
            let chain: String = try row["chain_id"]
            return try ListRow(
                state: row["phase"] as String == "cancelled" ? .cancelled : row["state"] as StateName,
                reason: row["reason"], isInInbox: row["request"] as String? != nil, amount: row["amount"],
                chain: ChainName(chain)?.word ?? chain)
        }
        let arrived = Set(try found.compactMap { try $0["id"] as String? })
        return try rows
            + announcedRows(ofList: name, caller: caller).filter { !arrived.contains(PaymentID($0.id).text) }.map {
                ListRow(state: nil, reason: nil, isInInbox: false, amount: $0.amount, chain: $0.chain)
            }
    }

    /// The lists whose last announcement has rows.
    package func announcedLists(of caller: String) throws -> [String] {
        try database.run("SELECT name FROM lists WHERE caller = ? AND announced IS NOT NULL ORDER BY name", [caller])
            .map { try $0["name"] }
    }

    /// Those of the last announcement, whether or not they have arrived since.
    package func announcedRows(ofList name: String, caller: String) throws -> [AnnouncedRow] {
        let rows = try database.run("SELECT announced FROM lists WHERE caller = ? AND name = ?", [caller, name])
        guard let row = rows.first, let text = try row["announced"] as String? else { return [] }
        guard let list = try? AnnouncedList(response: Array(text.utf8)) else {
            throw JournalFault.damaged("the column announced has an invalid value")
        }
        return list.payments
    }
}
