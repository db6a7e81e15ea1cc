// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract

/// A change of a payment or a deposit, as `GET events` and the webhook deliver it.
package struct ReportedEvent: APIObject {
    package static var name: String? { "Event" }

    package var id = ""
    package var type = ""
    package var timestamp = ""
    package var data = WrittenJSON.null
    package var deposit: String?

    package static let members: [Member<Self>] = [
        Member(\.id, "id", Text(), "The event ID. Also serves as the cursor for fetching later events."),
        Member(
            \.type, "type",
            Forms.word(
                StateName.allCases.map(type) + [restored] + DepositNews.allCases.map(\.rawValue),
                rule: "`payment.` and a state, `journal.restored`, `deposit.received` or `deposit.swept`"),
            "The new state. After `journal.restored`, send all unfinished payments again with the same IDs."),
        Member(\.timestamp, "timestamp", Forms.time, "When it changed."),
        Member(
            \.data, "data", Forms.written("Payment", ReportedPayment.schema),
            "The payment at that time. Unless the type begins with `payment.`, it's a placeholder without an `id`."),
        Member(
            \.deposit, "deposit_id", Text().optional,
            "The ID of a `deposit.` event's deposit. Never book from an event: list the deposits."),
    ]

    package init() {}

    /// The `type` of the event that says that the journal has gone back, and may have lost accepted payments.
    package static let restored = "journal.restored"

    /// The `type` of an event for a payment in this state.
    package static func type(for state: StateName) -> String { "payment.\(state.rawValue)" }
}

/// The `type` of an event about a deposit.
package enum DepositNews: String, CaseIterable, Sendable {
    case received = "deposit.received"
    case swept = "deposit.swept"
}

/// The response of `GET events`.
package struct ListedEvents: APIObject {
    package static var name: String? { "EventList" }

    package var events: [ReportedEvent] = []
    package var cursor: String?

    package static let members: [Member<Self>] = [
        Member(\.events, "events", List(Nested<ReportedEvent>()), "The events, oldest first."),
        Member(\.cursor, "cursor", Text().optional, "Pass this as the `after` parameter in the next call."),
    ]

    package init() {}
}

/// What the signer asks a screening program.
package struct ScreeningQuestion: APIObject {
    package static var name: String? { "Screening" }

    package var id = ""
    package var chain = ""
    package var from = ""
    package var to = ""
    package var amount = ""

    package static let members: [Member<Self>] = [
        Member(\.id, "id", Text(), "The payment ID."),
        Member(\.chain, "chain", Text(), "The chain's name, or its ID if it has no name."),
        Member(\.from, "from", Text(), "The sender's address."),
        Member(\.to, "to", Text(), "The recipient's address."),
        Member(\.amount, "amount", Text(), "The amount, with its symbol."),
    ]

    package init() {}
}

/// The response of a screening program.
package enum ScreeningAnswer {
    /// Whether the payment may be signed.
    package enum Decision: String, CaseIterable, Sendable {
        case allow, deny, later
    }

    /// Any other value is an error.
    package static let decision = Field("decision", Forms.choice(Decision.self), "Whether the payment may be signed.")
    /// For people.
    package static let reason = Field(
        "reason", Text().optional, "Required with `deny`. It appears in the payment's explanation.")
    /// For the OpenAPI document.
    package static let object = NamedObject(name: "Verdict", fields: Fields([decision, reason]))
}
