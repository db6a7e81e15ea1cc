// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent
import NodeCache
import SignerAPI
import TextFormats

// All addresses share what their surveys ask about the chain. About its own address, a survey asks only what a new
// block can have changed.

/// How old the entries that a survey uses may be.
private struct SurveyAges {
    var head = Duration.sameSurvey
    var finality = Duration.sameSurvey
    var blocks = Duration.sameSurvey

    /// The deposits of a large sweep accept older ones, or they would keep the node busy until they are final.
    init(for request: EVMSurveyRequest, isInCrowd: Bool) {
        if request.focus == .everything {
            blocks = .zero
        } else if isInCrowd, request.isOfDeposit {
            head = .seconds(request.focus == .blocks ? 10 : 1)
            finality = .seconds(10)
            blocks = .seconds(30)
        }
    }
}

private typealias HeaderResult = Result<BlockHeader?, SignerError>

extension EVMNode {
    /// On a chain without `finalized`, as in earlier releases.
    private static var defaultConfirmations: Int64 { 12 }
    private static var mostBlocks: Int { 256 }
    /// The receipts of a whole block are one call, but a long response.
    private static var fewestForWholeBlock: Int { 8 }
    private static var receiptsAtOnce: Int { 8 }

    /// A failed call ends the survey, which keeps what it has found until then.
    package func survey(_ request: EVMSurveyRequest) async -> EVMSurvey {
        var sought: [TransactionID] = []
        if case .receipt(let id, _) = request.focus { sought = [id] }
        let isInCrowd = shared.beginSurvey(of: request.address.bytes, lookingFor: sought)
        let found = await examine(request, SurveyAges(for: request, isInCrowd: isInCrowd))
        guard request.focus == .blocks, found.view != nil, let newest = request.blocks.last,
            found.blockHashes[newest] != request.expectedHashes[newest]
        else { return found }
        // Without that block, the count was only a guess.
        if let failure = found.failure { return EVMSurvey(failure: failure) }
        var whole = request
        whole.focus = .everything
        whole.unchangedHead = nil
        return await examine(whole, SurveyAges(for: whole, isInCrowd: isInCrowd))
    }

    private func examine(_ request: EVMSurveyRequest, _ ages: SurveyAges) async -> EVMSurvey {
        var survey = EVMSurvey()
        do throws(SignerError) {
            // A receipt can be newer than the shared head.
            let lowest = request.blocks.last ?? 0
            let head = try await shared.read(
                .head, youngerThan: ages.head, where: { (known: Int64) in known >= lowest }
            ) {
                () throws(SignerError) -> Int64 in try await self.head()
            }
            guard head != request.unchangedHead else { return survey }
            var known: [TransactionID: NodeReceipt] = [:]
            let mined = try await minedCount(request, atHead: head, addingReceiptTo: &known)
            var view = ChainView(head: head, count: mined)
            if request.isOnNewNode { view.pendingCount = try await count(of: request.address, at: .pending) }
            if request.isOnNewNode || view.count < request.minedCount {
                view.genesis = try await header(of: .number(0))?.hash
            }
            // A node that can't name its finalized block still shows what is mined.
            do { try await readFinality(into: &view, request, ages) } catch { survey.failure = error }
            survey.view = view
            try await readBlocks(into: &survey, view, request, ages)
            try await readReceipts(into: &survey, view, request, known: known, ages)
        } catch {
            survey.failure = error
        }
        return survey
    }

    private func minedCount(
        _ request: EVMSurveyRequest, atHead head: Int64, addingReceiptTo known: inout [TransactionID: NodeReceipt]
    ) async throws(SignerError) -> Int64 {
        switch request.focus {
        case .everything, .count: break
        case .blocks: return request.minedCount
        case .receipt(let id, let slot):
            if let found = await sharedReceipt(of: id, inBlock: head) {
                known[id] = found
                return slot + 1
            }
            do throws(SignerError) {
                guard let found = try await receipt(of: id) else { return slot }
                known[id] = found
                return slot + 1
            } catch {
                // A node that is building its index still counts.
                guard error.isOfNode else { throw error }
            }
        }
        return try await count(of: request.address, at: .latest)
    }

    /// One call serves all deposits that wait for a block. nil proves nothing, so the deposit then asks by itself.
    private func sharedReceipt(of id: TransactionID, inBlock number: Int64) async -> NodeReceipt? {
        let fact = NodeView.Fact.receipts(inBlock: number)
        var found: [NodeReceipt]? = shared.known(fact, youngerThan: .seconds(2))
        if found == nil {
            let ids = Set(shared.soughtIDs)
            guard ids.count > Self.fewestForWholeBlock else { return nil }
            found = try? await shared.read(fact, youngerThan: .seconds(2)) {
                () throws(SignerError) -> [NodeReceipt] in await receipts(inBlock: number, among: ids)
            }
        }
        return found?.first { $0.id == id }
    }

    /// Another address's header is used only if it confirms the receipt, so no reorg is ever concluded from an old one.
    private func sharedHeader(
        at number: Int64, expecting hash: [UInt8]?, isFinal: Bool, youngerThan age: Duration
    ) async throws(SignerError) -> BlockHeader? {
        let confirms = { (known: BlockHeader?) -> Bool in hash != nil && known?.hash == hash }
        return try await shared.read(.header(number, isFinal: isFinal), youngerThan: age, where: confirms) {
            () throws(SignerError) -> BlockHeader? in try await header(of: .number(number))
        }
    }

    /// Reads the times of the new receipts' blocks. If the node fails, a payment gets its time once it is final.
    package func readBlockTimes(into survey: inout EVMSurvey) async {
        let undated = survey.lookups.compactMap(\.receipt).filter { survey.blockTimes[$0.blockHash] == nil }
        for number in Set(undated.map(\.block)).sorted() {
            let expected = undated.first { $0.block == number }?.blockHash
            let found = try? await sharedHeader(at: number, expecting: expected, isFinal: false, youngerThan: .settled)
            guard let header = found, let hash = header.hash else { return }
            survey.blockTimes[hash] = header.time
        }
    }

    private func readFinality(
        into view: inout ChainView, _ request: EVMSurveyRequest, _ ages: SurveyAges
    ) async throws(SignerError) {
        if let confirmations = request.confirmations {
            view.lastFinalBlock = view.head + 1 - confirmations
        } else if let finalized = try await finalizedHeader(for: request, atHead: view.head, ages) {
            view.lastFinalBlock = finalized.number
            view.isFinalizedByNode = true
        } else if !request.hasFinalizedTag {
            view.lastFinalBlock = view.head + 1 - Self.defaultConfirmations
        }
    }

    /// One node behind a balancer can lack the block. So confirmations never replace it on another address's word.
    private func finalizedHeader(
        for request: EVMSurveyRequest, atHead head: Int64, _ ages: SurveyAges
    ) async throws(SignerError) -> BlockHeader? {
        var hasAsked = false
        let found: BlockHeader? = try await shared.read(.finalizedHeader(atHead: head), youngerThan: ages.finality) {
            () throws(SignerError) -> BlockHeader? in
            hasAsked = true
            return try await header(of: .finalized)
        }
        if found != nil || hasAsked || request.hasFinalizedTag { return found }
        let lastConfirmed = head + 1 - Self.defaultConfirmations
        if request.focus == .blocks, request.blocks.allSatisfy({ $0 > lastConfirmed }) { return nil }
        return try await header(of: .finalized)
    }

    /// Reads each block that has become final, and the newest ones until one is unchanged.
    private func readBlocks(
        into survey: inout EVMSurvey, _ view: ChainView, _ request: EVMSurveyRequest, _ ages: SurveyAges
    ) async throws(SignerError) {
        let final = request.blocks.prefix { $0 <= view.lastFinalBlock ?? -1 }
        // A node prunes its oldest blocks, and those must not use up the bound.
        for number in final.reversed().prefix(Self.mostBlocks) {
            let header = try await sharedHeader(
                at: number, expecting: request.expectedHashes[number], isFinal: true, youngerThan: ages.blocks)
            survey.record(header, at: number)
        }
        if final.count > Self.mostBlocks, !survey.blockHashes.isEmpty { survey.isPartial = true }
        for number in request.blocks.dropFirst(final.count).reversed().drop(while: { $0 > view.head }).prefix(
            Self.mostBlocks)
        {
            let expected = request.expectedHashes[number]
            let header = try await sharedHeader(
                at: number, expecting: expected, isFinal: false, youngerThan: ages.blocks)
            survey.blockHashes[number] = header?.hash
            if header?.hash == nil || header?.hash == expected { break }
        }
    }

    private func readReceipts(
        into survey: inout EVMSurvey, _ view: ChainView, _ request: EVMSurveyRequest,
        known: [TransactionID: NodeReceipt], _ ages: SurveyAges
    ) async throws(SignerError) {
        let lookups = request.lookups.filter { $0.slot < view.count }
        if let leftOut = request.lowestLeftOut, leftOut < view.count { survey.isPartial = true }
        var found: [(lookup: EVMSurveyRequest.Lookup, mined: MinedTransaction?)] = []
        var failure: SignerError?
        do { try await findReceipts(for: lookups, known: known, into: &found) } catch { failure = error }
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
        var asked: Set<Int64> = []
        var unread: [Receipt] = []
        for receipt in survey.lookups.compactMap(\.receipt) where receipt.block <= view.lastFinalBlock ?? -1 {
            if survey.blockHashes[receipt.block] == nil, asked.insert(receipt.block).inserted { unread.append(receipt) }
        }
        for start in stride(from: 0, to: unread.count, by: Self.receiptsAtOnce) {
            let page = Array(unread[start...].prefix(Self.receiptsAtOnce))
            let results = try await finalHeaders(of: page, youngerThan: ages.blocks)
            for (receipt, result) in zip(page, results) { survey.record(try result.get(), at: receipt.block) }
        }
    }

    /// Asks for all at once. Each has its own result, so that a failure loses none of those before it.
    private func finalHeaders(
        of receipts: [Receipt], youngerThan age: Duration
    ) async throws(SignerError) -> [HeaderResult] {
        guard receipts.count > 1 else {
            guard let receipt = receipts.first else { return [] }
            do throws(SignerError) {
                let header = try await sharedHeader(
                    at: receipt.block, expecting: receipt.blockHash, isFinal: true, youngerThan: age)
                return [.success(header)]
            } catch {
                return [.failure(error)]
            }
        }
        let (lower, upper) = (Array(receipts.prefix(receipts.count / 2)), Array(receipts.dropFirst(receipts.count / 2)))
        let (first, second) = try await both(
            { node throws(SignerError) -> [HeaderResult] in try await node.finalHeaders(of: lower, youngerThan: age) },
            { node throws(SignerError) -> [HeaderResult] in try await node.finalHeaders(of: upper, youngerThan: age) })
        return first + second
    }

    private func findReceipts(
        for lookups: [EVMSurveyRequest.Lookup], known earlier: [TransactionID: NodeReceipt],
        into found: inout [(lookup: EVMSurveyRequest.Lookup, mined: MinedTransaction?)]
    ) async throws(SignerError) {
        let ids = Set(lookups.flatMap { $0.candidates.map(\.id) })
        var known = earlier
        var readsWholeBlocks = true
        var askedAhead = 0
        for (place, lookup) in lookups.enumerated() {
            if !readsWholeBlocks, place >= askedAhead {
                askedAhead = min(place + Self.receiptsAtOnce, lookups.count)
                let next = lookups[place..<askedAhead].compactMap { $0.candidates.first?.id }.filter {
                    known[$0] == nil
                }
                for receipt in await availableReceipts(of: next) { known[receipt.id] = receipt }
            }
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

    /// Asks for all at once. It leaves out those that are missing or fail, for the caller to ask again in their turn.
    private func availableReceipts(of ids: [TransactionID]) async -> [NodeReceipt] {
        guard ids.count > 1 else {
            guard let id = ids.first, let found = try? await receipt(of: id) else { return [] }
            return [found]
        }
        let (lower, upper) = (Array(ids.prefix(ids.count / 2)), Array(ids.dropFirst(ids.count / 2)))
        let halves = try? await both(
            { node throws(SignerError) -> [NodeReceipt] in await node.availableReceipts(of: lower) },
            { node throws(SignerError) -> [NodeReceipt] in await node.availableReceipts(of: upper) })
        guard let halves else { return [] }
        return halves.0 + halves.1
    }
}
