// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import TextFormats

/// The result of `getTransaction`, reduced to what it has done to the quorum's accounts.
struct SolanaRecord: Sendable {
    /// The balance of one account around the transaction.
    private struct Change: Sendable {
        let key: String
        var before = Amount.zero
        var after = Amount.zero
    }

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
        let result = try node.object()
        let meta = try result.required("meta").object()
        let (keys, signerCount) = try Self.keys(of: result, meta)
        let tokens = try Self.tokenPostings(in: meta, keys: keys, holdings, scope)
        var coins = try Self.coinPostings(in: meta, keys: keys)
        let tokenChanges = Dictionary(tokens.map { ($0.change.key, $0.change) }) { first, _ in first }
        changes = coins.compactMap { posting in
            guard let holding = holdings[posting.party] else { return nil }
            return holding.asset == Flow.coin ? posting.change : tokenChanges[posting.party]
        }
        var fee = try meta.required("fee").amount()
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
        execution = try Execution(
            id: id, block: result.required("slot").whole(), time: 1000 * result.required("blockTime").whole(),
            succeeded: meta["err"] == nil, signer: keys.prefix(signerCount).first(where: scope.addresses.contains),
            fee: paysFee ? fee : .zero, flows: flows.filter(scope.concerns))
    }

    /// nil for a token account in a transaction without a token program, whose balance nodes leave out.
    func step(of key: String) -> SolanaLine.Step? {
        guard let change = changes.first(where: { $0.key == key }) else { return nil }
        return SolanaLine.Step(slot: execution.block, before: change.before, after: change.after)
    }

    /// Of a token account with extensions, in lamports.
    private static let highestRent = Amount(3_000_000)

    /// The message's own keys, then those from lookup tables. The signers come first.
    ///
    /// The node parses the message, because a stranger's need not fit the limits of what the enclave signs.
    private static func keys(of result: JSONBody, _ meta: JSONBody) throws -> ([String], signers: Int) {
        let message = try result.required("transaction").object().required("message").object()
        var keys = try message.required("accountKeys").list().map { try $0.string() }
        guard !keys.isEmpty else { throw message.node.refusal(.outOfRange, "has no fee payer") }
        let signers = try message.required("header").object().required("numRequiredSignatures")
            .number(in: 1...keys.count)
        for kind in ["writable", "readonly"] {
            keys += try meta["loadedAddresses"]?.object()[kind]?.list().map { try $0.string() } ?? []
        }
        return (keys, signers)
    }

    private static func coinPostings(in meta: JSONBody, keys: [String]) throws -> [Posting] {
        let (before, after) = try (meta.required("preBalances").list(), meta.required("postBalances").list())
        guard before.count == keys.count, after.count == keys.count else {
            throw meta.node.refusal(.outOfRange, "has different numbers of balances and accounts")
        }
        return try keys.indices.map { place in
            let change = try Change(key: keys[place], before: before[place].amount(), after: after[place].amount())
            return Posting(asset: Flow.coin, party: keys[place], change: change)
        }
    }

    private static func tokenPostings(
        in meta: JSONBody, keys: [String], _ holdings: [String: Holding], _ scope: ChainScope
    ) throws -> [Posting] {
        var postings: [Int: Posting] = [:]
        for (field, side) in [("preTokenBalances", \Change.before), ("postTokenBalances", \Change.after)] {
            for entry in try meta.required(field).list().map({ try $0.object() }) {
                let place = try entry.required("accountIndex").number(in: 0...keys.count - 1)
                // Only a wallet's associated account counts as its balance.
                let owner = try entry["owner"]?.string()
                let stranger = owner.flatMap { scope.addresses.contains($0) ? nil : $0 }
                let party = holdings[keys[place]]?.address ?? stranger ?? keys[place]
                var posting =
                    try postings[place]
                    ?? Posting(asset: entry.required("mint").string(), party: party, change: Change(key: keys[place]))
                posting.change[keyPath: side] = try entry.required("uiTokenAmount").object().required("amount").amount()
                postings[place] = posting
            }
        }
        return postings.sorted { $0.key < $1.key }.map(\.value)
    }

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
