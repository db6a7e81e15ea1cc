// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Intent
import NodeAccess
import PaymentJournal
import SignerAPI
import TextFormats

/// What the journal says about a signer's health. The number of statements doesn't depend on the number of wallets.
struct JournalFigures: Sendable {
    /// Of the signer's own addresses on one chain.
    struct Chain: Sendable {
        var accounts: Set<Int64> = []
        var blocked: Set<Address> = []
        var isFirstBlocked = false
        var counts: [StateName: Int64] = [:]
    }

    static let countedStates: [StateName] = [.waiting, .sent, .stuck, .outcomeUnknown]

    /// In the order of the signer's chains.
    let chains: [Chain]
    let waiting: [WaitingTimes.Entry]
    /// nil without a webhook.
    let undelivered: (count: Int64, since: Moment?)?

    /// - Parameters:
    ///   - stopped: the addresses that wait for a person because of the audit log.
    ///   - webhook: the digest of its URL.
    init(_ records: Records, of served: [any PayingChain], stopped: [AccountName], webhook: [UInt8]?) throws {
        let accounts = try records.accounts(at: served.flatMap { $0.context.payers.map(\.address) })
        let states = Self.countedStates.map { "'\($0.rawValue)'" }.joined(separator: ", ")
        let table = "payments INDEXED BY payments_in_state"
        let counts = try records.database.run(
            "SELECT account, state, count(*) AS count FROM \(table) WHERE state IN (\(states)) GROUP BY account, state")
        chains = try served.map { each in
            let (own, first) = (accounts.filter { each.owns($0) }, each.context.payers[0].address)
            let waiting = stopped.filter { $0.chain == each.context.nodes.expectedChain }.map(\.address)
            let blocked = Set(try own.filter { try each.blocksPayments($0) }.map(\.sender) + waiting)
            var chain = Chain(accounts: Set(own.map(\.number)), blocked: blocked)
            chain.isFirstBlocked = blocked.contains(first)
            for row in counts {
                let (account, state, count): (Int64, StateName, Int64) = try (
                    row["account"], row["state"], row["count"]
                )
                if chain.accounts.contains(account) { chain.counts[state, default: 0] += count }
            }
            return chain
        }
        let sql = "SELECT number, account, reason, since_ms FROM \(table) WHERE state = 'waiting' AND continues"
        waiting = try records.database.run(sql).map { row in
            try WaitingTimes.Entry(
                number: row["number"], account: row["account"], reason: row["reason"], since: row["since_ms"])
        }
        undelivered = try webhook.map { try records.undelivered(to: $0) }
    }
}
