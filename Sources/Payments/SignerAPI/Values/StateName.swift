// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// A payment's state as the API names it. `docs/reference/payments.md` explains each.
package enum StateName: String, CaseIterable, Sendable {
    case waiting
    case rejected
    case sent
    case stuck
    case mined
    case failed
    case replaced
    case cancelled
    case outcomeUnknown = "outcome_unknown"

    /// Those whose end is still to come.
    package static let open: [StateName] = [.waiting, .sent, .stuck]
}

/// What an operator wants done about transactions that the node doesn't have.
package enum LackingTransactions: String, CaseIterable, Sendable {
    /// Sends them to this node, although they went to another one.
    case resend
    /// Gives them up, and uses their nonces again. That is wrong for a node that only lags.
    case reset

    /// In the body of `POST payments/confirm`, and in the refusals that it ends.
    package static let field = "lacking"
}
