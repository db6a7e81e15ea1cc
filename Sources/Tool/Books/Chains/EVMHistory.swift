// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Signer
import TextFormats

/// Reads an EVM chain. Coins leave an address only with its nonces, and tokens only with `Transfer` events.
struct EVMHistory: HistoryReader {
    /// Finding the transaction of a nonce takes a bisection. The others of an address are only counted.
    private static let mostSearches = 20
    /// How many blocks may be empty before the first receipt.
    private static let mostProbes: Int64 = 32

    let node: ChainReader

    func finalized() async throws -> BlockMark { try await block("finalized") }

    func history(of scope: ChainScope) async throws -> ChainHistory {
        let (before, last) = try await scope.blocks(at: block)
        var history = try await ChainHistory(
            opening: openingState(at: before, of: scope), closing: state(at: last, of: scope, known: nil))
        let events = TransferEvents(scope: scope) { try await node.call("eth_getLogs", $0) }
        var executions = try await loggedExecutions(in: history, events)
        let usedNonces = Dictionary(grouping: executions, by: \.signer).mapValues { Set($0.compactMap(\.nonce)) }
        for address in scope.addresses.sorted() {
            do {
                executions += try await unlogged(of: address, besides: usedNonces[address] ?? [], &history, events)
            } catch {
                // The search needs old states, but the nonces alone are proof.
                let lacking = scope.log.countOfLacking(try nonces(of: address, in: history), of: address)
                guard lacking > 0, !scope.log.delegators.contains(address) else { throw error }
                let isRateLimit = (error as? ChainReader.Failure)?.isRateLimit == true
                let advice = isRateLimit ? "Run this again when the node stops rate limiting" : "Use an archive node"
                history.findings.append(
                    Finding(
                        .unexplained,
                        "\(address) has used \(lacking) nonces that are missing from the audit log. "
                            + "\(advice) to identify those transactions."))
            }
        }
        history.findings += try await delegations(of: scope, at: Set([before.number, last.number]))
        var merger = EventMerger(consume executions)
        try await events.scan(after: before.number, through: last.number) {
            merger.add($0, id: "0x" + Hex.encode($0.transaction))
        }
        try merger.requireAllEvents()
        try await requireReceipts(after: before.number, through: last.number)
        history.executions = (consume merger).executions
        try await history.addTimes(block)
        return history
    }

    // MARK: Blocks and states

    @Sendable private func block(_ number: Int64) async throws -> BlockMark { try await block(.quantity(number)) }

    private func block(_ tag: JSONValue) async throws -> BlockMark {
        guard let header = try await node.call("eth_getBlockByNumber", tag, false)?.object() else {
            throw ChainReader.Failure.lacks("a finalized block that the check needs")
        }
        return try BlockMark(
            number: header.required("number").whole(), time: 1000 * header.required("timestamp").whole())
    }

    private func required(_ method: String, _ address: String, at block: Int64) async throws -> JSONNode {
        guard let result = try await node.call(method, .string(address), .quantity(block)) else {
            throw ChainReader.Failure.lacks("the state of block \(block)")
        }
        return result
    }

    private func nonce(of address: String, at block: Int64) async throws -> Int64 {
        try await required("eth_getTransactionCount", address, at: block).whole()
    }

    /// A node can leave out the events of pruned blocks without an error. So it must have the period's first receipt.
    private func requireReceipts(after first: Int64, through last: Int64) async throws {
        for number in stride(from: first + 1, through: min(last, first + Self.mostProbes), by: 1) {
            let missing = ChainReader.Failure.lacks("the transactions and receipts of block \(number)")
            guard let block = try await node.call("eth_getBlockByNumber", .quantity(number), false) else {
                throw missing
            }
            guard let id = try block.object().required("transactions").list().first?.string() else { continue }
            guard try await node.call("eth_getTransactionReceipt", .string(id)) != nil else { throw missing }
            return
        }
    }

    private func openingState(at block: BlockMark, of scope: ChainScope) async throws -> ChainState {
        do {
            return try await state(at: block, of: scope, known: scope.earlier)
        } catch let failure as ChainReader.Failure where !failure.isRateLimit {
            throw ChainReader.Failure(
                "\(failure.sentence) Reading the balances at block \(block.number) may require an archive node.")
        }
    }

    /// - Parameter known: spares the node old states, which only an archive has.
    private func state(at block: BlockMark, of scope: ChainScope, known: ChainState?) async throws -> ChainState {
        var state = known ?? ChainState(block: block)
        let addresses = scope.addresses.filter { state.nonces[$0] == nil }.sorted()
        let nonces = try await addresses.concurrentMap { try await nonce(of: $0, at: block.number) }
        for (address, nonce) in zip(addresses, nonces) { state.nonces[address] = nonce }
        let holdings = scope.holdings.filter { state.balances[$0] == nil }
        let balances = try await holdings.concurrentMap { try await balance(of: $0, at: block.number, scope) }
        for (holding, balance) in zip(holdings, balances) { state.balances[holding] = balance }
        return state
    }

    /// nil if the token's contract tells none.
    private func balance(of holding: Holding, at block: Int64, _ scope: ChainScope) async throws -> Amount? {
        guard holding.asset != Flow.coin else {
            return try await required("eth_getBalance", holding.address, at: block).amount()
        }
        let data = TransferEvents.balanceCall(of: try scope.bytes(of: holding.address))
        let output: JSONNode?
        do {
            output = try await node.call(
                "eth_call", ["to": .string(holding.asset), "data": .data(data)], .quantity(block))
        } catch {
            guard error.isRevert else { throw error }
            return nil
        }
        // Before a token is deployed, its address has no code.
        guard let bytes = try output?.hex(), bytes.isEmpty || bytes.count == 32 else { return nil }
        return Amount(bytes: bytes)
    }

    // MARK: Nonces

    private func nonces(of address: String, in history: ChainHistory) throws -> Range<Int64> {
        guard let first = history.opening.nonces[address], let end = history.closing.nonces[address], first <= end
        else {
            throw ChainReader.Failure(
                "The node reports that the nonce of \(address) has decreased. Run the check again with another node.")
        }
        return first..<end
    }

    private func loggedExecutions(in history: ChainHistory, _ events: TransferEvents) async throws -> [Execution] {
        let (logged, blocks) = (
            events.scope.log.transactions, history.opening.block.number...history.closing.block.number
        )
        let candidates = try logged.indices.filter { place in
            try logged[place].nonce.map(nonces(of: logged[place].payer, in: history).contains) == true
        }
        return try await candidates.concurrentMap { place -> Execution? in
            let transaction = logged[place]
            guard let id = transaction.id, let nonce = transaction.nonce else { return nil }
            let coins = transaction.flows.filter { $0.asset == Flow.coin }
            let found = try await execution(id, by: transaction.payer, nonce: nonce, coins: coins, events)
            guard found.map({ blocks.contains($0.block) }) ?? true else {
                throw ChainReader.Failure(
                    """
                    The node's receipt for \(id) contradicts the nonces that it reports. Run the check again with \
                    another node.
                    """)
            }
            return found
        }.compactMap(\.self)
    }

    /// nil without a receipt.
    private func execution(
        _ id: String, by signer: String, nonce: Int64, coins: [Flow], _ events: TransferEvents
    ) async throws -> Execution? {
        guard let receipt = try await node.call("eth_getTransactionReceipt", .string(id))?.object() else { return nil }
        let fee = try ChainReader.fee(inEVMReceipt: receipt)
        let succeeded = try receipt.required("status").whole() == 1
        let tokens = try receipt.required("logs").list().compactMap { try events.flow(in: $0.object()) }
        return Execution(
            id: id, block: try receipt.required("blockNumber").whole(), succeeded: succeeded, signer: signer,
            nonce: nonce, fee: fee, flows: succeeded ? Array(coins + tokens) : [])
    }

    /// The transactions of the nonces that no logged transaction has used.
    private func unlogged(
        of address: String, besides used: Set<Int64>, _ history: inout ChainHistory, _ events: TransferEvents
    ) async throws -> [Execution] {
        let all = try nonces(of: address, in: history)
        let open = Array(all.lazy.filter { !used.contains($0) }.prefix(Self.mostSearches))
        var executions: [Execution] = []
        for nonce in open {
            let block = try await block(using: nonce, of: address, in: history)
            if let found = try await transaction(of: address, nonce: nonce, inBlock: block, events) {
                executions.append(found)
                continue
            }
            let isLogged = events.scope.log.delegators.contains(address)
            history.findings.append(
                Finding(
                    isLogged ? .doubtful : .unexplained,
                    "In block \(block), an EIP-7702 authorization used nonce \(nonce) of \(address). "
                        + "The audit log has "
                        + (isLogged ? "an authorization, but doesn't record its nonce." : "none.")))
        }
        let rest = all.count - used.count - open.count
        if rest > 0 {
            history.findings.append(
                Finding(.unexplained, "\(address) has used \(rest) more nonces that are missing from the audit log."))
        }
        return executions
    }

    private func block(using nonce: Int64, of address: String, in history: ChainHistory) async throws -> Int64 {
        var (early, late) = (history.opening.block.number, history.closing.block.number)
        while late - early > 1 {
            let middle = (early + late) / 2
            if try await self.nonce(of: address, at: middle) > nonce { late = middle } else { early = middle }
        }
        return late
    }

    /// nil if the block has none.
    private func transaction(
        of address: String, nonce: Int64, inBlock number: Int64, _ events: TransferEvents
    ) async throws -> Execution? {
        let missing = ChainReader.Failure.lacks("the transactions and receipts of block \(number)")
        guard let block = try await node.call("eth_getBlockByNumber", .quantity(number), true) else { throw missing }
        let (scope, sender) = (events.scope, try events.scope.bytes(of: address))
        for transaction in try block.object().required("transactions").list() {
            guard let fields = try? transaction.object() else { throw missing }
            guard try fields.required("from").hex() == sender, try fields.required("nonce").whole() == nonce else {
                continue
            }
            let to = try fields["to"].map { scope.chain.address(try $0.hex(count: 20)).description }
            let coins = [Flow(asset: Flow.coin, from: address, to: to, amount: try fields.required("value").amount())]
            let id = "0x" + Hex.encode(try fields.required("hash").hex(count: 32))
            guard
                let found = try await execution(
                    id, by: address, nonce: nonce, coins: coins.filter(scope.concerns), events)
            else { throw missing }
            return found
        }
        return nil
    }

    /// Delegated code can move coins without a nonce.
    private func delegations(of scope: ChainScope, at blocks: Set<Int64>) async throws -> [Finding] {
        // An earlier run has looked at its own last block, whose state the node may have dropped.
        let blocks = blocks.filter { $0 != scope.earlier?.block.number || blocks.count == 1 }
        return try await scope.addresses.sorted().concurrentMap { address -> Finding? in
            for block in blocks where try await !required("eth_getCode", address, at: block).hex().isEmpty {
                let isLogged = scope.log.delegators.contains(address)
                return Finding(
                    isLogged ? .uncheckable : .unexplained,
                    "\(address) is delegated to code (EIP-7702), which can move its coins without a nonce."
                        + (isLogged ? "" : " The audit log has no such authorization."))
            }
            return nil
        }.compactMap(\.self)
    }
}
