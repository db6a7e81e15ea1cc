// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
import ProcessKit
import Protocol
import Quorum
import Testing
import TextFormats

/// A client with a key of its own, to which the enclave encrypts phrases.
private struct Recipient {
    let member: Member
    let gateway: RunningGateway

    init(_ gateway: RunningGateway) throws {
        member = try Member(77)
        self.gateway = gateway
    }

    /// A request with this recipient.
    func body(_ fields: JSON) -> JSON {
        fields.replacing(["recipient"], with: .string(Hex.encode(member.key.publicKey.bytes)))
    }

    /// Sends a request and opens the answer.
    func ask(_ body: JSON) throws -> (text: String, answer: JSON) {
        let answer = try expectSuccess(gateway.post("/generate-seed", body.text))
        let envelope = try #require(answer["sealed_phrase"]?.string.flatMap { Hex.decode($0) })
        return (String(decoding: try member.open(envelope), as: UTF8.self), answer)
    }
}

extension TwoProcesses {
    @Suite("encrypted phrases through a gateway")
    struct SealedSeeds {
        private static let strict = ["ENCLAVE_REHEARSE_PRODUCTION": "true"]
        private static let wallet: JSON = ["seed_type": "wallet", "seed_data": "1\n", "strength": 128]

        @Test("the envelope contains the clear answer, and spaces after it")
        func sameBytes() throws {
            try Workplace.with { workplace in
                let gateway = try workplace.startBoth()
                let recipient = try Recipient(gateway)
                let random = try recipient.ask(recipient.body(["language": "czech"]))
                #expect(random.answer.names == ["sealed_phrase"])
                #expect(try JSON(Array(random.text.utf8))["language"] == "czech")
                try Ceremony.begin(gateway, 2, of: 3).provision()
                for more in [["passphrase": "p\"é"], ["language": "japanese"], [:]] as [[String: JSON]] {
                    var clear: JSON = ["seed_type": "wallet", "seed_data": "1\n", "strength": 128]
                    for (name, value) in more { clear = clear.replacing([.member(name)], with: value) }
                    let answer = try gateway.post("/generate-seed", clear.text)
                    try expectSuccess(answer)
                    let sealed = try recipient.ask(recipient.body(clear))
                    #expect(sealed.text.hasPrefix(answer.text))
                    #expect(sealed.text.dropFirst(answer.text.count).allSatisfy { $0 == " " })
                    #expect(sealed.answer.names == ["sealed_phrase", "proof"])
                }
            }
        }

        @Test("no log contains a phrase or its passphrase, even at the most verbose level")
        func logs() throws {
            try Workplace.with { workplace in
                let enclave = try workplace.startEnclave(["LOG_LEVEL": "trace"])
                let gateway = try workplace.startGateway(["LOG_LEVEL": "trace"])
                try gateway.waitUntilReady()
                let recipient = try Recipient(gateway)
                let opened = try recipient.ask(recipient.body(["passphrase": "kXq7vwzJbirdY3"]))
                let seed = try JSON(Array(opened.text.utf8))
                let words = try #require(seed["seed_phrase"]?.string).split(separator: " ")
                let secrets = try [
                    "kXq7vwzJbirdY3", words.prefix(3).joined(separator: " "), #require(seed["entropy"]?.string),
                    #require(seed["seed"]?.string),
                ]
                for process in [enclave, gateway.process] {
                    #expect(process.log.contains("request_id"))
                    for secret in secrets { #expect(!process.log.contains(secret)) }
                }
            }
        }

        @Test("in production, a derived phrase leaves only encrypted, and only with the approvals of its members")
        func production() throws {
            try Workplace.with { workplace in
                let gateway = try workplace.startBoth(
                    enclave: Self.strict, gateway: ["AUDIT_FILE": workplace.socket + ".account"])
                let recipient = try Recipient(gateway)
                let wallet = recipient.body(Self.wallet)
                try expectRefusal(gateway.post("/generate-seed", "{}"), 422, "sealed_seed_required")
                try expectRefusal(
                    gateway.post("/generate-seed", recipient.body([:]).text), 404, "no_manifest")
                try expectRefusal(gateway.post("/generate-seed", wallet.text), 409, "wrong_state")
                let ceremony = try RehearsedForwarding.provision(gateway)

                let refusal = try expectRefusal(gateway.post("/generate-seed", wallet.text), 403, "approval_required")
                #expect(refusal["approvals_needed"]?.int == 2)
                #expect(refusal["operation"]?["recipient"] == wallet["recipient"])
                #expect(refusal["operation"]?["seed_data"] == "1\n")
                let approved = try Self.approved(wallet, refusal, ceremony, [0, 2])
                let first = try recipient.ask(approved)
                let second = try recipient.ask(approved)
                #expect(first.text == second.text && first.answer != second.answer)
                let random = try recipient.ask(recipient.body([:]))
                #expect(random.answer["proof"] != nil)

                for (body, status, reason, field) in [
                    (try Self.approved(wallet, refusal, ceremony, [0]), 403, "approval_required", nil),
                    (approved.replacing(["strength"], with: 256), 422, "bad_approval", "approvals[0].signature"),
                    (approved.replacing(["valid_until_ms"], with: 5), 422, "bad_approval", "valid_until_ms"),
                    (
                        approved.replacing(["approvals", 0, "member_alias"], with: "x"), 422, "unknown_member",
                        "approvals[0].member_alias"
                    ),
                    (approved.replacing(["valid_until_ms"], with: nil), 400, "missing_field", "valid_until_ms"),
                    (approved.replacing(["recipient"], with: "04"), 400, "out_of_range", "recipient"),
                    (approved.replacing(["strength"], with: "128"), 400, "wrong_type", "strength"),
                ] as [(JSON, Int, JSON, JSON?)] {
                    let refused = try expectRefusal(
                        gateway.post("/generate-seed", body.text), status, reason, field: field)
                    #expect(refused["error"]?.string?.contains("1\n") == false)
                }
            }
        }

        private static func approved(
            _ body: JSON, _ refusal: JSON, _ ceremony: Ceremony, _ places: [Int]
        ) throws -> JSON {
            let end = try #require(refusal["valid_until_ms"]?.int)
            let message = OperationMessage.bytes(
                quorumKey: ceremony.quorumKey.fingerprint, kind: "export", seed: ("wallet", "1\n", 128), walletID: nil,
                chain: "", path: "", payload: try Member(77).key.publicKey.bytes, validUntil: UInt64(end))
            let approvals: [JSON] = try places.map { place in
                let member = ceremony.order.manifestMembers[place]
                let signature = try member.key.sign(message)
                return ["member_alias": .string(member.alias), "signature": .string(Hex.encode(signature))]
            }
            return body.replacing(["approvals"], with: .array(approvals)).replacing(
                ["valid_until_ms"], with: .number(Double(end)))
        }

        @Test("if the enclave doesn't know a request, the error says what to upgrade")
        func unknownRequest() throws {
            try Workplace.with { workplace in
                let socket = workplace.directory.file("older.sock")
                let older = try ScriptedEnclave(path: socket) { call in
                    // This is how an enclave answers a tag that it does not know.
                    try call.reply(Payload(refusal: EnclaveError(.unknownOperation)))
                }
                defer { older.stop() }
                let gateway = try workplace.startGateway(["ENCLAVE_SOCKET": socket])
                let body = try Recipient(gateway).body([:])
                try wait(until: "the gateway is connected") {
                    try gateway.post("/generate-seed", body.text).json()["error"]?.string?.contains("recognize") == true
                }
                let refusal = try expectRefusal(gateway.post("/generate-seed", body.text), 500, "internal")
                #expect(refusal["hint"]?.string?.contains("upgrade the enclave") == true)
            }
        }
    }
}
