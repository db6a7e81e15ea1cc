// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol
import Contract
import HTTPTypes
import NIOCore

/// The answer of a route, without the headers that all answers have.
struct Answer: Sendable {
    let status: HTTPResponse.Status
    let contentType: String
    let body: ByteBuffer
    /// Whether the enclave used the quorum key for it.
    var usesKey = false
    var decision: Decision?
    /// For a batch: the decision on each request, for the metrics.
    var parts: [(decision: Decision, refusal: Refusal?)] = []
    /// Work that must end before the answer leaves.
    var prelude: (@Sendable () async -> Void)?
    /// If set, this is no answer yet: the work gives the next step.
    private(set) var sequel: (@Sendable () async -> Step)?
    /// The `Retry-After` of a peer's answer.
    var retryAfter: String?

    init(status: HTTPResponse.Status = .ok, contentType: String = "application/json", body: ByteBuffer) {
        self.status = status
        self.contentType = contentType
        self.body = body
    }

    init(status: HTTPResponse.Status = .ok, contentType: String = "application/json", body: [UInt8]) {
        self.init(status: status, contentType: contentType, body: ByteBuffer(bytes: body))
    }

    /// Stands for the answer that further work leads to.
    static func continued(by sequel: @escaping @Sendable () async -> Step) -> Answer {
        var answer = Answer(status: .internalServerError, body: ByteBuffer())
        answer.sequel = sequel
        return answer
    }

    /// The same answer, marked as one that needed the quorum key.
    var madeWithKey: Answer {
        var answer = self
        answer.usesKey = true
        return answer
    }

    /// A JSON object.
    static func json(
        status: HTTPResponse.Status = .ok,
        capacity: Int = 512,
        _ members: (inout JSONObject) -> Void
    ) -> Answer {
        var object = JSONObject(capacity: capacity)
        members(&object)
        return Answer(status: status, body: object.finished())
    }

    /// A wrapped answer: the result, and the identifier of the request.
    static func wrapped(
        _ call: Call,
        _ requestIdentifier: String,
        capacity: Int = 512,
        _ members: (inout JSONObject) -> Void
    ) -> Answer {
        .json(capacity: capacity) { $0.write(wrapped: call, requestIdentifier: requestIdentifier, members) }
    }
}
