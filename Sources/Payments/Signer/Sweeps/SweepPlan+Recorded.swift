// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Session
import SignerAPI

extension SweepPlan.Recorded {
    /// Reads a step from the signer's report on its payment.
    init(_ payment: ReportedPayment, in asset: Currency) throws {
        guard payment.symbol == asset.symbol, let quantity = payment.quantity,
            let amount = Amount(quantity, decimals: asset.decimals)
        else { throw CommandFailure.failed("The journal already has a different payment with this sweep's ID.") }
        let lacksFunds = payment.lacksFunds
        let stage: Stage =
            switch payment.state {
            case .mined: .mined
            case .waiting where payment.goesOn && lacksFunds, .stuck where lacksFunds && !payment.hasExpiredTooOften:
                .lacksCoins
            case .waiting: payment.goesOn ? .underWay : .needsRequest
            case .sent, .stuck: payment.hasExpiredTooOften ? .needsRequest : .underWay
            case .rejected: .needsRequest
            case .failed, .replaced, .cancelled, .outcomeUnknown: .ended
            }
        self.init(stage: stage, amount: amount, isFinal: payment.isOver)
    }
}

extension ReportedPayment {
    /// A payment that was cancelled before its signature becomes final only when the next one takes its nonce.
    var isOver: Bool { isFinal || state == .cancelled }
}
