// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainTransfers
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
    let call: EVMQueries.Call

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

    /// Adds the nonces and balances that aren't known yet. One is missing if the gaps say so.
    func addEnds(to history: inout ChainHistory) async throws {
        let closing = try await complete(&history.closing, "closing")
        history.gaps.closings = closing.balances
        // Only the nonce shows that no transaction is missing.
        history.gaps.unread = closing.nonces
        // A nonce never decreases.
        for (address, nonce) in history.closing.nonces where nonce == 0 && history.opening.nonces[address] == nil {
            history.opening.nonces[address] = 0
        }
        let opening = try await complete(&history.opening, "opening")
        history.gaps.openings = opening.balances.merging(opening.nonces) { _, ofNonce in ofNonce }
        for (coin, failure) in opening.nonces where !failure.lacksState { history.gaps.unread[coin] = failure }
    }

    /// - Returns: what the node has refused to tell. A nonce goes by its address's coins.
    private func complete(
        _ state: inout ChainState, _ end: String
    ) async throws -> (nonces: [Holding: ChainReader.Failure], balances: [Holding: ChainReader.Failure]) {
        let known = state
        var ofNonces: [Holding: ChainReader.Failure] = [:]
        var ofBalances: [Holding: ChainReader.Failure] = [:]
        let addresses = scope.addresses.filter { known.nonces[$0] == nil }.sorted()
        let nonces = try await scope.attempts("\(end) nonces", addresses, width: SavedSlices.widthForAddresses) {
            address in
            try await nonce(of: address, at: known.position(of: .coin(of: address)).number)
        }
        for (address, result) in zip(addresses, nonces) {
            switch result {
            case .success(let nonce): state.nonces[address] = nonce
            case .failure(let failure): ofNonces[.coin(of: address)] = failure
            }
        }
        let holdings = scope.holdings.filter { known.balances[$0] == nil }
        let balances = try await scope.attempts("\(end) balances", holdings, width: SavedSlices.widthForAddresses) {
            holding in
            try await balance(of: holding, at: known.position(of: holding).number)
        }
        for (holding, result) in zip(holdings, balances) {
            switch result {
            case .success(let balance): state.balances[holding] = balance
            case .failure(let failure): ofBalances[holding] = failure
            }
        }
        // Without its nonce, no one knows which of an address's transactions its coins reflect.
        for coin in ofNonces.keys { state.balances[coin] = nil }
        return (ofNonces, ofBalances)
    }

    /// nil if the token's contract tells none.
    private func balance(of holding: Holding, at block: Int64) async throws -> Amount? {
        guard holding.asset != Flow.coin else {
            return try await required("eth_getBalance", holding.address, at: block).amount()
        }
        let holder = try scope.bytes(of: holding.address)
        return try await EVMQueries.balance(of: holder, in: holding.asset, at: .quantity(block)) { parameters in
            try await scope.slices.response("balanceOf \(holding.asset) \(holding.address) \(block)") {
                try await call("eth_call", parameters)
            }
        }
    }

    /// Where an address can have code that no run has seen. Both a deployment and a delegation raise its nonce.
    ///
    /// - Parameter saved: what earlier runs tell about both ends. The node may have dropped those states.
    private func blocksWithUnknownCode(of address: String, in history: ChainHistory, saved: ChainHistory) -> [Int64] {
        let (opening, closing) = (history.opening, history.closing)
        guard !saved.closing.plainAccounts.contains(address) else { return [] }
        let last = saved.closing.nonces[address] == nil ? closing.block.number : scope.finalized.number
        let wasPlain = opening.nonces[address] == 0 || opening.plainAccounts.contains(address)
        guard opening.nonces[address] != closing.nonces[address] else { return wasPlain ? [] : [last] }
        let wasSeen = wasPlain || saved.opening.nonces[address] != nil
        let isReadable = history.gaps.openings[.coin(of: address)] == nil
        return !wasSeen && isReadable ? [last, opening.block.number] : [last]
    }

    /// Code can move coins without a nonce.
    ///
    /// - Parameter saved: the history before the node was asked for anything.
    func addCode(to history: inout ChainHistory, saved: ChainHistory) async throws {
        let addresses = scope.addresses.sorted()
        let codes = try await scope.attempts("code", addresses, width: SavedSlices.widthForAddresses) {
            [history] address -> [UInt8] in
            for block in blocksWithUnknownCode(of: address, in: history, saved: saved) {
                let code = try await required("eth_getCode", address, at: block).hex()
                if !code.isEmpty { return Array(code.prefix(Self.delegation.count)) }
            }
            return []
        }
        let signers = Set(scope.log.transactions.lazy.map(\.payer))
        for (address, result) in zip(addresses, codes) {
            let code: [UInt8]
            do { code = try result.get() } catch {
                history.gaps.unknownCode[address] = error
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
