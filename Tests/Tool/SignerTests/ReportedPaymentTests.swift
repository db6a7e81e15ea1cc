// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Testing
import TextFormats

@testable import Signer
@testable import SignerAPI

@Suite("why a reported payment waits")
struct ReportedPaymentTests {
    private func payment(after error: SignerError) throws -> ReportedPayment {
        try ReportedPayment([
            "number": .number(1), "state": .string("waiting"), "reason": .string(error.reason),
            "explanation": .string(error.sentence),
        ])
    }

    @Test("a payment lacks funds if the signer's reason or a node's message says so")
    func lacksFunds() throws {
        #expect(try payment(after: SignerError(.insufficientFunds, "The balance is too low.")).lacksFunds)
        #expect(try payment(after: SignerError(nodeMessage: "Upfront cost exceeds account balance")).lacksFunds)
        #expect(try !payment(after: SignerError(nodeMessage: "transaction underpriced")).lacksFunds)
    }

    @Test("the wording of another error doesn't make a sweep top up a deposit")
    func otherWords() throws {
        let error = SignerError(.gatewayUnavailable, #"The rule "insufficient funds" couldn't be read."#)
        #expect(try !payment(after: error).lacksFunds)
    }
}
