// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol
import Testing

@testable import Contract
@testable import HostGateway

private typealias Samples = QuorumSamples

@Suite("requests for boot-standard")
struct BootStandardBodyTests {
    private func request(_ json: String) throws(RequestError) -> BootStandardRequest {
        try BootStandardRequest(Array(json.utf8))
    }

    private func json(_ changes: [String: String?] = [:]) -> String {
        Samples.object([("manifest_envelope", "{}")], changing: changes)
    }

    @Test(
        "a manifest is passed on byte for byte, whatever it contains",
        arguments: ["{}", "{ \"a\" : [1, \"\\u0041\"],\n\"é\":null }", "{\"x\":{\"x\":{}}}"])
    func verbatim(envelope: String) throws {
        let request = try request(" { \"manifest_envelope\" : \(envelope) , \"share_commitments\" : null } ")
        #expect(request.manifestEnvelope == Array(envelope.utf8))
        #expect(request.commitments == nil)
    }

    @Test("commitments are passed on byte for byte")
    func commitments() throws {
        let request = try request(json(["share_commitments": Samples.commitmentsJSON]))
        #expect(request.commitments == Samples.commitments)
    }

    @Test("the manifest hash is optional, and passed on as the expected one")
    func answer() throws {
        #expect(try request(json()).expectedManifest == nil)
        let hash = Samples.bytes(7, 32)
        #expect(try request(json(["manifest_hash": Samples.list(7, 32)])).expectedManifest == hash)
    }

    private func expect(_ json: String, _ reason: Reason, _ field: String?) {
        let error = #expect(throws: RequestError.self) { try request(json) }
        #expect(error?.reason == reason)
        #expect(error?.field == field)
    }

    @Test(
        "an error names the invalid field",
        arguments: [
            FieldCase("manifest_envelope", nil, .missingField), FieldCase("manifest_envelope", "[]", .wrongType),
            FieldCase("manifest_envelope", "\"{}\"", .wrongType), FieldCase("manifest_envelope", "null", .wrongType),
            FieldCase("manifest_envelope", "{\"a\":1,\"a\":1}", .duplicateKey, "manifest_envelope.a"),
            FieldCase("share_commitments", "[]", .wrongType),
            FieldCase("manifest_hash", "[]", .outOfRange),
        ])
    func wrongField(_ example: FieldCase) {
        expect(json(example.changes), example.reason, example.field)
    }
}
