// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import NodeCache
import Primitives
import SignerAPI
import TextFormats

// Proves that an expired transaction was never mined. A provider's statuses and histories can have holes that no
// response shows. So there is one proof: an unbroken row of finalized blocks, each of which names its parent.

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

    /// - Returns: nil if the survey has read enough blocks for other transactions.
    func outcome(
        of lookup: Lookup, _ transaction: SolanaTransaction, at finality: Finality, _ scan: inout SolanaScan
    ) async throws(SignerError) -> Sighting? {
        if lookup.searchedBlock == nil, lookup.id == nil, let found = try await findInHistory(lookup, at: finality) {
            return found
        }
        return try await search(for: lookup, after: lookup.searchedBlock ?? transaction.firstSlot, &scan)
    }

    /// The audit log tells only when a transaction was signed, so the search begins well before that.
    func beginProof(ofLogged lookup: Lookup, at finality: Finality) async throws(SignerError) -> Sighting {
        if let found = try await findInHistory(lookup, at: finality) { return found }
        let earliest = lookup.requested.adding(.zero - Self.clockError)
        return try await slot(before: earliest, finality).map(Sighting.searched(through:)) ?? .missingBlocks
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
                return progress ?? Self.hole(after: last)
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

    private static func hole(after slot: Int64) -> Sighting {
        .unprovable(
            reason: "The transaction has expired, but the node doesn't have all the blocks that could contain it: the "
                + "one after slot \(slot) is missing. The payment may have been made, so it waits until a node has "
                + "that block. Ask your provider to restore it, or add a node with a longer history.")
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

    // MARK: Where a search begins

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
