// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import Protocol

extension JSONBody {
    /// Reads the body of a refusal; undeclared fields are ignored.
    ///
    /// Throws `invalid_json`, `wrong_type` or `duplicate_key`.
    package init(refusal bytes: [UInt8]) throws(RequestError) {
        try self.init(answer: bytes, Fields(ErrorAnswer.keys))
    }
}

/// The body of every refusal, in the usual form or that of RFC 9457.
package struct ErrorAnswer: FieldSet {
    /// The fields.
    package static let keys = ErrorAnswer()

    package let sentence = Field("error", Text(), "A human-readable error message.")
    package let code = Field("code", Whole<Int>(400...599), "The HTTP status.")
    package let reason = Field("reason", Word(of: Reason.self), "A machine-readable error code.")
    package let request = Field("request_id", Text(), "As in `X-Request-Id`.")
    package let field = Field(
        "field", Text().optional, "The field that caused the error, such as `share_members[3].pub_key`.")
    package let state = Field(
        "state", Choice<Phase>().optional,
        "The state of the enclave, for `wrong_state`, `method_not_allowed`, and `key_mismatch` of shares.")
    package let allowedStates = Field(
        "allowed_states", List(Choice<Phase>()).optional, "For `wrong_state`: the states that permit the call.")
    package let manifestHash = Field(
        "manifest_hash", Bytes("a hash", 32).optional,
        "For `method_not_allowed`: the hash of the enclave's manifest.")
    package let shares = Field(
        "shares", List(Object(InjectShares.Judgement.keys)).optional,
        "If no share was accepted: the result for each share.")
    package let operation = Field(
        "operation", Sealed().optional,
        "For `approval_required` with status 403: the operation that members must approve. It contains `kind`, "
            + "`quorum_key_fingerprint`, the wallet, and the request fields that describe the operation."
    )
    package let approvalsNeeded = Field(
        "approvals_needed", Whole<UInt32>().optional, "How many members must approve `operation`.")
    package let validUntil = Field(
        "valid_until_ms", Whole<Int64>().optional,
        "When the approvals expire, in milliseconds since 1970. Send it with `approvals`.")
    package let inboxRequest = Field(
        "request", Digits(16).optional, "For `approval_required` and `rejected`: the operation's ID in the inbox.")
    package let because = WaitingCause.field
    package let rejectedBy = Field("rejected_by", Text().optional, "For `rejected`: the approver's name.")
    package let rejectionReason = Field("rejection_reason", Text().optional, "The reason that the approver gave.")
    package let listRejected = ListRejection.time.optional
    package let position = Field(
        "position", Text(1...64).optional, "For `log_unread`: the position to send once the logs have been read.")
    package let budget = Field("budget", Text().optional, "For `over_budget`: the budget's name.")
    package let left = Field("left", Text().optional, "The amount left in that budget, such as `0.5 ETH`.")
    package let retryAfter = Field(
        "retry_after_ms", Whole<Int64>().optional,
        "Milliseconds until that budget has enough available. Absent if the request exceeds the budget's entire limit.")
    package let receipt = RulesCalls.receipt
    package let hint = Field("hint", Text().optional, "What to do next, if known.")

    /// With `Accept: application/problem+json`.
    package struct Problem: FieldSet {
        /// The fields.
        package static let keys = Problem()

        package let type = Field("type", Text(), "`urn:renclave:problem:` followed by the reason.")
        package let title = Field("title", Text(), "The name of the HTTP status.")
        package let status = Field("status", Whole<Int>(400...599), "The HTTP status.")
        package let detail = Field("detail", Text(), "A human-readable error message.")

        /// These fields, and all of the usual form except its first two.
        static let all = Fields(Fields(keys).all + Fields(ErrorAnswer.keys).all.dropFirst(2))
    }
}
