// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract

/// The response of `POST payments/check`.
package struct CheckedList: APIObject {
    package static var name: String? { "CheckedList" }

    package var chain = ""
    package var chainID = ""
    package var from = ""
    package var fees: CheckedFees?
    package var rulesVersion: Int64 = 0
    package var payments: [CheckedRow] = []
    package var totals: [CheckedTotal] = []
    package var chains: [CheckedChain] = []
    package var budgets: [CheckedBudget] = []
    package var obstacle: SignerRefusal?

    package static let members: [Member<Self>] = [
        Member(\.chain, "chain", Text(), "The chain's name, or its ID if it has no name."),
        Member(\.chainID, "chain_id", Text(), "The chain ID for an EVM chain, or the name for any other chain."),
        Member(\.from, "from", Text(), "The sender's address."),
        Member(
            \.fees, "fees", Nested<CheckedFees>().optional,
            "The estimated fees. Absent if the node expects a payment to fail."),
        Member(\.rulesVersion, "rules_version", Forms.count, "The version of the rules used for the check."),
        Member(
            \.payments, "payments", List(Nested<CheckedRow>()),
            "One result for each row, in the same order as the list."),
        Member(\.totals, "totals", List(Nested<CheckedTotal>()), "One total for each asset."),
        Member(
            \.chains, "chains", List(Nested<CheckedChain>()),
            "One entry for each chain. The first entry's fields are repeated at the top level."),
        Member(\.budgets, "budgets", List(Nested<CheckedBudget>()), "The budgets that the list counts against."),
        Member(
            \.obstacle, "obstacle", SignerRefusal.form.optional, "The error that a payment with a new ID would get."),
    ]

    package init() {}
}

/// A row of a list, with its name and symbol resolved.
package struct CheckedRow: APIObject {
    package var error: SignerRefusal?
    package var isUnknownName = false
    package var to: String?
    package var recipientName: String?
    package var amount: String?
    package var chain: String?
    package var from: String?
    package var wasRejected = false
    package var rejectedBy: String?
    package var listRejected: Int64?
    package var token: String?
    package var forecast: String?
    package var waitsForBudget = false
    package var exceedsLimit = false
    package var explanation: String?
    package var payment: ReportedPayment?
    package var warning: String?
    package var corrects = false
    package var isListHeld = false
    package var loggedStop: String?
    package var row: String?
    package var mentions: [RowMention]?
    package var equalPayment: EqualPayment?

    package static let members: [Member<Self>] = [
        Member(
            \.error, "error", SignerRefusal.form.optional,
            "Why the row is invalid. An invalid row has no other fields, except `unknown_name` and those of "
                + "`search_rows`."),
        Member(
            \.isUnknownName, "unknown_name", TrueOrAbsent(),
            "With an error about `to`: true if the rules don't have that name, in any case or on any chain."),
        Member(\.to, "to", Text().optional, "The recipient's address."),
        Member(\.recipientName, "name", Text().optional, "The recipient's name in the rules."),
        Member(\.amount, "amount", Text().optional, "The amount, with its symbol."),
        Member(\.chain, "chain", Text().optional, "The chain's name, or its ID if it has no name."),
        Member(\.from, "from", Text().optional, "The sender's address."),
        Member(
            \.wasRejected, "rejected", TrueOrAbsent(),
            "True if a person rejected this ID. Only new approvals can pay it."),
        Member(\.rejectedBy, "rejected_by", Text().optional, "Who rejected it, if a person did."),
        Member(
            \.listRejected, "list_rejected_ms", Forms.count.optional,
            "When a person last rejected its whole list, unless this row was rejected alone."),
        Member(
            \.token, "token", Text().optional,
            "The token's contract or mint address, if the row still has to be paid."),
        Member(
            \.forecast, "forecast", Forms.word(forecasts).optional,
            "What the rules would decide, if the row still has to be paid. `node_refused` requires `ask_node`."),
        Member(
            \.waitsForBudget, "waits_for_budget", TrueOrAbsent(),
            "With `approval_required`: true if it must then wait for room in a budget."),
        Member(
            \.exceedsLimit, "exceeds_limit", TrueOrAbsent(),
            "With `over_budget`: true if it's over a whole limit, so waiting doesn't help."),
        Member(\.explanation, "explanation", Text().optional, "The reason for the forecast."),
        Member(
            \.payment, "payment", Nested<ReportedPayment>().optional,
            "The payment that the journal already has under this ID."),
        Member(
            \.warning, "warning", Text().optional,
            "The doubt about the recipient for which the payment needs approvals."),
        Member(
            \.corrects, "corrects", TrueOrAbsent(),
            "With `correct`: true if the row would replace the terms that `payment` shows."),
        Member(
            \.isListHeld, "list_held", TrueOrAbsent(), "True if its list was held earlier, or it was in such a list."),
        Member(
            \.loggedStop, "stopped", Forms.word([cancelled, held]).optional,
            "Set if the journal doesn't have the payment, but it was stopped before, as the audit log shows."),
        Member(\.row, "row", Text().optional, "The `row` that `payment` was requested with."),
        Member(
            \.mentions, "mentions", List(Nested<RowMention>()).optional,
            "With `search_rows`: other payments to this recipient whose `row` has this ID, one for each kind "
                + "of file."),
        Member(
            \.equalPayment, "equal_payment", Nested<EqualPayment>().optional,
            "With `search_rows`, for a new ID: the last payment with this recipient and amount that has a `row`, or "
                + "came from the audit log."),
    ]

    package init() {}

    /// The forecast for a row that would be signed at once. The others are reasons of errors.
    package static let permitted = "permitted"

    /// A value of `stopped`.
    package static let cancelled = "cancelled"
    /// The other value of `stopped`.
    package static let held = "held"

    private static let forecasts =
        [permitted] + [Reason.approvalRequired, .notPermitted, .overBudget, .noGrant].map(\.rawValue)
        + [SignerError.Cause.feeTooHigh, .nodeRefused].map(\.rawValue)
}

/// A payment whose remembered row has another payment's ID in a cell.
package struct RowMention: APIObject {
    package var id = ""
    package var columns: [String] = []
    package var idColumns: [String] = []

    package static let members: [Member<Self>] = [
        Member(\.id, "id", Text(), "That payment's own ID."),
        Member(\.columns, "columns", List(Text()), "The columns that have the ID that was looked for."),
        Member(\.idColumns, "id_columns", List(Text()), "The columns that have its own ID."),
    ]

    package init() {}
}

/// A payment with the same recipient and amount as a new row.
package struct EqualPayment: APIObject {
    package var id = ""
    package var row: String?

    package static let members: [Member<Self>] = [
        Member(\.id, "id", Text(), "That payment's ID."),
        Member(\.row, "row", Text().optional, "The `row` that it was requested with."),
    ]

    package init() {}
}

/// What a list needs of one asset.
package struct CheckedTotal: APIObject {
    package var amount = ""
    package var balance = ""
    package var isEnough = false
    package var chain = ""
    package var from = ""

    package static let members: [Member<Self>] = [
        Member(\.amount, "amount", Text(), "The amount needed."),
        Member(\.balance, "balance", Text(), "The available balance."),
        Member(\.isEnough, "enough", Truth(), "Whether the balance covers the amount."),
        Member(\.chain, "chain", Text(), "The chain's name, or its ID if it has no name."),
        Member(\.from, "from", Text(), "The sender's address."),
    ]

    package init() {}
}

/// One of a list's chains.
package struct CheckedChain: APIObject {
    package var chain = ""
    package var chainID = ""
    package var from = ""
    package var fees: CheckedFees?

    package static let members: [Member<Self>] = [
        Member(\.chain, "chain", Text(), "The chain's name, or its ID if it has no name."),
        Member(\.chainID, "chain_id", Text(), "The chain ID for an EVM chain, or the name for any other chain."),
        Member(\.from, "from", Text(), "The sender's address."),
        Member(
            \.fees, "fees", Nested<CheckedFees>().optional,
            "The estimated fees. Absent if the node expects a payment to fail."),
    ]

    package init() {}
}

/// The highest fees, against the coins that the payments leave.
package struct CheckedFees: APIObject {
    package var amount = ""
    package var balance = ""
    package var isEnough = false

    package static let members: [Member<Self>] = [
        Member(\.amount, "amount", Text(), "The amount needed."),
        Member(\.balance, "balance", Text(), "The available balance."),
        Member(\.isEnough, "enough", Truth(), "Whether the balance covers the amount."),
    ]

    package init() {}
}

/// What a list needs of one budget.
package struct CheckedBudget: APIObject {
    package var title = ""
    package var limit = ""
    package var left: String?
    package var needed = ""
    package var retryAfter: Int64?
    package var exceedsLimit = false

    package static let members: [Member<Self>] = [
        Member(\.title, "name", Text(), "The budget's name in the rules."),
        Member(\.limit, "limit", Text(), "A human-readable description of the limit."),
        Member(\.left, "left", Text().optional, "How much of the budget is left. Absent if there is no grant."),
        Member(\.needed, "needed", Text(), "How much of the budget the list needs."),
        Member(
            \.retryAfter, "retry_after_ms", Forms.count.optional,
            "If too little is left: the longest wait until the list fits."),
        Member(\.exceedsLimit, "exceeds_limit", TrueOrAbsent(), "True if the list needs more than the whole limit."),
    ]

    package init() {}
}
