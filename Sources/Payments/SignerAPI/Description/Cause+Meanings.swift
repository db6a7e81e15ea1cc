// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

extension SignerError.Cause {
    /// When a client gets it, in Markdown for the reference page.
    package var meaning: String {
        switch self {
        case .unknownAccount: "There is no such address."
        case .unknownPayment: "There is no such ID."
        case .unknownCursor: "There is no such event."
        case .gatewayUnavailable: "The gateway failed."
        case .forgedAnswer: "The gateway's response didn't come from the enclave."
        case .nodeUnavailable: "The node failed. The status is 429 if it's rate limiting."
        case .nodeRefused: "The node refused the call."
        case .outcomeUnknown: "The payment may have been made."
        case .idConflict:
            "The ID belongs to another payment or transaction. An unsigned one can be "
                + "[corrected](../guides/payment-lists.md#correct-a-payment)."
        case .equalTransfer: "A transfer [without an ID](json-rpc.md#without-an-id) equals a recent one."
        case .needsConfirmation, .insufficientFunds:
            "[A person must act](../guides/payment-problems.md). The status is 503 if it's temporary."
        case .addressInUse: "Another signer is sending from the address."
        case .journalRequired: "There is no [journal](../operating/journal.md)."
        case .journalUnavailable: "The journal can't be used at the moment. Try again later."
        case .noncePending: "An earlier transaction must be mined or expire first. Try again later."
        case .feeTooHigh: "The fee is over a limit. The payment continues once fees drop."
        case .paymentClosed: "The payment has ended unpaid."
        case .cannotCancel: "It's too late to cancel."
        case .screeningDenied: "[Screening](../operating/screening.md) refused the payment."
        case .screeningPending: "Screening hasn't allowed the payment yet."
        case .screeningRequired: "The payment must be screened, which this call or signer can't do."
        case .notWatched: "The signer doesn't [watch deposits](../guides/deposits.md) on this chain or wallet."
        case .unknownDeposit: "The journal has no such deposit. If it's new, it offers unswept deposits again."
        case .depositConflict: "The deposit's state doesn't allow this, or the remainder has changed."
        case .depositUnverified: "The enclave or the node doesn't confirm the journal's address or deposit."
        }
    }
}
