// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import HTTPTypes
import NIOCore
import Protocol
import Testing

@testable import HostGateway

private typealias Samples = QuorumSamples

@Suite("answers about genesis and manifest")
struct QuorumAnswersTests {
    static func genesis(
        recoveryWrappedKey: [UInt8]? = nil,
        attestationDocument: [UInt8]? = nil
    ) -> GenesisAnswer {
        GenesisAnswer(
            quorumPublicKey: [1, 22, 255], ephemeralKey: [2], manifestEnvelope: Array(#"{"manifest":{"é":1}}"#.utf8),
            manifestHash: [3], threshold: 2,
            encryptedShares: [
                .init(member: MemberRecord(alias: "a\"", publicKey: [10]), ciphertext: [0, 100], shareHash: [11]),
                .init(member: MemberRecord(alias: "b", publicKey: [20]), ciphertext: [99], shareHash: []),
            ],
            commitments: Samples.commitments,
            genesisOutput: [13, 14], recoveryWrappedKey: recoveryWrappedKey, attestationDocument: attestationDocument)
    }

    private static let genesisText =
        #"{"quorum_public_key":[1,22,255],"ephemeral_key":[2],"manifest_envelope":{"manifest":{"é":1}},"#
        + #""manifest_hash":[3],"waiting_state":"WaitingForQuorumShards","threshold":2,"encrypted_shares":["#
        + #"{"share_set_member":{"alias":"a\"","pub_key":[10]},"encrypted_quorum_key_share":[0,100],"#
        + #""share_hash":[11]},{"share_set_member":{"alias":"b","pub_key":[20]},"encrypted_quorum_key_share":[99],"#
        + #""share_hash":[]}],"share_commitments":"# + Samples.commitmentsJSON + #","genesis_output":[13,14]"#

    @Test("the answer to a genesis has the wrapped key and the document only if they exist")
    func genesis() {
        let plain = Answer.genesis(Self.genesis())
        #expect(plain.status == .ok)
        #expect(plain.contentType == "application/json")
        #expect(String(buffer: plain.body) == Self.genesisText + "}")
        #expect(
            String(buffer: Answer.genesis(Self.genesis(recoveryWrappedKey: [15])).body)
                == Self.genesisText + #","dr_key_wrapped_quorum_key":[15]}"#)
        #expect(
            String(buffer: Answer.genesis(Self.genesis(attestationDocument: [16, 200])).body)
                == Self.genesisText + #","attestation_doc":[16,200]}"#)
        #expect(
            String(
                buffer: Answer.genesis(Self.genesis(recoveryWrappedKey: [15], attestationDocument: [16])).body)
                == Self.genesisText + #","dr_key_wrapped_quorum_key":[15],"attestation_doc":[16]}"#)
    }

    @Test("the answer to a genesis for 255 members is complete")
    func largest() {
        let member = MemberRecord(alias: String(repeating: "x", count: 64), publicKey: Samples.bytes(200, 130))
        let hash = Samples.bytes(201, 64)
        let answer = GenesisAnswer(
            quorumPublicKey: Samples.bytes(1, 130), ephemeralKey: Samples.bytes(2, 130),
            manifestEnvelope: Array("{\"v\":\"\(String(repeating: "a", count: 200_000))\"}".utf8),
            manifestHash: Samples.bytes(3, 32), threshold: 255,
            encryptedShares: .init(
                repeating: .init(member: member, ciphertext: Samples.bytes(202, 130), shareHash: hash), count: 255),
            commitments: CommitmentsText(json: Array("{\"v\":\"\(String(repeating: "b", count: 220_000))\"}".utf8)),
            genesisOutput: Samples.bytes(205, 150_000), recoveryWrappedKey: Samples.bytes(206, 129),
            attestationDocument: Samples.bytes(207, 12_000))
        let text = String(buffer: Answer.genesis(answer).body)
        #expect(text.utf8.count > 1_000_000)
        #expect(text.contains("206,206]") && text.hasSuffix("207,207]}"))
        #expect(text.matches(of: #/"share_hash":/#).count == 255)
        #expect(!text.contains(",,") && !text.contains("[,") && !text.contains(",]"))
    }

    @Test("the answer to a booted manifest has all its fields")
    func booted() {
        let answer = Answer.booted(
            BootStandardResult(
                phase: .waitingForQuorumShards, ephemeralKey: [1, 2], manifestHash: [3], threshold: 2,
                approvalsCounted: 0))
        #expect(
            String(buffer: answer.body)
                == #"{"state":"WaitingForQuorumShards","ephemeral_key":[1,2],"manifest_hash":[3],"threshold":2,"#
                + #""approvals_counted":0}"#)
    }

    @Test("the answer with the held manifest has commitments only if they exist")
    func manifest() {
        let plain = HeldManifest(manifestEnvelope: Array("{ }".utf8), manifestHash: [3], commitments: nil)
        #expect(String(buffer: Answer.manifest(plain).body) == #"{"manifest_envelope":{ },"manifest_hash":[3]}"#)
        let full = HeldManifest(
            manifestEnvelope: Array("{}".utf8), manifestHash: [3], commitments: Samples.commitments)
        #expect(
            String(buffer: Answer.manifest(full).body)
                == #"{"manifest_envelope":{},"manifest_hash":[3],"share_commitments":\#(Samples.commitmentsJSON)}"#)
    }
}

@Suite("answers to shares")
struct SharesAnswerTests {
    @Test("an alias that is not in the share set is not repeated in the message")
    func unknownMember() {
        let refusal = #expect(throws: Refusal.self) { try Answer.shares(result([.unknownMember])) }
        #expect(refusal?.message == "The share set has no member with the alias in \"shares[0]\".")
    }

    private func result(
        _ flaws: [InjectSharesResult.Flaw?],
        received: UInt32 = 1,
        key: [UInt8]? = nil,
        isOtherKey: Bool = false
    ) -> InjectSharesResult {
        InjectSharesResult(
            phase: key == nil ? .waitingForQuorumShards : .applicationReady, sharesReceived: received, threshold: 2,
            judgements: flaws.enumerated().map { .init(memberAlias: "m\($0 + 1)", flaw: $1) },
            quorumPublicKey: key, isOtherKey: isOtherKey)
    }

    private func refusal(_ result: InjectSharesResult) -> Refusal? {
        #expect(throws: Refusal.self) { try Answer.shares(result) }
    }

    private static let command = "renclave share decrypt --key KEYFILE --genesis GENESIS.json --alias NAME --json"

    @Test("below the threshold, the answer says how many shares are held")
    func below() throws {
        let answer = try Answer.shares(result([nil]))
        #expect(answer.status == .ok)
        #expect(
            String(buffer: answer.body)
                == #"{"success":false,"state":"WaitingForQuorumShards","shares_received":1,"threshold":2,"#
                + #""shares":[{"member_alias":"m1","accepted":true}]}"#)
    }

    @Test("at the threshold, the answer shows the rebuilt key")
    func rebuilt() throws {
        let answer = try Answer.shares(result([nil, .badShare, nil], received: 2, key: [4, 5]))
        #expect(
            String(buffer: answer.body)
                == #"{"success":true,"state":"ApplicationReady","reconstructed_quorum_key":[4,5],"shares_received":2,"#
                + #""threshold":2,"shares":[{"member_alias":"m1","accepted":true},{"member_alias":"m2","#
                + #""accepted":false,"reason":"bad_share"},{"member_alias":"m3","accepted":true}]}"#)
    }

    @Test("if one share is accepted, the call succeeds, with a hint about a share that is still encrypted")
    func oneTaken() throws {
        let text = String(buffer: try Answer.shares(result([.shareStillEncrypted, nil])).body)
        #expect(
            text.hasSuffix(
                #"{"member_alias":"m1","accepted":false,"reason":"share_still_encrypted"},{"member_alias":"m2","#
                    + #""accepted":true}],"hint":"the member must first decrypt the share with: "#
                    + #"\#(Self.command)"}"#))
    }

    @Test("if no share is accepted, the reason is the flaw of the first", arguments: InjectSharesResult.Flaw.allCases)
    func noneTaken(flaw: InjectSharesResult.Flaw) {
        let refusal = refusal(result([flaw, .unknownMember]))
        #expect(refusal?.status.code == 422)
        #expect(refusal?.reason == flaw.rawValue)
        // An alias that is not in the share set is not repeated.
        #expect(refusal?.message.contains("\"m1\"") == (flaw != .unknownMember))
        #expect(refusal?.shares == result([flaw, .unknownMember]).judgements)
        #expect((refusal?.hint?.contains(Self.command) == true) == (flaw == .shareStillEncrypted))
    }

    @Test("if the shares give another key than the manifest's, the reason is key_mismatch")
    func otherKey() {
        for flaws in [[nil, nil], [nil, .badShare]] as [[InjectSharesResult.Flaw?]] {
            let refusal = refusal(result(flaws, received: 0, isOtherKey: true))
            #expect(refusal?.status.code == 422)
            #expect(refusal?.reason == "key_mismatch")
            #expect(refusal?.state == .waitingForQuorumShards)
            // It is unknown which share was wrong, so none counts as accepted.
            #expect(refusal?.shares?.map(\.flaw) == flaws.map { $0 ?? .keyMismatch })
        }
    }

    @Test("a share that arrives after the key is loaded gets a hint that it is not needed")
    func late() throws {
        #expect(
            String(buffer: try Answer.shares(result([], received: 2, key: [4, 5])).body)
                == #"{"success":true,"state":"ApplicationReady","reconstructed_quorum_key":[4,5],"shares_received":2,"#
                + #""threshold":2,"shares":[],"hint":"the key is already loaded, so the shares in this request "#
                + #"were not needed and were not checked"}"#)
    }

    @Test("a result without shares is a wrong answer")
    func noResult() {
        #expect(throws: EnclaveCallError.wrongAnswer) { try Answer.shares(result([])) }
    }

    @Test("a refusal lists each share, in both forms of the body")
    func bodies() {
        let refusal = refusal(result([.badShare, .unknownMember]))
        let shares =
            #""shares":[{"member_alias":"m1","accepted":false,"reason":"bad_share"},"#
            + #"{"member_alias":"m2","accepted":false,"reason":"unknown_member"}]"#
        let hint =
            #""hint":"if the enclave has restarted since the share was sealed, seal it again with: "#
            + #"renclave share seal""#
        let sentence = #"The share for \"m1\" is not the one that was issued to this member."#
        let plain = refusal?.answer(requestIdentifier: "r", asProblem: false)
        #expect(
            plain.map { String(buffer: $0.body) }
                == #"{"error":"\#(sentence)","code":422,"reason":"bad_share","request_id":"r",\#(shares),\#(hint)}"#)
        let problem = refusal?.answer(requestIdentifier: "r", asProblem: true)
        #expect(
            problem.map { String(buffer: $0.body) }
                == #"{"type":"urn:renclave:problem:bad_share","title":"Unprocessable Content","status":422,"#
                + #""detail":"\#(sentence)","reason":"bad_share","request_id":"r",\#(shares),\#(hint)}"#)
    }
}
