// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import NIOCore
import Protocol

/// A call to the enclave as a value: the request, the time limit, and how to turn the outcome into an answer.
struct EnclaveCall: Sendable {
    /// The outcome of a call.
    typealias Outcome = Result<EnclaveAnswer, any Error>

    let request: Payload
    /// The bytes of the request's secret fields, in their order.
    let secrets: [RedactedText]
    let timeout: TimeAmount
    /// Turns the outcome into an answer, or throws an error that becomes a refusal.
    let answer: @Sendable (Outcome) throws -> Answer
    /// If set, a call that has started is never abandoned, and ``answer`` gets its outcome even without a client.
    var outlivesClient = false

    init(
        _ request: Payload,
        secrets: [RedactedText] = [],
        timeout: TimeAmount,
        answer: @escaping @Sendable (Outcome) throws -> Answer
    ) {
        self.request = request
        self.secrets = secrets
        self.timeout = timeout
        self.answer = answer
    }

    /// A call for the enclave's information.
    static func info(timeout: TimeAmount, answer: @escaping @Sendable (Outcome) throws -> Answer) -> EnclaveCall {
        EnclaveCall(Payload(.info, request: NoFields()), timeout: timeout, answer: answer)
    }
}
