// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract

/// The response of `GET balances`.
package struct BalanceList: APIObject {
    package static var name: String? { "Balances" }

    package var balances: [ReportedBalance] = []

    package static let members: [Member<Self>] = [
        Member(\.balances, "balances", List(Nested<ReportedBalance>()), "One entry for each address, chain and asset.")
    ]

    package init() {}
}

/// What one address holds of one asset.
package struct ReportedBalance: APIObject {
    package var wallet: String?
    package var chain = ""
    package var seedType: String?
    package var seedData: String?
    package var address = ""
    package var asset = ""
    package var token: String?
    package var balance: String?
    package var inFlight: String?
    package var error: String?
    package var retryAfter: Int64?

    package static let members: [Member<Self>] = [
        Member(\.wallet, "wallet", Text().optional, "The wallet's name in the rules."),
        Member(\.chain, "chain", Text(), "The chain's name, or its ID if it has no name."),
        Member(
            \.seedType, "seed_type", Text().optional,
            "The type of a deposit wallet. Only `renclave balance --deposits` lists those."),
        Member(\.seedData, "seed_data", Text().optional, "That deposit wallet's data."),
        Member(\.address, "address", Text(), "One of the signer's addresses."),
        Member(\.asset, "asset", Text(), "The asset's symbol, or `coin`."),
        Member(\.token, "token", Text().optional, "The token's contract or mint address."),
        Member(\.balance, "balance", Text().optional, "The balance at the newest block, in whole units."),
        Member(
            \.inFlight, "in_flight", Text().optional,
            "The amount committed to payments that haven't been mined yet, excluding fees."),
        Member(\.error, "error", Text().optional, "Why the balance couldn't be read."),
        Member(
            \.retryAfter, "retry_after_ms", Forms.count.optional,
            "With `error`: when to ask again, if the node is rate limiting requests."),
    ]

    package init() {}
}
