// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import TextFormats

/// The objects of the signer's OpenAPI document.
enum SignerSchemas {
    static let state = JSONValue.choice(StateName.allCases.map(\.rawValue))

    static var all: JSONValue {
        [
            "Order": .object(required: order, optional: orderOptions + [sender, toWallet]),
            "Payment": payment, "Balances": balances,
            "PaymentList": .object(required: [("payments", .list(of: .schema("Payment")), "The newest first.")]),
            "Event": event, "EventList": eventList, "List": list, "CheckedList": checkedList,
            "Confirmation": confirmation, "Confirmed": confirmed, "Signatures": signatures, "Recovery": recovery,
            "Warning": .object(optional: [
                ("warning", .text, "The payment_id was signed for another transaction before.")
            ]),
            "Error": error,
        ]
    }

    // MARK: Payments

    private static let order: [JSONValue.Property] = [
        ("id", .text, "Your name for the payment, in 1 to 128 bytes. An id is paid at most once."),
        ("to", .text, "An address, or a name in the rules."),
        ("amount", .text, "A number, a space and a symbol of the rules, such as \"25.5 USDC\"."),
    ]
    private static let orderOptions: [JSONValue.Property] = [
        ("note", .text, "Up to 256 bytes for approvers and the audit log."),
        ("chain", .text, "Such as base, solana or tron. Required if the payment fits several of the signer's chains."),
    ]
    private static let sender: JSONValue.Property = (
        "from", .text, "The address that pays. By default the chain's first."
    )
    private static let toWallet: JSONValue.Property = (
        "to_wallet",
        .object(optional: [
            ("wallet_name", .text, "In the rules."), ("seed_type", .text, "Instead: the type of a derived wallet."),
            ("seed_data", .text, "With seed_type."),
        ]), "Your own wallet that has the address in to, for rules with to_wallets or to_seed_types."
    )
    private static let chain: [JSONValue.Property] = [
        ("chain", .text, "The chain's name, or its id if it has none."),
        ("chain_id", .text, "The id of an EVM chain, and otherwise the name."),
        ("from", .text, "The address that pays."),
    ]

    private static var payment: JSONValue {
        let required: [JSONValue.Property] = [
            ("number", .count, "Counts the journal's payments."), ("state", state, "What has become of it."),
            ("final", .truth, "Whether its state can no longer change."),
            ("confirmations", .count, "The blocks since its own, that included. On Solana, the slots."),
            ("created", .time, "When the signer received it."),
        ]
        return .object(
            required: required + chain,
            optional: [
                ("id", .text, "Absent for an eth_sendTransaction without one."), ("note", .text, "The client's note."),
                ("to", .text, "The recipient's address."), ("name", .text, "The recipient's name in the rules."),
                ("amount", .text, "With its symbol, except over JSON-RPC."), ("nonce", .count, "Only on EVM chains."),
                ("transaction_id", .text, "Of the transaction that is mined, or else of the newest one that can be."),
                ("cancelling", .truth, "Its cancellation has begun, but it can still be mined."),
                ("goes_on", .truth, "It waits, and continues by itself."),
                ("request", .text, "Its entry in the approvers' inbox."),
                ("reason", .text, "Why it is not signed: the reason of an error, or expired."),
                ("explanation", .text, "Its state in words."),
            ])
    }

    private static var event: JSONValue {
        .object(required: [
            ("id", .text, "Names the event, and is the cursor after it."),
            ("type", .choice(StateName.allCases.map { "payment.\($0.rawValue)" }), "The payment's state."),
            ("timestamp", .time, "When the payment changed."),
            ("data", .schema("Payment"), "The payment at that time."),
        ])
    }

    private static var eventList: JSONValue {
        .object(
            required: [("events", .list(of: .schema("Event")), "The oldest first.")],
            optional: [("cursor", .text, "The value of after for the next call.")])
    }

    private static var balances: JSONValue {
        let balance = JSONValue.object(
            required: [chain[0], ("address", .text, "One of the signer's."), ("asset", .text, "Its symbol, or coin.")],
            optional: [
                ("wallet", .text, "The wallet's name in the rules."), ("token", .text, "The contract or the mint."),
                ("balance", .text, "In whole units, in the newest block."),
                ("in_flight", .text, "What payments that are not mined yet will take of it, without their fees."),
                ("error", .text, "Why it has no balance."),
            ])
        return .object(required: [("balances", .list(of: balance), "One for each address, chain and asset.")])
    }

    // MARK: Lists

    private static var list: JSONValue {
        let rows = JSONValue.list(of: .object(required: order, optional: orderOptions))
        return .object(required: [("payments", rows, "Up to \(PaymentList.mostRows).")], optional: [sender])
    }

    private static var checkedList: JSONValue {
        let comparison: [JSONValue.Property] = [
            ("amount", .text, "What is needed."), ("balance", .text, "What is there."),
            ("enough", .truth, "Whether that covers it."),
        ]
        let fees: JSONValue.Property = ("fees", .object(required: comparison), "Absent if the node expects a failure.")
        let forecasts = ["permitted", "approval_required", "not_permitted", "over_budget", "no_grant"]
        let row = JSONValue.object(optional: [
            ("error", .schema("Error"), "Of a bad row, which has no other field."), ("to", .text, "The address."),
            ("name", .text, "Its name in the rules."), ("amount", .text, "With its symbol."), chain[0], chain[2],
            ("token", .text, "The contract or the mint, if it is still to pay."),
            ("forecast", .choice(forecasts), "What the rules would say, if it is still to pay."),
            ("explanation", .text, "Why."), ("payment", .schema("Payment"), "What the journal has for its id."),
        ])
        let budget = JSONValue.object(
            required: [
                ("name", .text, "In the rules."), ("limit", .text, "In words."), ("needed", .text, "By the list."),
            ],
            optional: [("left", .text, "Absent without a grant.")])
        return .object(
            required: chain + [
                ("rules_version", .count, "Of the rules that were used."),
                ("payments", .list(of: row), "In the list's order."),
                ("totals", .list(of: .object(required: comparison + [chain[0], chain[2]])), "One for each asset."),
                ("chains", .list(of: .object(required: chain, optional: [fees])), "The first is repeated at the top."),
                ("budgets", .list(of: budget), "Those that the list counts against."),
            ], optional: [fees, ("obstacle", .schema("Error"), "The error that a new id would get.")])
    }

    // MARK: The journal

    private static var confirmation: JSONValue {
        let choices = JSONValue.choice(LackingTransactions.allCases.map(\.rawValue))
        return .object(optional: [(LackingTransactions.field, choices, "For transactions that the node doesn't have.")])
    }

    private static var confirmed: JSONValue {
        let entry = JSONValue.object(required: [
            ("address", .text, "It takes ids again."), ("doubt", .text, "The cause."),
        ])
        return .object(required: [("confirmed", .list(of: entry), "Empty if nothing needed it.")])
    }

    private static var signatures: JSONValue {
        .object(optional: [
            ("signatures", .list(of: ["type": "object"]), "From the verified audit log."),
            ("complete", .truth, "Whether all signatures are imported now."),
        ])
    }

    private static var recovery: JSONValue {
        let account = JSONValue.object(required: [chain[1], ("address", .text, "One of the signer's.")])
        return .object(required: [
            ("accounts", .list(of: account), "Each address on each chain."),
            ("awaits_expiry", .truth, "Whether transactions from before the restore can still be mined."),
            ("up_to_date", .truth, "False while the signer is still looking up transactions."),
            ("conflicts", .list(of: .text), "The ids that the journal has for different payments."),
            ("obstacles", .list(of: .schema("Error")), "Why an address stays stopped."),
        ])
    }

    private static var error: JSONValue {
        let reasons = Reason.allCases.map(\.rawValue) + SignerError.Cause.allCases.map(\.rawValue)
        return .object(
            required: [
                ("error", .text, "What happened."), ("code", .count, "The HTTP status."),
                ("reason", .choice(reasons), "For programs. A later release can add reasons."),
            ],
            optional: [
                ("hint", .text, "What to do next."), ("field", .text, "The field that is wrong."),
                ("request", .text, "The entry in the approvers' inbox."),
                ("transaction_id", .text, "Of a payment whose outcome is unknown."),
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
