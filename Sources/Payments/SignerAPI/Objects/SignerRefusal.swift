// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import TextFormats

/// The fields of an error that clients act on. A refusal of the gateway can have more.
package struct ErrorFields: APIObject {
    package static var name: String? { "Error" }

    package var sentence = ""
    package var status: Int64 = 0
    package var reason = ""
    package var hint: String?
    package var field: String?
    package var inboxRequest: String?
    package var transaction: String?
    package var retryAfter: Int64?
    package var rejectedBy: String?
    package var rejectionReason: String?
    package var listRejected: Int64?

    package static let members: [Member<Self>] = [
        Member(\.sentence, "error", Text(), "What happened."),
        Member(\.status, "code", Forms.count, "The HTTP status."),
        Member(
            \.reason, "reason", Forms.word(reasons, rule: "a string"),
            "A machine-readable error code. Later releases may add new values."),
        Member(\.hint, "hint", Text().optional, "What to do next."),
        Member(\.field, "field", Text().optional, "The invalid field."),
        Member(\.inboxRequest, "request", Text().optional, "The ID of the request in the approvers' inbox."),
        Member(
            \.transaction, "transaction_id", Text().optional,
            "The transaction ID of a payment whose outcome is unknown."),
        Member(
            \.retryAfter, "retry_after_ms", Forms.count.optional,
            "With `over_budget`: how long until the budget has enough, if it ever will."),
        Member(\.rejectedBy, "rejected_by", Text().optional, "Who rejected it, if a person did."),
        Member(\.rejectionReason, "rejection_reason", Text().optional, "The reason that they gave."),
        Member(\.listRejected, "list_rejected_ms", Forms.count.optional, "When, if they rejected the whole list."),
    ]

    package init() {}

    private static let reasons = Reason.allCases.map(\.rawValue) + SignerError.Cause.allCases.map(\.rawValue)
}

/// A signer's error, as its client gets it.
package struct SignerRefusal: Error, Sendable {
    /// The `field` of an error that asks a person about a missing part of the audit log.
    package static let missingLogField = "failover"
    /// The `field` of `needs_confirmation` if others can move the sender's money.
    package static let outsideAccessField = "from"

    static var form: Custom<Self> {
        Custom("Error", ErrorFields.schema) { node throws(RequestError) in
            try Self(body: node.written)
        } write: {
            $0.body
        }
    }

    /// With all of its fields.
    package let body: WrittenJSON
    package var fields: ErrorFields
    /// Set if a node's rate limit has stopped the call.
    package let slowDown: SlowDown?

    /// Reads a response.
    package init(body: [UInt8], slowDown: SlowDown? = nil) throws(RequestError) {
        self.body = WrittenJSON(valid: body)
        fields = try ErrorFields(response: body)
        self.slowDown = fields.reason == SignerError.Cause.nodeUnavailable.rawValue ? slowDown : nil
    }

    /// The error of a signer in this process.
    package init(_ error: SignerError) {
        body = error.body
        fields = error.fields
        slowDown = error.isOf(.nodeUnavailable) ? error.slowDown : nil
    }

    package var reason: String { fields.reason }
    package var sentence: String { fields.sentence }
    /// The body, as a part of other JSON.
    package var json: JSONValue { (try? JSONValue(parsing: body.bytes)) ?? .null }

    /// Whether an operator must confirm that the journal is right. If the node lacks transactions, a plain confirmation
    /// does not help, and the hint has the way out.
    package var needsConfirmation: Bool {
        reason == SignerError.Cause.needsConfirmation.rawValue && fields.field != LackingTransactions.field
    }

    /// Whether a confirmation must name this very error.
    package var isOfMissingLog: Bool { fields.field == Self.missingLogField }

    /// Whether others can move the sender's money. A confirmation must name them.
    package var isOfOutsideAccess: Bool { needsConfirmation && fields.field == Self.outsideAccessField }

    /// Whether the other payments of a list can still pass.
    package var isOfOnePayment: Bool {
        let ofRules: [Reason?] = [
            .notPermitted, .overBudget, .noGrant, .rejected, .approvalRequired, .outOfRange, .paymentStopped,
        ]
        let ofSigner: [SignerError.Cause?] = [
            .idConflict, .insufficientFunds, .nodeRefused, .noncePending, .outcomeUnknown, .paymentClosed,
            .screeningDenied, .screeningRequired,
        ]
        return ofRules.contains(Reason(rawValue: reason)) || ofSigner.contains(SignerError.Cause(rawValue: reason))
    }

    /// Whether the same call may pass a moment later.
    package var isTemporary: Bool {
        let outages: [SignerError.Cause?] = [.gatewayUnavailable, .nodeUnavailable]
        return outages.contains(SignerError.Cause(rawValue: reason)) || [429, 503].contains(fields.status)
    }
}
