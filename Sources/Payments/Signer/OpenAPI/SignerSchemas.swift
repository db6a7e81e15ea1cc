// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import PaymentLists
import SignerAPI
import TextFormats

/// The objects of the signer's OpenAPI document.
enum SignerSchemas {
    static let state = JSONValue.choice(StateName.allCases.map(\.rawValue))

    static var all: JSONValue {
        [
            "Order": .object(required: order, optional: orderOptions + [sender, toWallet]),
            "Payment": payment, "Balances": balances,
            "PaymentList": .object(required: [
                ("payments", .list(of: .schema("Payment")), "The payments, newest first.")
            ]),
            "Event": event, "EventList": eventList, "List": list, "CheckedList": checkedList,
            "Confirmation": confirmation, "Confirmed": confirmed, "Signatures": signatures, "Recovery": recovery,
            "Warning": .object(optional: [
                ("warning", .text, "Present if a different transaction was already signed with this payment_id.")
            ]),
            "Screening": screening, "Verdict": verdict, "Error": error,
        ]
    }

    // MARK: Payments

    private static let order: [JSONValue.Property] = [
        ("id", .text, "Your own ID for the payment, 1 to 128 bytes long. Each ID is paid at most once."),
        ("to", .text, "The recipient: an address, or a name defined in the rules."),
        ("amount", .text, #"A number, a space and an asset symbol defined in the rules, such as "25.5 USDC"."#),
    ]
    private static let orderOptions: [JSONValue.Property] = [
        ("note", .text, "A note of up to 256 bytes, shown to approvers and recorded in the audit log."),
        ("list", .text, "A name of 1 to 128 bytes. People approve the payments with the same name together."),
        (
            "chain", .text,
            """
            The chain, such as base, solana or tron. Required if the payment matches more than one of the signer's \
            chains.
            """
        ),
    ]
    private static let sender: JSONValue.Property = (
        "from", .text, "The address to pay from. Defaults to the signer's first address on the chain."
    )
    private static let toWallet: JSONValue.Property = (
        "to_wallet",
        .object(optional: [
            ("wallet_name", .text, "The wallet's name in the rules."),
            ("seed_type", .text, "The type of a derived wallet. Use instead of wallet_name."),
            ("seed_data", .text, "The derived wallet's data. Use with seed_type."),
        ]),
        """
        Identifies which of your own wallets has the recipient address, for rules that use to_wallets or \
        to_seed_types.
        """
    )
    private static let chain: [JSONValue.Property] = [
        ("chain", .text, "The chain's name, or its ID if it has no name."),
        ("chain_id", .text, "The chain ID for an EVM chain, or the name for any other chain."),
        ("from", .text, "The sender's address."),
    ]

    private static let rejectedBy: JSONValue.Property = ("rejected_by", .text, "Who rejected it, if a person did.")
    private static let warning: JSONValue.Property = (
        "warning", .text, "When a payment is submitted or checked: the recipient resembles an address in the rules."
    )

    private static var payment: JSONValue {
        let required: [JSONValue.Property] = [
            ("number", .count, "The payment's sequence number in the journal."),
            ("state", state, "The payment's current state."),
            ("final", .truth, "True if the state can no longer change."),
            (
                "confirmations", .count,
                """
                The number of blocks since the payment was mined, including its own block. On Solana, the number of \
                slots.
                """
            ),
            ("created", .time, "When the signer received the payment."),
        ]
        return .object(
            required: required + chain,
            optional: [
                ("id", .text, "The payment ID. Absent for an eth_sendTransaction call without one."),
                ("note", .text, "The client's note."), ("list", .text, "The name of the list that it belongs to."),
                ("to", .text, "The recipient's address."), ("name", .text, "The recipient's name in the rules."),
                ("amount", .text, "The amount, with its symbol except for payments made over JSON-RPC."),
                ("quantity", .text, #"The amount's number, such as "25.5". Absent for JSON-RPC payments."#),
                ("symbol", .text, "The amount's symbol. Absent for JSON-RPC payments."),
                ("fee", .text, #"The network fee that was paid, such as "0.000021 ETH", if it is known."#),
                ("block_time", .time, "When the transaction was mined, if the node reports it."), rejectedBy, warning,
                ("nonce", .count, "The transaction's nonce. EVM chains only."),
                (
                    "transaction_id", .text,
                    "The ID of the mined transaction, or else of the newest one that can still be mined."
                ),
                ("cancelling", .truth, "True if cancellation has started, but the payment can still be mined."),
                ("goes_on", .truth, "True if the payment is waiting and will continue automatically."),
                ("request", .text, "The ID of the payment's request in the approvers' inbox."),
                ("reason", .text, #"Why the payment hasn't been signed: an error reason, or "expired"."#),
                ("explanation", .text, "A human-readable description of the state."),
            ])
    }

    private static var event: JSONValue {
        .object(required: [
            ("id", .text, "The event ID. Also serves as the cursor for fetching later events."),
            ("type", .choice(StateName.allCases.map { "payment.\($0.rawValue)" }), "The payment's state."),
            ("timestamp", .time, "When the payment changed."),
            ("data", .schema("Payment"), "The payment at that time."),
        ])
    }

    private static var screening: JSONValue {
        .object(required: [order[0], chain[0], chain[2], ("to", .text, "The recipient's address."), order[2]])
    }

    private static var verdict: JSONValue {
        .object(
            required: [("decision", .choice(["allow", "deny", "later"]), "Whether the payment may be signed.")],
            optional: [("reason", .text, "Required with deny. It appears in the payment's explanation.")])
    }

    private static var eventList: JSONValue {
        .object(
            required: [("events", .list(of: .schema("Event")), "The events, oldest first.")],
            optional: [("cursor", .text, "Pass this as the after parameter in the next call.")])
    }

    private static var balances: JSONValue {
        let balance = JSONValue.object(
            required: [
                chain[0], ("address", .text, "One of the signer's addresses."),
                ("asset", .text, #"The asset's symbol, or "coin"."#),
            ],
            optional: [
                ("wallet", .text, "The wallet's name in the rules."),
                ("token", .text, "The token's contract or mint address."),
                ("balance", .text, "The balance at the newest block, in whole units."),
                ("in_flight", .text, "The amount committed to payments that haven't been mined yet, excluding fees."),
                ("error", .text, "Why the balance couldn't be read."),
                ("retry_after_ms", .count, "With error: when to ask again, if the node is rate limiting requests."),
            ])
        return .object(required: [("balances", .list(of: balance), "One entry for each address, chain and asset.")])
    }

    // MARK: Lists

    private static var list: JSONValue {
        let rows = JSONValue.list(of: .object(required: order, optional: orderOptions))
        return .object(
            required: [("payments", rows, "The payments to check, up to \(PaymentList.mostRows).")], optional: [sender])
    }

    private static var checkedList: JSONValue {
        let comparison: [JSONValue.Property] = [
            ("amount", .text, "The amount needed."), ("balance", .text, "The available balance."),
            ("enough", .truth, "Whether the balance covers the amount."),
        ]
        let fees: JSONValue.Property = (
            "fees", .object(required: comparison), "The estimated fees. Absent if the node expects a payment to fail."
        )
        let forecasts = ["permitted", "approval_required", "not_permitted", "over_budget", "no_grant"]
        let row = JSONValue.object(optional: [
            ("error", .schema("Error"), "Why the row is invalid. An invalid row has no other fields."),
            ("to", .text, "The recipient's address."),
            ("name", .text, "The recipient's name in the rules."), ("amount", .text, "The amount, with its symbol."),
            chain[0], chain[2],
            ("token", .text, "The token's contract or mint address, if the row still has to be paid."),
            ("forecast", .choice(forecasts), "What the rules would decide, if the row still has to be paid."),
            ("explanation", .text, "The reason for the forecast."), rejectedBy, warning,
            ("rejected", .truth, "True if a person rejected this ID. Only new approvals can pay it."),
            ("payment", .schema("Payment"), "The payment that the journal already has under this ID."),
        ])
        let budget = JSONValue.object(
            required: [
                ("name", .text, "The budget's name in the rules."),
                ("limit", .text, "A human-readable description of the limit."),
                ("needed", .text, "How much of the budget the list needs."),
            ],
            optional: [
                ("left", .text, "How much of the budget is left. Absent if there is no grant."),
                ("retry_after_ms", .count, "If too little is left: the longest wait until the list fits."),
                ("exceeds_limit", .truth, "True if the list needs more than the whole limit."),
            ])
        return .object(
            required: chain + [
                ("rules_version", .count, "The version of the rules used for the check."),
                ("payments", .list(of: row), "One result for each row, in the same order as the list."),
                (
                    "totals", .list(of: .object(required: comparison + [chain[0], chain[2]])),
                    "One total for each asset."
                ),
                (
                    "chains", .list(of: .object(required: chain, optional: [fees])),
                    "One entry for each chain. The first entry's fields are repeated at the top level."
                ),
                ("budgets", .list(of: budget), "The budgets that the list counts against."),
            ], optional: [fees, ("obstacle", .schema("Error"), "The error that a payment with a new ID would get.")])
    }

    // MARK: The journal

    private static var confirmation: JSONValue {
        let choices = JSONValue.choice(LackingTransactions.allCases.map(\.rawValue))
        return .object(optional: [
            (LackingTransactions.field, choices, "What to do with transactions that the node doesn't have."),
            ("accept", .text, "After a failover: the error that named the audit log's gaps, to accept them."),
        ])
    }

    private static var confirmed: JSONValue {
        let entry = JSONValue.object(required: [
            ("address", .text, "An address that accepts payment IDs again."),
            ("doubt", .text, "Why the address needed confirmation."),
        ])
        return .object(required: [
            ("confirmed", .list(of: entry), "The confirmed addresses. Empty if none needed confirmation.")
        ])
    }

    private static var signatures: JSONValue {
        .object(optional: [
            ("signatures", .list(of: ["type": "object"]), "Signatures from the verified audit log."),
            ("requests", .list(of: ["type": "object"]), "Requests for approvals and rejections from that log."),
            ("complete", .truth, "Whether all signatures have now been imported."),
            ("term", .text, "From an earlier response. The call fails if the signer has reconnected since."),
            ("bookmark", ["type": "object"], "How far the log has been imported."),
        ])
    }

    private static var recovery: JSONValue {
        let account = JSONValue.object(required: [chain[1], ("address", .text, "One of the signer's addresses.")])
        return .object(required: [
            ("accounts", .list(of: account), "One entry for each address on each chain."),
            ("awaits_expiry", .truth, "Whether transactions from before the restore can still be mined."),
            ("up_to_date", .truth, "False while the signer is still looking up transactions."),
            ("conflicts", .list(of: .text), "The IDs that the journal already uses for different payments."),
            ("obstacles", .list(of: .schema("Error")), "Errors that explain why an address is still blocked."),
            ("term", .text, "Identifies the signer's connection to its journal."),
            ("bookmark", ["type": "object"], "The journal's place in the audit log, from which a recovery reads."),
        ])
    }

    private static var error: JSONValue {
        let reasons = Reason.allCases.map(\.rawValue) + SignerError.Cause.allCases.map(\.rawValue)
        return .object(
            required: [
                ("error", .text, "What happened."), ("code", .count, "The HTTP status."),
                ("reason", .choice(reasons), "A machine-readable error code. Later releases may add new values."),
            ],
            optional: [
                ("hint", .text, "What to do next."), ("field", .text, "The invalid field."),
                ("request", .text, "The ID of the request in the approvers' inbox."),
                ("transaction_id", .text, "The transaction ID of a payment whose outcome is unknown."),
            ])
    }
}

// Short forms of JSON Schema.
extension JSONValue {
    typealias Property = (name: String, schema: JSONValue, summary: String)

    static let text: JSONValue = ["type": "string"]
    static let time: JSONValue = ["type": "string", "format": "date-time"]
    static let truth: JSONValue = ["type": "boolean"]
    static let count: JSONValue = ["type": "integer", "minimum": 0]

    static func count(in limits: ClosedRange<Int64>) -> JSONValue {
        ["type": "integer", "minimum": .number(limits.lowerBound), "maximum": .number(limits.upperBound)]
    }

    static func choice(_ words: [String]) -> JSONValue { text.adding("enum", .array(words.map(JSONValue.string))) }

    static func list(of element: JSONValue) -> JSONValue { ["type": "array", "items": element] }

    static func schema(_ name: String) -> JSONValue { ["$ref": .string("#/components/schemas/\(name)")] }

    static func object(required: [Property] = [], optional: [Property] = []) -> JSONValue {
        let properties = (required + optional).map { ($0.name, $0.schema.adding("description", .string($0.summary))) }
        return (["type": "object", "properties": .members(properties)] as JSONValue)
            .adding("required", required.isEmpty ? nil : .array(required.map { .string($0.name) }))
    }
}
