// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import HTTPTypes
import NIOCore
import Protocol
import Testing

@testable import Contract
@testable import HostGateway

private typealias Samples = QuorumSamples

@Suite("routes for genesis, manifest and shares")
struct QuorumRoutesTests {
    private let table = RouteTable(
        GenesisRoutes(timeout: .seconds(3)).routes + MemberRoutes(timeout: .seconds(3)).routes
            + ShareRoutes(timeout: .seconds(3)).routes)

    private func call(_ method: HTTPRequest.Method, _ path: String, _ body: String = "") throws -> EnclaveCall {
        guard case .route(let index) = table.match(method, path),
            case .call(let call) = try table.routes[index].begin(
                Received(query: "", body: Array(body.utf8), requestIdentifier: "r"))
        else { throw EnclaveCallError.wrongAnswer }
        return call
    }

    private func outcome(_ reply: Payload) -> EnclaveCall.Outcome {
        .success(EnclaveAnswer(reply))
    }

    private static let held = HeldManifest(manifestEnvelope: Array("{}".utf8), manifestHash: [1], commitments: nil)
    private static let booted = BootStandardResult(
        phase: .waitingForQuorumShards, ephemeralKey: [], manifestHash: [], threshold: 2, approvalsCounted: 1)
    private static let taken = InjectSharesResult(
        phase: .waitingForQuorumShards, sharesReceived: 1, threshold: 2,
        judgements: [.init(memberAlias: "a", flaw: nil)], quorumPublicKey: nil, isOtherKey: false)

    /// Every call: its body, the request to the enclave, and the matching reply.
    private static let calls: [(HTTPRequest.Method, String, String, Payload, Payload)] = [
        (
            .post, "/enclave/genesis-boot", Samples.flat(), Payload(.genesisBoot, request: Samples.genesis()),
            Payload(.genesisBoot, result: QuorumAnswersTests.genesis())
        ),
        (
            .get, "/enclave/genesis", "", Payload(.genesisAnswer, request: NoFields()),
            Payload(.genesisAnswer, result: QuorumAnswersTests.genesis())
        ),
        (
            .post, "/enclave/inject-shares", Samples.shares([Samples.plainShare()]),
            Payload(
                .injectShares,
                request: InjectSharesRequest(
                    namespaceName: "ns", namespaceNonce: 7,
                    shares: [.init(memberAlias: "a", plain: SecretField(count: 33))])),
            Payload(.injectShares, result: taken)
        ),
        (
            .post, "/enclave/boot-standard", #"{"manifest_envelope":{"a":1}}"#,
            Payload(
                .bootStandard,
                request: BootStandardRequest(manifestEnvelope: Array(#"{"a":1}"#.utf8), commitments: nil)),
            Payload(.bootStandard, result: booted)
        ),
        (
            .get, "/enclave/manifest", "", Payload(.manifest, request: NoFields()), Payload(.manifest, result: held)
        ),
        (.get, "/enclave/members", "", Payload(.members, request: NoFields()), Payload(.members, result: held)),
        (
            .post, "/enclave/members", #"{"manifest_envelope":{"a":1}}"#,
            Payload(
                .learnMembers,
                request: BootStandardRequest(manifestEnvelope: Array(#"{"a":1}"#.utf8), commitments: nil)),
            Payload(.learnMembers, result: held)
        ),
        (
            .post, "/enclave/change-members",
            #"{"manifest_envelope":{"a":1},"approvals":[{"role":"share_set","member_alias":"a","signature":"#
                + #""\#(String(repeating: "07", count: 64))"}],"valid_until_ms":5}"#,
            Payload(
                .changeMembers,
                request: ChangeMembersRequest(
                    manifestEnvelope: Array(#"{"a":1}"#.utf8),
                    approvals: [.init(role: 1, memberAlias: "a", signature: Samples.bytes(7, 64))], validUntil: 5,
                    commitments: nil)),
            Payload(
                .changeMembers,
                result: ChangeMembersResult(
                    manifestHash: Samples.bytes(1, 32), encryptedShares: [], commitments: Samples.commitments))
        ),
    ]

    @Test("each call requests its operation, uses the queue, and accepts only the reply to it")
    func calls() throws {
        for (method, path, body, request, reply) in Self.calls {
            let call = try call(method, path, body)
            #expect(call.request == request, "\(path)")
            #expect(call.timeout == .seconds(3))
            #expect(try call.answer(outcome(reply)).status == .ok, "\(path)")
            #expect(throws: EnclaveCallError.wrongAnswer, "\(path)") {
                try call.answer(self.outcome(Payload(.info, result: Samples.info(.applicationReady))))
            }
            #expect(throws: EnclaveCallError.unavailable, "\(path)") {
                try call.answer(.failure(EnclaveCallError.unavailable))
            }
        }
        #expect(table.routes.count == Self.calls.count)
        #expect(table.routes.allSatisfy { $0.isAdmitted })
    }

    @Test("plain shares are sent as secrets, outside the message")
    func secrets() throws {
        let call = try call(.post, "/enclave/inject-shares", Samples.shares([Samples.plainShare()]))
        #expect(call.secrets.map(\.bytes) == [Samples.bytes(9, 33)])
        #expect(try self.call(.post, "/enclave/genesis-boot", Samples.flat()).secrets.isEmpty)
    }

    @Test("if a required body is missing, the error names its first field")
    func noBody() {
        for (path, field) in [
            ("/enclave/genesis-boot", "namespace_name"), ("/enclave/inject-shares", "namespace_name"),
            ("/enclave/boot-standard", "manifest_envelope"),
        ] {
            for body in ["", "{}"] {
                #expect(throws: RequestError.missingField(field)) { try call(.post, path, body) }
            }
        }
    }

    @Test("errors of the enclave use the client's names for fields")
    func names() throws {
        let error = EnclaveError(.badPublicKey, field: "share_members", index: 3, "pub_key")
        for (body, field) in [
            (Samples.flat(), "share_members[3].pub_key"), (Samples.envelope(), "parameters.share_members[3].pub_key"),
        ] {
            let call = try call(.post, "/enclave/genesis-boot", body)
            let refusal = #expect(throws: Refusal.self) { try call.answer(.failure(error)) }
            #expect(refusal?.status == .badRequest)
            #expect(refusal?.reason == "bad_public_key")
            #expect(refusal?.field == field)
            #expect(
                refusal?.message
                    == """
                    The field "\(field)" is not a valid public key: it must consist of two different points on the \
                    P-256 curve.
                    """)
        }
        let other = try call(.post, "/enclave/genesis-boot", Samples.envelope())
        let refusal = #expect(throws: Refusal.self) { try other.answer(.failure(EnclaveError(.busy))) }
        #expect(refusal?.field == nil)
        #expect(refusal?.retryAfter == 1)
    }

    @Test("if no share is accepted, the call is refused")
    func refused() throws {
        let call = try call(.post, "/enclave/inject-shares", Samples.shares([Samples.plainShare()]))
        let result = InjectSharesResult(
            phase: .waitingForQuorumShards, sharesReceived: 0, threshold: 2,
            judgements: [.init(memberAlias: "a", flaw: .unknownMember)], quorumPublicKey: nil, isOtherKey: false)
        let refusal = #expect(throws: Refusal.self) { try call.answer(outcome(Payload(.injectShares, result: result))) }
        #expect(refusal?.reason == "unknown_member")
    }
}
