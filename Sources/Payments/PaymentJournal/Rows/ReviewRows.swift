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
        let object = JSONValue.fields([
            "rejections": .array(written), "held_by_sender": isHeldBySender ? .bool(true) : nil,
            "sent_again": isSentAgain ? .bool(true) : nil, "sent_after": list,
            "withdrawing_since_ms": withdrawingSince.map { .number($0.milliseconds) },
            "after_lost_slot": afterLostSlot == .signAgain ? nil : .string(afterLostSlot.rawValue),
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

// The audit log's rejections name no wallet or chain, so a recovery stores them by ID, apart from the payments.
extension Records {
    /// - Parameter caller: empty if it is unknown. The review then applies to every caller.
    package func addRecovered(_ review: Review, of id: PaymentID, caller: String) throws {
        let found = try database.run("SELECT review FROM reviews WHERE id = ? AND caller = ?", [id.text, caller])
        var merged: Review = try found.first.map { try $0["review"] } ?? Review()
        merged.merge(recovered: review)
        try database.run(
            "INSERT INTO reviews VALUES (?, ?, ?3) ON CONFLICT (id, caller) DO UPDATE SET review = ?3",
            [id.text, caller, merged])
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
        _ terms: ReviewTerms, of id: PaymentID, inList list: String?, caller: String
    ) throws -> ReviewTerms {
        var terms = terms
        terms.recovered = try recoveredReview(of: id, caller: caller)
        terms.listRejection = try list.flatMap { try rejection(ofList: $0, caller: caller) }
        return terms
    }

    static func query(ofReviews id: PaymentID, caller: String) -> Statement {
        Statement("SELECT review FROM reviews WHERE id = ? AND caller IN (?, '')", [id.text, caller])
    }

    /// nil if no recovery has found a request with this ID.
    package func recoveredReview(of id: PaymentID, caller: String) throws -> Review? {
        let rows = try database.run(Self.query(ofReviews: id, caller: caller))
        guard !rows.isEmpty else { return nil }
        return try rows.reduce(into: Review()) { $0.merge(recovered: try $1["review"]) }
    }
}
