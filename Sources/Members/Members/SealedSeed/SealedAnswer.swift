// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAccess
import Primitives
package import Quorum
import SecretMemory
package import Session
import TextFormats

/// The answer of `POST /generate-seed` to a request with a recipient.
package struct SealedAnswer: Sendable {
    private let envelope: [UInt8]
    private let proof: [UInt8]?

    /// Reads the answer.
    package init(_ bytes: [UInt8]) throws(CommandFailure) {
        if let refusal = GatewayRefusal(GatewayAnswer(status: 0, requestIdentifier: nil, body: bytes)) {
            throw refusal.failure(saying: "This response is an error, not an encrypted phrase: \(refusal.error)")
        }
        do throws(RequestError) {
            let body = try JSONBody(answer: bytes, GenerateSeed.call)
            let text = try body[SealedSeed.answer.phrase]
            guard let envelope = Hex.decode(text), Hex.encode(envelope) == text else {
                throw RequestError.badEncoding("sealed_phrase", expected: "lower-case hexadecimal digits")
            }
            self.envelope = envelope
            proof = try body[SealedSeed.answer.proof]
        } catch {
            throw .failed(
                "This is not an encrypted response: \(error.message)",
                hint: #"Use the complete response from a POST /generate-seed request that includes "recipient"."#)
        }
    }

    /// Checks that an enclave gave exactly this answer to exactly this request.
    ///
    /// - Parameters:
    ///   - request: the body as it was sent.
    ///   - liveKey: the key in the enclave's attestation document.
    package func check(request: [UInt8], liveKey: QuorumPublicKey) throws(CommandFailure) {
        guard let proof else {
            throw .failed(
                "The response has no proof, so the gateway may have made up the phrase. Do not use it.",
                hint: "Only a development enclave without a manifest responds without a proof.")
        }
        do {
            let digest = SHA256.digest(request)
            try liveKey.verify(proof, of: AnswerProof.message(requestDigest: digest, envelope: envelope))
        } catch {
            throw .failed(
                """
                The proof wasn't signed by the attested enclave for this request. Do not use the phrase: someone \
                else may know it.
                """,
                hint:
                    "The request must match what was sent, byte for byte. If the enclave has restarted, or the "
                    + "address serves several enclaves, use an attestation document from the enclave that "
                    + "responded, or send the request again.")
        }
    }

    /// Decrypts the answer.
    ///
    /// - Returns: the JSON that the call answers in the clear.
    package func open(with recipient: MemberKey) throws(CommandFailure) -> [UInt8] {
        let text = try recipient.open(envelope) { error in
            guard error == .cannotDecrypt else {
                return .failed(
                    "The response cannot be decrypted: \(error.words).",
                    hint: "Use an unmodified copy of the gateway's response.")
            }
            return .failed(
                "The response is encrypted to a different key.", hint: #"Use the secret key that matches "recipient"."#)
        }
        return text.withBytes { text in text.indices.map { text[$0] } }
    }
}

/// A decrypted answer: the seed, and the JSON that it was read from.
package struct OpenedSeed: Sendable {
    package let seed: GeneratedSeed
    package let json: String

    package init(seed: GeneratedSeed, json: String) {
        self.seed = seed
        self.json = json
    }

    /// - Parameter text: the result of ``SealedAnswer/open(with:)``.
    package init(_ text: [UInt8]) throws(CommandFailure) {
        do {
            seed = try GeneratedSeed(JSONBody(answer: text, GenerateSeed.call))
            json = try JSONValue.oneLine(text)
        } catch {
            throw .failed(
                "The decrypted response has an unexpected format.",
                hint: "This version of renclave may be too old. Install the release that the enclave is running.")
        }
    }
}
