// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import TextFormats

/// The calls of a Tron node that payments need. Behind a load balancer, each call can reach another node.
protocol TronCalls {
    func newestBlock(solid: Bool) async throws(SignerError) -> TronBlock
    /// nil if the node doesn't have it, or it isn't solidified there.
    func solidBlock(_ number: Int64, withTransactions: Bool) async throws(SignerError) -> TronBlock?
    func account(_ address: [UInt8]) async throws(SignerError) -> TronAccount?
    func resources(of address: [UInt8]) async throws(SignerError) -> TronResources
    func prices() async throws(SignerError) -> TronPrices
    func call(_ contract: [UInt8], data: [UInt8], from sender: [UInt8]) async throws(SignerError) -> TronCallResult
    /// nil proves nothing: a node whose history is switched off has no receipts at all.
    func receipt(of id: TransactionID, solid: Bool) async throws(SignerError) -> TronReceipt?
}

/// A block, or only its header.
struct TronBlock: Sendable {
    let id: [UInt8]
    let number: Int64
    let time: Int64
    /// Whether each transaction has succeeded.
    var transactions: [TransactionID: Bool] = [:]
}

/// An account that exists.
struct TronAccount: Sendable {
    /// In sun.
    let balance: Int64
    let isContract: Bool
}

/// What an account can still use without burning TRX.
struct TronResources: Sendable {
    var energy: Int64 = 0
    var stakedBandwidth: Int64 = 0
    var freeBandwidth: Int64 = 0
}

/// In sun.
struct TronPrices: Sendable {
    let energy: Int64
    let bandwidth: Int64
    /// For paying TRX to an account that doesn't exist.
    let activation: Int64
}

/// What a call of a contract would do.
struct TronCallResult: Sendable {
    var output: [UInt8] = []
    var energy: Int64 = 0
    var failure: String?

    /// nil unless the call returns one word.
    var number: Amount? { failure == nil && output.count == 32 ? Amount(bytes: output) : nil }
}

/// A receipt as the node gives it.
struct TronReceipt: Sendable {
    /// A TRC-20 `Transfer` event.
    struct TransferEvent: Sendable {
        let token: [UInt8]
        let sender: [UInt8]
        let recipient: [UInt8]
        let amount: Amount
    }

    let block: Int64
    let succeeded: Bool
    var transfers: [TransferEvent] = []
    var details = ReceiptDetails()
}

/// Asks a node about the payments of one address.
struct TronNode<Calls: TronCalls>: ExpiringNode {
    private typealias Lookup = ExpiringLookup<TronChain>

    private static var blockTime: Int64 { 3000 }
    /// Bounds one survey, because a block can have a megabyte.
    private static var mostBlocks: Int { 64 }
    /// How far from its entry in the audit log a transaction can have been built, if the enclave's clock is wrong.
    private static var clockError: Int64 { 300_000 }

    let calls: Calls
    let chain: TronChain

    func terms(for transfer: TronTransfer, paymentID: String) async throws(SignerError) -> TronChain.Terms {
        let address = chain.address.bytes
        let solid = try await calls.newestBlock(solid: true)
        var terms = try await TronChain.Terms(
            solid: solid, head: calls.newestBlock(solid: false), payer: calls.account(address),
            recipient: calls.account(transfer.recipient), resources: calls.resources(of: address),
            prices: calls.prices())
        guard let token = transfer.token else { return terms }
        guard let balance = try await balance(of: address, in: token) else {
            throw SignerError(
                .nodeRefused, "The token contract doesn't report a balance on the node's network.",
                hint: #"check that the asset's "contract" in the rules is correct for that network"#)
        }
        // USDT's `transfer` returns false when it succeeds, so the call's output says nothing.
        terms.token = try await TronChain.TokenTerms(
            balance: balance, isForNewHolder: self.balance(of: transfer.recipient, in: token) == .zero,
            trial: calls.call(token, data: transfer.callData, from: address))
        return terms
    }

    /// nil if the contract tells none.
    func balance(of holder: [UInt8], in token: [UInt8]) async throws(SignerError) -> Amount? {
        let data = TokenTransfer.balanceSelector + Amount(bytes: holder).word
        return try await calls.call(token, data: data, from: chain.address.bytes).number
    }

    func finality(withTime: Bool) async throws(SignerError) -> Finality {
        let solid = try await calls.newestBlock(solid: true)
        return Finality(mark: solid.time, block: solid.number, time: Moment(milliseconds: solid.time))
    }

    func examine(
        _ request: ExpiringSurveyRequest<TronChain>, at finality: Finality, into survey: inout ExpiringSurvey
    ) async throws(SignerError) {
        let head = try await calls.newestBlock(solid: false).number
        survey.head = head
        guard head != request.unchangedHead || finality.block != request.lastFinalBlock else { return }
        var expired: [Lookup] = []
        for lookup in request.lookups {
            survey.examined.append(lookup.slot)
            let hasExpired = lookup.hasExpired(by: finality)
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
                    blocks[last + 1] = try await calls.solidBlock(last + 1, withTransactions: true)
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
