// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import NodeAccess
import Synchronization
import TextFormats

/// Reads the nonces, balances and code of the addresses at both ends of a period.
///
/// The slices in between need no state, because geth keeps only that of its last 128 blocks.
struct EVMStates: Sendable {
    /// How the code of an address begins that is delegated with EIP-7702. No contract can begin with it.
    private static let delegation: [UInt8] = [0xEF, 0x01, 0x00]

    /// After so many calls in a row without a response, the node counts as down.
    private static let mostFailures = 16

    let scope: ChainScope
    let call: EVMHistory.Call

    private func required(_ method: String, _ address: String, at block: Int64) async throws -> JSONNode {
        let result = try await scope.slices.response("\(method) \(address) \(block)") {
            try await call(method, [.string(address), .quantity(block)])
        }
        guard let result else { throw ChainReader.Failure.lacksState(of: "block \(block)") }
        return result
    }

    func nonce(of address: String, at block: Int64) async throws -> Int64 {
        try await required("eth_getTransactionCount", address, at: block).whole()
    }

    /// A history without transactions. A nonce or a balance is missing if its gaps say so.
    func ends(before: BlockMark, last: BlockMark) async throws -> ChainHistory {
        var history = ChainHistory(
            opening: scope.earlier ?? ChainState(block: before), closing: ChainState(block: last))
        for (holding, failure) in try await complete(&history.closing, "closing") {
            history.gaps.unread[holding.address] = history.gaps.unread[holding.address] ?? failure.sentence
            history.gaps.holdings.insert(holding)
        }
        // A nonce never decreases.
        for (address, nonce) in history.closing.nonces where nonce == 0 && history.opening.nonces[address] == nil {
            history.opening.nonces[address] = 0
        }
        for (holding, failure) in try await complete(&history.opening, "opening") {
            if failure.lacksState {
                history.gaps.lost.insert(holding.address)
            } else if !history.gaps.holdings.contains(holding) {
                history.gaps.unopened[holding.address] = failure.sentence
            }
            history.gaps.holdings.insert(holding)
        }
        return history
    }

    /// - Returns: what the node has refused to tell. The coin stands for the nonce too.
    private func complete(
        _ state: inout ChainState, _ end: String
    ) async throws -> [(Holding, ChainReader.Failure)] {
        let (known, block) = (state, state.block.number)
        var failures: [(Holding, ChainReader.Failure)] = []
        let addresses = scope.addresses.filter { known.nonces[$0] == nil }.sorted()
        let nonces = try await attempts("\(end) nonces", addresses) { try await nonce(of: $0, at: block) }
        for (address, result) in zip(addresses, nonces) {
            switch result {
            case .success(let nonce): state.nonces[address] = nonce
            case .failure(let failure): failures.append((Holding(address: address, asset: Flow.coin), failure))
            }
        }
        let holdings = scope.holdings.filter { known.balances[$0] == nil }
        let balances = try await attempts("\(end) balances", holdings) { try await balance(of: $0, at: block) }
        for (holding, result) in zip(holdings, balances) {
            switch result {
            case .success(let balance): state.balances[holding] = balance
            case .failure(let failure): failures.append((holding, failure))
            }
        }
        // Without its nonce, no one knows which of an address's transactions its coins reflect.
        for address in addresses where state.nonces[address] == nil {
            state.balances[Holding(address: address, asset: Flow.coin)] = nil
        }
        return failures
    }

    /// Throws only if the node as a whole is failing.
    private func attempts<Element: Sendable, Value: Sendable>(
        _ step: String, _ elements: [Element], _ read: @escaping @Sendable (Element) async throws -> Value
    ) async throws -> [Result<Value, ChainReader.Failure>] {
        let failuresInRow = Atomic(0)
        return try await scope.slices.map(step, elements) { element in
            do {
                let value = try await read(element)
                failuresInRow.store(0, ordering: .relaxed)
                return .success(value)
            } catch let failure as ChainReader.Failure where !failure.isRateLimit {
                guard failure.isRefusal || failuresInRow.add(1, ordering: .relaxed).newValue < Self.mostFailures else {
                    throw failure
                }
                return .failure(failure)
            }
        }
    }

    /// nil if the token's contract tells none.
    private func balance(of holding: Holding, at block: Int64) async throws -> Amount? {
        guard holding.asset != Flow.coin else {
            return try await required("eth_getBalance", holding.address, at: block).amount()
        }
        let data = TransferEvents.balanceCall(of: try scope.bytes(of: holding.address))
        let output: JSONNode?
        do {
            output = try await scope.slices.response("balanceOf \(holding.asset) \(holding.address) \(block)") {
                try await call("eth_call", [["to": .string(holding.asset), "data": .data(data)], .quantity(block)])
            }
        } catch let failure as ChainReader.Failure where failure.isRevert {
            return nil
        }
        // Before a token is deployed, its address has no code.
        guard let bytes = try output?.hex(), bytes.isEmpty || bytes.count == 32 else { return nil }
        return Amount(bytes: bytes)
    }

    /// Where an address can have code that no run has seen. Both a deployment and a delegation raise its nonce.
    private func blocksWithUnknownCode(of address: String, in history: ChainHistory) -> [Int64] {
        let (opening, closing) = (history.opening, history.closing)
        let wasPlain = opening.nonces[address] == 0 || opening.plainAccounts.contains(address)
        guard opening.nonces[address] != closing.nonces[address] else { return wasPlain ? [] : [closing.block.number] }
        // An earlier run has looked at its own last block, whose state the node may have dropped.
        let wasSeen = wasPlain || scope.earlier?.nonces[address] != nil || history.gaps.lacksOpening(of: address)
        return [closing.block.number] + (wasSeen ? [] : [opening.block.number])
    }

    /// Code can move coins without a nonce.
    func addCode(to history: inout ChainHistory) async throws {
        let addresses = scope.addresses.sorted()
        let codes = try await attempts("code", addresses) { [history] address -> [UInt8] in
            for block in blocksWithUnknownCode(of: address, in: history) {
                let code = try await required("eth_getCode", address, at: block).hex()
                if !code.isEmpty { return Array(code.prefix(Self.delegation.count)) }
            }
            return []
        }
        let signers = Set(scope.log.transactions.lazy.map(\.payer))
        for (address, result) in zip(addresses, codes) {
            let code: [UInt8]
            do { code = try result.get() } catch {
                history.gaps.unread[address] = history.gaps.unread[address] ?? error.sentence
                if !signers.contains(address), !history.opening.plainAccounts.contains(address) {
                    history.gaps.unknownCode.insert(address)
                }
                continue
            }
            if code.isEmpty {
                history.closing.plainAccounts.insert(address)
            } else if code == Self.delegation || signers.contains(address) {
                let isLogged = scope.log.delegators.contains(address)
                history.findings.append(
                    Finding(
                        isLogged ? .uncheckable : .unexplained,
                        "\(address) is delegated to code (EIP-7702), which can move its coins without a nonce."
                            + (isLogged ? "" : " The audit log has no such authorization.")))
            } else {
                history.contracts.insert(address)
                history.findings.append(
                    Finding(
                        .uncheckable,
                        "\(address) is a contract, such as a Safe, so the audit log can't explain its payments."))
            }
        }
    }
}
