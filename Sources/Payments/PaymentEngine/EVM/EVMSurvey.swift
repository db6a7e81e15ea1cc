// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent
import NodeCache
package import SignerAPI
package import TextFormats

/// What to ask a node about the nonces that are not final.
package struct EVMSurveyRequest: Sendable {
    /// A transaction that may have used a nonce.
    struct Candidate: Sendable {
        let id: TransactionID
        let isCancellation: Bool
        let tokenTransfer: TokenTransfer?
    }

    /// An open nonce, and the transactions that may have taken it.
    package struct Lookup: Sendable {
        let slot: Slot
        /// The most likely first.
        let candidates: [Candidate]
    }

    let address: EthereumAddress
    let confirmations: Int64?
    let hasFinalizedTag: Bool
    /// The journal's.
    let minedCount: Int64
    let isOnNewNode: Bool
    /// If the chain still ends here, nothing else is asked.
    package var unchangedHead: Int64?
    var lookups: [Lookup] = []
    /// The lowest nonce that did not fit into ``lookups``.
    var lowestLeftOut: Slot?
    /// The blocks with transactions that are not final, in their order, and the hashes in their receipts.
    var blocks: [Int64] = []
    var expectedHashes: [Int64: [UInt8]] = [:]
}

/// The chain as a node told it at the start of a survey.
package struct ChainView: Sendable {
    package let head: Int64
    /// Of the address's mined transactions.
    let count: Int64
    /// nil if the node could not tell this time.
    var lastFinalBlock: Int64?
    var isFinalizedByNode = false
    /// Both are read only if the chain may be another one.
    var genesis: [UInt8]?
    var pendingCount: Int64?
}

/// What a node says about the open nonces.
package struct EVMSurvey: Sendable {
    /// nil if the chain is unchanged, or the node has failed at once.
    package var view: ChainView?
    /// The canonical hashes of some blocks, read after ``ChainView/lastFinalBlock``.
    var blockHashes: [Int64: [UInt8]] = [:]
    /// By the blocks' hashes.
    var blockTimes: [[UInt8]: Moment] = [:]
    /// For the nonces that the chain counts.
    package var lookups: [(lookup: EVMSurveyRequest.Lookup, receipt: Receipt?)] = []
    /// The nonces of token payments without events whose blocks the node hasn't shown in full, and why. Unlike a
    /// ``failure``, that doesn't stop the account's other transactions from being resent.
    var unjudged: [Slot: SignerError] = [:]
    var isPartial = false
    /// What was found before it stays valid.
    package var failure: SignerError?

    package init(
        view: ChainView? = nil, blockHashes: [Int64: [UInt8]] = [:], blockTimes: [[UInt8]: Moment] = [:],
        lookups: [(lookup: EVMSurveyRequest.Lookup, receipt: Receipt?)] = [], isPartial: Bool = false,
        failure: SignerError? = nil
    ) {
        self.view = view
        self.blockHashes = blockHashes
        self.blockTimes = blockTimes
        self.lookups = lookups
        self.isPartial = isPartial
        self.failure = failure
    }

    /// Whether another node may have what this one lacks.
    package var needsAnotherNode: Bool {
        failure != nil || !unjudged.isEmpty || lookups.contains { $0.receipt == nil }
    }

    /// The receipt with its block's time, if this survey has read that.
    func dated(_ receipt: Receipt) -> Receipt {
        var receipt = receipt
        if let time = blockTimes[receipt.blockHash] { receipt.details.blockTime = time }
        return receipt
    }

    fileprivate mutating func record(_ header: BlockHeader?, at number: Int64) {
        blockHashes[number] = header?.hash
        if let hash = header?.hash { blockTimes[hash] = header?.time }
    }
}

extension EVMNode {
    /// On a chain without `finalized`, as in earlier releases.
    private static var defaultConfirmations: Int64 { 12 }
    private static var mostBlocks: Int { 256 }
    /// The receipts of a whole block are one call, but a long response.
    private static var fewestForWholeBlock: Int { 8 }

    /// A failed call ends the survey, which keeps what it has found until then.
    package func survey(_ request: EVMSurveyRequest) async -> EVMSurvey {
        var survey = EVMSurvey()
        do {
            let head = try await shared.read(.head, youngerThan: .sameSurvey) { () throws(SignerError) in
                try await self.head()
            }
            guard head != request.unchangedHead else { return survey }
            var view = ChainView(head: head, count: try await count(of: request.address, at: .latest))
            if request.isOnNewNode { view.pendingCount = try await count(of: request.address, at: .pending) }
            if request.isOnNewNode || view.count < request.minedCount {
                view.genesis = try await header(of: .number(0))?.hash
            }
            // A node that can't name its finalized block still shows what is mined.
            do { try await readFinality(into: &view, request) } catch { survey.failure = error }
            survey.view = view
            try await readBlocks(into: &survey, view, request)
            try await readReceipts(into: &survey, view, request)
        } catch {
            survey.failure = error
        }
        return survey
    }

    /// Reads the times of the new receipts' blocks. If the node fails, a payment gets its time once it is final.
    package func readBlockTimes(into survey: inout EVMSurvey) async {
        let undated = survey.lookups.compactMap(\.receipt).filter { survey.blockTimes[$0.blockHash] == nil }
        for number in Set(undated.map(\.block)).sorted() {
            guard let header = try? await header(of: .number(number)), let hash = header.hash else { return }
            survey.blockTimes[hash] = header.time
        }
    }

    private func readFinality(into view: inout ChainView, _ request: EVMSurveyRequest) async throws(SignerError) {
        if let confirmations = request.confirmations {
            view.lastFinalBlock = view.head + 1 - confirmations
        } else if let finalized = try await finalizedHeader() {
            view.lastFinalBlock = finalized.number
            view.isFinalizedByNode = true
        } else if !request.hasFinalizedTag {
            view.lastFinalBlock = view.head + 1 - Self.defaultConfirmations
        }
    }

    private func finalizedHeader() async throws(SignerError) -> BlockHeader? {
        if let known: BlockHeader = shared.known(.finality, youngerThan: .sameSurvey) { return known }
        let header = try await header(of: .finalized)
        if let header { shared.record(header, as: .finality) }
        return header
    }

    /// Reads each block that has become final, and the newest ones until one is unchanged.
    private func readBlocks(
        into survey: inout EVMSurvey, _ view: ChainView, _ request: EVMSurveyRequest
    ) async throws(SignerError) {
        let final = request.blocks.prefix { $0 <= view.lastFinalBlock ?? -1 }
        // A node prunes its oldest blocks, and those must not use up the bound.
        for number in final.reversed().prefix(Self.mostBlocks) {
            survey.record(try await header(of: .number(number)), at: number)
        }
        if final.count > Self.mostBlocks, !survey.blockHashes.isEmpty { survey.isPartial = true }
        for number in request.blocks.dropFirst(final.count).reversed().drop(while: { $0 > view.head }).prefix(
            Self.mostBlocks)
        {
            let hash = try await header(of: .number(number))?.hash
            survey.blockHashes[number] = hash
            if hash == nil || hash == request.expectedHashes[number] { break }
        }
    }

    private func readReceipts(
        into survey: inout EVMSurvey, _ view: ChainView, _ request: EVMSurveyRequest
    ) async throws(SignerError) {
        let lookups = request.lookups.filter { $0.slot < view.count }
        if let leftOut = request.lowestLeftOut, leftOut < view.count { survey.isPartial = true }
        var found: [(lookup: EVMSurveyRequest.Lookup, mined: MinedTransaction?)] = []
        var failure: SignerError?
        do { try await findReceipts(for: lookups, into: &found) } catch { failure = error }
        var evidence = TokenEvidence(sender: request.address, mined: found.compactMap(\.mined))
        for (lookup, mined) in found {
            guard let mined else {
                survey.lookups.append((lookup, nil))
                continue
            }
            var result = evidence.result(of: mined)
            if result == nil, failure == nil {
                // What events have proved still counts.
                do { result = try await self.result(ofUnproven: mined, &evidence) } catch { failure = error }
            }
            guard let result else {
                survey.unjudged[lookup.slot] = evidence.unreadBlocks[mined.receipt.block]
                continue
            }
            let receipt = mined.receipt
            survey.lookups.append(
                (
                    lookup,
                    Receipt(
                        transaction: receipt.id, block: receipt.block, blockHash: receipt.blockHash, result: result,
                        details: evidence.details(of: mined))
                ))
        }
        if let failure { throw failure }
        for number in Set(survey.lookups.compactMap(\.receipt?.block)).sorted()
        where number <= view.lastFinalBlock ?? -1 {
            if survey.blockHashes[number] == nil {
                survey.record(try await header(of: .number(number)), at: number)
            }
        }
    }

    private func findReceipts(
        for lookups: [EVMSurveyRequest.Lookup],
        into found: inout [(lookup: EVMSurveyRequest.Lookup, mined: MinedTransaction?)]
    ) async throws(SignerError) {
        let ids = Set(lookups.flatMap { $0.candidates.map(\.id) })
        var known: [TransactionID: NodeReceipt] = [:]
        var readsWholeBlocks = true
        for (place, lookup) in lookups.enumerated() {
            var winner = lookup.candidates.first { known[$0.id] != nil }
            for candidate in lookup.candidates where winner == nil {
                guard let receipt = try await receipt(of: candidate.id) else { continue }
                known[candidate.id] = receipt
                winner = candidate
                guard readsWholeBlocks, lookups.count - place > Self.fewestForWholeBlock else { continue }
                let others = await receipts(inBlock: receipt.block, among: ids)
                for other in others { known[other.id] = other }
                // The first block can have only the few that were sent just before it.
                readsWholeBlocks = others.count > 2 || place == 0 && !others.isEmpty
            }
            found.append(
                (
                    lookup,
                    winner.flatMap { candidate in
                        known[candidate.id].map { MinedTransaction(candidate: candidate, receipt: $0) }
                    }
                ))
        }
    }
}
