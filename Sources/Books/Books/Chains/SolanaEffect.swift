// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainTransfers
import Contract
import Intent
import TextFormats

/// What a transaction has done to the quorum's accounts.
struct SolanaEffect: Sendable {
    private typealias Change = SolanaRecord.Change

    /// A change with the one whom it concerns.
    private struct Posting {
        let asset: String
        let party: String
        var change: Change
    }

    let execution: Execution
    /// Of the quorum's accounts: lamports for an address, and tokens for a token account.
    private let changes: [Change]

    /// - Parameter holdings: the quorum's accounts, by their keys.
    init(_ node: JSONNode, id: String, holdings: [String: Holding], scope: ChainScope) throws {
        let record = try SolanaRecord(node)
        let keys = record.coins.map(\.key)
        let tokens = record.tokens.map { token -> Posting in
            // Only a wallet's associated account counts as its balance.
            let stranger = token.owner.flatMap { scope.addresses.contains($0) ? nil : $0 }
            let party = holdings[token.change.key]?.address ?? stranger ?? token.change.key
            return Posting(asset: token.mint, party: party, change: token.change)
        }
        var coins = record.coins.map { Posting(asset: Flow.coin, party: $0.key, change: $0) }
        let tokenChanges = Dictionary(tokens.map { ($0.change.key, $0.change) }) { first, _ in first }
        changes = coins.compactMap { posting in
            guard let holding = holdings[posting.party] else { return nil }
            return holding.asset == Flow.coin ? posting.change : tokenChanges[posting.party]
        }
        var fee = record.fee
        let paysFee = scope.addresses.contains(keys[0])
        // A new token account has only its rent, unless it wraps SOL.
        for place in coins.indices
        where paysFee && tokenChanges[keys[place]] != nil && coins[place].change.before == .zero {
            let rent = coins[place].change.after
            guard rent <= Self.highestRent, coins[0].change.before >= coins[0].change.after + fee + rent else {
                continue
            }
            fee = fee + rent
            coins[place].change.after = .zero
        }
        coins[0].change.after = coins[0].change.after + fee
        let flows = Dictionary(grouping: coins + tokens, by: \.asset).sorted { $0.key < $1.key }.flatMap {
            Self.flows(of: $0.value)
        }
        execution = Execution(
            id: id, block: record.block.number, time: record.block.time, succeeded: record.succeeded,
            signer: keys.prefix(record.signerCount).first(where: scope.addresses.contains),
            fee: paysFee ? fee : .zero, flows: flows.filter(scope.concerns))
    }

    /// nil for a token account in a transaction without a token program, whose balance nodes leave out.
    func step(of key: String) -> SolanaLine.Step? {
        guard let change = changes.first(where: { $0.key == key }) else { return nil }
        return SolanaLine.Step(slot: execution.block, before: change.before, after: change.after)
    }

    /// Of a token account with extensions, in lamports.
    private static let highestRent = Amount(3_000_000)

    /// Pairs those who have less with those who have more, in their order. What is left was minted or burned.
    private static func flows(of postings: [Posting]) -> [Flow] {
        var gains = postings.map { (party: $0.party, amount: $0.change.after.reduced(by: $0.change.before)) }
        var flows: [Flow] = []
        for posting in postings {
            var loss = posting.change.before.reduced(by: posting.change.after)
            for place in gains.indices where loss != .zero && gains[place].amount != .zero {
                let amount = min(loss, gains[place].amount)
                flows.append(Flow(asset: posting.asset, from: posting.party, to: gains[place].party, amount: amount))
                loss = loss.reduced(by: amount)
                gains[place].amount = gains[place].amount.reduced(by: amount)
            }
            flows.append(Flow(asset: posting.asset, from: posting.party, to: nil, amount: loss))
        }
        return flows + zip(postings, gains).map { Flow(asset: $0.asset, from: nil, to: $1.party, amount: $1.amount) }
    }
}
