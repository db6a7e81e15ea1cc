// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing

@testable import PaymentEngine
@testable import SignerAPI

@Suite("the cancellation of an unsigned payment whose nonce is used")
struct LateCancellationTests {
    @Test("it gets cannot_cancel, whether a survey or its own quote sees the nonce first", arguments: [true, false])
    func sameResponse(isSurveyFirst: Bool) async throws {
        let signer = try await EVMSigner()
        try await signer.keepSignature("invoice", [])
        try await signer.beginSlowSurvey()
        signer.mine(signer.gateway.signed[0])
        if isSurveyFirst { try await signer.endSlowSurvey() }
        try #require(try signer.payment("invoice").state == (isSurveyFirst ? .outcomeUnknown : .rejected))

        let error = try await #require(throws: SignerError.self) { try await signer.cancel("invoice") }
        #expect(error.reason == "cannot_cancel")
        #expect(error.sentence == "This payment's state is outcome_unknown, so the payment cannot be cancelled.")
        #expect(try signer.payment("invoice").state == .outcomeUnknown)
    }
}
