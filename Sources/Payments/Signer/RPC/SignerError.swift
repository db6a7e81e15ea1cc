// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAccess
import Protocol
import Session
import TextFormats

/// Why a call has no result. JSON-RPC and REST write it in their own forms.
struct SignerError: Error, Sendable {
    /// The codes of JSON-RPC 2.0.
    enum Code: Int {
        case badJSON = -32700
        case badRequest = -32600
        case unknownMethod = -32601
        case badParameters = -32602
        /// Libraries repeat a call after -32603, but not after this one.
        case failed = -32000
    }

    /// The reasons that the gateway's API does not have.
    enum Cause: String, CaseIterable {
        case unknownAccount = "unknown_account"
        case gatewayUnavailable = "gateway_unavailable"
        case forgedAnswer = "forged_answer"
        case nodeUnavailable = "node_unavailable"
        case nodeRefused = "node_refused"
        /// The node may have the transaction.
        case outcomeUnknown = "outcome_unknown"
        case idConflict = "id_conflict"
        case needsConfirmation = "needs_confirmation"
        case addressInUse = "address_in_use"
        case journalRequired = "journal_required"
        case journalUnavailable = "journal_unavailable"
        case noncePending = "nonce_pending"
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

        fileprivate var status: Int {
            switch self {
            case .unknownAccount, .unknownPayment: 404
            case .idConflict, .needsConfirmation, .addressInUse, .journalRequired, .insufficientFunds, .paymentClosed,
                .cannotCancel, .unknownCursor:
                409
            case .gatewayUnavailable, .forgedAnswer, .nodeUnavailable, .nodeRefused, .outcomeUnknown: 502
            case .journalUnavailable, .noncePending, .screeningPending: 503
            case .screeningDenied, .screeningRequired: 403
            }
        }
    }

    /// Cases that the signer handles differently, although clients see them under a more general reason.
    enum Circumstance {
        case feeLimitReached, awaitsExpiry, restoredJournal
        /// The node didn't finish a trial in time, which can be due to this one payment.
        case slowSimulation
    }

    let reason: String
    let sentence: String
    private(set) var circumstance: Circumstance?
    /// For REST.
    private(set) var status: Int
    /// Set if the node has limited a call that sends nothing. Such an error must not leave a call that has
    /// signed or sent anything, because clients repeat it.
    private(set) var slowDown: SlowDown?
    /// The body of a refusal, as the gateway writes it.
    private(set) var body: WrittenJSON
    /// Set if the gateway has refused.
    private(set) var refusal: GatewayRefusal?
    /// The start of a node's own words, which are foreign text.
    private(set) var nodeMessage: String?
    private(set) var nodeCode: Int?
    private let code: Code
    /// The error object of a node, which clients get as it came.
    private var original: WrittenJSON?

    private init(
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
    init(_ error: RequestError, as code: Code = .badParameters) {
        self.init(
            code, status: error.reason.status, reason: error.reason.rawValue, error.message,
            [("field", error.field.map(WrittenJSON.text)), ("hint", error.hint.map(WrittenJSON.text))])
    }

    init(_ code: Code, _ reason: Reason, _ sentence: String, hint: String? = nil) {
        self.init(RequestError(reason, message: sentence, hint: hint), as: code)
    }

    /// - Parameter mayPass: true if this case of its cause can end by itself.
    init(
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

    /// The gateway's refusal, with all its fields.
    init(refused answer: GatewayAnswer, by address: GatewayAddress) {
        guard (400..<600).contains(answer.status), let refusal = GatewayRefusal(answer),
            let node = try? JSONNode(parsing: answer.body)
        else {
            self.init(answer.refusal(from: address))
            return
        }
        // Clients act on what the signer says of its journal. With `payment_closed`, they would pay again.
        guard Cause(rawValue: refusal.reason) == nil else {
            self = .forged
            return
        }
        self.init(
            answer.status == 400 ? .badParameters : .failed, status: answer.status, reason: refusal.reason,
            refusal.sentenceWithWayOut, [])
        body = WrittenJSON(node)
        self.refusal = refusal
    }

    /// A call lacks approvals, and waiting for them is of no use.
    ///
    /// - Parameter request: the id under which it waits now, if it does.
    init(endingWait sentence: String, hint: String, request: String?) {
        self.init(
            .failed, status: 403, reason: Reason.approvalRequired.rawValue, sentence,
            [("request", request.map(WrittenJSON.text)), ("hint", .text(hint))])
    }

    /// A rejection from the journal or a dry run, with the fields that the gateway gives it.
    init(_ rejection: Rejection) {
        self.init(
            .failed, status: Reason.rejected.status, reason: Reason.rejected.rawValue, rejection.sentence,
            [
                ("hint", .text("to request approval again, change the note")),
                ("request", rejection.request.map(WrittenJSON.text)),
                ("rejected_by", rejection.name.map(WrittenJSON.text)),
                ("rejection_reason", rejection.reason.map(WrittenJSON.text)),
            ])
    }

    /// The node's own error, such as the data of a revert.
    ///
    /// - Parameter isLimited: whether it's a ``RateLimit``.
    init(ofNode error: JSONNode, isLimited: Bool = false) {
        let fields = try? error.members(["message", "code"])
        let message = try? fields?["message"]?.string().cut(toScalars: 200)
        let code = fields?["code"].flatMap { Int(String(decoding: $0.written, as: UTF8.self)) }
        let words = message.map(NodeQuotation.sentence) ?? ""
        if isLimited || NodeReply.isOverload(code: code, message: message ?? "") {
            self.init(.nodeUnavailable, "The node is overloaded or is rate limiting requests.\(words)")
        } else {
            self.init(.nodeRefused, "The node refused the call.\(words)")
        }
        nodeMessage = message
        nodeCode = code
        original = WrittenJSON(error)
    }

    /// A node's refusal that has no error object.
    init(nodeMessage message: String) {
        let text = message.cut(toScalars: 200)
        self.init(.nodeRefused, "The node refused the call.\(NodeQuotation.sentence(quoting: text))")
        nodeMessage = text
        original = .object([("code", WrittenJSON(.number(Code.failed.rawValue))), ("message", .text(text))])
    }

    /// - Parameter cause: the node's words, after it has tried the transaction.
    init(expectedToFail cause: String) { self.init(nodeMessage: "execution would fail: \(cause)") }

    init(_ error: any Error) {
        switch error {
        case let error as SignerError: self = error
        case let error as RequestError: self.init(error, as: .badParameters)
        case let failure as CommandFailure where failure == .forged: self.init(.forgedAnswer, failure.sentence)
        case let failure as CommandFailure: self.init(.gatewayUnavailable, failure.sentence)
        default: self.init(.failed, .internal, "The signer encountered an internal error.")
        }
    }

    mutating func askToSlowDown(_ slowDown: SlowDown) {
        self.slowDown = slowDown
        status = SlowDown.status
        body = Self(code, status: status, reason: reason, sentence, [("hint", .text("wait, then try again"))]).body
    }

    func marked(as circumstance: Circumstance) -> Self {
        var error = self
        error.circumstance = circumstance
        return error
    }

    static var forged: Self { Self(CommandFailure.forged) }

    var hint: String? { text("hint") }

    /// A field of its body.
    func text(_ name: String) -> String? { try? body.node(named: "").members([name])[name]?.string() }

    func isOf(_ cause: Cause) -> Bool { refusal == nil && reason == cause.rawValue }

    /// Whether the same call may pass a moment later.
    var isTemporary: Bool {
        [429, 503, 504].contains(status) && reason != Reason.requestTimeout.rawValue || isOf(.gatewayUnavailable)
            || isOf(.nodeUnavailable)
    }

    /// Whether a node has answered, and said no.
    var isOfNode: Bool { original != nil && isOf(.nodeRefused) }

    /// The `error` of JSON-RPC.
    var object: WrittenJSON {
        original
            ?? .object([("code", WrittenJSON(.number(code.rawValue))), ("message", .text(sentence)), ("data", body)])
    }
}

/// How a payment's explanation quotes a node. The journal stores a node's message in no other form.
enum NodeQuotation {
    private static let opening = " It responded with "

    /// It follows another sentence.
    static func sentence(quoting message: String) -> String { "\(opening)\(message.quoted)." }

    /// What nodes have said, with any escapes left in.
    static func messages(in explanation: String) -> [String] {
        explanation.split(separator: opening + "\"").dropFirst().compactMap { rest in
            rest.lastIndex(of: "\"").map { String(rest[..<$0]) }
        }
    }
}

extension WalletClient {
    /// Makes a call with this body.
    ///
    /// - Throws: ``SignerError`` if it is refused.
    func granted(_ call: WalletRequest.Call, _ body: [UInt8]) async throws -> Exchange {
        let exchange = try await send(call, body)
        guard exchange.answer.status == 200 else { throw SignerError(refused: exchange.answer, by: gateway.address) }
        return exchange
    }
}
