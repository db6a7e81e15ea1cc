// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract

/// A deposit's state as the API names it.
package enum DepositStateName: String, CaseIterable, Sendable {
    case received, held, credited, swept
    case tooSmall = "too_small"
}

/// All that one final transaction brought to one deposit address, in one token.
package struct ReportedDeposit: APIObject {
    package static var name: String? { "Deposit" }

    package var id = ""
    package var state = DepositStateName.received
    package var number: Int64?
    package var data = ""
    package var chainWord = ""
    package var chainID = ""
    package var address = ""
    package var amount = ""
    package var quantity = ""
    package var symbol = ""
    package var token = ""
    package var from: [String] = []
    package var transaction = ""
    package var block: Int64 = 0
    package var blockTime = ""
    package var sweep: String?

    package static let members: [Member<Self>] = [
        Member(\.id, "id", Text(), "The deposit's ID, which is the same in every journal. Book it under a unique key."),
        Member(\.state, "state", Forms.choice(DepositStateName.self), "The deposit's current state."),
        Member(\.number, "number", Forms.count.optional, "The customer's number. Absent for a wallet without one."),
        Member(\.data, "data", Text(), "The wallet's exact seed data."),
        Member(\.chainWord, "chain", Text(), "The chain's name, or its ID if it has no name."),
        Member(\.chainID, "chain_id", Text(), "The chain ID for an EVM chain, or the name for any other chain."),
        Member(\.address, "address", Text(), "The deposit address."),
        Member(\.amount, "amount", Text(), "The amount, with its symbol."),
        Member(\.quantity, "quantity", Text(), "The amount's number, such as `25.5`."),
        Member(\.symbol, "symbol", Text(), "The amount's symbol."),
        Member(\.token, "token", Text(), "The token's contract or mint address."),
        Member(\.from, "from", List(Text()), "The senders, for screening. Never refund to them."),
        Member(\.transaction, "transaction_id", Text(), "The transaction's ID."),
        Member(\.block, "block", Forms.count, "The number of its block. On Solana, its slot."),
        Member(\.blockTime, "block_time", Forms.time, "When the transaction was mined."),
        Member(\.sweep, "payment_id", Text().optional, "The ID of the payment that has swept it."),
    ]

    package init() {}
}

/// The response of `GET deposits`.
package struct ListedDeposits: APIObject {
    package static var name: String? { "DepositList" }

    package var deposits: [ReportedDeposit] = []
    /// The ``DepositCursor/text`` of the last deposit that was read, also if that was left out.
    package var next: String?
    package var unverified: [String]?
    package var scans: [ReportedScan] = []

    package static let members: [Member<Self>] = [
        Member(\.deposits, "deposits", List(Nested<ReportedDeposit>()), "The deposits, oldest first."),
        Member(
            \.next, "next", Text().optional,
            "Pass this as `after`, also if this page is empty. Absent on the last page. Begin each poll without it."),
        Member(
            \.unverified, "unverified", List(Text()).optional,
            "The IDs that this page leaves out: unconfirmed ones, and credited ones from before `--deposits-since`."),
        Member(\.scans, "scans", List(Nested<ReportedScan>()), "How far each chain has been read."),
    ]

    package init() {}
}

/// The response of `GET deposit_addresses/NUMBER`.
package struct ProvenAddress: APIObject {
    package static var name: String? { "DepositAddress" }

    package var number: Int64 = 0
    package var data = ""
    package var chainWord = ""
    package var address = ""
    package var pending: [PendingAmount]?

    package static let members: [Member<Self>] = [
        Member(\.number, "number", Forms.count, "The customer's number."),
        Member(\.data, "data", Text(), "The wallet's exact seed data."),
        Member(\.chainWord, "chain", Text(), "The chain's name, or its ID if it has no name."),
        Member(\.address, "address", Text(), "The address, which the enclave has proven."),
        Member(
            \.pending, "pending", List(Nested<PendingAmount>()).optional,
            "Money that has arrived, but isn't final. Never credit it. Absent if the node didn't respond."),
    ]

    package init() {}
}

/// By how much a token's newest balance exceeds its final one.
package struct PendingAmount: APIObject {
    package var amount = ""
    package var quantity = ""
    package var symbol = ""

    package static let members: [Member<Self>] = [
        Member(\.amount, "amount", Text(), "The newest balance minus the final one, with its symbol."),
        Member(\.quantity, "quantity", Text(), "The amount's number."),
        Member(\.symbol, "symbol", Text(), "The amount's symbol."),
    ]

    package init() {}
}
