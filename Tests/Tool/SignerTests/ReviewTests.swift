// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Testing
import TextFormats

@testable import Signer

@Suite("what the signer knows about people's decisions")
struct ReviewTests {
    private let start = Moment(milliseconds: 1_800_000_000_000)
    private let open = PaymentRequest([0xAB], note: nil, rejection: nil)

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

    @Test("a payment that has waited requires approvals unless the inbox still shows its request")
    func missingRequest() {
        for requests in [[open], [], nil] {
            var review = Review(exposure: .possible(since: start))
            review.endRequest(begunAt: start.adding(.seconds(1)), waitingAs: "ab")
            review.compare(withInbox: requests, at: start)
            #expect(review.requiresApprovals == (requests != [open]))
        }
    }

    @Test("the journal returns every review as it was stored")
    func column() {
        for exposure in [Review.Exposure.unseen, .possible(since: start), .inInbox(request: "ab"), .unknown] {
            let rejections = [Rejection(note: nil), Rejection(note: "\"é\"", name: "a", reason: "b", request: "ab")]
            let review = Review(exposure: exposure, rejections: rejections)
            #expect(Review(column: review.column) == review)
        }
    }
}
