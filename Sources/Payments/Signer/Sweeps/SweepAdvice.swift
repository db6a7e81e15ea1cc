// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
import GatewayAccess
import Intent
import PaymentLists
import QuotedText
import Session
import SignerAPI
import SignerClient
import TextFormats

/// The ways out of one deposit's sweep, in words.
struct SweepAdvice {
    let moveID: String
    let seedType: String
    let seedData: String
    let chain: ChainName
    /// Whether the signer is inside a command, so that the next command needs one of its own.
    let isInCommand: Bool

    var wayToCancel: String { " Or cancel it, with \(sameSigner): \(cancelCommand)" }

    private var sameSigner: String { isInCommand ? "the same --caller and --state" : "the same signer" }

    private var cancelCommand: String {
        guard isInCommand else { return "renclave payments cancel \(moveID.shellWord)" }
        return "renclave payments cancel \(moveID.shellWord) --type \(seedType.shellWord) \(seedData.asSeedDataOption) "
            + "--node \(chain.word)=URL"
    }

    /// nil if the sweep has none, or its payment explains it.
    func problem(after outcome: SweepPlan.Outcome, ofMove stage: SweepPlan.Recorded.Stage?) -> String? {
        switch outcome {
        case .feeRose: "The fee is now higher than the top-up. Run the command again."
        case .notCredited: "An earlier sweep of this wallet continues once the backend has credited its amount."
        case .moveNotPaid where stage == .lacksCoins:
            "The deposit wallet doesn't have enough to cover the recorded amount and the fee. Run the command again "
                + "when fees are lower.\(wayToCancel)"
        case .swept, .nothingToSweep, .moveNotPaid, .topUpNotPaid: nil
        }
    }

    /// The signer advises to change the note or to pay in parts, which a sweep can't do.
    ///
    /// - Parameter topUp: the ID of the top-up that was refused; nil if the move was.
    func hint(for refusal: SignerRefusal, topUp: String?, at now: Moment) -> String? {
        if refusal.reason == Reason.rejected.rawValue {
            let step = topUp.map { "cancel \($0.quoted) from the wallet of --gas-from" } ?? cancelCommand
            return "ask the approvers first, because the next sweep is a new payment that a budget can permit; "
                + "to allow it, cancel this one with \(sameSigner): \(step)"
        }
        let neverFits = refusal.reason == Reason.overBudget.rawValue && refusal.fields.retryAfter == nil
        return neverFits
            ? "a deposit is always swept in full, so the members must raise the limit with renclave rules budget"
            : refusal.hint(at: now)
    }
}

extension SweepResult {
    mutating func leave(_ amount: Amount, of asset: Currency, reason: String, _ explanation: String) {
        left = "\(WholeUnits(amount, decimals: asset.decimals)) \(asset.symbol)"
        self.reason = reason
        self.explanation = explanation
    }

    /// - Parameters:
    ///   - small: what wasn't worth a sweep.
    ///   - rest: what may not leave a watched address.
    mutating func leave(
        _ small: Amount, besides rest: (amount: Amount, cause: SweepCap.Cause)?, of asset: Currency, minimum: Amount
    ) {
        if let rest, rest.amount > .zero {
            leave(small + rest.amount, of: asset, reason: rest.cause.rawValue, rest.cause.sentence)
        } else if small > .zero, small < minimum {
            let words = "Deposits below \(asset.text(minimum).withThousands) are skipped. To sweep them, use --min 0."
            leave(small, of: asset, reason: "below_minimum", words)
        } else if small > .zero {
            leave(small, of: asset, reason: "below_fee", "The fee could be more than the deposit.")
        }
    }
}
