// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Foundation
import Intent
import Testing
import TextFormats
import VectorKit

@testable import NodeCache
@testable import PaymentEngine
@testable import PaymentJournal
@testable import SignerAPI

@Suite("what the signer knows about people's decisions")
struct ReviewTests {
    private let start = Moment(milliseconds: 1_800_000_000_000)
    private let open = PaymentRequest([0xAB], note: nil, rejection: nil, isPassing: true)

    @Test("after a lost response, an empty inbox proves that nobody rejected, but only while it would keep a rejection")
    func lostResponse() {
        for (delay, requiresApprovals) in [(Duration.seconds(5), false), (Review.retention, true)] {
            var review = Review()
            review.beginRequest(at: start)
            #expect(review.needsInbox)
            review.compare(withInbox: [], at: start.adding(delay))
            review.compare(withInbox: [], at: start.adding(Review.retention * 9))
            #expect(review.requiresApprovals == requiresApprovals)
        }
    }

    @Test("a payment that has waited requires approvals, unless the inbox shows a passing cause")
    func missingRequest() {
        let asking = PaymentRequest([0xAB], note: nil, rejection: nil)
        for requests in [[open], [asking], [open, asking], [], nil] {
            var review = Review(exposure: .possible(since: start))
            review.endRequest(begunAt: start.adding(.seconds(1)), waitingAs: "ab")
            review.compare(withInbox: requests, at: start)
            #expect(review.requiresApprovals == (requests != [open]))
        }
    }

    @Test("a payment that an earlier release left in the inbox is held, unless a passing condition put it there")
    func upgrade() throws {
        let stored = try payment("waiting", in: journal(ofVersion: 23)).review
        guard case .inInbox(let request) = stored.exposure else { throw MissedCase(description: "it isn't waiting") }
        for isPassing in [true, false] {
            var review = stored
            let present = PaymentRequest(Hex.decode(request) ?? [], note: nil, rejection: nil, isPassing: isPassing)
            review.compare(withInbox: [present], at: start)
            #expect(review.requiresApprovals == !isPassing)
        }
    }

    @Test("the journal returns every review as it was stored")
    func column() {
        for exposure in [Review.Exposure.unseen, .possible(since: start), .inInbox(request: "ab"), .held] {
            let rejections = [Rejection(note: nil), Rejection(note: "\"é\"", name: "a", reason: "b", request: "ab")]
            var review = Review(exposure: exposure, rejections: rejections)
            #expect(Review(column: review.column) == review)
            (review.isHeldBySender, review.isSentAgain, review.withdrawingSince) = (true, true, start)
            review.sentAfter = ListRejection(name: "a", reason: "b", at: start)
            review.rejections[1].listTime = start
            #expect(Review(column: review.column) == review)
        }
    }

    @Test("an upgrade from version 22 keeps a rejection, even one that a later refusal had overwritten")
    func version22() throws {
        let records = try journal(ofVersion: 22)
        #expect(try payment("rejected", in: records).review.rejection(ofNote: "March") != nil)
        #expect(try payment("overwritten", in: records).review.rejection(ofNote: "March") != nil)
        #expect(try payment("waiting", in: records).review.needsInbox)
        #expect(try !payment("refused", in: records).review.requiresApprovals)
    }

    @Test("a journal of version 23 opens with its reviews and fees")
    func version23() throws {
        let records = try journal(ofVersion: 23)
        #expect(try payment("mined", in: records).attempts[0].receipt?.details.fee == Amount(42_000_000_000_000))
        #expect(try payment("rejected", in: records).standingRejection?.name == "dora")
        #expect(try payment("waiting", in: records).review.needsInbox)
        let id = PaymentID("rejected")
        #expect(try records.recoveredReview(of: id, caller: "payouts", payer: "any")?.rejections.count == 1)
        #expect(try records.recoveredReview(of: id, caller: "another", payer: "any") == nil)
    }

    @Test("the stops of a journal of version 29 keep their states, and are open until the audit log has them")
    func version29() throws {
        let records = try journal(ofVersion: 29)
        let gone = try payment("gone", in: records)
        #expect(gone.review.stops == [StoredStop(.cancel, of: gone.effect, status: .reported)])
        #expect(gone.state.name == .cancelled && !gone.awaitsLog)
        let open: [Payment<EVMFamily>] = try records.openPayments(of: try #require(records.accounts().first).number)
        #expect(open.contains { $0.id == "gone" })
    }

    private func journal(ofVersion version: Int) throws -> Records {
        let path = Vectors.ownFolder.appending(path: "files/\(version)/signer/payments.sqlite").path
        let copy = try SQLiteDatabase(path).copied()
        try JournalMigration.run(on: copy)
        return Records(database: copy)
    }

    private func payment(_ id: String, in records: Records) throws -> Payment<EVMFamily> {
        let entry: JournalEntry<EVMFamily>? = try records.entry(withID: PaymentID(id))
        return try #require(entry).payment
    }
}
