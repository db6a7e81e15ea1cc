// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import HTTPTypes
import NIOCore
import Protocol
import Testing

@testable import Contract
@testable import HostGateway

private typealias Samples = QuorumSamples

@Suite("routes for attestation and key forwarding")
struct ForwardingRoutesTests {
    private let table = RouteTable(ForwardingRoutes(timeout: .seconds(3)).routes)

    private func call(_ path: String, _ body: String) throws -> EnclaveCall {
        guard case .route(let index) = table.match(.post, path),
            case .call(let call) = try table.routes[index].begin(
                Received(query: "", body: Array(body.utf8), requestIdentifier: "r-7"))
        else { throw EnclaveCallError.wrongAnswer }
        return call
    }

    private func outcome(_ reply: Payload) -> EnclaveCall.Outcome {
        .success(EnclaveAnswer(reply))
    }

    private struct Case: CustomTestStringConvertible, Sendable {
        let path: String
        let body: String
        let request: Payload
        let reply: Payload
        let answer: String

        var testDescription: String { path }
    }

    private static let envelope = Array("{\"a\": 1}".utf8)

    private static let cases = [
        Case(
            path: "/enclave/share-manifest", body: #"{"manifest_envelope":{"a": 1}}"#,
            request: Payload(
                .shareManifest, request: ShareManifestRequest(manifestEnvelope: envelope, commitments: nil)),
            reply: Payload(.shareManifest, result: ShareManifestResult(manifestHash: [1, 2], ephemeralKey: [4, 255])),
            answer: #""ShareManifestResponse":{"success":true,"manifest_hash":[1,2],"ephemeral_key":[4,255]}"#),
        Case(
            path: "/enclave/generate-attestation", body: "",
            request: Payload(
                .generateAttestation, request: AttestationRequest(manifestHash: nil, registers: [], nonce: nil)),
            reply: Payload(.generateAttestation, result: AttestationResult(document: [210, 132, 0])),
            answer: #""GenerateAttestationResponse":{"attestation_doc":[210,132,0]}"#),
        Case(
            path: "/enclave/export-challenge", body: "", request: Payload(.exportChallenge, request: NoFields()),
            reply: Payload(.exportChallenge, result: ExportChallenge(nonce: [9, 10], expiresAt: 60_001)),
            answer: #""ExportChallengeResponse":{"nonce":[9,10],"expires_at":"1970-01-01T00:01:00.001Z"}"#),
        Case(
            path: "/enclave/export-key", body: #"{"manifest_envelope":{"a": 1},"attestation_doc":[1,2]}"#,
            request: Payload(.exportKey, request: ExportKeyRequest(manifestEnvelope: envelope, document: [1, 2])),
            reply: Payload(.exportKey, result: ExportedKey(ciphertext: [5], signature: [6, 7])),
            answer: #""ExportKeyResponse":{"encrypted_quorum_key":[5],"signature":[6,7]}"#),
        Case(
            path: "/enclave/inject-key", body: #"{"encrypted_quorum_key":[5],"signature":"0607"}"#,
            request: Payload(.injectKey, request: InjectKeyRequest(ciphertext: [5], signature: [6, 7])),
            reply: Payload(.injectKey, result: InjectKeyResult(phase: .applicationReady)),
            answer: #""InjectKeyResponse":{"success":true,"state":"ApplicationReady"}"#),
    ]

    @Test("each call requests its operation, and accepts only the reply to it", arguments: cases)
    private func calls(example: Case) throws {
        let call = try call(example.path, example.body)
        #expect(call.request == example.request)
        #expect(call.secrets.isEmpty)
        #expect(call.timeout == .seconds(3))
        let answer = try call.answer(outcome(example.reply))
        #expect(answer.status == .ok)
        #expect(String(buffer: answer.body) == #"{"id":"r-7","result":{\#(example.answer)}}"#)
        #expect(throws: EnclaveCallError.wrongAnswer) {
            try call.answer(self.outcome(Payload(.info, result: Samples.info(.applicationReady))))
        }
        #expect {
            try call.answer(.failure(EnclaveError(.badNonce)))
        } throws: { error in
            Refusal(error).reason == "bad_nonce" && Refusal(error).field == nil
        }
    }

    @Test("all calls use the queue, allow only POST, and have an example")
    func examples() {
        #expect(table.routes.count == Self.cases.count)
        for (route, example) in zip(table.routes, Self.cases) {
            #expect(route.isAdmitted)
            #expect(route.call.example.hasPrefix("curl -X POST URL\(example.path)"))
            let sends = route.call.example.contains(" -H 'Content-Type: application/json' -d ")
            #expect(sends == (example.path != "/enclave/export-challenge"))
            guard case .otherMethods(let routes) = table.match(.get, example.path) else {
                Issue.record("\(example.path) is found with GET")
                continue
            }
            #expect(RouteTable.allow(routes) == "POST")
        }
    }

    @Test("the error for a wrong register uses the caller's name for it")
    func registerNames() throws {
        let other = "[" + Array(repeating: "1", count: 48).joined(separator: ",") + "]"
        let bodies = [
            ("{\"pcr1\":\(other)}", "pcr1"), ("{\"pcr_values\":[[],\(other),[],[]]}", "pcr_values[1]"),
        ]
        for (body, name) in bodies {
            let answer = try call("/enclave/generate-attestation", body)
            #expect {
                try answer.answer(.failure(EnclaveError(.measurementMismatch, field: "pcr_values[1]")))
            } throws: { ($0 as? Refusal)?.field == name }
        }
    }

    @Test("if a required body is missing, the error names its first field")
    func noBody() {
        for (path, field) in [
            ("/enclave/share-manifest", "manifest_envelope"), ("/enclave/export-key", "manifest_envelope"),
            ("/enclave/inject-key", "encrypted_quorum_key"),
        ] {
            for body in ["", "{}"] {
                #expect(throws: RequestError.missingField(field)) { try call(path, body) }
            }
        }
        for path in ["/enclave/generate-attestation", "/enclave/export-challenge"] {
            #expect(throws: Never.self) { try call(path, "{}") }
        }
    }

    @Test("a request for a challenge has no fields")
    func challengeFields() {
        #expect(
            throws: RequestError(
                .unknownField, field: "nonce", message: "The field \"nonce\" is unknown.")
        ) { try call("/enclave/export-challenge", #"{"nonce":[]}"#) }
        #expect(throws: RequestError(.wrongType, message: "The body must be a JSON object.")) {
            try call("/enclave/export-challenge", "[]")
        }
    }
}
