// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol
import Testing

@testable import Contract
@testable import GatewayAPI
@testable import HostGateway

private typealias Samples = QuorumSamples

@Suite("requests for inject-shares")
struct SharesBodyTests {
    private func body(_ json: String) throws(RequestError) -> SharesBody {
        try SharesBody(Array(json.utf8))
    }

    @Test("plain and sealed shares are read in order, the plain ones as secrets")
    func forms() throws {
        let signature = Samples.list(7, 64)
        let body = try body(
            Samples.shares([
                Samples.plainShare(), Samples.sealedShare(),
                Samples.sealedShare(["approval": "{\"signature\":\(signature)}"]),
                Samples.plainShare(["decrypted_share": "\"0x\(String(repeating: "0a", count: 33))\""]),
            ]))
        #expect(
            body.request
                == InjectSharesRequest(
                    namespaceName: "ns", namespaceNonce: 7,
                    shares: [
                        .init(memberAlias: "a", plain: SecretField(count: 33)),
                        .init(memberAlias: "b", sealed: Samples.bytes(8, 130), approval: nil),
                        .init(memberAlias: "b", sealed: Samples.bytes(8, 130), approval: Samples.bytes(7, 64)),
                        .init(memberAlias: "a", plain: SecretField(count: 33)),
                    ]))
        #expect(body.secrets.map(\.bytes) == [Samples.bytes(9, 33), Samples.bytes(10, 33)])
    }

    @Test("the error for a share of the wrong length names both lengths", arguments: [1, 32, 34, 66, 1024])
    func lengths(count: Int) {
        for (share, name, expected) in [
            (
                Samples.plainShare(["decrypted_share": Samples.list(1, count)]), "decrypted_share",
                "a share must be 33 bytes"
            ),
            (
                Samples.sealedShare(["sealed_share": Samples.list(1, count)]), "sealed_share",
                "a sealed share must be 130 bytes"
            ),
        ] {
            let error = #expect(throws: RequestError.self) { try body(Samples.shares([share])) }
            #expect(error?.reason == .outOfRange)
            #expect(
                error?.message
                    == "The field \"shares[0].\(name)\" has the wrong length: \(expected), but got \(count).")
        }
    }

    @Test("a share that is still encrypted is passed on, so that the enclave can say so")
    func stillEncrypted() throws {
        let share = Samples.plainShare([
            "decrypted_share": Samples.list(1, 130), "sealed_share": "null", "approval": "null",
        ])
        #expect(try body(Samples.shares([share])).secrets.map(\.count) == [130])
    }

    @Test("the secrets of the frame are the plain shares, in order")
    func frame() throws {
        let body = try body(
            Samples.shares([Samples.plainShare(), Samples.plainShare()]))
        let head = RequestHead(identifier: 1, deadlineMilliseconds: 1, requestIdentifier: "r")
        let plain = try Message.request(head, Payload(.injectShares, request: body.request)).encoded(secretCount: 66)
        guard case .request(_, let payload) = try Message(plain: plain, secretCount: 66) else {
            Issue.record("unexpected message")
            return
        }
        let read = try payload.request(of: .injectShares)
        #expect(read.shares.map { $0.plain?.range } == [0..<33, 33..<66])
    }

    @Test("printing a body does not show its shares")
    func printing() throws {
        let body = try body(Samples.shares([Samples.plainShare(["decrypted_share": Samples.list(201, 33)])]))
        var dumped = "\(body) \(String(reflecting: body))"
        dump(body, to: &dumped)
        #expect(!dumped.contains("201"))
    }

    private func expect(_ json: String, _ reason: Reason, _ field: String?) {
        let error = #expect(throws: RequestError.self) { try body(json) }
        #expect(error?.reason == reason)
        #expect(error?.field == field)
        #expect(error.map { "\($0)".contains("hunter2") } == false)
    }

    @Test(
        "an error names the invalid field",
        arguments: [
            FieldCase("namespace_name", nil, .missingField), FieldCase("namespace_name", "\"\"", .outOfRange),
            FieldCase("namespace_nonce", nil, .missingField), FieldCase("namespace_nonce", "-1", .outOfRange),
            FieldCase("shares", nil, .missingField), FieldCase("shares", "[]", .outOfRange),
            FieldCase("shares", "{}", .wrongType), FieldCase("shares", "[[]]", .wrongType, "shares[0]"),
            FieldCase(
                "shares", "[" + [String](repeating: "{}", count: 256).joined(separator: ",") + "]", .outOfRange),
            FieldCase("epoch", "0", .unknownField),
        ])
    func wrongField(_ example: FieldCase) {
        expect(Samples.shares([Samples.plainShare()], example.changes), example.reason, example.field)
    }

    @Test(
        "an error names the invalid field of a plain share, with its index",
        arguments: [
            FieldCase("member_alias", nil, .missingField), FieldCase("member_alias", "\"\"", .outOfRange),
            FieldCase("member_alias", "\"\\u0007\"", .outOfRange),
            FieldCase("member_alias", "\"\\u200b\"", .outOfRange),
            FieldCase("member_alias", "7", .wrongType),
            FieldCase("decrypted_share", "[]", .outOfRange), FieldCase("decrypted_share", "\"\"", .outOfRange),
            FieldCase("decrypted_share", Samples.list(1, 1025), .outOfRange),
            FieldCase("decrypted_share", "[256]", .badEncoding),
            FieldCase("decrypted_share", "\"hunter2\"", .badEncoding),
            FieldCase(["decrypted_share": "null"], .missingField, "sealed_share"),
            FieldCase("decrypted_share", "{}", .wrongType),
            FieldCase("sealed_share", Samples.list(1, 130), .unknownField),
            FieldCase("approval", "{\"signature\":[]}", .unknownField),
            FieldCase("alias", "\"a\"", .unknownField),
            FieldCase(["decrypted_share": nil], .missingField, "sealed_share"),
            FieldCase(["decrypted_share": nil, "approval": "{}"], .missingField, "sealed_share"),
        ])
    func wrongPlain(_ example: FieldCase) {
        let shares = [Samples.sealedShare(), Samples.plainShare(example.changes)]
        expect(Samples.shares(shares), example.reason, example.field.map { "shares[1].\($0)" })
    }

    @Test(
        "an error names the invalid field of a sealed share, with its index",
        arguments: [
            FieldCase("sealed_share", "[]", .outOfRange), FieldCase("sealed_share", Samples.list(1, 1025), .outOfRange),
            FieldCase("sealed_share", "\"0\"", .badEncoding), FieldCase("sealed_share", "null", .missingField),
            FieldCase("approval", "[]", .wrongType),
            FieldCase("approval", "{}", .missingField, "approval.signature"),
            FieldCase("approval", "{\"signature\":[1]}", .outOfRange, "approval.signature"),
            FieldCase("approval", "{\"signature\":\"x\"}", .badEncoding, "approval.signature"),
            FieldCase("approval", "{\"key\":1}", .unknownField, "approval.key"),
        ])
    func wrongSealed(_ example: FieldCase) {
        expect(
            Samples.shares([Samples.sealedShare(example.changes)]), example.reason,
            example.field.map { "shares[0].\($0)" })
    }
}
