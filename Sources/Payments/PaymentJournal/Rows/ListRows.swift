// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
package import Contract
import PaymentEngine
package import SignerAPI
import TextFormats

// A list's rows are the payments with its caller and its name. The table `lists` has what no row can tell: the rows
// that are still to come, and a rejection of the whole list.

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

    static func query(ofRejectedList name: String, caller: String) -> Statement {
        let sql = """
            SELECT rejected_ms, rejected_by, rejection_reason FROM lists
            WHERE caller = ? AND name = ? AND rejected_ms IS NOT NULL
            """
        return Statement(sql, [caller, name])
    }

    /// nil if no one has rejected the whole list.
    package func rejection(ofList name: String, caller: String) throws -> ListRejection? {
        try database.run(Self.query(ofRejectedList: name, caller: caller)).first.map {
            try ListRejection(name: $0["rejected_by"], reason: $0["rejection_reason"], at: $0["rejected_ms"])
        }
    }

    /// Those that the journal has, and then those that are only announced.
    package func rows(ofList name: String, caller: String) throws -> [ListRow] {
        let sql = """
            SELECT id, state, phase, reason, request, amount, chain_id
            FROM payments INDEXED BY payments_of_list JOIN accounts ON accounts.number = account
            WHERE list = ? AND caller = ?
            """
        let found = try database.run(sql, [name, caller])
        let rows = try found.map { row in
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

    private func announcedRows(ofList name: String, caller: String) throws -> [AnnouncedRow] {
        let rows = try database.run("SELECT announced FROM lists WHERE caller = ? AND name = ?", [caller, name])
        guard let row = rows.first, let text = try row["announced"] as String? else { return [] }
        guard let list = try? AnnouncedList(response: Array(text.utf8)) else {
            throw JournalFault.damaged("the column announced has an invalid value")
        }
        return list.payments
    }
}
