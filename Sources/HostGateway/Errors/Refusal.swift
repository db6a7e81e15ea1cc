// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAPI
import TextFormats
import Contract
import HTTPTypes
import NIOCore
import NIOHTTP1
import Protocol

/// An error answer: a sentence for people, a reason for programs, and further details.
struct Refusal: Error, Sendable {
    var status: HTTPResponse.Status
    let reason: String
    var message: String
    var field: String?
    var hint: String?
    var state: Phase?
    var allowedStates: [Phase] = []
    /// For 405: the hash of the manifest that the enclave holds, 32 bytes.
    var manifestHash: [UInt8]?
    /// The result for each share of the call.
    var shares: [InjectSharesResult.Judgement]?
    /// What members must approve first.
    var wanted: WantedOperation?
    /// Its id in the inbox.
    var inboxRequest: [UInt8]?
    var rejection: PaymentRequest.Rejection?
    /// For `log_unread`.
    var position: String?
    var budget: ShortBudget?
    var decision: Decision?
    /// For 405: the methods of the path.
    var allow: String?
    /// Seconds.
    var retryAfter: Int?
    /// Whether the connection cannot be used for another request.
    var closes = false

    init(_ status: HTTPResponse.Status, _ reason: String, _ message: String) {
        self.status = status
        self.reason = reason
        self.message = message
    }

    init(_ error: RequestError) {
        // NIO knows the name of the status, which is also in the first line of the answer.
        let status = HTTPResponseStatus(statusCode: error.reason.status)
        self.init(
            .init(code: error.reason.status, reasonPhrase: status.reasonPhrase), error.reason.rawValue, error.message)
        field = error.field
        hint = error.hint
        if [.busy, .outOfSecureMemory, .rateLimited, .floorUnknown].contains(error.reason) { retryAfter = 1 }
        closes = error.reason == .bodyTooLarge || error.reason == .requestTimeout
    }

    /// The enclave's refusal of a body, in the words of the gateway's own reading if that fails too.
    init(_ error: EnclaveError, explainedBy reading: () throws(RequestError) -> Void) {
        do {
            try reading()
            self.init(error)
        } catch let explanation {
            self.init(explanation)
            decision = error.entered
        }
    }

    /// Any error of a route. An unknown error becomes `internal`, without details.
    init(_ error: any Error) {
        switch error {
        case let refusal as Refusal: self = refusal
        case let error as RequestError: self.init(error)
        case let error as EnclaveError: self.init(error)
        case let error as EnclaveCallError: self.init(error)
        default: self.init(.internalServerError, "internal", "Something went wrong in the gateway.")
        }
    }

    /// The body, in the usual form or that of RFC 9457.
    func answer(requestIdentifier: String, asProblem: Bool) -> Answer {
        var object = JSONObject()
        let keys = ErrorAnswer.keys
        if asProblem {
            let keys = ErrorAnswer.Problem.keys
            object.write(keys.type, "urn:renclave:problem:\(reason)")
            object.write(keys.title, status.reasonPhrase)
            object.write(keys.status, status.code)
            object.write(keys.detail, message)
        } else {
            object.write(keys.sentence, message)
            object.write(keys.code, status.code)
        }
        object.write(keys.reason, reason)
        object.write(keys.request, requestIdentifier)
        object.write(keys.field, field)
        object.write(keys.state, state)
        object.write(keys.allowedStates, allowedStates.isEmpty ? nil : allowedStates)
        object.write(keys.manifestHash, manifestHash)
        object.write(keys.shares, shares) { $1.write(to: &$0) }
        object.write(keys.operation, wanted?.json)
        object.write(keys.approvalsNeeded, wanted?.threshold)
        object.write(keys.validUntil, wanted?.validUntil)
        if let inboxRequest { object.write(keys.inboxRequest, inboxRequest) }
        object.write(because: wanted?.because)
        object.write(keys.rejectedBy, rejection?.name)
        object.write(keys.rejectionReason, rejection?.reason)
        object.write(keys.listRejected, rejection?.listTime)
        object.write(keys.position, position)
        object.write(keys.budget, budget?.name)
        object.write(keys.left, budget?.left)
        object.write(keys.retryAfter, budget?.wait)
        object.write(keys.receipt, decision?.receipt?.json.compact())
        object.write(keys.hint, hint)
        return Answer(
            status: status,
            contentType: asProblem ? "application/problem+json" : "application/json",
            body: object.finished()
        )
    }
}
