// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract

/// The calls that carry balances and payment states from signers to people. No one verifies them.
package enum ReportCalls {
    /// The size limit for a report.
    package static let mostBytes = 768 << 10
    /// The most payments in a report.
    package static let mostPayments = 1200
    /// The most balances in a report, and the most totals.
    package static let mostAssets = 128
    /// The most problems in a report.
    package static let mostProblems = 32
    /// The size limit for each text.
    package static let mostTextBytes = 256

    private static let text = Text(1...mostTextBytes, isVisible: true)

    /// What one address holds of one asset.
    package struct BalanceKeys: FieldSet {
        /// The fields.
        package static let keys = BalanceKeys()

        package let wallet = Field("wallet", ReportCalls.text.optional, "The wallet's name in the rules.")
        package let chain = Field("chain", ReportCalls.text, "The chain's name.")
        package let address = Field("address", ReportCalls.text, "The wallet's address.")
        package let asset = Field("asset", ReportCalls.text, "The asset's symbol.")
        package let token = Field("token", ReportCalls.text.optional, "The token's contract.")
        package let balance = Field("balance", ReportCalls.text.optional, "A decimal number, if it could be read.")
        package let inFlight = Field("in_flight", ReportCalls.text.optional, "How much of it was about to leave.")
        package let error = Field("error", ReportCalls.text.optional, "Why the balance couldn't be read.")
    }

    /// One payment.
    package struct PaymentKeys: FieldSet {
        /// The fields.
        package static let keys = PaymentKeys()

        package let identifier = Field("id", ReportCalls.text.optional, "The payment ID.")
        package let list = Field("list", ReportCalls.text.optional, "The name of its list.")
        package let state = Field("state", ReportCalls.text, "Its state in the signer, such as `sent` or `mined`.")
        package let isFinal = Field("final", Truth(), "Whether the state can no longer change.")
        package let chain = Field("chain", ReportCalls.text, "The chain's name.")
        package let amount = Field("amount", ReportCalls.text.optional, "Such as `12 USDC`.")
        package let recipient = Field("to", ReportCalls.text.optional, "The recipient's address.")
        package let name = Field("name", ReportCalls.text.optional, "The recipient's name in the rules.")
        package let fee = Field("fee", ReportCalls.text.optional, "The fee that was paid, such as `0.000021 ETH`.")
        package let transaction = Field("transaction_id", ReportCalls.text.optional, "The on-chain transaction ID.")
        package let reason = Field("reason", ReportCalls.text.optional, "Why it's waiting or was refused.")
        package let resumes = Field("open", Truth().optional, "Present if the report's `open` counts it.")
    }

    /// Something that has lasted long enough to need a person.
    package struct ProblemKeys: FieldSet {
        /// The fields.
        package static let keys = ProblemKeys()

        package let kind = Field("kind", ReportCalls.text, "A stable word for the problem.")
        package let subject = Field(
            "subject", Text(0...ReportCalls.mostTextBytes, isVisible: true), "The chain's name, or empty.")
        package let text = Field("text", ReportCalls.text, "One sentence for people.")
    }

    /// The payments that continue without a new request.
    package enum Open {
        /// In a total.
        package static let chain = Field("chain", ReportCalls.text, "The chain's name.")
        /// In a total.
        package static let amount = Field("amount", ReportCalls.text, "Such as `12 USDC`.")
        /// How many there are.
        package static let count = Field("count", Whole<Int>(0...1_000_000_000), "How many there are.")
        /// What they pay.
        package static let totals = Field(
            "totals", List(Object(Fields([chain, amount])), 0...ReportCalls.mostAssets), "Their sum for each asset.")
    }

    /// The most lists in a report.
    package static let mostLists = 16

    /// The rows of a list that have come equally far.
    package struct PartKeys: FieldSet {
        /// The fields.
        package static let keys = PartKeys()

        package let standing = Field(
            "state", ReportCalls.text,
            "`waiting` for people, `over_budget` in the inbox, `sent`, `paid` once mined, `rejected`, `failed`, "
                + "or `pending` if they haven't arrived yet.")
        package let count = Open.count
        package let totals = Open.totals
    }

    /// A list that people are asked about, or that has ended recently.
    package struct ListKeys: FieldSet {
        /// The fields.
        package static let keys = ListKeys()

        package let name = Field("name", ReportCalls.text, "The list's name.")
        package let parts = Field("parts", List(Object(PartKeys.keys), 0...16), "All rows that aren't cancelled.")
    }

    /// What a signer sends.
    package struct Keys: FieldSet {
        /// The fields.
        package static let keys = Keys()

        package let signer = Field("signer", ReportCalls.text, "Distinguishes signers that share a token.")
        package let caller = Field("caller", ReportCalls.text.optional, "The signer's name in the rules (unverified).")
        package let balances = Field(
            "balances", List(Object(BalanceKeys.keys), 0...ReportCalls.mostAssets), "The balances of its wallets.")
        package let balancesAge = Field(
            "balances_age_ms", Whole<Int64>(0...(1 << 48)).optional, "How old the balances were when it was sent.")
        package let payments = Field(
            "payments", List(Object(PaymentKeys.keys), 0...ReportCalls.mostPayments), "Recent payments, newest first.")
        package let open = Field(
            "open", Object(Fields([Open.count, Open.totals])),
            "All payments that would continue after a freeze, including any that `payments` omits.")
        package let lists = Field(
            "lists", List(Object(ListKeys.keys), 0...ReportCalls.mostLists).optional,
            "The whole of each list that people are asked about, or that has ended recently.")
        package let problems = Field(
            "problems", List(Object(ProblemKeys.keys), 0...ReportCalls.mostProblems).optional,
            "What needs a person. The gateway posts these to its webhook.")
        package let next = Field(
            "next_ms", Whole<Int64>(0...(1 << 48)).optional,
            "The signer will report again within this time. Omitted when it stops, and by commands.")
    }

    /// Added by the gateway.
    package static let sender = Field("sender", Text().optional, "The name of the token that sent it.")
    /// Added by the gateway.
    package static let received = Field(
        "received_ms", Whole<Int64>(ApprovalText.times), "When it arrived, in milliseconds since 1970.")
    /// In the response of ``list``.
    package static let now = Field(
        "now_ms", Whole<Int64>(ApprovalText.times), "The gateway's time. Subtract `received_ms` for a report's age.")
    /// In the response of ``list``.
    package static let reports = Field(
        "reports", List(Object(Fields([sender, received] + Fields(Keys.keys).all))),
        "Each signer's latest report, newest first.")

    /// A warning that was posted to the webhook.
    package struct WarningKeys: FieldSet {
        /// The fields.
        package static let keys = WarningKeys()

        package let identifier = Field("id", Digits(16), "A hash of its subject.")
        package let source = Field("source", Digits(16), "A hash of its type and origin.")
        package let until = Field("until_ms", Whole<Int64>(ApprovalText.times), "When a reminder is due.")
    }

    /// In the response of ``list``.
    package static let warnings = Field(
        "warnings", List(Object(WarningKeys.keys)).optional,
        "The warnings that were recently posted to the webhook, so that peers don't repeat them.")

    /// `POST /reports`.
    package static let add = Call(
        .post, "/reports", "Stores a signer's report of its balances and recent payments, replacing its previous one.",
        body: .required(Fields(Keys.keys)), sample: "@report.json", answer: .object(.none), access: .gateway,
        roles: [.seed, .member], needsEntry: false)

    /// `GET /reports`.
    package static let list = Call(
        .get, "/reports", "Lists the unverified reports that signers have sent to this instance and all its peers.",
        answer: .object(Fields([now, reports, warnings])), access: .gateway, roles: [.approver, .member, .peer],
        needsEntry: false)
}
