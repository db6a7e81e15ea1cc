// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
import GatewayAPI
import Protocol
package import Session
import TextFormats

/// An answer of the gateway, with any status.
package struct GatewayAnswer: Sendable {
    /// HTTP status.
    package let status: Int
    /// `X-Request-Id`, if it is well-formed.
    let requestIdentifier: String?
    /// At most ``GatewayClient/bodyLimit`` bytes.
    package let body: [UInt8]

    package init(status: Int, requestIdentifier: String?, body: [UInt8]) {
        self.status = status
        self.requestIdentifier = requestIdentifier.flatMap { Self.isRequestIdentifier($0) ? $0 : nil }
        self.body = body
    }

    /// Reads an answer with status 200. Fields that the call does not declare are ignored.
    ///
    /// - Throws: ``CommandFailure`` if the gateway refused, or if the answer has an unexpected form.
    package func read<Value>(
        _ call: Call, from address: GatewayAddress, _ read: (JSONBody) throws(RequestError) -> Value
    ) throws(CommandFailure) -> Value {
        guard status == 200 else { throw refusal(from: address) }
        do {
            return try read(JSONBody(answer: body, call))
        } catch {
            throw notUnderstood(from: address)
        }
    }

    /// The body on one line; nil if it is not strict JSON.
    package var json: String? { try? JSONValue.oneLine(body) }

    /// 1–128 of `[A-Za-z0-9._-]`.
    private static func isRequestIdentifier(_ text: String) -> Bool {
        (1...128).contains(text.utf8.count)
            && text.unicodeScalars.allSatisfy { scalar in
                scalar.isASCII && (scalar.properties.isAlphabetic || "0123456789._-".unicodeScalars.contains(scalar))
            }
    }
}

extension GatewayClient {
    /// Asks the enclave for an attestation document.
    ///
    /// - Parameter nonce: the nonce that the document must contain, at most 512 bytes.
    /// - Returns: the unverified document.
    package func attestation(nonce: [UInt8]) async throws(CommandFailure) -> [UInt8] {
        let request = AttestationRequest(manifestHash: nil, registers: [], nonce: nonce)
        let answer = try await call(GenerateAttestation.call, request.json)
        return try answer.read(GenerateAttestation.call, from: address) { body throws(RequestError) in
            try body[GenerateAttestation.answer.document]
        }
    }
}
