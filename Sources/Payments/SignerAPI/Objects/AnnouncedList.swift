// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract

/// A row that a client is about to submit.
package struct AnnouncedRow: APIObject {
    package var id = ""
    package var amount = ""
    package var chain = ""
    package var to: String?
    package var from: String?

    package static let members: [Member<Self>] = [
        Member(\.id, "id", Forms.term, "The payment ID."),
        Member(\.amount, "amount", Forms.term, "The amount, with its symbol."),
        Member(\.chain, "chain", Forms.term, "The chain's name, or its ID if it has no name."),
        Member(
            \.to, "to", Forms.term.optional,
            "The recipient. Without it, cancelling the list can't cover this row before it's submitted."),
        Member(\.from, "from", Text().optional, PaymentOrder.senderSummary),
    ]

    package init() {}
}

/// The request of `POST lists`.
package struct AnnouncedList: APIObject {
    package static var name: String? { "Announcement" }

    package var list = ""
    package var payments: [AnnouncedRow] = []

    package static let members: [Member<Self>] = [
        Member(\.list, "list", Text(1...128, isVisible: true), "The list's name."),
        Member(
            \.payments, "payments", List(Nested<AnnouncedRow>(), 0...ListToCheck.mostRows),
            "The rows that are still to come. They replace those of an earlier call."),
    ]

    package init() {}
}

/// The response of `POST lists`.
package struct StoredAnnouncement: APIObject {
    package static var name: String? { "Announced" }

    package var count: Int64 = 0

    package static let members: [Member<Self>] = [Member(\.count, "count", Forms.count, "How many rows are announced.")]

    package init() {}
}
