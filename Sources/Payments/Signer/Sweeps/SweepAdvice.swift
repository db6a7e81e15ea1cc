// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
import GatewayAccess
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
