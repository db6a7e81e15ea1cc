// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Intent
import NodeCache
package import SignerAPI
import TextFormats

/// Asks a node about the payments of one address.
package struct TronNode<Calls: TronCalls>: ExpiringNode {
    private typealias Lookup = ExpiringLookup<TronChain>

    private static var blockTime: Int64 { 3000 }
    /// Bounds one survey, because a block can have a megabyte.
    private static var mostBlocks: Int { 32 }
    /// The receipts of a whole block are one call, but a long response.
    private static var fewestForWholeBlock: Int { 3 }
    /// With 27 producers, at least so many blocks follow the solidified one.
    private static var longestKnownLag: Int64 { 18 }
    /// How far from its entry in the audit log a transaction can have been built, if the enclave's clock is wrong.
    private static var clockError: Int64 { 300_000 }

    let calls: Calls
    let chain: TronChain

    package init(calls: Calls, chain: TronChain) {
        self.calls = calls
        self.chain = chain
    }

    package func terms(for transfer: TronTransfer, paymentID: String) async throws(SignerError) -> TronChain.Terms {
        try await calls.terms(for: transfer, from: chain.address.bytes)
    }

    /// nil if the contract tells none.
    package func balance(of holder: [UInt8], in token: [UInt8]) async throws(SignerError) -> Amount? {
        try await calls.tokenBalance(of: holder, in: token, askedBy: chain.address.bytes)
    }

    package func finality(withTime: Bool) async throws(SignerError) -> Finality {
        let solid = try await calls.newestBlock(solid: true)
        return Finality(mark: solid.time, block: solid.number, time: Moment(milliseconds: solid.time))
    }

    package func examine(
        _ request: ExpiringSurveyRequest<TronChain>, into survey: inout ExpiringSurvey
    ) async throws(SignerError) {
        let head = try await calls.shared.read(.head, youngerThan: .sameSurvey) { () throws(SignerError) in
            try await calls.newestBlock(solid: false)
        }
        let isInCrowd = calls.shared.beginSurvey(of: chain.address.bytes)
        survey.head = head.number
        calls.shared.checkAnchor { (anchor: TronAnchor) in head.time > anchor.head.time + TronChain.lifetime / 2 }
        guard head.number != request.unchangedHead else { return }
        if request.needsFinality || request.lookups.contains(where: { mayBeDecided($0, below: head) }) {
            let age = isInCrowd ? Duration.sameSurvey : .zero
            survey.finality = try await calls.shared.read(.finality, youngerThan: age) {
                () throws(SignerError) -> Finality in try await self.finality(withTime: true)
            }
        }
        let finality = survey.finality ?? Finality(mark: 0, block: 0, time: nil)
        let listed = try await readWholeBlocks(for: request, head: head.number, finality, into: &survey)
        var expired: [Lookup] = []
        for lookup in request.lookups {
            survey.examined.append(lookup.slot)
            let hasExpired = lookup.hasExpired(by: finality)
            guard !listed.contains(lookup.slot) else { continue }
            // Until then, a transaction that the gateway has kept changes nothing for the signer.
            guard let id = lookup.id ?? (hasExpired ? lookup.transaction?.id : nil) else { continue }
            if let known = lookup.receipt, known.block > finality.block, !hasExpired { continue }
            let mayBeFinal = hasExpired || lookup.receipt != nil || lookup.transaction == nil
            if mayBeFinal, let found = try await calls.receipt(of: id, solid: true) {
                survey.sightings[lookup.slot] = .final(receipt(found, of: id, lookup))
            } else if hasExpired {
                expired.append(lookup)
            } else if let found = try await calls.receipt(of: id, solid: false) {
                survey.sightings[lookup.slot] = .mined(receipt(found, of: id, lookup))
            } else if lookup.receipt != nil {
                survey.sightings[lookup.slot] = .reorged
            }
        }
        var blocks: [Int64: TronBlock] = [:]
        await survey.findOutcomes(ofExpired: expired) { lookup throws(SignerError) in
            try await search(for: lookup, at: finality, in: &blocks)
        }
    }

    /// Whether the solidified block can have reached its receipt or its expiry.
    private func mayBeDecided(_ lookup: Lookup, below head: TronBlock) -> Bool {
        if let expiry = lookup.expiry, head.time > expiry { return true }
        let lag: Int64 = calls.shared.known(.finalityLag, youngerThan: .settled) ?? 0
        return lookup.receipt.map { head.number >= $0.block + min(lag, Self.longestKnownLag) } == true
    }

    /// Finds the transactions of a list with one call for each block.
    ///
    /// - Returns: the slots that need no call of their own in this survey.
    private func readWholeBlocks(
        for request: ExpiringSurveyRequest<TronChain>, head: Int64, _ finality: Finality,
        into survey: inout ExpiringSurvey
    ) async throws(SignerError) -> Set<Slot> {
        let byBlock = Dictionary(grouping: request.lookups) { $0.receipt?.block ?? .max }
        for (block, lookups) in byBlock.sorted(by: { $0.key < $1.key })
        where block <= finality.block && lookups.count >= Self.fewestForWholeBlock {
            guard try await find(lookups, inBlock: block, solid: true, into: &survey) else { break }
        }
        let unmined = request.lookups.filter {
            $0.receipt == nil && $0.id != nil && $0.transaction != nil && !$0.hasExpired(by: finality)
        }
        guard let previous = request.previousHead,
            unmined.count >= max(Int64(Self.fewestForWholeBlock), head - previous)
        else { return Set(survey.sightings.keys) }
        for block in stride(from: previous + 1, through: head, by: 1) {
            guard try await find(unmined, inBlock: block, solid: false, into: &survey) else {
                return Set(survey.sightings.keys)
            }
        }
        // An older one gets its own call, because a node that lags lists no receipts.
        let recent = unmined.filter { !calls.shared.now.hasReached($0.requested.adding(.seconds(15))) }
        return Set(survey.sightings.keys).union(recent.map(\.slot))
    }

    /// - Returns: false if the node can't list the block's receipts.
    private func find(
        _ lookups: [Lookup], inBlock block: Int64, solid: Bool, into survey: inout ExpiringSurvey
    ) async throws(SignerError) -> Bool {
        guard let receipts = try await calls.receipts(inBlock: block, solid: solid) else { return false }
        for lookup in lookups {
            guard let id = lookup.id, let found = receipts[id].map({ receipt($0, of: id, lookup) }) else { continue }
            survey.sightings[lookup.slot] = solid ? .final(found) : .mined(found)
        }
        return true
    }

    /// A token counts as paid only with its `Transfer` event. Nodes keep no earlier balances to compare.
    private func receipt(_ found: TronReceipt, of id: TransactionID, _ lookup: Lookup) -> Receipt {
        var result: Receipt.Result = found.succeeded ? .paid : .reverted
        var details = found.details
        if found.succeeded, let transfer = lookup.transaction?.transfer ?? lookup.transfer, let token = transfer.token {
            let events = found.transfers.filter {
                ($0.token, $0.sender, $0.recipient) == (token, chain.address.bytes, transfer.recipient)
                    && $0.amount != .zero
            }
            result = events.isEmpty ? .unverified : .paid
            details.compare(sent: transfer.amount, received: events.map(\.amount))
        }
        return Receipt(transaction: id, block: found.block, blockHash: [], result: result, details: details)
    }

    // MARK: The proof of absence

    /// Reads the solidified blocks from the reference through the first one that is later than the expiry. The chain
    /// compares the expiry with the parent's time, so that block can still hold the transaction.
    ///
    /// - Returns: nil if the survey has read enough blocks for other transactions.
    private func search(
        for lookup: Lookup, at finality: Finality, in blocks: inout [Int64: TronBlock]
    ) async throws(SignerError) -> Sighting? {
        let signed = lookup.requested.milliseconds
        var expiry = lookup.expiry ?? .max
        if lookup.transaction == nil { expiry = min(expiry, signed + Self.clockError + TronChain.longestLifetime) }
        var first = lookup.searchedBlock ?? lookup.transaction?.referenceBlock
        if first == nil { first = try await block(before: signed - Self.clockError, finality) }
        guard var last = first, let id = lookup.id ?? lookup.transaction?.id else { return .missingBlocks }
        // Before any obstacle, the progress is reported, so that the next survey doesn't read the same blocks.
        var progress: Sighting? { last == first ? nil : .searched(through: last) }
        while blocks[last + 1] != nil || blocks.count < Self.mostBlocks {
            if blocks[last + 1] == nil {
                do throws(SignerError) {
                    blocks[last + 1] = try await calls.shared.readOnce(.block(last + 1)) { () throws(SignerError) in
                        try await calls.solidBlock(last + 1, withTransactions: true)
                    }
                } catch {
                    guard progress != nil else { throw error }
                    break
                }
            }
            guard let block = blocks[last + 1] else { return progress ?? .missingBlocks }
            if let succeeded = block.transactions[id] {
                return progress ?? sighting(id, in: block, succeeded: succeeded, lookup)
            }
            if block.time > expiry { return .absent }
            last += 1
        }
        return progress
    }

    /// A block has no events.
    private func sighting(_ id: TransactionID, in block: TronBlock, succeeded: Bool, _ lookup: Lookup) -> Sighting {
        guard !succeeded || (lookup.transaction?.transfer ?? lookup.transfer)?.token == nil else {
            return .unprovable(
                reason: "The transaction is in block \(block.number), but the node has no receipt showing whether the "
                    + "tokens were transferred. Add a node that keeps its transaction history.")
        }
        let details = ReceiptDetails(blockTime: Moment(milliseconds: block.time))
        return .final(receipt(TronReceipt(block: block.number, succeeded: succeeded, details: details), of: id, lookup))
    }

    /// A block that is at most a little earlier than a time; nil if the node doesn't have it.
    private func block(before time: Int64, _ finality: Finality) async throws(SignerError) -> Int64? {
        var (number, found) = (finality.block, finality.mark)
        var earlier: Int64?
        // Missed slots make each step too long, but by less than the one before.
        for _ in 0..<8 {
            if found <= time {
                earlier = number
                if time - found < 20 * Self.blockTime || number == finality.block { break }
            }
            number = min(max(0, number - (found - time) / Self.blockTime - 1), finality.block)
            guard number > 0 else { return 0 }
            guard let header = try await calls.solidBlock(number, withTransactions: false) else { return nil }
            found = header.time
        }
        return earlier
    }
}
