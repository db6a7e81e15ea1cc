// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import PaymentEngine
import SignerAPI

// The stops that no payment has: cancellations of IDs that haven't arrived, and the marks of held lists. The table
// `reviews` keeps them under their paying address, as wishes until the audit log has them.
extension Records {
    private static let wishPageSize = 1000

    /// One that the audit log already has stays as it is.
    package func add(wishes stops: [PaymentStop], of payer: String) throws {
        for stop in stops {
            var review = Review()
            review.add(stop: StoredStop(kind: stop.kind, terms: stop.terms, status: .wished))
            try addRecovered(review, of: PaymentID(stop.paymentID), under: payer)
        }
    }

    /// For those that the audit log now has.
    package func settle(wishes stops: [PaymentStop], of payer: String) throws {
        for stop in stops {
            let id = stop.paymentID
            let found = try database.run("SELECT review FROM reviews WHERE id = ? AND caller = ?", [id, payer])
            guard let row = found.first else { continue }
            var review: Review = try row["review"]
            review.add(stop: StoredStop(kind: stop.kind, terms: stop.terms, status: .logged))
            try database.queue("UPDATE reviews SET review = ? WHERE id = ? AND caller = ?", [review, id, payer])
        }
    }

    /// Those that the audit log doesn't have yet. It reads all of the payer's reviews.
    package func wishes(of payer: String) throws -> [PaymentStop] {
        let sql = "SELECT id, review FROM reviews WHERE id > ? AND caller = ? ORDER BY id LIMIT \(Self.wishPageSize)"
        var wishes: [PaymentStop] = []
        var last = ""
        while true {
            let page = try database.run(sql, [last, payer])
            for row in page {
                let id: String = try row["id"]
                let review: Review = try row["review"]
                for stop in review.stops where stop.status == .wished {
                    wishes.append(PaymentStop(stop.kind, of: id, terms: stop.terms))
                }
                last = id
            }
            if page.count < Self.wishPageSize { return wishes }
        }
    }

    /// Whether a stop in the audit log is no news: a mark that the journal has, or one of its own wishes. Reading a
    /// wish back must not settle it, because another part of the log may be missing.
    package func hasWithoutPayment(_ stop: StoredStop, of id: String) throws -> Bool {
        let isMark = stop.kind == .hold && id.hasPrefix(ListMark.prefix)
        guard isMark || stop.kind == .cancelTerms else { return false }
        let reviews: [Review] = try database.run(Self.query(ofReviews: PaymentID(id))).map { try $0["review"] }
        let same = reviews.flatMap { $0.stops }.filter { $0.kind == stop.kind && $0.terms == stop.terms }
        return same.contains { isMark || $0.status == .wished }
    }

    /// The IDs of all marks of held lists.
    package func listMarks() throws -> Set<String> {
        // A mark continues with hexadecimal digits.
        let sql = "SELECT id FROM reviews WHERE id > ? AND id < ?"
        return Set(try database.run(sql, [ListMark.prefix, ListMark.prefix + "g"]).map { try $0["id"] as String })
    }

    static func query(ofMarkedList name: String, caller: String) -> Statement {
        Statement("SELECT 1 FROM reviews WHERE id = ? LIMIT 1", [ListMark.id(ofList: name, caller: caller)])
    }
}
