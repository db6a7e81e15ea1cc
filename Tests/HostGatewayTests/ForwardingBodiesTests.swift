// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAPI
import Protocol
import Testing

@testable import Contract
@testable import HostGateway

private typealias Samples = QuorumSamples

@Suite("requests for key forwarding")
struct ForwardingBodiesTests {
    private func expect(_ example: FieldCase, _ read: () throws(RequestError) -> Void) {
        do throws(RequestError) {
            try read()
            Issue.record("the body was accepted")
        } catch {
            #expect(error.reason == example.reason)
            #expect(error.field == example.field)
        }
    }

    // MARK: share-manifest

    private func manifest(_ changes: [String: String?] = [:]) throws(RequestError) -> ShareManifestRequest {
        try ShareManifestRequest(
            Array((Samples.object([("manifest_envelope", "{ \"a\":[1 ] }")], changing: changes)).utf8))
    }

    @Test("a shared manifest is passed on byte for byte, with its commitments")
    func share() throws {
        let plain = try manifest()
        #expect(plain.manifestEnvelope == Array("{ \"a\":[1 ] }".utf8))
        #expect(plain.commitments == nil)
        #expect(try manifest(["share_commitments": Samples.commitmentsJSON]).commitments == Samples.commitments)
    }

    @Test(
        "an error names the invalid field of a share-manifest request",
        arguments: [
            FieldCase("manifest_envelope", nil, .missingField), FieldCase("manifest_envelope", "[]", .wrongType),
            FieldCase("manifest_envelope", "{\"a\":1,\"a\":1}", .duplicateKey, "manifest_envelope.a"),
            FieldCase("share_commitments", "[]", .wrongType), FieldCase("manifest_hash", "[]", .outOfRange),
            FieldCase("manifest", "{}", .unknownField),
        ])
    func wrongShare(_ example: FieldCase) {
        expect(example) { () throws(RequestError) in _ = try manifest(example.changes) }
    }

    // MARK: export-key

    private func export(_ changes: [String: String?] = [:]) throws(RequestError) -> ExportKeyRequest {
        try ExportKeyRequest(
            Array(
                Samples.object(
                    [("manifest_envelope", "{}"), ("attestation_doc", "[1]")], changing: changes
                ).utf8))
    }

    @Test("an attestation document may be a list, hex or base64, up to 16384 bytes")
    func documents() throws {
        for text in ["[1,255]", "\"01ff\"", "\"0x01FF\"", "\"base64:Af8\""] {
            #expect(try export(["attestation_doc": text]).document == [1, 255])
        }
        let longest = Samples.bytes(7, 16_384)
        #expect(try export(["attestation_doc": Samples.list(7, 16_384)]).document == longest)
    }

    @Test(
        "an error names the invalid field of an export-key request",
        arguments: [
            FieldCase("manifest_envelope", nil, .missingField), FieldCase("manifest_envelope", "\"\"", .wrongType),
            FieldCase("attestation_doc", nil, .missingField), FieldCase("attestation_doc", "[]", .outOfRange),
            FieldCase("attestation_doc", QuorumSamples.list(0, 16_385), .outOfRange),
            FieldCase("attestation_doc", "[256]", .badEncoding), FieldCase("attestation_doc", "{}", .wrongType),
            FieldCase("manifest_hash", "[]", .unknownField),
        ])
    func wrongExport(_ example: FieldCase) {
        expect(example) { () throws(RequestError) in _ = try export(example.changes) }
    }

    // MARK: inject-key

    private func inject(_ changes: [String: String?] = [:]) throws(RequestError) -> InjectKeyRequest {
        try InjectKeyRequest(
            Array(
                Samples.object(
                    [("encrypted_quorum_key", Samples.list(5, 129)), ("signature", Samples.list(6, 64))],
                    changing: changes
                ).utf8))
    }

    @Test("a key of any length is passed on, so that the enclave can say what is wrong with it")
    func injected() throws {
        #expect(
            try inject() == InjectKeyRequest(ciphertext: Samples.bytes(5, 129), signature: Samples.bytes(6, 64)))
        for count in [1, 1024] {
            #expect(try inject(["encrypted_quorum_key": Samples.list(5, count)]).ciphertext.count == count)
            #expect(try inject(["signature": Samples.list(5, count)]).signature.count == count)
        }
    }

    @Test(
        "an error names the invalid field of an inject-key request",
        arguments: [
            FieldCase("encrypted_quorum_key", nil, .missingField), FieldCase("signature", nil, .missingField),
            FieldCase("encrypted_quorum_key", "[]", .outOfRange), FieldCase("signature", "\"\"", .outOfRange),
            FieldCase("encrypted_quorum_key", QuorumSamples.list(1, 1025), .outOfRange),
            FieldCase("signature", QuorumSamples.list(1, 1025), .outOfRange),
            FieldCase("signature", "\"0\"", .badEncoding), FieldCase("signature", "null", .wrongType),
            FieldCase("attestation_doc", "[]", .unknownField),
        ])
    func wrongInjection(_ example: FieldCase) {
        expect(example) { () throws(RequestError) in _ = try inject(example.changes) }
    }
}
