// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
import Protocol
import QuotedText
import TextFormats

/// Why a call has no result. JSON-RPC and REST write it in their own forms.
package struct SignerError: Error, Sendable {
    /// The codes of JSON-RPC 2.0.
    package enum Code: Int {
        case badJSON = -32700
        case badRequest = -32600
        case unknownMethod = -32601
        case badParameters = -32602
        /// Libraries repeat a call after -32603, but not after this one.
        case failed = -32000
    }

    /// The reasons that the gateway's API does not have.
    package enum Cause: String, CaseIterable {
        case unknownAccount = "unknown_account"
        case gatewayUnavailable = "gateway_unavailable"
        case forgedAnswer = "forged_answer"
        case nodeUnavailable = "node_unavailable"
        case nodeRefused = "node_refused"
        /// The node may have the transaction.
        case outcomeUnknown = "outcome_unknown"
        case idConflict = "id_conflict"
        /// A transfer without an ID equals a recent one.
        case equalTransfer = "equal_transfer"
        case needsConfirmation = "needs_confirmation"
        case addressInUse = "address_in_use"
        case journalRequired = "journal_required"
        case journalUnavailable = "journal_unavailable"
        case noncePending = "nonce_pending"
        case feeTooHigh = "fee_too_high"
        case insufficientFunds = "insufficient_funds"
        case unknownPayment = "unknown_payment"
        /// The payment was never paid, and its ID can't be used again.
        case paymentClosed = "payment_closed"
        /// Says nothing about whether the payment is paid.
        case cannotCancel = "cannot_cancel"
        case unknownCursor = "unknown_cursor"
        case screeningDenied = "screening_denied"
        case screeningPending = "screening_pending"
        /// This call, or this process, can't screen the payment.
        case screeningRequired = "screening_required"
        /// The signer doesn't watch deposits, or not this chain, token or wallet.
        case notWatched = "not_watched"
        case unknownDeposit = "unknown_deposit"
        /// The deposit's state, or the address's remainder, isn't one that the call applies to.
        case depositConflict = "deposit_conflict"
        /// The enclave's proof or the node doesn't confirm what the journal has.
        case depositUnverified = "deposit_unverified"

        /// 503 instead if the case can end by itself.
        package var status: Int {
            switch self {
            case .unknownAccount, .unknownPayment, .unknownDeposit: 404
            case .idConflict, .needsConfirmation, .addressInUse, .journalRequired, .insufficientFunds, .paymentClosed,
                .cannotCancel, .unknownCursor, .equalTransfer, .notWatched, .depositConflict, .depositUnverified:
                409
            case .gatewayUnavailable, .forgedAnswer, .nodeUnavailable, .nodeRefused, .outcomeUnknown: 502
            case .journalUnavailable, .noncePending, .feeTooHigh, .screeningPending: 503
            case .screeningDenied, .screeningRequired: 403
            }
        }
    }

    /// Cases that the signer handles differently, although clients see them under a more general reason.
    package enum Circumstance {
        case feeLimitReached
        /// A transaction offers less than the node's price, and isn't replaced.
        case lowPrice
        /// A node's connection was reset or has timed out, which can pass at once.
        case interruptedCall
        /// The journal may have gone back, and a part of the audit log is missing.
        case restoredJournal
        /// The address has used a nonce that the audit log may explain.
        case unexplainedNonce
        /// The node didn't finish a trial in time, which can be due to this one payment.
        case slowSimulation
        /// The gateway or the enclave doesn't know a field of the signer's request.
        case outdatedGateway
        /// The payment waits for something that ends by itself, instead of asking people.
        case passingCondition
        /// The sender requires approvals, and no rule with approvals permits the payment.
        case noApprovers
    }

    package let reason: String
    package let sentence: String
    package private(set) var circumstance: Circumstance?
    /// For REST.
    package private(set) var status: Int
    /// Set if the node has limited a call that sends nothing. Such an error must not leave a call that has
    /// signed or sent anything, because clients repeat it.
    package private(set) var slowDown: SlowDown?
    /// The body of a refusal, as the gateway writes it.
    package private(set) var body: WrittenJSON
    /// Set if the gateway has refused.
    package private(set) var refusal: GatewayDecision?
    /// The start of a node's own words, which are foreign text.
    package private(set) var nodeMessage: String?
    package private(set) var nodeCode: Int?
    private let code: Code
    /// The error object of a node, which clients get as it came.
    private var original: WrittenJSON?

    package init(
        _ code: Code, status: Int, reason: String, _ sentence: String, _ more: WrittenJSON.Members
    ) {
        self.code = code
        self.status = status
        self.reason = reason
        self.sentence = sentence
        body = .object(
            [("error", .text(sentence)), ("code", WrittenJSON(.number(status))), ("reason", .text(reason))] + more)
    }

    /// - Parameter code: by default that of wrong parameters.
    package init(_ error: RequestError, as code: Code = .badParameters) {
        self.init(
            code, status: error.reason.status, reason: error.reason.rawValue, error.message,
            [("field", error.field.map(WrittenJSON.text)), ("hint", error.hint.map(WrittenJSON.text))])
    }

    package init(_ code: Code, _ reason: Reason, _ sentence: String, hint: String? = nil) {
        self.init(RequestError(reason, message: sentence, hint: hint), as: code)
    }

    /// - Parameter mayPass: true if this case of its cause can end by itself.
    package init(
        _ cause: Cause, _ sentence: String, hint: String? = nil, transaction: [UInt8]? = nil, field: String? = nil,
        mayPass: Bool = false
    ) {
        self.init(
            .failed, status: mayPass ? 503 : cause.status, reason: cause.rawValue, sentence,
            [
                ("field", field.map(WrittenJSON.text)), ("hint", hint.map(WrittenJSON.text)),
                ("transaction_id", transaction.map(WrittenJSON.data)),
            ])
    }

    /// The gateway's refusal.
    ///
    /// - Parameter body: all of its fields, which clients get as they came.
    package init(_ refusal: GatewayDecision, status: Int, reason: String, _ sentence: String, body: WrittenJSON) {
        self.init(status == 400 ? .badParameters : .failed, status: status, reason: reason, sentence, [])
        self.body = body
        self.refusal = refusal
    }

    /// A call lacks approvals, and waiting for them is of no use.
    ///
    /// - Parameter request: the id under which it waits now, if it does.
    package init(endingWait sentence: String, hint: String, request: String?) {
        self.init(
            .failed, status: 403, reason: Reason.approvalRequired.rawValue, sentence,
            [("request", request.map(WrittenJSON.text)), ("hint", .text(hint))])
    }

    /// The node's own error, such as the data of a revert.
    ///
    /// - Parameters:
    ///   - isLimited: whether it's a ``RateLimit``.
    ///   - isBehind: whether it says that the node hasn't reached a block, which another node may have.
    package init(ofNode error: JSONNode, isLimited: Bool = false, isBehind: Bool = false) {
        let fields = try? error.members(["message", "code"])
        let message = try? fields?["message"]?.string().cut(toScalars: 200)
        let code = fields?["code"].flatMap { Int(String(decoding: $0.written, as: UTF8.self)) }
        let words = message.map(Self.sentence(quoting:)) ?? ""
        if isLimited || NodeReply.isOverload(code: code, message: message ?? "") {
            self.init(.nodeUnavailable, "The node is overloaded or is rate limiting requests.\(words)")
        } else if isBehind {
            self.init(.nodeUnavailable, "The node is behind the chain.\(words)")
        } else {
            self.init(.nodeRefused, "The node refused the call.\(words)")
        }
        nodeMessage = message
        nodeCode = code
        original = WrittenJSON(error)
    }

    /// A node's refusal that has no error object.
    package init(nodeMessage message: String) {
        let text = message.cut(toScalars: 200)
        self.init(.nodeRefused, "The node refused the call.\(Self.sentence(quoting: text))")
        nodeMessage = text
        original = .object([("code", WrittenJSON(.number(Code.failed.rawValue))), ("message", .text(text))])
    }

    /// It follows another sentence.
    private static func sentence(quoting message: String) -> String { " It responded with \(message.quoted)." }

    /// - Parameter cause: the node's words, after it has tried the transaction.
    package init(expectedToFail cause: String) { self.init(nodeMessage: "execution would fail: \(cause)") }

    package init(_ error: any Error) {
        switch error {
        case let error as SignerError: self = error
        case let error as RequestError: self.init(error, as: .badParameters)
        case let failure as any SignerFailure: self = failure.signerError
        default: self.init(.failed, .internal, "The signer encountered an internal error.")
        }
    }

    /// Makes it an error that tells the client to wait.
    package mutating func askToSlowDown(_ slowDown: SlowDown) {
        self.slowDown = slowDown
        status = SlowDown.status
        body = Self(code, status: status, reason: reason, sentence, [("hint", .text("wait, then try again"))]).body
    }

    /// For a refusal with `unknown_field` of a request that the signer has written.
    package var asOutdatedGateway: Self {
        let advice = "The gateway or the enclave is too old for this signer. Upgrade both to the signer's release."
        var error = Self(.failed, status: status, reason: reason, "\(advice) \(sentence)", [])
        error.refusal = refusal
        return error.marked(as: .outdatedGateway)
    }

    /// Clients still see the same reason.
    package func marked(as circumstance: Circumstance) -> Self {
        var error = self
        error.circumstance = circumstance
        return error
    }

    /// Those of a gateway's refusal are its own, and are left out if one has the wrong type.
    package var fields: ErrorFields {
        (try? ErrorFields(response: body.bytes))
            ?? ErrorFields {
                $0.sentence = sentence
                $0.status = Int64(status)
                $0.reason = reason
            }
    }

    package var hint: String? { fields.hint }

    /// False for a gateway's refusal, which could claim any reason.
    package func isOf(_ cause: Cause) -> Bool { refusal == nil && reason == cause.rawValue }

    /// Whether the same call may pass a moment later.
    package var isTemporary: Bool {
        [429, 503, 504].contains(status) && reason != Reason.requestTimeout.rawValue || isOf(.gatewayUnavailable)
            || isOf(.nodeUnavailable)
    }

    /// Whether a node has answered, and said no.
    package var isOfNode: Bool { original != nil && isOf(.nodeRefused) }

    /// The `error` of JSON-RPC.
    package var object: WrittenJSON {
        original
            ?? .object([("code", WrittenJSON(.number(code.rawValue))), ("message", .text(sentence)), ("data", body)])
    }
}

/// An error of a module that this one doesn't know.
package protocol SignerFailure: Error {
    /// What the signer reports for it.
    var signerError: SignerError { get }
}

/// What a refusal of the gateway says about a request for a signature.
package struct GatewayDecision: Sendable {
    /// Whether people must approve the request first.
    package let lacksApprovals: Bool
    /// Whether it is about the fee limit of flexible approvals.
    package let isOfMaxFee: Bool
    /// The request's ID in the inbox.
    package let inboxRequest: String?
    /// Why the request waits, as a sentence.
    package let cause: String?
    /// The same in a few words.
    package let briefCause: String?
    /// Set if it needs approvals only for now.
    package let passingCondition: PassingCondition?
    package let approvalsNeeded: Int?
    /// With `log_unread`: it becomes valid once the audit log has been read.
    package let position: String?

    package init(
        lacksApprovals: Bool, isOfMaxFee: Bool, inboxRequest: String?, cause: String?, briefCause: String?,
        passingCondition: PassingCondition?, approvalsNeeded: Int?, position: String?
    ) {
        self.position = position
        self.lacksApprovals = lacksApprovals
        self.isOfMaxFee = isOfMaxFee
        self.inboxRequest = inboxRequest
        self.cause = cause
        self.briefCause = briefCause
        self.passingCondition = passingCondition
        self.approvalsNeeded = approvalsNeeded
    }
}
