// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
import Protocol
import Quorum
import SecretMemory
import SeedWords
import Testing
import TextFormats

@testable import EnclaveCore

/// An enclave that holds the known key, and a client that asks it for encrypted phrases.
private struct Client {
    let scene: Scene
    let quorum: KnownQuorum
    let recipient: Member

    /// - Parameter isStrict: whether production's rules apply.
    init(isStrict: Bool) throws {
        quorum = try KnownQuorum()
        recipient = try Member("recipient")
        if isStrict {
            let enclave = try TestEnclave(EnclavePolicy.development.rehearsingProduction)
            scene = try quorum.scene(on: enclave, approvals: 2, commitments: quorum.commitments())
            try scene.expectReady([scene.approved(0), scene.approved(1)], of: 2)
        } else {
            scene = try quorum.scene()
            try scene.provision(2)
        }
    }

    var enclave: TestEnclave { scene.enclave }

    /// The JSON of a request for a derived phrase.
    func body(_ more: String = "", data: String = "account 0", to key: QuorumPublicKey? = nil) -> [UInt8] {
        let key = Hex.encode((key ?? recipient.key.publicKey).bytes)
        return Array(#"{"seed_type":"wallet","seed_data":"\#(data)","recipient":"\#(key)"\#(more)}"#.utf8)
    }

    func ask(_ body: [UInt8]) throws(EnclaveError) -> SealSeedResult {
        try enclave.ask(body)
    }

    /// The approvals of a request, in JSON.
    func approvals(of wanted: WantedApprovals, by members: [Member], until end: Int64? = nil) throws -> String {
        let export = wanted.export
        let message = OperationMessage.bytes(
            quorumKey: export.quorumKeyFingerprint, kind: "export",
            seed: (export.seedType, export.seedData, export.strength.rawValue), walletID: nil, chain: "", path: "",
            payload: export.recipient, validUntil: UInt64(end ?? wanted.validUntil))
        let list = try members.map {
            #"{"member_alias":"\#($0.alias)","signature":"\#(Hex.encode(try $0.key.sign(message)))"}"#
        }
        return #","approvals":[\#(list.joined(separator: ","))],"valid_until_ms":\#(end ?? wanted.validUntil)"#
    }

    func wanted() throws -> WantedApprovals {
        try #require(try ask(body()).wanted)
    }
}

extension TestEnclave {
    /// `POST /generate-seed` with a recipient, through a gateway that keeps an audit log.
    func ask(_ body: [UInt8]) throws(EnclaveError) -> SealSeedResult {
        do {
            var scratch = try SecretBuffer(count: SeedStretching.scratchBytes)
            let call = try SealedSeedCall(body.span, arena: arena)
            let context = CallContext(
                authorization: nil, target: "POST /generate-seed", needsCaller: false, lastEntry: Receipt.noEntry)
            let outcome = try SigningPipeline(enclave, context).generateSeed(call, &scratch)
            if case .needsApprovals(let needed) = outcome.end, let wanted = needed.ofManifestSet {
                return SealSeedResult(wanted)
            }
            return SealSeedResult(try outcome.product())
        } catch {
            throw EnclaveError(any: error)
        }
    }
}

@Suite("encrypted phrases")
struct SealedSeedTests {
    private static let phrase =
        "entry either bomb sleep december fix dismiss grief toddler nuclear era refuse open volcano disagree maximum "
        + "change margin bacon night lava library sweet tag"

    @Test("the envelope contains the JSON of the clear answer, and the proof covers request and envelope")
    func derived() throws {
        let client = try Client(isStrict: false)
        let body = client.body()
        let sealed = try #require(try client.ask(body).phrase)
        let text = String(decoding: try client.recipient.open(sealed.envelope), as: UTF8.self)
        let json =
            #"{"seed_phrase":"\#(Self.phrase)","#
            + #""entropy":"4ba8e064e5938ab00fd334e372e9315a39b3eb4fb44b2630fc454ac7dd0236ee","strength":256,"#
            + #""word_count":24,"seed_type":"wallet","seed_data":"account 0","deterministic":true}"#
        #expect(text.hasPrefix(json))
        #expect(text.dropFirst(json.count).allSatisfy { $0 == " " })
        let live = try #require(try client.enclave.enclave.read { $0.holdings.bootKeys }?.live.publicKey)
        let message = AnswerProof.message(requestDigest: SHA256.digest(body), envelope: sealed.envelope)
        try live.verify(try #require(sealed.proof), of: message)
        #expect(client.enclave.arena.slotsLent == 0)
    }

    @Test("the length of the envelope does not depend on the words")
    func lengths() throws {
        let enclave = try TestEnclave()
        let key = Hex.encode(try Member("recipient").key.publicKey.bytes)
        let counts = try (0..<8).map { _ in
            try #require(try enclave.ask(Array(#"{"recipient":"\#(key)"}"#.utf8)).phrase).envelope.count
        }
        #expect(Set(counts).count == 1)
    }

    @Test("a random phrase is sealed too; without a manifest there is no key to prove it")
    func random() throws {
        let enclave = try TestEnclave()
        let recipient = try Member("recipient")
        let key = Hex.encode(recipient.key.publicKey.bytes)
        let body = #"{"strength":128,"language":"spanish","passphrase":" TREZOR","recipient":"\#(key)"}"#
        let sealed = try #require(try enclave.ask(Array(body.utf8)).phrase)
        #expect(sealed.proof == nil)
        let json = try JSONValue(parsing: try recipient.open(sealed.envelope))
        guard case .string(let phrase)? = json.member("seed_phrase"), case .string(let seed)? = json.member("seed")
        else {
            Issue.record("no phrase or no seed")
            return
        }
        #expect(try Samples.verdict(on: phrase).language == .spanish)
        #expect(seed.utf8.count == 128)
        #expect(
            json.member("hint")
                == .string("passphrase starts or ends with whitespace, which is treated as part of the value"))
        #expect(json.member("deterministic") == .bool(false))
        #expect(enclave.arena.slotsLent == 0)
    }

    @Test("in production, an enclave without a manifest seals nothing, because it could not prove it")
    func noManifest() throws {
        let enclave = try TestEnclave(EnclavePolicy.development.rehearsingProduction)
        let key = Hex.encode(try Member("recipient").key.publicKey.bytes)
        enclave.expect(EnclaveError(.noManifest)) { try enclave.ask(Array(#"{"recipient":"\#(key)"}"#.utf8)) }
    }

    @Test("a derived phrase needs the quorum key")
    func wrongState() throws {
        let enclave = try TestEnclave()
        let key = Hex.encode(try Member("recipient").key.publicKey.bytes)
        let body = #"{"seed_type":"t","seed_data":"d","recipient":"\#(key)"}"#
        enclave.expect(EnclaveError(wrongState: .waitingForBootInstruction, allowed: [.applicationReady])) {
            try enclave.ask(Array(body.utf8))
        }
    }
}

@Suite("approvals of exported phrases")
struct ExportApprovalTests {
    @Test("production names the operation first, and gives the phrase once enough members have approved it")
    func threshold() throws {
        let client = try Client(isStrict: true)
        let wanted = try client.wanted()
        #expect(wanted.threshold == 2)
        #expect(wanted.export.quorumKeyFingerprint == client.quorum.key.publicKey.fingerprint)
        #expect(wanted.export.seedType == "wallet" && wanted.export.seedData == "account 0")
        #expect(wanted.export.recipient == client.recipient.key.publicKey.bytes)
        let approvers = client.quorum.approvers
        for few in [[approvers[0]], [approvers[0], approvers[0]]] {
            let body = client.body(try client.approvals(of: wanted, by: few))
            #expect(try client.ask(body) == SealSeedResult(wanted))
        }
        let body = client.body(try client.approvals(of: wanted, by: [approvers[2], approvers[0]]))
        #expect(try client.ask(body).phrase?.proof != nil)
        // Nothing is stored: the same approvals are valid again, and a request without them is not.
        #expect(try client.ask(body).phrase != nil)
        #expect(try client.ask(client.body()).wanted != nil)
    }

    @Test("approvals are valid only for the same seed, recipient and time", arguments: [true, false])
    func bound(isStrict: Bool) throws {
        let client = try Client(isStrict: isStrict)
        let wanted = try Client(isStrict: true).wanted()
        let approvals = try client.approvals(of: wanted, by: Array(client.quorum.approvers.prefix(2)))
        let time = "\(wanted.validUntil)"
        let bodies = [
            client.body(approvals, data: "account 1"), client.body(approvals + #","strength":128"#),
            client.body(approvals, to: try Member("gateway").key.publicKey),
            client.body(approvals.replacing(time, with: "\(wanted.validUntil - 1)")),
        ]
        for body in bodies {
            client.enclave.expect(EnclaveError(.badApproval, field: "approvals", index: 0, "signature")) {
                try client.ask(body)
            }
        }
        #expect(try client.ask(client.body(approvals)).phrase != nil)
    }

    @Test("only members of the manifest set can approve, and one invalid approval is an error")
    func strangers() throws {
        let client = try Client(isStrict: true)
        let wanted = try client.wanted()
        let approvers = client.quorum.approvers
        for (other, reason, field) in [
            (client.quorum.holders[0], .unknownApprover, "member_alias"),
            (try Member("approver2", 1), .badApproval, "signature"),
        ] as [(Member, EnclaveError.Code, StaticString)] {
            let body = client.body(try client.approvals(of: wanted, by: [approvers[0], other, approvers[2]]))
            client.enclave.expect(EnclaveError(reason, field: "approvals", index: 1, field)) { try client.ask(body) }
        }
    }

    @Test("approvals expire, and are valid for at most seven days")
    func time() throws {
        let client = try Client(isStrict: true)
        let wanted = try client.wanted()
        let now = wanted.validUntil - Limits.approvalMilliseconds
        let approvers = Array(client.quorum.approvers.prefix(2))
        for end in [0, now, now + Limits.longestApprovalMilliseconds + 1, .max] {
            let body = client.body(try client.approvals(of: wanted, by: approvers, until: end))
            client.enclave.expect(EnclaveError(.badApprovalTime, field: "valid_until_ms")) { try client.ask(body) }
        }
        for end in [now + 1, now + Limits.longestApprovalMilliseconds] {
            let body = client.body(try client.approvals(of: wanted, by: approvers, until: end))
            #expect(try client.ask(body).phrase != nil)
        }
    }
}
