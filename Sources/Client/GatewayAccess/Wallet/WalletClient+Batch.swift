// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
import GatewayAPI
import Protocol
import TextFormats

/// The answer of `POST /sign/batch`. No signature in it is checked.
package struct BatchAnswer: Sendable {
    /// One for each request, in order, as if it had been sent to `POST /sign`.
    package let results: [WalletClient.Exchange]
    /// Of the last audit entry; nil if the batch made none.
    package let receipt: JSONNode?

    /// The answer in the gateway's form, with these results.
    package func json(results: [[UInt8]]) -> [UInt8] {
        let rest = receipt.map { Array(#","\#(RulesCalls.receipt.name)":"#.utf8) + $0.written } ?? []
        return Array("{".utf8) + member(SignBatch.results, listing: results) + rest + Array("}".utf8)
    }
}

extension WalletClient {
    /// The gateway's refusal of a whole batch.
    package struct BatchRefusal: Error {
        package let answer: GatewayAnswer

        /// Whether the load balancer doesn't pass batches on.
        package var isStoppedByBalancer: Bool { GatewayRefusal(answer)?.reason == "not_balanced" }
    }

    /// Asks for several signatures in one call.
    ///
    /// - Parameters:
    ///   - requests: bodies of `POST /sign`. A failure is not sent, and keeps its place as a refusal.
    ///   - source: an object with the fields of the default wallet.
    /// - Throws: ``BatchRefusal`` or ``CommandFailure``.
    package func signBatch(
        _ requests: [Result<[UInt8], RequestError>], source: [UInt8] = Array("{}".utf8)
    ) async throws -> BatchAnswer {
        let bodies = requests.compactMap { try? $0.get() }
        var (answers, receipt) = bodies.isEmpty ? ([], nil) : try await sendBatch(bodies, source: source)
        let results = requests.map { request in
            switch request {
            case .success(let body):
                Exchange(call: .sign, request: body, answer: answers.removeFirst(), address: gateway.address)
            case .failure(let error):
                Exchange(call: .sign, request: [], answer: GatewayAnswer(error), address: gateway.address)
            }
        }
        return BatchAnswer(results: results, receipt: receipt)
    }

    /// - Returns: exactly one answer for each body.
    private func sendBatch(_ bodies: [[UInt8]], source: [UInt8]) async throws -> ([GatewayAnswer], JSONNode?) {
        let start = Array(source.dropLast()) + Array((source.count > 2 ? "," : "").utf8)
        let body = start + member(SignBatch.requests, listing: bodies) + Array("}".utf8)
        let answer = try await gateway.call(SignBatch.call, body, signer: signer)
        guard answer.status == 200 else { throw BatchRefusal(answer: answer) }
        return try answer.read(SignBatch.call, from: gateway.address) { fields throws(RequestError) in
            let results = try fields.required(SignBatch.results.name).elements(atMost: bodies.count)
            guard results.count == bodies.count else { throw .missingField(SignBatch.results.name) }
            let answers = try results.map { result throws(RequestError) in
                let status = try result.object([SignBatch.status.name]) { _ in }.required(SignBatch.status.name)
                return GatewayAnswer(
                    status: try status.number(in: 200...599), requestIdentifier: answer.requestIdentifier,
                    body: result.written)
            }
            return (answers, fields[RulesCalls.receipt.name])
        }
    }
}

/// A member of a JSON object, whose value is the list of these written values.
private func member(_ field: any DeclaredField, listing values: [[UInt8]]) -> [UInt8] {
    Array(#""\#(field.name)":["#.utf8) + Array(values.joined(separator: ",".utf8)) + Array("]".utf8)
}

extension GatewayAnswer {
    /// The result of a request that was not sent.
    fileprivate init(_ error: RequestError) {
        let (keys, status) = (ErrorAnswer.keys, error.reason.status)
        let fields = JSONValue.fields([
            SignBatch.status.name: .number(status), keys.sentence.name: .string(error.message),
            keys.code.name: .number(status), keys.reason.name: .string(error.reason.rawValue),
            keys.field.name: error.field.map(JSONValue.string), keys.hint.name: error.hint.map(JSONValue.string),
        ])
        self.init(status: status, requestIdentifier: nil, body: fields.compact())
    }
}
