// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import Synchronization

/// The signer's nodes, for failover. All calls go to one of them until that fails or falls behind.
final class Nodes: Sendable {
    private struct State {
        var preferred = 0
        /// That of the first node that has told it. No other node may differ.
        var chainID: Amount?
        var genesis: [UInt8]?
        var verified: Set<Int> = []
        /// The newest block that the preferred node has shown, and since when.
        var head: (number: Int64, since: ContinuousClock.Instant)?
    }

    /// A node that shows no new block for this long gives way to the next one.
    private static let longestStandstill = Duration.seconds(30)

    let all: [Node]
    /// `--chain-id`.
    private let named: Amount?
    private let state = Mutex(State())

    /// - Parameter all: at least one.
    init(_ all: [Node], chainID: Amount?) {
        self.all = all
        named = chainID
    }

    var origins: [String] { all.map(\.origin) }

    /// What a node has said, without asking.
    var knownChainID: Amount? { state.withLock { $0.chainID } }

    /// Each node is asked once, so it cannot move the signer to another chain later.
    func chainID() async throws(SignerError) -> Amount {
        if let known = knownChainID { return known }
        try await withFailover { _ in }
        guard let known = knownChainID else { throw SignerError(.nodeUnavailable, "No node tells its chain.") }
        return known
    }

    /// The errors of the nodes that are down, or are on another chain.
    func verifyAll() async -> [SignerError] {
        var errors: [SignerError] = []
        for place in all.indices {
            do { try await verify(place) } catch { errors.append(error) }
        }
        return errors
    }

    /// Does the work with the preferred node, and with each next one while they are unavailable.
    ///
    /// - Parameter repeats: false if the work must not be done twice. Then only the next call gets the next node.
    func withFailover<Value>(
        repeats: Bool = true, _ work: (Node) async throws(SignerError) -> Value
    ) async throws(SignerError) -> Value {
        let first = state.withLock { $0.preferred }
        var offset = 0
        while true {
            let place = (first + offset) % all.count
            var hasBegun = false
            do {
                try await verify(place)
                hasBegun = true
                return try await work(all[place])
            } catch {
                guard !hasBegun || error.isOf(.nodeUnavailable) else { throw error }
                passOver(place)
                offset += 1
                if offset < all.count, repeats || !hasBegun { continue }
                // A fallback on another chain says nothing about the call, so it must not reject a payment.
                throw hasBegun || knownChainID == nil ? error : SignerError(.nodeUnavailable, error.sentence)
            }
        }
    }

    /// A client's call, whose result the signer does not read.
    func pass(
        _ method: String, _ parameters: WrittenJSON?, keptIn reservation: AnswerBudget.Reservation
    ) async throws(SignerError) -> WrittenJSON {
        guard all.count > 1 else { return try await all[0].pass(method, parameters, keptIn: reservation) }
        return try await withFailover(repeats: NodeMethod.canRepeat(method)) { node throws(SignerError) in
            try await node.pass(method, parameters, keptIn: reservation)
        }
    }

    /// Prefers the next node, if this one is still the preferred one.
    func passOver(_ node: Node) {
        if let place = all.firstIndex(where: { $0.isSame(as: node) }) { passOver(place) }
    }

    func note(head: Int64, of node: Node) {
        let isStanding = state.withLock { state in
            guard let last = state.head, last.number == head else {
                state.head = (head, .now)
                return false
            }
            return last.since + Self.longestStandstill < .now
        }
        if isStanding { passOver(node) }
    }

    private func passOver(_ place: Int) {
        state.withLock { state in
            guard state.preferred == place else { return }
            state.preferred = (place + 1) % all.count
            state.head = nil
        }
    }

    private func verify(_ place: Int) async throws(SignerError) {
        guard !state.withLock({ $0.verified.contains(place) }) else { return }
        let node = all[place]
        let stated = try await node.number("eth_chainId", bits: 64)
        if let named, stated != named {
            throw SignerError(.failed, .badChainID, "The node is on chain \(stated), but --chain-id says \(named).")
        }
        let genesis = all.count > 1 ? try await node.header(of: .number(0))?.hash : nil
        try state.withLock { state throws(SignerError) in
            let hasOtherGenesis = genesis != nil && state.genesis != nil && genesis != state.genesis
            guard state.chainID ?? stated == stated, !hasOtherGenesis else {
                throw SignerError(
                    .failed, .badChainID,
                    "The node at \(node.origin) is on another chain than the signer's other nodes.")
            }
            state.chainID = stated
            state.genesis = state.genesis ?? genesis
            state.verified.insert(place)
        }
    }
}

/// The chain for which the signer signs transactions: that of `--chain-id` and of the nodes, or else any.
struct ChainIdentity: Sendable {
    let named: Amount?
    let nodes: Nodes?

    /// nil if there is neither an option nor a node.
    func number() async throws(SignerError) -> Amount? {
        guard let nodes else { return named }
        return try await nodes.chainID()
    }

    /// Refuses another chain.
    func require(_ wanted: Amount) async throws {
        guard let number = try await number(), number != wanted else { return }
        throw RequestError(
            .badChainID, field: "transaction.chainId",
            message: "This is for chain \(wanted), but the signer is on chain \(number).",
            hint: "start one signer for each chain")
    }

    /// Adds the chain to a transaction without one, and refuses another.
    func completing(_ fields: TransactionFields) async throws -> TransactionFields {
        var fields = fields
        if let given = fields["chainId"] {
            try await require(given.quantity())
        } else if let number = try await number() {
            fields.add("chainId", number)
        }
        return fields
    }
}
