// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract

/// How far one chain has been read for deposits.
package struct ReportedScan: APIObject {
    package var chainWord = ""
    package var block: Int64?
    package var blockTime: String?
    package var addressCount: Int64 = 0
    package var readCount: Int64 = 0

    package static let members: [Member<Self>] = [
        Member(\.chainWord, "chain", Text(), "The chain's name, or its ID if it has no name."),
        Member(\.block, "block", Forms.count.optional, "The last final block that was read. Absent before the first."),
        Member(\.blockTime, "block_time", Forms.time.optional, "When that block was mined."),
        Member(\.addressCount, "addresses", Forms.count, "How many addresses the signer is to watch."),
        Member(\.readCount, "addresses_read", Forms.count, "How many of those have had their first reading."),
    ]

    package init() {}
}

/// The response of `GET deposit_watch`.
package struct WatchStatus: APIObject {
    package static var name: String? { "DepositWatch" }

    package var seedType = ""
    package var since = ""
    package var highest: Int64 = 0
    package var lastHeard: String?
    package var warning: String?
    package var chains: [ChainStatus] = []

    package static let members: [Member<Self>] = [
        Member(\.seedType, "seed_type", Text(), "The seed type of the watched wallets."),
        Member(\.since, "since", Forms.time, "Earlier deposits start as `held`."),
        Member(\.highest, "highest", Forms.count, "The highest watched number."),
        Member(\.lastHeard, "highest_heard", Forms.time.optional, "When the backend last sent `highest`."),
        Member(\.warning, "warning", Text().optional, "What is wrong with the backend's `highest`."),
        Member(\.chains, "chains", List(Nested<ChainStatus>()), "One entry for each watched chain."),
    ]

    package init() {}
}

/// The scan and the sweeps of one chain.
package struct ChainStatus: APIObject {
    package var scan = ReportedScan()
    package var problem: String?
    package var hasChangedBlock = false
    package var unverifiedCount: Int64 = 0
    package var uncreditedCount: Int64 = 0
    package var oldestUncredited: String?
    package var heldCount: Int64 = 0
    package var unsweptCount: Int64 = 0
    package var oldestDue: String?
    package var aboveBudgetCount: Int64 = 0
    package var unexplainedCount: Int64 = 0
    package var unexplainedWallets: [String] = []
    package var sweepWaits: [SweepWait] = []

    package static let members: [Member<Self>] =
        ReportedScan.members.map { $0.inside(\Self.scan) } + [
            Member(\.problem, "error", Text().optional, "Why the scan doesn't advance."),
            Member(
                \.hasChangedBlock, "block_changed", TrueOrAbsent(), "Whether the last read block's hash has changed."),
            Member(\.unverifiedCount, "unverified", Forms.count, "How many stored deposits and addresses look forged."),
            Member(\.uncreditedCount, "received", Forms.count, "How many deposits wait for the backend."),
            Member(\.oldestUncredited, "oldest_received", Forms.time.optional, "When the oldest of them was offered."),
            Member(\.heldCount, "held", Forms.count, "How many deposits are held."),
            Member(\.unsweptCount, "credited", Forms.count, "How many deposits are credited, but not swept."),
            Member(\.oldestDue, "sweep_due_since", Forms.time.optional, "Since when the oldest sweep has been due."),
            Member(
                \.aboveBudgetCount, "above_budget", Forms.count, "How many deposits exceed a whole budget for sweeps."),
            Member(\.unexplainedCount, "unexplained", Forms.count, "How many balances their transfers don't explain."),
            Member(\.unexplainedWallets, "unexplained_data", List(Text()), "The seed data of up to 100 such wallets."),
            Member(\.sweepWaits, "sweep_waits", List(Nested<SweepWait>()), "Why sweeps that are due haven't begun."),
        ]

    package init() {}
}

/// Why the sweeps of one token wait.
package struct SweepWait: APIObject {
    package var symbol = ""
    package var reason = ""
    package var explanation = ""

    package static let members: [Member<Self>] = [
        Member(\.symbol, "symbol", Text(), "The token's symbol."),
        Member(\.reason, "reason", Text(), "An error reason, or `below_fee`."),
        Member(\.explanation, "explanation", Text(), "The same, for people."),
    ]

    package init() {}
}

/// The request of `POST deposit_watch/check`.
package struct WalletToCheck: APIObject {
    package static var name: String? { "DepositCheck" }

    package var data = ""
    package var chain: String?

    package static let members: [Member<Self>] = [
        Member(\.data, "data", Text(), "The wallet's seed data, such as `42` for that customer."),
        Member(\.chain, "chain", Forms.term.optional, "Check only this chain."),
    ]

    package init() {}
}

/// The request of `POST deposit_watch/accept`.
package struct RemainderToAccept: APIObject {
    package static var name: String? { "Remainder" }

    package var data = ""
    package var chain = ""
    package var symbol = ""
    package var remainder = ""

    package static let members: [Member<Self>] = [
        Member(\.data, "data", Text(), "The wallet's seed data."),
        Member(\.chain, "chain", Forms.term, "The chain."),
        Member(\.symbol, "symbol", Forms.term, "The token's symbol."),
        Member(\.remainder, "remainder", Forms.term, "The `remainder` of a check. Any other is refused."),
    ]

    package init() {}
}

/// The response of `POST deposit_watch/check` and `POST deposit_watch/accept`.
package struct CheckedWallet: APIObject {
    package static var name: String? { "CheckedWallet" }

    package var holdings: [CheckedHolding] = []

    package static let members: [Member<Self>] = [
        Member(\.holdings, "balances", List(Nested<CheckedHolding>()), "One entry for each chain and token.")
    ]

    package init() {}
}

/// The books of one address and token, beside its balance.
package struct CheckedHolding: APIObject {
    /// Whether the transfers add up to the balance.
    package enum State: String, CaseIterable, Sendable {
        case explained
        /// The search through its history continues by itself.
        case explaining
        case unexplained
        /// The node has failed.
        case unread
    }

    package var chainWord = ""
    package var address = ""
    package var symbol = ""
    package var state = State.unread
    package var block: Int64?
    package var balance: String?
    package var books: String?
    package var sweepable: String?
    package var remainder: String?
    package var explanation: String?

    package static let members: [Member<Self>] = [
        Member(\.chainWord, "chain", Text(), "The chain's name, or its ID if it has no name."),
        Member(\.address, "address", Text(), "The deposit address."),
        Member(\.symbol, "symbol", Text(), "The token's symbol."),
        Member(\.state, "state", Forms.choice(State.self), "Whether its transfers add up to its balance."),
        Member(\.block, "block", Forms.count.optional, "The final block at which they were compared."),
        Member(\.balance, "balance", Text().optional, "The balance at that block, in whole units."),
        Member(\.books, "books", Text().optional, "What the known transfers add up to."),
        Member(\.sweepable, "sweepable", Text().optional, "How much of that a sweep may move."),
        Member(\.remainder, "remainder", Text().optional, "What no transfer explains. Negative if money is missing."),
        Member(\.explanation, "explanation", Text().optional, "Why it isn't `explained`, for people."),
    ]

    package init() {}
}
