// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ChainNaming
import Chains
import Contract
import Intent
package import Networks
package import SignerAPI
import Synchronization
import Timing

/// The signer's nodes for one chain, for failover. All calls go to one of them until that fails or falls behind.
package final class Nodes: Sendable {
    private struct State {
        var preferred = 0
        /// That of the first node that has told it. No other node may differ.
        var chain: ChainName?
        var genesis: [UInt8]?
        var verified: Set<Int> = []
        /// The newest block that the preferred node has shown, and since when.
        var head: (number: Int64, since: Instant)?
    }

    /// A node that shows no new block for this long gives way to the next one.
    private static let longestStandstill = Duration.seconds(30)

    package let all: [Node]
    /// By `--node NAME=URL` or `--chain-id`. Only an EVM chain can be without.
    private let named: ChainName?
    private let state = Mutex(State())

    /// - Parameter all: at least one.
    package init(_ all: [Node], on chain: ChainName?) {
        self.all = all.map { node in
            var node = node
            node.repeatsTimeouts = all.count == 1
            if case .solana? = chain?.network.family { node.isOnSolana = true }
            return node
        }
        named = chain
    }

    package var network: Network { named?.network ?? .ethereum }
    package var origins: [String] { all.map(\.origin) }
    /// As the command line or a node has said, without asking.
    package var expectedChain: ChainName? { named ?? state.withLock { $0.chain } }
    package var hasResponded: Bool { state.withLock { $0.chain != nil } }

    /// Asks a node only if the command line names no chain.
    package func name() async throws(SignerError) -> ChainName {
        if let named { named } else { try await chain() }
    }

    /// The chain by a node's word. Each node is asked once, so it cannot move the signer to another chain later.
    package func chain() async throws(SignerError) -> ChainName {
        if let known = state.withLock({ $0.chain }) { return known }
        try await withFailover { _ in }
        guard let known = state.withLock({ $0.chain }) else {
            throw SignerError(
                .nodeUnavailable,
                "None of the nodes reported which chain it is on. Check the --node URLs, then try again.")
        }
        return known
    }

    /// The errors of the nodes that are down, or are on another chain.
    package func verifyAll() async -> [SignerError] {
        var errors: [SignerError] = []
        for place in all.indices {
            do { try await verify(place) } catch { errors.append(error) }
        }
        return errors
    }

    /// Does the work with the preferred node, and with each next one while they are unavailable.
    ///
    /// - Parameter repeats: false if the work must not be done twice. Then only the next call gets the next node.
    package func withFailover<Value>(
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
                throw hasBegun || error.isOf(.nodeUnavailable) || state.withLock({ $0.chain == nil })
                    ? error : SignerError(.nodeUnavailable, error.sentence)
            }
        }
    }

    /// Does the work with one node, behind other calls. A failure doesn't change the preferred node.
    func inBackground<Value>(
        at place: Int, _ work: (Node) async throws(SignerError) -> Value
    ) async throws(SignerError) -> Value {
        try await verify(place)
        var node = all[place]
        node.isInBackground = true
        return try await work(node)
    }

    /// A client's call, whose result the signer does not read.
    package func pass(
        _ method: String, _ parameters: WrittenJSON?, keptIn reservation: AnswerBudget.Reservation
    ) async throws(SignerError) -> WrittenJSON {
        guard all.count > 1 else { return try await all[0].pass(method, parameters, keptIn: reservation) }
        return try await withFailover(repeats: NodeMethod.canRepeat(method)) { node throws(SignerError) in
            try await node.pass(method, parameters, keptIn: reservation)
        }
    }

    /// Prefers the next node, if this one is still the preferred one.
    package func passOver(_ node: Node) {
        if let place = all.firstIndex(where: { $0.isSame(as: node) }) { passOver(place) }
    }

    /// Records a node's newest block, to notice when it stops advancing.
    package func note(head: Int64, of node: Node) {
        let isStanding = state.withLock { state in
            guard let last = state.head, last.number == head else {
                state.head = (head, node.clock.instant)
                return false
            }
            return last.since + Self.longestStandstill < node.clock.instant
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
        let stated = try await statedChain(of: node)
        let genesis = all.count > 1 && network == .ethereum ? try await node.evmGenesisHash() : nil
        try state.withLock { state throws(SignerError) in
            let hasOtherGenesis = genesis != nil && state.genesis != nil && genesis != state.genesis
            guard state.chain ?? stated == stated, !hasOtherGenesis else {
                throw SignerError(
                    .failed, .badChainID,
                    """
                    The node at \(node.origin) is on a different chain from the signer's other nodes. Correct or \
                    remove its --node option.
                    """)
            }
            state.chain = stated
            state.genesis = state.genesis ?? genesis
            state.verified.insert(place)
        }
    }

    private func statedChain(of node: Node) async throws(SignerError) -> ChainName {
        let stated: ChainName? =
            switch network.family {
            case .solana: try await node.solanaCluster()
            case .tron: try await node.tronNetwork()
            default: ChainName(evm: try await node.number("eth_chainId", bits: 64))
            }
        guard let stated, named ?? stated == stated else {
            let actual = stated.map { $0.evmID == nil ? $0.id : "chain \($0.id)" } ?? "an unknown network"
            throw SignerError(
                .failed, .badChainID,
                """
                The node at \(node.origin) is on \(actual), but the command line specifies \
                \(named?.id ?? "another"). Correct its --node option.
                """)
        }
        return stated
    }
}
