// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Primitives
import TextFormats

// Proves that an expired transaction was never mined. A node doesn't say when its history has a gap, so an empty
// status or history proves nothing by itself.

extension SolanaNode {
    /// Bounds one survey, because a block has thousands of signatures.
    private static var mostBlocks: Int { 64 }
    /// Anyone can add transactions to an account's history.
    private static var mostPages: Int { 20 }
    /// How far from its entry in the audit log a transaction can have been mined, if the enclave's clock is wrong.
    private static var clockError: Duration { .seconds(600) }
    /// More than the chain makes in twice `clockError`.
    private static var blocksAroundLogEntry: Int64 { 8000 }

    // MARK: By the blocks

    /// Reads each block of the transaction's lifetime. Each response names its parent and lists all signatures, so it
    /// doesn't matter which node has sent it.
    ///
    /// - Parameter successors: the block after each slot, or nil if the node doesn't have it. One survey shares them.
    /// - Returns: nil if the survey has read enough blocks for other transactions.
    func search(
        for id: TransactionID, of transaction: SolanaTransaction, after searched: Int64?,
        in successors: inout [Int64: SolanaBlock?]
    ) async throws(SignerError) -> Sighting? {
        let (first, signature) = (searched ?? transaction.firstSlot, Base58.usual.encode(id))
        var last = first
        var slots: ArraySlice<Int64> = []
        // Before any obstacle, the progress is reported, so that the next survey doesn't read the same blocks.
        var progress: Sighting? { last == first ? nil : .searched(through: last) }
        while successors[last] != nil || successors.count < Self.mostBlocks {
            if successors[last] == nil {
                do throws(SignerError) {
                    slots = slots.drop { $0 <= last }
                    if slots.isEmpty {
                        slots = try await calls.slots(from: last + 1, count: Int64(Self.mostBlocks))[...]
                    }
                    successors[last] = .some(try await block(in: slots.first))
                } catch {
                    guard progress != nil else { throw error }
                    break
                }
            }
            guard let block = successors[last] ?? nil, block.parent == last else { return progress ?? .missingBlocks }
            guard !block.signatures.contains(signature) else {
                let reason =
                    "The transaction is in slot \(block.slot), but the node doesn't report whether it "
                    + "succeeded. Add a node that keeps its transaction history."
                return progress ?? .unprovable(reason: reason)
            }
            if block.height >= SolanaChain.expiry(of: transaction) { return .absent }
            last = block.slot
        }
        return progress
    }

    private func block(in slot: Int64?) async throws(SignerError) -> SolanaBlock? {
        guard let slot else { return nil }
        return try await calls.block(inSlot: slot)
    }

    // MARK: By the reference account

    /// For a transaction whose signature or lifetime the signer doesn't know. It was never mined if the history of its
    /// reference account doesn't have it, on a node that has every block of its lifetime. That is checked before the
    /// search, because a node indexes blocks late, and after it, because a node prunes.
    func searchHistory(for lookup: Lookup, at finality: Finality) async throws(SignerError) -> Sighting {
        let hadHistory = try await hasHistory(for: lookup, at: finality)
        let reference = chain.reference(for: lookup.paymentID)
        var last: TransactionID?
        for _ in 0..<Self.mostPages {
            guard let page = try await calls.history(of: reference, before: last, reaching: finality.block) else {
                return .missingBlocks
            }
            if let own = page.found.first(where: { isTransaction($0.id, of: lookup) }) { return own.sighting }
            last = page.found.last?.id
            guard page.isLastPage else { continue }
            guard hadHistory, try await hasHistory(for: lookup, at: finality) else { return .missingBlocks }
            return .absent
        }
        return .unprovable(
            reason: """
                The transaction has expired, but its reference account's history is too long to check whether it was \
                mined. Look it up in a block explorer before you pay again.
                """)
    }

    /// A transaction's ID is its payer's signature, so that shows whether it has the attempt's message.
    private func isTransaction(_ id: TransactionID, of lookup: Lookup) -> Bool {
        if let known = lookup.id { return known == id }
        return lookup.transaction.map { Ed25519.verify(id, of: $0.message, publicKey: chain.address) } ?? false
    }

    private func hasHistory(for lookup: Lookup, at finality: Finality) async throws(SignerError) -> Bool {
        guard let transaction = lookup.transaction else {
            return try await hasHistory(around: lookup.requested, at: finality)
        }
        let end = SolanaChain.expiry(of: transaction)
        guard let start = try await calls.height(ofSlot: transaction.firstSlot),
            (1...2 * SolanaChain.longestLifetime).contains(end - start)
        else { return false }
        let slots = try await calls.slots(from: transaction.firstSlot, count: end - start + 1)
        guard slots.count == end - start + 1, slots[0] == transaction.firstSlot else { return false }
        return try await hasNoGap(slots, from: start)
    }

    /// The audit log tells only when a transaction was signed.
    private func hasHistory(around signed: Moment, at finality: Finality) async throws(SignerError) -> Bool {
        guard let first = try await slot(before: signed.adding(.zero - Self.clockError), finality),
            let start = try await calls.height(ofSlot: first)
        else { return false }
        let slots = try await calls.slots(from: first, count: Self.blocksAroundLogEntry).filter { $0 <= finality.block }
        guard slots.first == first, let last = slots.last, try await hasNoGap(slots, from: start) else { return false }
        if last == finality.block { return true }
        return try await calls.time(ofSlot: last)?.hasReached(signed.adding(Self.clockError)) == true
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
