// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
import Intent
import NodeAccess
import TextFormats

/// Reads an EVM chain. Coins leave an address only with its nonces, and tokens only with `Transfer` events.
struct EVMHistory: HistoryReader {
    /// Calls a method of JSON-RPC with one or two parameters.
    typealias Call = @Sendable (String, [JSONValue]) async throws -> JSONNode?

    /// The type of a transaction that a rollup of the OP Stack derives from its parent chain.
    private static let depositType: Int64 = 0x7E
    /// The portals of OP Mainnet and Base on Ethereum, by chain ID.
    static let portals = [
        "10": "0xbEb5Fc579115071764c7423A4f12eDde41f106Ed", "8453": "0x49048044D57e1C92A77f79988d21Fa8fAF74E97e",
    ]
    /// A rollup must include a deposit within this time.
    static let sequencingWindow: Int64 = 12 * 3_600_000
    /// Finding the transaction of a nonce takes a bisection. The others of an address are only counted.
    private static let mostSearches = 20
    /// How many blocks may be empty before the first receipt.
    private static let mostProbes: Int64 = 32

    let call: Call

    func finalized() async throws -> BlockMark { try await block("finalized") }

    func history(of scope: ChainScope) async throws -> ChainHistory {
        let (before, last) = try await scope.blocks(at: block)
        let states = EVMStates(scope: scope, call: call)
        let events = TransferEvents(scope: scope) { try await call("eth_getLogs", [$0]) }
        var history = try await states.ends(before: before, last: last)
        try await states.addCode(to: &history)
        do {
            try await inferMissingNonces(in: &history, events)
            let failedSearch = try await addTransactions(to: &history, events)
            try await addEvents(to: &history, events)
            if let failedSearch { throw failedSearch }
            try await history.addTimes(block, in: scope)
            try await history.addEarlierTransfers(events, id: { "0x" + Hex.encode($0) }, block: block)
            try await history.addEarlierApprovals(in: scope) {
                try await execution($0, by: $1, nonce: 0, coins: [], events)
            }
        } catch {
            throw PartialHistory(history, cause: error)
        }
        history.findings += history.gaps.findings(
            from: before.number, through: last.number, isContinued: scope.isContinued)
        return history
    }

    private func addEvents(to history: inout ChainHistory, _ events: TransferEvents) async throws {
        let (first, last) = (history.opening.block.number, history.closing.block.number)
        // This comes first, so that the empty pages of a pruned node aren't saved.
        try await requireReceipts(after: first, through: last)
        var merger = EventMerger(exchange(&history.executions, with: []))
        defer { history.executions = merger.executions }
        try await events.scan(after: first, through: last) { merger.add($0, id: "0x" + Hex.encode($0.transaction)) }
        try merger.requireAllEvents(in: events.scope)
    }

    // MARK: Blocks

    @Sendable private func block(_ number: Int64) async throws -> BlockMark { try await block(.quantity(number)) }

    private func block(_ tag: JSONValue) async throws -> BlockMark {
        guard let header = try await call("eth_getBlockByNumber", [tag, false])?.object() else {
            throw ChainReader.Failure.lacks("a finalized block that the check needs")
        }
        return try BlockMark(
            number: header.required("number").whole(), time: 1000 * header.required("timestamp").whole())
    }

    /// A node can leave out the events of pruned blocks without an error. So it must have the period's first receipt.
    private func requireReceipts(after first: Int64, through last: Int64) async throws {
        for number in stride(from: first + 1, through: min(last, first + Self.mostProbes), by: 1) {
            let missing = ChainReader.Failure.lacks("the transactions and receipts of block \(number)")
            guard let block = try await call("eth_getBlockByNumber", [.quantity(number), false]) else {
                throw missing
            }
            guard let id = try block.object().required("transactions").list().first?.string() else { continue }
            guard try await call("eth_getTransactionReceipt", [.string(id)]) != nil else { throw missing }
            return
        }
    }

    // MARK: Nonces

    /// Where the node has told no nonce, the receipts of the logged transactions show which of them are in the period.
    private func inferMissingNonces(in history: inout ChainHistory, _ events: TransferEvents) async throws {
        let (first, last) = (history.opening.block.number, history.closing.block.number)
        let open = events.scope.addresses.filter {
            history.opening.nonces[$0] == nil || history.closing.nonces[$0] == nil
        }
        let logged = Dictionary(grouping: events.scope.log.transactions.filter { open.contains($0.payer) }, by: \.payer)
        for address in open.sorted() {
            let (opening, closing) = (history.opening.nonces[address], history.closing.nonces[address])
            let candidates = (logged[address] ?? []).compactMap { each in
                each.nonce.flatMap { nonce in each.id.map { (nonce, $0) } }
            }
            var (inPeriod, afterEarlier) = ([Int64](), Int64?.none)
            for (nonce, id) in candidates.sorted(by: >) where nonce >= opening ?? 0 && nonce < closing ?? .max {
                guard let found = try await execution(id, by: address, nonce: nonce, coins: [], events) else {
                    continue
                }
                if found.block <= first {
                    afterEarlier = nonce + 1
                    break
                }
                if found.block <= last { inPeriod.append(nonce) }
            }
            let end = closing ?? inPeriod.first.map { $0 + 1 } ?? afterEarlier ?? opening ?? 0
            history.opening.nonces[address] = opening ?? afterEarlier ?? inPeriod.last ?? end
            history.closing.nonces[address] = end
            if closing == nil { history.closing.behind.insert(address) }
        }
    }

    /// The nonces that each key has used in the period, if it has used any.
    private func nonces(in history: ChainHistory, of scope: ChainScope) throws -> [String: Range<Int64>] {
        var nonces: [String: Range<Int64>] = [:]
        for address in scope.addresses.subtracting(history.contracts) {
            guard let first = history.opening.nonces[address], let end = history.closing.nonces[address], first <= end
            else { throw Self.contradiction("The node reports that the nonce of \(address) has decreased.", in: scope) }
            if first < end { nonces[address] = first..<end }
        }
        return nonces
    }

    private static func contradiction(_ sentence: String, in scope: ChainScope) -> ChainReader.Failure {
        scope.slices.discard()
        return ChainReader.Failure("\(sentence) Run the check again with another node.")
    }

    /// Finds the transaction of every nonce. A failure for one address hides nothing about another.
    ///
    /// - Returns: why a search has failed. That must not keep the tokens from being checked.
    private func addTransactions(to history: inout ChainHistory, _ events: TransferEvents) async throws -> (any Error)?
    {
        let (log, nonces) = (events.scope.log, try nonces(in: history, of: events.scope))
        let deposits = Self.expectedDeposits(in: history, of: events.scope)
        var failure: (any Error)?
        do { try await addLogged(with: nonces, to: &history, events) } catch { failure = error }
        let hasReceipts = failure == nil
        let used = Self.usedNonces(in: history)
        for (address, all) in nonces.sorted(by: { $0.key < $1.key }) where used[address]?.count != all.count {
            let known = history.executions.count
            do {
                if let failure { throw failure }
                try await search(all, of: address, besides: used[address] ?? [], &history, events)
            } catch {
                // The search needs old states, but the nonces alone are proof.
                let found = history.executions[known...].compactMap(\.nonce)
                let identified = found.count { log.countOfLacking($0..<$0 + 1, of: address) > 0 }
                let lacking = log.countOfLacking(all, of: address) - identified
                let isProof = lacking > deposits[address, default: 0] && !log.delegators.contains(address)
                if !isProof, failure == nil, (error as? ChainReader.Failure)?.lacksState == true {
                    history.giveUp(coinsOf: address)
                } else if !isProof || (error as? ChainReader.Failure)?.isRateLimit == true {
                    failure = error
                }
                guard isProof else { continue }
                let advice = failure == nil ? "Use an archive node" : "Run the check again"
                history.findings.append(
                    Finding(
                        .unexplained,
                        "\(address) has used \(lacking) nonces that are missing from the audit log. "
                            + "\(advice) to identify those transactions."))
            }
        }
        if let failure, !hasReceipts { throw failure }
        return failure
    }

    /// How many nonces of each address its logged payments to this rollup's portal may have taken.
    private static func expectedDeposits(in history: ChainHistory, of scope: ChainScope) -> [String: Int] {
        guard let portal = portals[scope.chain.id] else { return [:] }
        let (first, last) = (history.opening.block.time - sequencingWindow, history.closing.block.time)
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

    /// Behind a load balancer, a receipt can be missing once. So it asks again for the nonces that remain open.
    private func addLogged(
        with nonces: [String: Range<Int64>], to history: inout ChainHistory, _ events: TransferEvents
    ) async throws {
        let (scope, logged) = (events.scope, events.scope.log.transactions)
        let (blocks, behind) = (history.opening.block.number...history.closing.block.number, history.opening.behind)
        for _ in 0..<2 {
            let used = Self.usedNonces(in: history)
            let candidates = logged.indices.filter { place in
                guard let nonce = logged[place].nonce, let all = nonces[logged[place].payer] else { return false }
                return all.contains(nonce) && !used[logged[place].payer, default: []].contains(nonce)
            }
            history.executions += try await scope.slices.map("receipts", candidates) { place -> Execution? in
                let transaction = logged[place]
                let coins = transaction.flows.filter { $0.asset == Flow.coin }
                guard let id = transaction.id, let nonce = transaction.nonce,
                    var found = try await execution(id, by: transaction.payer, nonce: nonce, coins: coins, events)
                else { return nil }
                if behind.contains(transaction.payer), found.block <= blocks.lowerBound {
                    // An earlier run has counted its events.
                    found.flows.removeAll { $0.asset != Flow.coin }
                    return found
                }
                guard blocks.contains(found.block) else {
                    throw Self.contradiction(
                        "The node's receipt for \(id) contradicts the nonces that it reports.", in: scope)
                }
                return found
            }.compactMap(\.self)
        }
    }

    /// nil without a receipt.
    private func execution(
        _ id: String, by signer: String, nonce: Int64, coins: [Flow], deposit: Amount? = nil, _ events: TransferEvents
    ) async throws -> Execution? {
        let response = try await events.scope.slices.response("receipt \(id)") {
            try await call("eth_getTransactionReceipt", [.string(id)])
        }
        guard let receipt = try response?.object() else { return nil }
        let fee = try deposit == nil ? ChainReader.fee(inEVMReceipt: receipt) : .zero
        let succeeded = try receipt.required("status").whole() == 1
        let tokens = try receipt.required("logs").list().compactMap { try events.flow(in: $0.object()) }
        return Execution(
            id: id, block: try receipt.required("blockNumber").whole(), succeeded: succeeded, signer: signer,
            nonce: nonce, fee: fee, flows: succeeded ? Array(coins + tokens) : [], deposit: deposit)
    }

    /// Adds the transactions of the nonces that have no logged transaction with a receipt.
    private func search(
        _ nonces: Range<Int64>, of address: String, besides used: Set<Int64>, _ history: inout ChainHistory,
        _ events: TransferEvents
    ) async throws {
        let log = events.scope.log
        let logged = Set(log.transactions.lazy.filter { $0.payer == address }.compactMap(\.id))
        var (rest, unlogged) = (nonces.count - used.count, 0)
        var finder = NonceFinder(
            address: address, after: history.opening.block.number, through: history.closing.block.number,
            scope: events.scope, call: call)
        for nonce in nonces where !used.contains(nonce) {
            guard unlogged < Self.mostSearches else {
                let sentence = "\(address) has used \(rest) more nonces that are missing from the audit log."
                return history.findings.append(Finding(.unexplained, sentence))
            }
            rest -= 1
            let block = try await finder.block(using: nonce)
            if let found = try await transaction(of: address, nonce: nonce, inBlock: block, events) {
                history.executions.append(found)
                let isAdopted = found.time ?? .max >= events.scope.adoptions[address] ?? 0
                if found.deposit == nil, isAdopted, !logged.contains(found.id) { unlogged += 1 }
                continue
            }
            // The search can't reach back before the period.
            let mayBeEarlier = history.opening.behind.contains(address) || history.gaps.lacksOpening(of: address)
            if mayBeEarlier, block == history.opening.block.number + 1 {
                throw ChainReader.Failure.lacksState(of: "the block that used nonce \(nonce) of \(address)")
            }
            unlogged += 1
            let isLogged = log.delegators.contains(address)
            history.findings.append(
                Finding(
                    isLogged ? .doubtful : .unexplained,
                    "In block \(block), an EIP-7702 authorization used nonce \(nonce) of \(address). "
                        + "The audit log has "
                        + (isLogged ? "an authorization, but doesn't record its nonce." : "none.")))
        }
    }

    /// nil if the block has none.
    private func transaction(
        of address: String, nonce: Int64, inBlock number: Int64, _ events: TransferEvents
    ) async throws -> Execution? {
        let missing = ChainReader.Failure.lacks("the transactions and receipts of block \(number)")
        guard let block = try await call("eth_getBlockByNumber", [.quantity(number), true]) else { throw missing }
        let (scope, sender) = (events.scope, try events.scope.bytes(of: address))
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
                    id, by: address, nonce: nonce, coins: coins.filter(scope.concerns), deposit: minted, events)
            else { throw missing }
            found.time = try 1000 * block.object().required("timestamp").whole()
            return found
        }
        return nil
    }
}

extension EVMHistory {
    init(node: ChainReader) {
        self.init { method, parameters in
            guard parameters.count > 1 else { return try await node.call(method, parameters[0]) }
            return try await node.call(method, parameters[0], parameters[1])
        }
    }
}
