// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import ChainTransfers
import Contract
import Intent
import NodeAccess
import TextFormats

/// Finds the transaction of every nonce that an address has used. A failure for one address is that address's gap.
struct EVMTransactions: Sendable {
    /// The type of a transaction that a rollup of the OP Stack derives from its parent chain.
    private static let depositType: Int64 = 0x7E
    /// Finding the transaction of a nonce takes a bisection. The others of an address are only counted.
    private static let mostSearches = 20

    let events: TransferEvents
    let call: EVMQueries.Call

    private var scope: ChainScope { events.scope }

    func add(to history: inout ChainHistory) async throws {
        let nonces = try await nonces(in: &history)
        do {
            try await addLogged(with: nonces, to: &history)
        } catch {
            history.gaps.stop = history.gaps.stop ?? scope.failure(error)
        }
        let (used, deposits) = (Self.usedNonces(in: history), expectedDeposits(in: history))
        for (address, all) in nonces.sorted(by: { $0.key < $1.key }) where used[address]?.count != all.count {
            let known = history.executions.count
            if await search(all, of: address, besides: used[address] ?? [], &history) { continue }
            // The search needs old states, but the nonces alone are proof.
            let identified = history.executions[known...].compactMap(\.nonce).count { !scope.log.has($0, of: address) }
            let lacking = scope.log.countOfLacking(all, of: address) - identified
            guard lacking > deposits[address, default: 0], !scope.log.delegators.contains(address) else { continue }
            let isLost = history.gaps.lost[.coin(of: address)] != nil
            history.findings.append(
                Finding(
                    .unexplained,
                    "\(address) has used \(lacking.counting("nonce that is", "nonces that are")) missing from the "
                        + "audit log. "
                        + "\(isLost ? "Use an archive node" : "Run the check again") to identify those transactions."))
        }
    }

    // MARK: Nonces

    /// The nonces that each key has used in the period, if it has used any.
    private func nonces(in history: inout ChainHistory) async throws -> [String: Range<Int64>] {
        let addresses = scope.addresses.subtracting(history.contracts).sorted()
        let logged = Dictionary(grouping: scope.log.transactions, by: \.payer)
        let results = try await scope.attempts("nonces", addresses) { [history] address in
            try await range(of: address, logged[address] ?? [], in: history)
        }
        var nonces: [String: Range<Int64>] = [:]
        for (address, result) in zip(addresses, results) {
            switch result {
            case .success(let all):
                if !all.isEmpty { nonces[address] = all }
                if history.gaps.unread[.coin(of: address)] == nil { history.opening.nonces[address] = all.lowerBound }
            case .failure(let failure): history.gaps.unread[.coin(of: address)] = failure
            }
        }
        return nonces
    }

    /// Where the node has told no nonce, the receipts of the logged transactions show which of them are in the period.
    private func range(
        of address: String, _ logged: [LoggedTransaction], in history: ChainHistory
    ) async throws -> Range<Int64> {
        let (opening, closing) = (history.opening.nonces[address], history.closing.nonces[address])
        let first = history.opening.position(of: .coin(of: address)).number
        let candidates = (opening == nil || closing == nil ? logged : []).compactMap { each in
            each.nonce.flatMap { nonce in each.id.map { (nonce, $0) } }
        }
        var (inPeriod, afterEarlier) = ([Int64](), Int64?.none)
        for (nonce, id) in candidates.sorted(by: >) where nonce >= opening ?? 0 && nonce < closing ?? .max {
            guard let found = try await execution(id, by: address, nonce: nonce, coins: []) else { continue }
            if found.block <= first {
                afterEarlier = nonce + 1
                break
            }
            if found.block <= history.closing.block.number { inPeriod.append(nonce) }
        }
        let afterLogged: Int64? = inPeriod.first.map { $0 + 1 } ?? afterEarlier
        let end: Int64 = closing ?? afterLogged ?? opening ?? 0
        let start: Int64 = opening ?? afterEarlier ?? inPeriod.last ?? end
        guard start <= end else { throw contradiction("The node reports that the nonce of \(address) has decreased.") }
        guard opening == nil else { return start..<end }
        let lowest = try await firstNonce(of: address, downFrom: start, in: history)
        return lowest..<end
    }

    /// The receipts don't show whether the unlogged nonces just below theirs are in the period, but the blocks do.
    /// Where the node has dropped that history, the books report those nonces as earlier ones.
    private func firstNonce(of address: String, downFrom start: Int64, in history: ChainHistory) async throws -> Int64 {
        var finder = NonceFinder(address: address, in: history, scope: scope, call: call)
        var first = start
        do {
            while first > max(0, start - Int64(Self.mostSearches)), !scope.log.has(first - 1, of: address) {
                guard let block = try await finder.block(using: first - 1), block > finder.first,
                    try await transaction(of: address, nonce: first - 1, inBlock: block) != nil
                else { break }
                first -= 1
            }
        } catch let failure as ChainReader.Failure where failure.lacksState {
            return first
        }
        return first
    }

    private func contradiction(_ sentence: String) -> ChainReader.Failure {
        scope.slices.discard()
        return ChainReader.Failure("\(sentence) Run the check again with another node.")
    }

    /// How many nonces of each address its logged payments to this rollup's portal may have taken.
    private func expectedDeposits(in history: ChainHistory) -> [String: Int] {
        guard let portal = EVMHistory.portals[scope.chain.id] else { return [:] }
        let (first, last) = (history.opening.earliest.time - EVMHistory.sequencingWindow, history.closing.block.time)
        let payments = scope.log.otherChains.joined().filter { payment in
            payment.time >= first && payment.time <= last && payment.flows.contains { $0.to == portal }
        }
        return Dictionary(payments.map { ($0.payer, 1) }, uniquingKeysWith: +)
    }

    private static func usedNonces(in history: ChainHistory) -> [String: Set<Int64>] {
        history.executions.reduce(into: [:]) { used, execution in
            if let signer = execution.signer, let nonce = execution.nonce { used[signer, default: []].insert(nonce) }
        }
    }

    // MARK: Receipts

    /// Behind a load balancer, a receipt can be missing once. So it asks again for the nonces that remain open.
    private func addLogged(with nonces: [String: Range<Int64>], to history: inout ChainHistory) async throws {
        let (logged, opening, last) = (scope.log.transactions, history.opening, history.closing.block.number)
        for isLastTry in [false, true] {
            let used = Self.usedNonces(in: history)
            let candidates = logged.indices.filter { place in
                guard let nonce = logged[place].nonce, let all = nonces[logged[place].payer] else { return false }
                return all.contains(nonce) && !used[logged[place].payer, default: []].contains(nonce)
            }
            let results = try await scope.attempts("receipts", candidates) { place -> Execution? in
                let transaction = logged[place]
                let coins = transaction.flows.filter { $0.asset == Flow.coin }
                guard let id = transaction.id, let nonce = transaction.nonce,
                    let found = try await execution(id, by: transaction.payer, nonce: nonce, coins: coins)
                else { return nil }
                guard found.block > opening.position(of: .coin(of: transaction.payer)).number, found.block <= last
                else { throw contradiction("The node's receipt for \(id) contradicts the nonces that it reports.") }
                return found
            }
            for case .success(let found?) in results { history.executions.append(found) }
            guard isLastTry else { continue }
            for case (let place, .failure(let failure)) in zip(candidates, results) {
                history.gaps.unread[.coin(of: logged[place].payer)] = failure
            }
        }
    }

    /// nil without a receipt.
    func execution(
        _ id: String, by signer: String, nonce: Int64, coins: [Flow], deposit: Amount? = nil
    ) async throws -> Execution? {
        let response = try await scope.slices.response("receipt \(id)") {
            do {
                return try await call("eth_getTransactionReceipt", [.string(id)])
            } catch let failure as ChainReader.Failure where failure.lacksState {
                return nil
            }
        }
        guard let receipt = try response?.object() else { return nil }
        let fee = try deposit == nil ? ChainReader.fee(inEVMReceipt: receipt) : .zero
        let succeeded = try receipt.required("status").whole() == 1
        let tokens = try receipt.required("logs").list().compactMap { try events.flow(in: $0.object()) }
        return Execution(
            id: id, block: try receipt.required("blockNumber").whole(), succeeded: succeeded, signer: signer,
            nonce: nonce, fee: fee, flows: succeeded ? Array(coins + tokens) : [], deposit: deposit)
    }

    // MARK: Transactions without a logged receipt

    /// - Returns: false if some nonces weren't found, which the gaps then say.
    private func search(
        _ nonces: Range<Int64>, of address: String, besides used: Set<Int64>, _ history: inout ChainHistory
    ) async -> Bool {
        guard history.gaps.stop == nil else { return false }
        let coin = Holding.coin(of: address)
        let isUnread = history.gaps.unread[coin] != nil
        do {
            // The next run asks again for a receipt that has failed.
            let isComplete = try await addSearched(nonces, of: address, to: &history) { nonce in
                used.contains(nonce) || isUnread && scope.log.has(nonce, of: address)
            }
            if !isComplete, history.gaps.lost[coin] == nil { history.gaps.lost[coin] = history.closing.block }
            return isComplete
        } catch {
            let failure = scope.failure(error)
            if failure.isRateLimit {
                history.gaps.stop = failure
            } else if failure.lacksState {
                history.gaps.lost[coin] = history.closing.block
            } else {
                history.gaps.unread[coin] = failure
            }
            return false
        }
    }

    /// It starts with the newest nonce, so that those in pruned blocks keep no later theft from being named.
    ///
    /// - Returns: false if it has reached a nonce that it can't find in the node's blocks.
    private func addSearched(
        _ nonces: Range<Int64>, of address: String, to history: inout ChainHistory, skipping isSkipped: (Int64) -> Bool
    ) async throws -> Bool {
        let (log, coin) = (scope.log, Holding.coin(of: address))
        let logged = Set(log.transactions.lazy.filter { $0.payer == address }.compactMap(\.id))
        let mayBeEarlier = history.gaps.lost[coin] != nil || history.gaps.openings[coin] != nil
        var unlogged = 0
        var finder = NonceFinder(address: address, in: history, scope: scope, call: call)
        for nonce in nonces.reversed() where !isSkipped(nonce) {
            guard unlogged < Self.mostSearches else {
                let rest = log.countOfLacking(nonces.lowerBound..<nonce + 1, of: address)
                let sentence = "\(address) has used \(rest) more nonces that are missing from the audit log."
                if rest > 0 { history.findings.append(Finding(.unexplained, sentence)) }
                return true
            }
            guard let block = try await finder.block(using: nonce) else { return false }
            if let found = try await transaction(of: address, nonce: nonce, inBlock: block) {
                history.executions.append(found)
                let isAdopted = found.time ?? .max >= scope.adoptions[address] ?? 0
                if found.deposit == nil, isAdopted, !logged.contains(found.id) { unlogged += 1 }
                continue
            }
            if mayBeEarlier, block <= finder.first + 1 { return false }
            unlogged += 1
            let isLogged = log.delegators.contains(address)
            history.findings.append(
                Finding(
                    isLogged ? .doubtful : .unexplained,
                    "In block \(block), an EIP-7702 authorization used nonce \(nonce) of \(address). "
                        + "The audit log has "
                        + (isLogged ? "an authorization, but doesn't record its nonce." : "none.")))
        }
        return true
    }

    /// nil if the block has none.
    private func transaction(
        of address: String, nonce: Int64, inBlock number: Int64
    ) async throws -> Execution? {
        let missing = ChainReader.Failure.lacks("the transactions and receipts of block \(number)")
        guard let block = try await call("eth_getBlockByNumber", [.quantity(number), true]) else { throw missing }
        let sender = try scope.bytes(of: address)
        for transaction in try block.object().required("transactions").list() {
            guard let fields = try? transaction.object() else { throw missing }
            guard try fields.required("from").hex() == sender, try fields.required("nonce").whole() == nonce else {
                continue
            }
            let to = try fields["to"].map { scope.chain.address(try $0.hex(count: 20)).description }
            let coins = [Flow(asset: Flow.coin, from: address, to: to, amount: try fields.required("value").amount())]
            let id = "0x" + Hex.encode(try fields.required("hash").hex(count: 32))
            let isDeposit = try fields["type"]?.whole() == Self.depositType
            let minted: Amount? = isDeposit ? try fields["mint"]?.amount() ?? .zero : nil
            guard
                var found = try await execution(
                    id, by: address, nonce: nonce, coins: coins.filter(scope.concerns), deposit: minted)
            else { throw missing }
            found.time = try 1000 * block.object().required("timestamp").whole()
            return found
        }
        return nil
    }
}
