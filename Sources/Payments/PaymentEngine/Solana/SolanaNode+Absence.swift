// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import NodeCache
import Primitives
import SignerAPI
import TextFormats

// Proves that an expired transaction was never mined. A node doesn't say when its history has a gap, so an empty
// status or history proves nothing by itself. Behind a load balancer, neither does any other call's response. So a
// proof either reads the blocks, or asks for *witnesses* in the same call: other transactions from the ends of the
// span. Every block has some, because validators vote with transactions.

/// The blocks that one survey has read.
struct SolanaScan {
    /// The block after each slot, or nil if the node doesn't have it.
    fileprivate var successors: [Int64: SolanaBlock?] = [:]
    fileprivate var verifiedSignatures = 0

    /// A block has thousands of signatures, and nothing is sent again until the survey ends.
    fileprivate static let mostBlocks = 32
    fileprivate static let mostVerified = 10_000
}

extension SolanaNode {
    /// How far from its entry in the audit log a transaction can have been mined, if the enclave's clock is wrong.
    private static var clockError: Duration { .seconds(600) }
    /// More than the chain makes in twice `clockError`.
    private static var blocksAroundLogEntry: Int64 { 8000 }
    /// Agave's `MAX_CACHE_ENTRIES`, in runtime/src/status_cache.rs.
    private static var cachedBlocks: Int64 { 300 }
    private static var witnessesInHistory: Int { 5 }

    /// - Returns: nil if the survey has read enough blocks for other transactions.
    func outcome(
        of lookup: Lookup, _ transaction: SolanaTransaction, at finality: Finality, _ scan: inout SolanaScan
    ) async throws(SignerError) -> Sighting? {
        if lookup.searchedBlock == nil {
            let first = transaction.lastValidHeight - SolanaChain.blockhashLifetime
            if let id = lookup.id {
                if finality.mark - first < Self.cachedBlocks,
                    let known = try await outcomeInCache(of: id, from: transaction.firstSlot, through: finality.block)
                {
                    return known
                }
            } else if let found = try await findInHistory(lookup, at: finality) {
                return found
            }
        }
        return try await search(for: lookup, after: lookup.searchedBlock ?? transaction.firstSlot, &scan)
    }

    // MARK: By witnesses

    /// The status cache has no gaps, because a validator needs it to refuse duplicates. The attempt comes first in the
    /// call, so a purge during the call removes the first witness before it can hide the attempt.
    private func outcomeInCache(
        of id: TransactionID, from first: Int64, through last: Int64
    ) async throws(SignerError) -> Sighting? {
        guard let witnesses = try await witnesses(in: [first, last]) else { return nil }
        return Self.outcome(in: try await calls.cachedStatuses(of: [id] + witnesses))
    }

    /// - Parameter statuses: the attempt's, and then those of its witnesses.
    private static func outcome(in statuses: [SolanaInclusion?]) -> Sighting? {
        if let own = statuses[0] { return own.sighting }
        return statuses.dropFirst().allSatisfy({ $0?.isFinal == true }) ? .absent : nil
    }

    /// One transaction from each block; nil if the node can't name them all.
    private func witnesses(in slots: [Int64]) async throws(SignerError) -> [TransactionID]? {
        var found: [TransactionID] = []
        for slot in slots {
            guard let text = try await block(in: slot)?.signatures.min(), let id = Base58.usual.decode(text) else {
                return nil
            }
            found.append(id)
        }
        return found
    }

    /// The audit log tells only when a transaction was signed, so its span has thousands of blocks. Witnesses first
    /// show whether the node would know its status. They can't rule out a gap between them, so the blocks must follow,
    /// unless the answer can't lead to another payment.
    func beginProof(ofLogged lookup: Lookup, at finality: Finality) async throws(SignerError) -> Sighting {
        if let found = try await findInHistory(lookup, at: finality) { return found }
        // A node's first block can't be read, and that one lies before the span.
        guard let id = lookup.id, let slots = try await slots(around: lookup.requested, at: finality), slots.count > 1
        else { return .missingBlocks }
        let places = (0..<Self.witnessesInHistory).map { 1 + (slots.count - 2) * $0 / (Self.witnessesInHistory - 1) }
        guard let witnesses = try await witnesses(in: places.map { slots[$0] }) else { return .missingBlocks }
        let outcome = Self.outcome(in: try await calls.statuses(of: [id] + witnesses).found)
        if outcome == .absent, !lookup.hasFinalSibling { return .searched(through: slots[0]) }
        return outcome
            ?? .unprovable(
                reason: "The node has no transaction statuses from the time when this payment was signed, so it may "
                    + "have been made. Add a node with a longer history, or look it up in a block explorer.")
    }

    // MARK: By the blocks

    /// Reads each block of the transaction's lifetime. Each response names its parent and lists all signatures, so it
    /// doesn't matter which node has sent it.
    func search(
        for lookup: Lookup, after first: Int64, _ scan: inout SolanaScan
    ) async throws(SignerError) -> Sighting? {
        var last = first
        var slots: ArraySlice<Int64> = []
        // Before any obstacle, the progress is reported, so that the next survey doesn't read the same blocks.
        var progress: Sighting? { last == first ? nil : .searched(through: last) }
        while scan.successors[last] != nil || scan.successors.count < SolanaScan.mostBlocks {
            guard scan.verifiedSignatures < SolanaScan.mostVerified else { break }
            if scan.successors[last] == nil {
                do throws(SignerError) {
                    slots = slots.drop { $0 <= last }
                    if slots.isEmpty {
                        slots = try await calls.slots(from: last + 1, count: Int64(SolanaScan.mostBlocks))[...]
                    }
                    scan.successors[last] = .some(try await block(in: slots.first))
                } catch {
                    guard progress != nil else { throw error }
                    break
                }
            }
            guard let block = scan.successors[last] ?? nil, block.parent == last else {
                return progress ?? .missingBlocks
            }
            if let id = find(lookup, in: block, &scan) {
                if let progress { return progress }
                let reason =
                    "The transaction is in slot \(block.slot), but the node doesn't report whether it "
                    + "succeeded. Add a node that keeps its transaction history."
                return try await calls.statuses(of: [id]).found[0]?.sighting ?? .unprovable(reason: reason)
            }
            if isLastBlock(block, for: lookup) { return .absent }
            last = block.slot
        }
        return progress
    }

    private func isLastBlock(_ block: SolanaBlock, for lookup: Lookup) -> Bool {
        if let expiry = lookup.expiry, block.height >= expiry { return true }
        let latest = lookup.requested.adding(Self.clockError)
        guard lookup.transaction == nil, block.time?.hasReached(latest) == true else { return false }
        // A blockhash expires by height, so it outlasts a halt of the cluster. Any block after the signature bounds it.
        let fact = NodeView.Fact.heightAfter(latest.milliseconds)
        let height = min(calls.shared.known(fact, youngerThan: .settled) ?? block.height, block.height)
        calls.shared.record(height, as: fact)
        return block.height >= height + SolanaChain.longestLifetime
    }

    private func find(_ lookup: Lookup, in block: SolanaBlock, _ scan: inout SolanaScan) -> TransactionID? {
        if let id = lookup.id { return block.signatures.contains(Base58.usual.encode(id)) ? id : nil }
        scan.verifiedSignatures += block.signatures.count
        return block.signatures.compactMap { Base58.usual.decode($0) }.first { isTransaction($0, of: lookup) }
    }

    private func block(in slot: Int64?) async throws(SignerError) -> SolanaBlock? {
        guard let slot else { return nil }
        return try await calls.shared.readOnce(.block(slot)) { () throws(SignerError) in
            try await calls.block(inSlot: slot)
        }
    }

    // MARK: By the reference account

    /// A shortcut to a transaction that was mined. nil proves nothing.
    private func findInHistory(_ lookup: Lookup, at finality: Finality) async throws(SignerError) -> Sighting? {
        let history = try await calls.history(of: chain.reference(for: lookup.paymentID), reaching: finality.block)
        return history?.first { isTransaction($0.id, of: lookup) }?.sighting
    }

    /// A transaction's ID is its payer's signature, so that shows whether it has the attempt's message.
    private func isTransaction(_ id: TransactionID, of lookup: Lookup) -> Bool {
        if let known = lookup.id { return known == id }
        return lookup.transaction.map { Ed25519.verify(id, of: $0.message, publicKey: chain.address) } ?? false
    }

    // MARK: The span around a moment

    /// nil unless the node has every block of it.
    private func slots(around signed: Moment, at finality: Finality) async throws(SignerError) -> [Int64]? {
        guard let first = try await slot(before: signed.adding(.zero - Self.clockError), finality),
            let start = try await calls.height(ofSlot: first)
        else { return nil }
        let slots = try await calls.slots(from: first, count: Self.blocksAroundLogEntry).filter { $0 <= finality.block }
        guard slots.first == first, let last = slots.last, try await hasNoGap(slots, from: start) else { return nil }
        if last == finality.block { return slots }
        return try await calls.time(ofSlot: last)?.hasReached(signed.adding(Self.clockError)) == true ? slots : nil
    }

    /// Across a gap, the same number of blocks would reach a greater height.
    private func hasNoGap(_ slots: [Int64], from height: Int64) async throws(SignerError) -> Bool {
        guard let last = slots.last else { return false }
        return try await calls.height(ofSlot: last) == height + Int64(slots.count) - 1
    }

    /// A block that is at most a little earlier than a moment; nil if the node has no earlier one.
    private func slot(before moment: Moment, _ finality: Finality) async throws(SignerError) -> Int64? {
        var (earlier, later) = (try await calls.firstAvailableSlot(), finality.block)
        guard let oldest = try await calls.time(ofSlot: earlier), moment.hasReached(oldest) else { return nil }
        while later - earlier > 500 {
            let middle = earlier + (later - earlier) / 2
            guard let slot = try await calls.slots(from: middle, count: 1).first, slot >= middle,
                let time = try await calls.time(ofSlot: slot)
            else { return nil }
            if moment.hasReached(time) { earlier = slot } else { later = middle }
        }
        return earlier
    }
}
