// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import NodeCache
package import SignerAPI
package import TextFormats

/// The calls of a Solana node that payments need. Behind a load balancer, each call can reach another node.
package protocol SolanaCalls: ChainCalls {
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
    /// An account's newest finalized transactions. It fails unless the node has reached `slot`.
    ///
    /// - Returns: nil if the node keeps no history.
    func history(of key: [UInt8], reaching slot: Int64) async throws(SignerError) -> [SolanaInclusion]?
    /// The slots of the finalized blocks that the node has, from this one on. It fails unless the node has reached it.
    func slots(from first: Int64, count: Int64) async throws(SignerError) -> [Int64]
    /// nil if the node doesn't have the block, or hasn't indexed its transactions yet.
    func block(inSlot slot: Int64) async throws(SignerError) -> SolanaBlock?
    func time(ofSlot slot: Int64) async throws(SignerError) -> Moment?
    func firstAvailableSlot() async throws(SignerError) -> Int64
}

/// A blockhash, with the slot in which the node has given it.
package struct SolanaBlockhash: Sendable {
    let hash: [UInt8]
    let slot: Int64
    let lastValidHeight: Int64

    package init(hash: [UInt8], slot: Int64, lastValidHeight: Int64) {
        self.hash = hash
        self.slot = slot
        self.lastValidHeight = lastValidHeight
    }
}

/// A finalized block.
package struct SolanaBlock: Sendable {
    let slot: Int64
    /// The slot of the block before it.
    let parent: Int64
    let height: Int64
    /// The IDs of its transactions, in base58.
    package let signatures: Set<String>
    var time: Moment?

    package init(slot: Int64, parent: Int64, height: Int64, signatures: Set<String>, time: Moment? = nil) {
        self.slot = slot
        self.parent = parent
        self.height = height
        self.signatures = signatures
        self.time = time
    }
}

/// A transaction in a block.
package struct SolanaInclusion: Sendable {
    let id: TransactionID
    package let slot: Int64
    let succeeded: Bool
    let isFinal: Bool

    package init(id: TransactionID, slot: Int64, succeeded: Bool, isFinal: Bool) {
        self.id = id
        self.slot = slot
        self.succeeded = succeeded
        self.isFinal = isFinal
    }

    /// The token programs can't report success without moving the tokens, so success means paid.
    var sighting: Sighting {
        let receipt = Receipt(transaction: id, block: slot, blockHash: [], result: succeeded ? .paid : .reverted)
        return isFinal ? .final(receipt) : .mined(receipt)
    }
}

/// The response to one call for the transactions of several addresses.
private struct SolanaStatuses: Sendable {
    let slot: Int64
    let asked: Set<TransactionID>
    let found: [SolanaInclusion]
}

/// Asks a node about the payments of one address.
package struct SolanaNode<Calls: SolanaCalls>: ExpiringNode {
    typealias Lookup = ExpiringLookup<SolanaChain>

    private static var mostStatuses: Int { 256 }
    /// Bounds one survey, because each proof for an attempt from the audit log takes dozens of calls.
    private static var mostHistories: Int { 4 }

    let calls: Calls
    let chain: SolanaChain

    package init(calls: Calls, chain: SolanaChain) {
        self.calls = calls
        self.chain = chain
    }

    package func terms(for transfer: SolanaTransfer, paymentID: String) async throws(SignerError) -> SolanaChain.Terms {
        try await calls.terms(for: transfer, from: chain.address, reference: chain.reference(for: paymentID))
    }

    package func finality(withTime: Bool) async throws(SignerError) -> Finality {
        let position = try await calls.shared.read(.finality, youngerThan: .sameSurvey) { () throws(SignerError) in
            let (slot, height) = try await calls.finalizedPosition()
            return Finality(mark: height, block: slot, time: nil)
        }
        calls.shared.checkAnchor { (anchor: SolanaBlockhash) in
            position.mark > anchor.lastValidHeight - SolanaChain.blockhashLifetime / 2
        }
        guard withTime else { return position }
        return Finality(mark: position.mark, block: position.block, time: try await calls.time(ofSlot: position.block))
    }

    package func examine(
        _ request: ExpiringSurveyRequest<SolanaChain>, into survey: inout ExpiringSurvey
    ) async throws(SignerError) {
        survey.examined = request.lookups.map(\.slot)
        let unsigned = request.lookups.filter { $0.id == nil }
        var unseen = try await readStatuses(of: request.lookups.filter { $0.id != nil }, into: &survey)
        unseen.removeAll { lookup, slot in
            // A slot has at most one block, so such a transaction can't have expired.
            lookup.receipt == nil
                && lookup.transaction.map { slot <= $0.firstSlot + SolanaChain.blockhashLifetime } == true
        }
        guard request.needsFinality || !unsigned.isEmpty || !unseen.isEmpty else { return }
        let finality = try await finality(withTime: request.wantsTime)
        survey.finality = finality
        var expired = unsigned.filter { $0.hasExpired(by: finality) }
        for (lookup, slot) in unseen {
            if lookup.hasExpired(by: finality) {
                expired.append(lookup)
            } else if let receipt = lookup.receipt, min(slot, finality.block) >= receipt.block {
                // Any earlier, another node behind the same URL may just not have seen the block confirmed.
                survey.sightings[lookup.slot] = .reorged
            }
        }
        expired.sort { Self.turn(of: $0) < Self.turn(of: $1) }
        var (scan, historyCount) = (SolanaScan(), 0)
        await survey.findOutcomes(ofExpired: expired) { lookup throws(SignerError) in
            if let transaction = lookup.transaction {
                return try await outcome(of: lookup, transaction, at: finality, &scan)
            }
            if let searched = lookup.searchedBlock {
                return try await search(for: lookup, after: searched, &scan)
            }
            historyCount += 1
            return historyCount > Self.mostHistories ? nil : try await beginProof(ofLogged: lookup, at: finality)
        }
    }

    /// No one waits for an attempt whose payment is final, and a search for a logged one takes thousands of blocks. Of
    /// equal searches, those that are behind go first, so they catch up with the others, and then share their blocks.
    private static func turn(of lookup: Lookup) -> (rank: Int, block: Int64) {
        let block = lookup.searchedBlock ?? 0
        if lookup.hasFinalSibling { return (2, block) }
        return (lookup.transaction == nil ? 1 : 0, block)
    }

    /// - Returns: those without a status, each with the newest slot of the node that said so.
    private func readStatuses(
        of lookups: [Lookup], into survey: inout ExpiringSurvey
    ) async throws(SignerError) -> [(Lookup, Int64)] {
        var unseen: [(Lookup, Int64)] = []
        for start in stride(from: 0, to: lookups.count, by: Self.mostStatuses) {
            let page = lookups[start...].prefix(Self.mostStatuses)
            let (slot, statuses) = try await sharedStatuses(of: page.compactMap(\.id))
            survey.head = slot
            for (lookup, status) in zip(page, statuses) {
                if let status { survey.sightings[lookup.slot] = status.sighting } else { unseen.append((lookup, slot)) }
            }
        }
        return unseen
    }

    /// In a crowd, one call asks for the transactions of all addresses.
    private func sharedStatuses(
        of ids: [TransactionID]
    ) async throws(SignerError) -> (slot: Int64, found: [SolanaInclusion?]) {
        let view = calls.shared
        guard view.beginSurvey(of: chain.address, lookingFor: ids) else { return try await calls.statuses(of: ids) }
        let hasOwn = { (known: SolanaStatuses) -> Bool in known.asked.isSuperset(of: ids) }
        let statuses = try await view.read(.statuses, youngerThan: .sameSurvey, where: hasOwn) {
            () throws(SignerError) -> SolanaStatuses in
            let all = ids + Set(view.soughtIDs).subtracting(ids).prefix(Self.mostStatuses - ids.count)
            let (slot, found) = try await calls.statuses(of: all)
            return SolanaStatuses(slot: slot, asked: Set(all), found: found.compactMap { $0 })
        }
        return (statuses.slot, ids.map { id in statuses.found.first { $0.id == id } })
    }
}
