// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
import Testing

@testable import Quorum

@Suite("proofs of answers")
struct AnswerProofTests {
    private let request = Array(#"{"recipient":"04"}"#.utf8)
    private let envelope = (0..<100).map { UInt8($0) }

    @Test("the signed bytes and the signature are those that another program computes")
    func golden() throws {
        let message = AnswerProof.message(requestDigest: SHA256.digest(request), envelope: envelope)
        #expect(
            try message
                == KeySamples.hex(
                    "72656e636c6176652f616e737765722f763100"
                        + "33e2b3488446e83354d443d987224ebf810208b2faf63077aa3b7c0559cd4584"
                        + "209d07f14c779683859e8bb516b9077ad9ef3138e0876b97f05edd28aea87eb4"))
        #expect(
            try KeySamples.pair(numbered: 2).sign(message)
                == KeySamples.hex(
                    "f142cbe841a494a27b97692131e43f3ba4b602e86d8f3e25195040e109b5a615"
                        + "6ff0bac92fe7a1a62bdae0c2af93106f8fd6e146fedd37ced76c13a796dad721"))
    }

    @Test("a proof is not valid for another request or another answer")
    func coverage() throws {
        let key = try KeySamples.pair(numbered: 2)
        let proof = try key.sign(AnswerProof.message(requestDigest: SHA256.digest(request), envelope: envelope))
        for (request, envelope) in [(request + [0x20], envelope), (request, envelope + [0]), (request, [])] {
            let message = AnswerProof.message(requestDigest: SHA256.digest(request), envelope: envelope)
            #expect(throws: QuorumError.wrongSignature) { try key.publicKey.verify(proof, of: message) }
        }
    }
}
