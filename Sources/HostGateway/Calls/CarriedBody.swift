// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import NIOCore
import Protocol

/// A client's JSON on its way to the enclave, as it came, so that the enclave does what the client wrote. It travels
/// in the secret part of a frame, unless it is too long for the enclave's locked memory.
struct CarriedBody: Sendable {
    private let bytes: [UInt8]
    private let call: Call
    private let isLarge: Bool

    var secretField: SecretField? { isLarge ? nil : SecretField(count: bytes.count) }
    var largeBody: [UInt8]? { isLarge ? bytes : nil }

    /// - Parameter approvals: those that travel in the same frame.
    /// - Throws: `body_too_large` for a long body with a secret.
    init(_ bytes: [UInt8], of call: Call, beside approvals: [InboxApprovals]) throws(RequestError) {
        self.bytes = bytes
        self.call = call
        let beside = approvals.map { 32 + $0.signatures.map(\.byteCount).reduce(0, +) }.reduce(0, +)
        isLarge = bytes.count + beside > Limits.secretBodyBytes
        if isLarge { try refuseSecrets() }
    }

    /// The call of the enclave with a request that has this body.
    func call(
        _ request: Payload, within timeout: TimeAmount, outlivesClient: Bool,
        _ answer: @escaping @Sendable (Result<EnclaveAnswer, any Error>) throws -> Answer
    ) -> Step {
        var call = EnclaveCall(request, secrets: isLarge ? [] : [RedactedText(bytes)], timeout: timeout, answer: answer)
        call.outlivesClient = outlivesClient
        return .call(call)
    }

    /// What the client gets for an error of that call.
    func explained(_ error: any Error) -> any Error {
        guard let error = error as? EnclaveError, error.code == .badBody else { return error }
        // The enclave has sent only a code. The same reader finds the same fault here.
        return Refusal(error) { () throws(RequestError) in try call.check(bytes) }
    }

    /// This reads only the names of the fields.
    private func refuseSecrets() throws(RequestError) {
        let secrets = [WalletCalls.source.phrase.name, WalletCalls.source.passphrase.name]
        let body = try JSONBody(bytes, call.request)
        let requests = try body[SignBatch.requests.name]?.elements(atMost: Limits.batchRequests.upperBound) ?? []
        let bodies = [body] + requests.compactMap { try? $0.object(secrets) { _ in } }
        guard let field = secrets.first(where: { name in bodies.contains { $0.has(named: name) } }) else { return }
        let way = requests.isEmpty ? "spend fewer inputs" : "send fewer requests"
        throw RequestError(
            .bodyTooLarge, field: field,
            message: "A request body that contains \"\(field)\" can be at most \(Limits.secretBodyBytes) bytes.",
            hint: "\(way) at a time, or use a sealed wallet without a passphrase")
    }
}
