// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import NodeAccess
import TextFormats

/// Reads the nonces, balances and code of the addresses at both ends of a period.
///
/// The slices in between need no state, because geth keeps only that of its last 128 blocks.
struct EVMStates: Sendable {
    /// How the code of an address begins that is delegated with EIP-7702. No contract can begin with it.
    private static let delegation: [UInt8] = [0xEF, 0x01, 0x00]

    let scope: ChainScope
    let call: EVMHistory.Call

    private func required(_ method: String, _ address: String, at block: Int64) async throws -> JSONNode {
        let result = try await scope.slices.response("\(method) \(address) \(block)") {
            try await call(method, [.string(address), .quantity(block)])
        }
        guard let result else { throw ChainReader.Failure.lacks("the state of block \(block)") }
        return result
    }

    func nonce(of address: String, at block: Int64) async throws -> Int64 {
        try await required("eth_getTransactionCount", address, at: block).whole()
    }

    /// A history without transactions.
    func ends(before: BlockMark, last: BlockMark) async throws -> ChainHistory {
        let closing = try await completing(ChainState(block: last), "closing")
        var opening = scope.earlier ?? ChainState(block: before)
        // A nonce never decreases.
        for (address, nonce) in closing.nonces where nonce == 0 && opening.nonces[address] == nil {
            opening.nonces[address] = 0
        }
        return ChainHistory(opening: try await completing(opening, "opening"), closing: closing)
    }

    private func completing(_ known: ChainState, _ end: String) async throws -> ChainState {
        var state = known
        let block = known.block.number
        do {
            let addresses = scope.addresses.filter { known.nonces[$0] == nil }.sorted()
            let nonces = try await scope.slices.map("\(end) nonces", addresses) { try await nonce(of: $0, at: block) }
            for (address, nonce) in zip(addresses, nonces) { state.nonces[address] = nonce }
            let holdings = scope.holdings.filter { known.balances[$0] == nil }
            let all = try await scope.slices.map("\(end) balances", holdings) { try await balance(of: $0, at: block) }
            for (holding, balance) in zip(holdings, all) { state.balances[holding] = balance }
        } catch let failure as ChainReader.Failure where !failure.isRateLimit {
            throw ChainReader.Failure(
                "\(failure.sentence) Reading the balances at block \(block) may require an archive node.")
        }
        return state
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
        let wasSeen = wasPlain || scope.earlier?.nonces[address] != nil
        return [closing.block.number] + (wasSeen ? [] : [opening.block.number])
    }

    /// Code can move coins without a nonce.
    func addCode(to history: inout ChainHistory) async throws {
        let addresses = scope.addresses.sorted()
        let codes = try await scope.slices.map("code", addresses) { [history] address -> [UInt8] in
            for block in blocksWithUnknownCode(of: address, in: history) {
                let code = try await required("eth_getCode", address, at: block).hex()
                if !code.isEmpty { return Array(code.prefix(Self.delegation.count)) }
            }
            return []
        }
        let signers = Set(scope.log.transactions.lazy.map(\.payer))
        for (address, code) in zip(addresses, codes) {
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
