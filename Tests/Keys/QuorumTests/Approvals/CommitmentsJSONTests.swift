// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing
import TextFormats

@testable import Quorum

@Suite("share commitments in JSON")
struct CommitmentsJSONTests {
    private static let sample = ShareCommitments(
        namespaceName: "ns", namespaceNonce: 7, manifestHash: [UInt8](repeating: 4, count: 32),
        quorumPublicKey: [UInt8](repeating: 5, count: 130), threshold: 2, epoch: 0,
        shares: (1...2).map { place in
            .init(
                identifier: place, member: QuorumMember(alias: "m\(place)", publicKey: [place]),
                shareHash: [UInt8](repeating: place, count: 64))
        },
        signature: [UInt8](repeating: 8, count: 64))

    /// The sample with one member replaced or removed, in the object itself or in its second share.
    private func text(_ name: String, _ value: JSONValue?, inShare: Bool) -> [UInt8] {
        func changed(_ object: JSONValue, _ name: String, _ value: JSONValue?) -> JSONValue {
            guard case .object(var members) = object else { return object }
            let place = members.firstIndex { $0.isNamed(name) } ?? members.endIndex
            if place < members.endIndex { members.remove(at: place) }
            if let value { members.insert(JSONMember(name: name, value: value), at: place) }
            return .object(members)
        }
        guard inShare, case .array(var shares) = Self.sample.json.member("shares") else {
            return changed(Self.sample.json, name, value).compact()
        }
        shares[1] = changed(shares[1], name, value)
        return changed(Self.sample.json, "shares", .array(shares)).compact()
    }

    @Test("commitments can be read back, with bytes in hexadecimal or Base64")
    func roundTrip() throws {
        #expect(try ShareCommitments.decode(Self.sample.json.compact()) == Self.sample)
        let hex = text("signature", .string(String(repeating: "08", count: 64)), inShare: false)
        #expect(try ShareCommitments.decode(hex) == Self.sample)
        let base64 = text("share_hash", .string(Base64.encode([UInt8](repeating: 2, count: 64))), inShare: true)
        #expect(try ShareCommitments.decode(base64) == Self.sample)
    }

    @Test(
        "the error names the invalid field",
        arguments: [
            ("namespace_name", nil), ("namespace_name", .number(1)), ("namespace_nonce", .number(4_294_967_296)),
            ("namespace_nonce", .number(-1)), ("manifest_hash", .list(of: [1])), ("quorum_public_key", .null),
            ("threshold", .string("2")), ("epoch", nil), ("shares", nil), ("shares", .null),
            ("signature", .string("gg")),
        ] as [(String, JSONValue?)])
    func wrongField(name: String, value: JSONValue?) {
        let flaw = #expect(throws: CommitmentsFlaw.self) {
            try ShareCommitments.decode(text(name, value, inShare: false))
        }
        #expect(flaw?.path == name)
    }

    @Test(
        "the error names the share with the invalid field",
        arguments: [("x", nil), ("alias", .null), ("pub_key", .number(1)), ("share_hash", .list(of: [1]))]
            as [(String, JSONValue?)])
    func wrongShare(name: String, value: JSONValue?) {
        let flaw = #expect(throws: CommitmentsFlaw.self) {
            try ShareCommitments.decode(text(name, value, inShare: true))
        }
        #expect(flaw?.path == "shares[1].\(name)")
    }

    @Test("unknown fields, and anything but an object, are refused", arguments: [true, false])
    func unknown(inShare: Bool) {
        #expect(throws: CommitmentsFlaw.self) { try ShareCommitments.decode(text("version", .null, inShare: inShare)) }
        for other in ["", "[]", "{", "null"] {
            #expect(throws: CommitmentsFlaw.self) { try ShareCommitments.decode(Array(other.utf8)) }
        }
    }
}
