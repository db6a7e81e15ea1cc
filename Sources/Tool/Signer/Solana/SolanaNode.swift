// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TextFormats

/// The calls of a Solana node that payments need. Behind a load balancer, each call can reach another node.
protocol SolanaCalls {
    func finalizedBlockhash() async throws(SignerError) -> SolanaBlockhash
    /// The newest finalized block's.
    func finalizedPosition() async throws(SignerError) -> (slot: Int64, height: Int64)
    /// In the newest confirmed block. An account that doesn't exist is nil.
    func accounts(_ keys: [[UInt8]]) async throws(SignerError) -> (slot: Int64, accounts: [SolanaAccountState?])
    func recentPrices(for keys: [[UInt8]]) async throws(SignerError) -> [UInt64]
    /// nil if the message would succeed.
    func failure(simulating message: [UInt8]) async throws(SignerError) -> String?
    /// - Returns: nil for a transaction that is not confirmed, which proves nothing.
    func statuses(of ids: [TransactionID]) async throws(SignerError) -> (slot: Int64, found: [SolanaInclusion?])
    /// One page of an account's finalized transactions, the newest first. It fails unless the node has reached `slot`.
    ///
    /// - Returns: nil if the node keeps no history.
    func history(
        of key: [UInt8], before: TransactionID?, reaching slot: Int64
    ) async throws(SignerError) -> (found: [SolanaInclusion], isLastPage: Bool)?
    /// The slots of the finalized blocks that the node has, from this one on.
    func slots(from first: Int64, count: Int64) async throws(SignerError) -> [Int64]
    /// nil if the node doesn't have the block, or hasn't indexed its transactions yet.
    func height(ofSlot slot: Int64) async throws(SignerError) -> Int64?
    /// nil in the same cases.
    func block(inSlot slot: Int64) async throws(SignerError) -> SolanaBlock?
    func time(ofSlot slot: Int64) async throws(SignerError) -> Moment?
    func firstAvailableSlot() async throws(SignerError) -> Int64
}

/// A blockhash, with the slot in which the node has given it.
struct SolanaBlockhash: Sendable {
    let hash: [UInt8]
    let slot: Int64
    let lastValidHeight: Int64
}

/// A finalized block.
struct SolanaBlock: Sendable {
    let slot: Int64
    /// The slot of the block before it.
    let parent: Int64
    let height: Int64
    /// The IDs of its transactions, in base58.
    let signatures: Set<String>
}

/// A transaction in a block.
struct SolanaInclusion: Sendable {
    let id: TransactionID
    let slot: Int64
    let succeeded: Bool
    let isFinal: Bool

    /// The token programs can't report success without moving the tokens, so success means paid.
    var sighting: Sighting {
        let receipt = Receipt(transaction: id, block: slot, blockHash: [], result: succeeded ? .paid : .reverted)
        return isFinal ? .final(receipt) : .mined(receipt)
    }
}

/// Asks a node about the payments of one address.
struct SolanaNode<Calls: SolanaCalls>: ExpiringNode {
    typealias Lookup = ExpiringLookup<SolanaChain>

    private static var mostStatuses: Int { 256 }
    /// Bounds one survey, because each search of a history takes several calls.
    private static var mostHistories: Int { 32 }

    let calls: Calls
    let chain: SolanaChain

    func terms(for transfer: SolanaTransfer, paymentID: String) async throws(SignerError) -> SolanaChain.Terms {
        let keys = [chain.address] + (transfer.token.map { [$0.source, $0.destination] } ?? [transfer.recipient])
        let (slot, accounts) = try await calls.accounts(keys)
        let prices = try await calls.recentPrices(for: keys).sorted()
        let trial = transfer.message(
            from: chain.address, reference: chain.reference(for: paymentID),
            blockhash: [UInt8](repeating: 0, count: 32), price: 0)
        let failure = try await calls.failure(simulating: trial)
        // Last, so that it is as fresh as it can be.
        let blockhash = try await calls.finalizedBlockhash()
        return SolanaChain.Terms(
            blockhash: blockhash, block: slot, lamports: accounts[0]?.lamports ?? 0,
            tokens: transfer.token == nil ? 0 : accounts[1]?.tokenBalance ?? 0,
            isDestinationMissing: accounts[keys.count - 1] == nil, price: prices.isEmpty ? 0 : prices[prices.count / 2],
            failure: failure)
    }

    func finality(withTime: Bool) async throws(SignerError) -> Finality {
        let (slot, height) = try await calls.finalizedPosition()
        return Finality(mark: height, block: slot, time: withTime ? try await calls.time(ofSlot: slot) : nil)
    }

    func examine(
        _ request: ExpiringSurveyRequest<SolanaChain>, at finality: Finality, into survey: inout ExpiringSurvey
    ) async throws(SignerError) {
        var expired = request.lookups.filter { $0.id == nil && $0.hasExpired(by: finality) }
        survey.examined = request.lookups.map(\.slot)
        var signed = request.lookups.filter { $0.id != nil }[...]
        while !signed.isEmpty {
            let page = signed.prefix(Self.mostStatuses)
            signed = signed.dropFirst(page.count)
            let (slot, statuses) = try await calls.statuses(of: page.compactMap(\.id))
            survey.head = slot
            for (lookup, status) in zip(page, statuses) {
                if let status {
                    survey.sightings[lookup.slot] = status.sighting
                } else if lookup.hasExpired(by: finality) {
                    if slot >= finality.block { expired.append(lookup) }
                } else if let receipt = lookup.receipt, min(slot, finality.block) >= receipt.block {
                    // Any earlier, another node behind the same URL may just not have seen the block confirmed.
                    survey.sightings[lookup.slot] = .reorged
                }
            }
        }
        var successors: [Int64: SolanaBlock?] = [:]
        var historyCount = 0
        await survey.findOutcomes(ofExpired: expired) { lookup throws(SignerError) in
            if let id = lookup.id, let transaction = lookup.transaction {
                return try await search(for: id, of: transaction, after: lookup.searchedBlock, in: &successors)
            }
            historyCount += 1
            return historyCount > Self.mostHistories ? nil : try await searchHistory(for: lookup, at: finality)
        }
    }
}
