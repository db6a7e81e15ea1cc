// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import GatewayAccess
import Protocol
import Session
package import SignerAPI
import TextFormats

extension SignerError {
    /// The gateway's refusal, with all its fields.
    init(refused answer: GatewayAnswer, by address: GatewayAddress) {
        guard (400..<600).contains(answer.status), let refusal = GatewayRefusal(answer),
            let node = try? JSONNode(parsing: answer.body)
        else {
            self.init(answer.refusal(from: address))
            return
        }
        // Clients act on what the signer says of its journal. With `payment_closed`, they would pay again.
        guard Cause(rawValue: refusal.reason) == nil else {
            self = .forged
            return
        }
        let decision = GatewayDecision(
            lacksApprovals: refusal.lacksApprovals, isOfMaxFee: refusal.isOfMaxFee, inboxRequest: refusal.inboxRequest,
            cause: refusal.cause, briefCause: refusal.briefCause, passingCondition: refusal.passingCondition,
            approvalsNeeded: refusal.approvalsNeeded, position: refusal.position)
        self.init(
            decision, status: answer.status, reason: refusal.reason, refusal.sentenceWithWayOut, body: WrittenJSON(node)
        )
    }

    static var forged: Self { CommandFailure.forged.signerError }
}

extension CommandFailure: SignerFailure {
    package var signerError: SignerError {
        SignerError(self == .forged ? .forgedAnswer : .gatewayUnavailable, sentence)
    }
}

extension WalletClient {
    /// Makes a call with this body.
    ///
    /// - Throws: ``SignerError`` if it is refused.
    func granted(_ call: WalletRequest.Call, _ body: [UInt8], claim: LogClaim? = nil) async throws -> Exchange {
        let exchange = try await send(call, body, claim: claim)
        guard exchange.answer.status == 200 else { throw SignerError(refused: exchange.answer, by: gateway.address) }
        return exchange
    }
}
