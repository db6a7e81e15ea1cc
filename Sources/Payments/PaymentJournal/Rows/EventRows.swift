// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ChainNaming
import Contract
package import Intent
package import PaymentEngine
package import SignerAPI
package import TextFormats

/// A change of a payment or a deposit, with its place in the journal.
package struct PaymentEvent: Sendable {
    package let number: Int64
    /// Its ID is the number and random digits, so that no journal mistakes another one's cursor for its own.
    package let reported: ReportedEvent

    package var id: String { reported.id }
}

extension Records {
    /// Belongs in the transaction that commits the changes.
    ///
    /// - Parameter numbers: of their payments.
    package func addEvents<Chain: ChainTypes>(
        for changes: [Book<Chain>.Change], numbers: [Int64], of account: AccountRow, at now: Moment
    ) throws {
        for (change, number) in zip(changes, numbers) where change.isNews {
            try addEvent(PaymentReport(change.payment, number: number, of: account, caller: nil), at: now)
        }
    }

    /// Announces the payments that have ended unpaid while the account was restored, now that this is final.
    package func addEventsAfterRecovery(of account: Int64, at now: Moment) throws {
        guard try !database.run("SELECT 1 FROM payments WHERE account = ? LIMIT 1", [account]).isEmpty else { return }
        for payment in try paymentsLastReportedAsUnpaidButNotFinal().sorted() {
            let found: [JournalEntry<UnreadChain>] = try entries("WHERE number = ?", payment)
            for entry in found where entry.account == account && entry.payment.isFinal {
                guard entry.payment.state.name != .mined else { continue }
                try addEvent(report(on: entry, caller: nil), at: now)
            }
        }
    }

    private func paymentsLastReportedAsUnpaidButNotFinal() throws -> Set<Int64> {
        var payments: Set<Int64> = []
        try forEachEvent(in: [.failed, .replaced, .cancelled], after: lastEventBeforeMark() ?? 0) {
            payment, report in
            if report.member("final") == .bool(true) { payments.remove(payment) } else { payments.insert(payment) }
        }
        return payments
    }

    /// 0 without events.
    package func lastEvent() throws -> Int64 {
        let last: Int64? = try database.run("SELECT max(number) AS last FROM events").first?["last"]
        return last ?? 0
    }

    /// Reads the events in pages, because a statement has a time limit in PostgreSQL.
    func forEachEvent(
        in states: [StateName], after first: Int64 = 0, _ read: (_ payment: Int64, _ report: JSONValue) throws -> Void
    ) throws {
        let names = states.map { "'\($0.rawValue)'" }.joined(separator: ", ")
        let sql =
            "SELECT payment, body FROM events WHERE number > ? AND number <= ? AND state IN (\(names)) ORDER BY number"
        let pageSize: Int64 = 50_000
        for start in stride(from: first, to: try lastEvent(), by: Int(pageSize)) {
            for row in try database.run(sql, [start, start + pageSize]) {
                let (payment, body): (Int64, [UInt8]) = try (row["payment"], row["body"])
                guard let report = try? JSONValue(parsing: body), report.member("final") != nil else {
                    throw JournalFault.damaged("an event is not valid JSON")
                }
                try read(payment, report)
            }
        }
    }

    /// Tells clients that the journal has gone back. Released clients read every event's data as a payment.
    package func addEventOfRestore(for sender: Address, on chain: ChainName, at now: Moment) throws {
        let placeholder = ReportedPayment {
            $0.state = .waiting
            $0.chainWord = chain.word
            $0.chainID = chain.id
            $0.from = sender.description
            $0.created = now.rfc3339
            $0.explanation = "The journal has gone back in time. Send all unfinished payments again with the same IDs."
        }
        try addEvent(of: 0, state: ReportedEvent.restored, body: placeholder.written.bytes, at: now)
    }

    /// Belongs in the transaction that stores the deposit.
    func addEvent(_ news: DepositNews, of deposit: DepositID, at now: Moment) throws {
        try addEvent(of: 0, state: news.rawValue, body: deposit.bytes, at: now)
    }

    private func addEvent(_ report: PaymentReport, at now: Moment) throws {
        let state = report.payment.state.name.rawValue
        try addEvent(of: report.number, state: state, body: report.reported.written.bytes, at: now)
    }

    private func addEvent(of payment: Int64, state: String, body: [UInt8], at now: Moment) throws {
        let random = UInt64.random(in: 0...UInt64.max)
        let tag = (0..<8).map { UInt8(truncatingIfNeeded: random >> (8 * $0)) }
        try database.queue(
            "INSERT INTO events (tag, payment, time_ms, state, body) VALUES (?, ?, ?, ?, ?)",
            [tag, payment, now, state, body])
    }

    /// The oldest first.
    package func events(after number: Int64, limit: Int64) throws -> [PaymentEvent] {
        try database.run("SELECT * FROM events WHERE number > ? ORDER BY number LIMIT ?", [number, limit]).map { row in
            try PaymentEvent(number: row["number"], reported: ReportedEvent(row))
        }
    }

    /// - Throws: unless this journal has written an event with this id.
    package func number(ofEvent id: String) throws -> Int64 {
        if let number = Int64(id.prefix { $0 != "-" }), number > 0,
            try events(after: number - 1, limit: 1).first?.id == id
        {
            return number
        }
        throw SignerError(
            .unknownCursor,
            """
            The journal has no event with this cursor. The journal may have been lost or restored since the cursor \
            was issued.
            """,
            hint: "start again without the after parameter, and handle each payment state only once")
    }

    // MARK: The webhook

    /// The last event that a URL has acknowledged. A new URL continues where the others are, or else at the end.
    package func lastDelivered(to url: [UInt8]) throws -> Int64 {
        try database.run(
            """
            INSERT INTO webhooks SELECT ?, coalesce(
                (SELECT max(delivered) FROM webhooks), (SELECT max(number) FROM events), 0)
            WHERE true ON CONFLICT DO NOTHING
            """, [url])
        guard let row = try database.run("SELECT delivered FROM webhooks WHERE url = ?", [url]).first else {
            throw JournalFault.damaged("a webhook cannot be added")
        }
        return try row["delivered"]
    }

    /// Records the last event that a webhook has accepted.
    package func noteDelivery(of event: Int64, to url: [UInt8]) throws {
        try database.queue("UPDATE webhooks SET delivered = ? WHERE url = ?", [event, url])
    }

    /// - Returns: also the time of the oldest.
    package func undelivered(to url: [UInt8]) throws -> (count: Int64, since: Moment?) {
        let rest = "FROM events WHERE number > (SELECT delivered FROM webhooks WHERE url = ?1)"
        let sql = "SELECT count(*) AS count, (SELECT time_ms \(rest) ORDER BY number LIMIT 1) AS since \(rest)"
        guard let row = try database.run(sql, [url]).first else { return (0, nil) }
        return try (row["count"], row.added("since"))
    }
}

extension ReportedEvent {
    fileprivate init(_ row: Row) throws {
        self.init()
        id = "\(try row["number"] as Int64)-\(Hex.encode(try row["tag"] as [UInt8]))"
        timestamp = (try row["time_ms"] as Moment).rfc3339
        if let news = DepositNews(rawValue: try row["state"]) {
            // The webhook signs this unverified, so nothing that could be booked may come from the row.
            type = news.rawValue
            deposit = (try row["body"] as DepositID).description
            data = Self.placeholder(forDepositAt: timestamp).written
            return
        }
        let body: [UInt8] = try row["body"]
        guard (try? JSONNode(parsing: body)) != nil else { throw JournalFault.damaged("an event is not valid JSON") }
        type = try row["payment"] as Int64 == 0 ? Self.restored : Self.type(for: row["state"])
        data = WrittenJSON(valid: body)
    }

    /// Clients read every event's data as a payment. It's the signer's own, so that a refusal holds up no other event.
    private static func placeholder(forDepositAt time: String) -> ReportedPayment {
        ReportedPayment {
            $0.created = time
            $0.isOwn = true
            $0.explanation = "A deposit has changed. List the deposits, and book only from that list."
        }
    }
}
