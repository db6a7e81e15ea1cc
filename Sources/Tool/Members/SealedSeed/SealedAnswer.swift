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
            throw .refused("This is a refusal, not an answer: \(refusal.error)", details: refusal.details)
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
                "This is not an encrypted answer: \(error.message)",
                hint: "Use the complete answer of POST /generate-seed to a request with \"recipient\".")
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
                "The answer has no proof, so the gateway may have made up the phrase. Do not use it.",
                hint: "Only a development enclave without a manifest answers without a proof.")
        }
        do {
            let digest = SHA256.digest(request)
            try liveKey.verify(proof, of: AnswerProof.message(requestDigest: digest, envelope: envelope))
        } catch {
            throw .failed(
                "The proof is not by the attested enclave for this request. Do not use the phrase: it may be anyone's.",
                hint:
                    "The request must be byte for byte as it was sent. If the enclave has restarted, or if the address "
                    + "leads to several enclaves, use a document of the enclave that answered, or ask again.")
        }
    }

    /// Decrypts the answer.
    ///
    /// - Returns: the JSON that the call answers in the clear.
    package func open(with recipient: MemberKey) throws(CommandFailure) -> [UInt8] {
        let text = try recipient.open(envelope) { error in
            guard error == .cannotDecrypt else { return .failed("The answer cannot be decrypted: \(error.words).") }
            return .failed("The answer is encrypted to a different key.", hint: "Use the secret half of \"recipient\".")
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
            throw .failed("The decrypted answer has an unexpected form.", hint: "Is this version of renclave too old?")
        }
    }
}
