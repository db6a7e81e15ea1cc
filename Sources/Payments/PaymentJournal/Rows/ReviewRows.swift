// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import PaymentEngine
package import SignerAPI
import TextFormats

extension Review: JSONColumn {
    init(_ fields: JSONBody) throws {
        self.init()
        if let since = fields["possible_since_ms"] {
            exposure = .possible(since: Moment(milliseconds: try since.count()))
        }
        if let request = fields["request"] { exposure = .inInbox(request: try request.string()) }
        // The key is from when only a lost request could hold a payment.
        if try fields["unknown"]?.truth() == true { exposure = .held }
        rejections = try fields.required("rejections").elements(atMost: .max).map { node in
            let each = try node.object()
            var rejection = try Rejection(
                note: each["note"]?.string(), name: each["name"]?.string(), reason: each["reason"]?.string(),
                request: each["request"]?.string())
            rejection.listTime = try each["list_ms"].map { Moment(milliseconds: try $0.count()) }
            return rejection
        }
        isHeldBySender = try fields["held_by_sender"]?.truth() == true
        isSentAgain = try fields["sent_again"]?.truth() == true
        sentAfter = try fields["sent_after"].map { node in
            let list = try node.object()
            return try ListRejection(
                name: list.required("name").string(), reason: list.required("reason").string(),
                at: Moment(milliseconds: list.count("list_ms")))
        }
        withdrawingSince = try fields["withdrawing_since_ms"].map { Moment(milliseconds: try $0.count()) }
        if let word = try fields["after_lost_slot"]?.string() {
            guard let choice = AfterLostSlot(rawValue: word) else {
                throw JournalFault.damaged("the column review has an invalid value")
            }
            afterLostSlot = choice
        }
        stops = try fields["stops"]?.elements(atMost: .max).map { try StoredStop($0.object()) } ?? []
        logObstacle = try fields["log_obstacle"]?.string()
        earlierTerms = try fields["earlier_terms"]?.string()
        doubt = try fields["doubt"]?.string()
        signedFrom = try fields["signed_from"]?.elements(atMost: .max).map { try $0.string() } ?? []
    }

    var json: JSONValue {
        let written = rejections.map { each in
            JSONValue.fields([
                "note": each.note.map(JSONValue.string), "name": each.name.map(JSONValue.string),
                "reason": each.reason.map(JSONValue.string), "request": each.request.map(JSONValue.string),
                "list_ms": each.listTime.map { .number($0.milliseconds) },
            ])
        }
        let list = sentAfter.map {
            JSONValue.fields([
                "name": .string($0.name), "reason": .string($0.reason), "list_ms": .number($0.time.milliseconds),
            ])
        }
        let storedStops: JSONValue? = stops.isEmpty ? nil : .array(stops.map(\.json))
        let payers: JSONValue? = signedFrom.isEmpty ? nil : .array(signedFrom.map(JSONValue.string))
        let object = JSONValue.fields([
            "rejections": .array(written), "held_by_sender": isHeldBySender ? .bool(true) : nil,
            "sent_again": isSentAgain ? .bool(true) : nil, "sent_after": list,
            "withdrawing_since_ms": withdrawingSince.map { .number($0.milliseconds) },
            "after_lost_slot": afterLostSlot == .signAgain ? nil : .string(afterLostSlot.rawValue),
            "stops": storedStops, "log_obstacle": logObstacle.map(JSONValue.string),
            "earlier_terms": earlierTerms.map(JSONValue.string), "doubt": doubt.map(JSONValue.string),
            "signed_from": payers,
        ])
        return switch exposure {
        case .unseen: object
        case .possible(let since): object.adding("possible_since_ms", .number(since.milliseconds))
        case .inInbox(let request): object.adding("request", .string(request))
        case .held: object.adding("unknown", .bool(true))
        }
    }

    /// For a row from before version 6, which has only the payment's last refusal.
    init(ofEarlierRelease payment: Payment<some ChainTypes>) {
        self.init()
        guard payment.id != nil, payment.firstTransaction == nil, !payment.attempts.isEmpty else { return }
        let reason = payment.refusal?.reason
        if reason == Reason.rejected.rawValue {
            rejections = [Rejection(note: payment.marked(payment.note))]
        } else if let request = payment.refusal?.request {
            exposure = .inInbox(request: request)
        } else if reason == nil {
            // It has expired while waiting, or the signer stopped during its request.
            exposure = .possible(since: payment.since)
        }
    }
}

extension StoredStop {
    fileprivate init(_ fields: JSONBody) throws {
        guard let kind = PaymentStop.Kind(rawValue: try fields.required("kind").string()),
            let status = Status(rawValue: try fields.required("status").string())
        else { throw JournalFault.damaged("the column review has an invalid value") }
        self.init(kind: kind, terms: try fields.required("terms").hex(), status: status)
    }

    fileprivate var json: JSONValue {
        .fields(["kind": .string(kind.rawValue), "terms": .hex(terms), "status": .string(status.rawValue)])
    }
}

// The journal may get a decision before its payment, so it stores those of the audit log by ID. An ID is the same
// payment if its caller or its paying address is the same, so the column `caller` can name either.
extension Records {
    /// - Parameter subject: a caller or a payer. If it's empty, the review applies to all.
    package func addRecovered(_ review: Review, of id: PaymentID, under subject: String) throws {
        let found = try database.run("SELECT review FROM reviews WHERE id = ? AND caller = ?", [id.text, subject])
        let before: Review? = try found.first.map { try $0["review"] }
        var merged = before ?? Review()
        merged.merge(recovered: review)
        // These come in the order of the log, so the last one counts even if it repeats earlier terms.
        for stop in review.stops where stop.kind == .correct { merged.add(stop: stop) }
        guard merged != before else { return }
        try database.run(
            "INSERT INTO reviews VALUES (?, ?, ?3) ON CONFLICT (id, caller) DO UPDATE SET review = ?3",
            [id.text, subject, merged])
    }

    /// Before version 11, the audit log got no stops. The engines log these once they're running.
    func addStopsOfEarlierRelease() throws {
        for state in [StateName.cancelled, .rejected, .waiting, .sent, .stuck] {
            let condition = "WHERE state = ? AND number > ? AND phase <> 'sending' ORDER BY number LIMIT 1000"
            var last: Int64 = 0
            while true {
                let page: [JournalEntry<UnreadChain>] = try entries(condition, state, last)
                guard let end = page.last else { break }
                for entry in page { try addStopOfEarlierRelease(to: entry) }
                last = end.number
            }
        }
        try holdListsOfEarlierRelease()
    }

    private func addStopOfEarlierRelease(to entry: JournalEntry<UnreadChain>) throws {
        guard let stop = entry.payment.stopOfEarlierRelease else { return }
        var review = entry.payment.review
        review.add(stop: stop)
        try database.run("UPDATE payments SET review = ?, is_open = ? WHERE number = ?", [review, true, entry.number])
    }

    /// Before version 6, a repeat could overwrite a rejection, which then remained only as an event.
    func recoverRejectionsFromEvents() throws {
        try forEachEvent(in: [.rejected]) { number, report in
            guard report.text("reason") == Reason.rejected.rawValue else { return }
            let found: [JournalEntry<UnreadChain>] = try entries("WHERE number = ? AND id IS NOT NULL", number)
            guard var review = found.first?.payment.review else { return }
            review.add([Rejection(note: report.text("note"))])
            try database.run("UPDATE payments SET review = ? WHERE number = ?", [review, number])
        }
    }

    /// Adds what the journal knows about an order's ID and its list.
    package func completing(
        _ terms: ReviewTerms, of id: PaymentID, inList list: String?, caller: String, payer: String
    ) throws -> ReviewTerms {
        var terms = terms
        terms.recovered = try recoveredReview(of: id, caller: caller, payer: payer)
        terms.listRejection = try list.flatMap { try rejection(ofList: $0, caller: caller) }
        if let list, try isHeld(list: list, caller: caller) { terms.requiresApprovals = true }
        return terms
    }

    static func query(ofReviews id: PaymentID) -> Statement {
        Statement("SELECT caller, review FROM reviews WHERE id = ? ORDER BY caller", [id.text])
    }

    /// nil if the audit log has shown no decision on this ID for the caller or the payer.
    package func recoveredReview(of id: PaymentID, caller: String, payer: String) throws -> Review? {
        let rows = try database.run(Self.query(ofReviews: id)).filter {
            [caller, payer, ""].contains(try $0["caller"] as String)
        }
        guard !rows.isEmpty else { return nil }
        var review = try rows.reduce(into: Review()) { $0.merge(recovered: try $1["review"]) }
        review.signedFrom.removeAll { $0 == payer }
        return review
    }

    /// What one account's engine needs of these IDs.
    package func decisions<Chain: StoredChain>(
        on ids: [PaymentID], of account: Int64, caller: String, payer: String
    ) throws -> [LoggedDecision<Chain>] {
        try ids.pages(of: 250).flatMap { page in
            try database.prefetch { page.flatMap { Self.queries(ofID: $0) + [Self.query(ofReviews: $0)] } }
            return try page.compactMap { id -> LoggedDecision<Chain>? in
                guard let review = try recoveredReview(of: id, caller: caller, payer: payer),
                    try !hasPayment(withID: id, outside: account)
                else { return nil }
                let earlier: JournalEntry<Chain>? = try entry(withID: id)
                return LoggedDecision(id: id.text, review: review, earlier: earlier?.payment)
            }
        }
    }
}
