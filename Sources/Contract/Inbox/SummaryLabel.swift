// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The label of a line in the summary of an ``ApprovalText``. The enclave can't write any other label there.
///
/// Approvers sign these words, so changing one invalidates pending approvals.
package enum SummaryLabel: String, CaseIterable, Sendable {
    case operation = "Operation"
    case chain = "Chain"
    case chainID = "Chain id"
    case from = "From"
    case pay = "Pay"
    case allow = "Allow"
    case change = "Change"
    case stake = "Stake"
    case unstake = "Unstake"
    case trust = "Trust"
    case call = "Call"
    case deploy = "Deploy"
    case delegate = "DELEGATE"
    case inAll = "In all"
    case largest = "Largest"
    case receivers = "Receivers"
    case cancel = "Cancel"
    case warning = "WARNING"
    case total = "Total"
    case fee = "Fee"
    case ownWallet = "Own wallet"
    case unnamed = "Unnamed"
    case lookAlike = "LOOK-ALIKE"
    /// The fingerprint of the key that receives an exported wallet.
    case exportRecipient = "Recipient"
    /// Continues the line above.
    case continuation = ""
}
