// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import NodeCache
import SignerAPI
import TextFormats

/// What a payer has, and in which slot.
private struct SolanaFunds: Sendable {
    /// Covers the fee and the rent of any payment.
    static let ampleLamports: UInt64 = 10_000_000

    let slot: Int64
    let lamports: UInt64
    let tokens: UInt64
}

extension SolanaCalls {
    /// It takes two trips to the node, because only the time of the blockhash depends on another response.
    func terms(
        for transfer: SolanaTransfer, from payer: [UInt8], reference: [UInt8]
    ) async throws(SignerError) -> SolanaChain.Terms {
        let own = [payer] + [transfer.token?.source].compactMap(\.self)
        let ages = shared.beginQuote(of: payer)
        defer { shared.endQuote(of: payer) }
        let (chainAge, accountAge) = (ages.chain, ages.account)
        let trial = transfer.message(
            from: payer, reference: reference, blockhash: [UInt8](repeating: 0, count: 32), price: 0)
        let (((funds, hasDestination), price), (failure, _)) = try await both(
            { node throws(SignerError) -> ((SolanaFunds, Bool), UInt64) in
                try await node.both(
                    { node throws(SignerError) -> (SolanaFunds, Bool) in
                        try await node.funds(in: own, for: transfer, youngerThan: accountAge)
                    },
                    { node throws(SignerError) -> UInt64 in
                        try await node.price(of: own, for: transfer, youngerThan: accountAge)
                    })
            },
            { node throws(SignerError) -> (String?, SolanaBlockhash) in
                try await node.both(
                    { node throws(SignerError) -> String? in try await node.failure(simulating: trial) },
                    { node throws(SignerError) -> SolanaBlockhash in try await node.anchor(youngerThan: chainAge) })
            })
        // The other calls can have been slow.
        let blockhash = try await anchor(youngerThan: SharedView.oldestAnchor)
        return SolanaChain.Terms(
            blockhash: blockhash, block: funds.slot, lamports: funds.lamports, tokens: funds.tokens,
            isDestinationMissing: !hasDestination, price: price, failure: failure)
    }

    private func price(
        of own: [[UInt8]], for transfer: SolanaTransfer, youngerThan age: Duration
    ) async throws(SignerError) -> UInt64 {
        let prices = try await shared.read(.prices(of: own.flatMap(\.self)), youngerThan: age) {
            () throws(SignerError) -> [UInt64] in try await recentPrices(for: own + [transfer.creditedAccount]).sorted()
        }
        return prices.isEmpty ? 0 : prices[prices.count / 2]
    }

    private func anchor(youngerThan age: Duration) async throws(SignerError) -> SolanaBlockhash {
        try await shared.read(.anchor, youngerThan: age) { () throws(SignerError) -> SolanaBlockhash in
            let blockhash = try await finalizedBlockhash()
            try await requireFresh(slot: blockhash.slot)
            return blockhash
        }
    }

    /// The cluster's pace is measured only for an age at which it matters.
    private func requireFresh(slot: Int64) async throws(SignerError) {
        let made = try await time(ofSlot: slot)
        let now = shared.now
        var oldest = SolanaPace.oldestViews.lowerBound
        if let made, SolanaPace.oldestViews.contains(now.time(since: made)) {
            oldest = await oldestView(ofSlot: slot, at: made)
        }
        try SolanaChain.requireFresh(made, youngerThan: oldest, at: now)
    }

    /// - Returns: also whether the account exists that the transfer credits.
    private func funds(
        in own: [[UInt8]], for transfer: SolanaTransfer, youngerThan age: Duration
    ) async throws(SignerError) -> (SolanaFunds, Bool) {
        let fact = NodeView.Fact.account(own.flatMap(\.self))
        // A wallet that is short may have been funded since.
        if let funds: SolanaFunds = shared.known(fact, youngerThan: age), funds.lamports >= SolanaFunds.ampleLamports,
            (transfer.token == nil ? funds.lamports : funds.tokens) >= transfer.amount,
            let exists: Bool = shared.known(.existence(transfer.creditedAccount), youngerThan: .seconds(60))
        {
            return (funds, exists)
        }
        let (slot, found) = try await accounts(own + [transfer.creditedAccount])
        let funds = SolanaFunds(
            slot: slot, lamports: found[0]?.lamports ?? 0,
            tokens: transfer.token == nil ? 0 : found[1]?.tokenBalance ?? 0)
        shared.record(funds, as: fact)
        return (funds, found[own.count] != nil)
    }
}
