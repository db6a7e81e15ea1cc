// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract

/// The request of `POST payments/confirm`.
package struct ConfirmationOrder: APIObject {
    package static var name: String? { "Confirmation" }

    package var lacking: LackingTransactions?
    package var accept: String?

    package static let members: [Member<Self>] = [
        Member(
            \.lacking, LackingTransactions.field,
            Forms.choice(LackingTransactions.self, refusal: "must be resend or reset").optional,
            "What to do with transactions that the node doesn't have."),
        Member(
            \.accept, "accept", Text().optional,
            "The errors that named missing parts of the audit log or others' access, or their IDs, to accept them."),
    ]

    package init() {}
}

/// The response of `POST payments/confirm`.
package struct ConfirmedAddresses: APIObject {
    package static var name: String? { "Confirmed" }

    package var confirmed: [ConfirmedAddress] = []
    package var warnings: [String]?

    package static let members: [Member<Self>] = [
        Member(
            \.confirmed, "confirmed", List(Nested<ConfirmedAddress>()),
            "The confirmed addresses. Empty if none needed confirmation."),
        Member(
            \.warnings, "warnings", List(Text()).optional,
            "One for each address that already pays, although others can move its money outside the rules."),
    ]

    package init() {}
}

/// An address that has resumed.
package struct ConfirmedAddress: APIObject {
    package var address = ""
    package var doubt = ""

    package static let members: [Member<Self>] = [
        Member(\.address, "address", Text(), "An address that accepts payment IDs again."),
        Member(\.doubt, "doubt", Text(), "Why the address needed confirmation."),
    ]

    package init() {}
}
