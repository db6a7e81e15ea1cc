// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import ChainTransfers
import Chains
import Contract
import Networks
import NodeAccess
import SignerAPI
import TextFormats
import Timing

/// Tries the signer's own reads on one node. It never broadcasts.
final class NodeProbe {
    /// A method that payments need, and a call of it that depends on no other.
    struct Trial: Sendable {
        let method: String
        let call: @Sendable (Node) async throws -> (any Sendable)?

        init(_ method: String, _ call: @escaping @Sendable (Node) async throws -> (any Sendable)?) {
            self.method = method
            self.call = call
        }
    }

    /// How many blocks are searched for a transaction. Solana's public nodes serve only six in ten seconds.
    static let sampledBlocks: Int64 = 4

    let node: Node
    private let patience: NodePatience
    private(set) var reads: [NodeReport.Read] = []

    init(_ node: Node, patience: NodePatience) {
        self.node = node
        self.patience = patience
    }

    fileprivate func report(expecting expected: ChainName?) async -> NodeReport {
        let nodes = Nodes([node], on: expected)
        switch await reading({ try await nodes.chain() }) {
        case .failure(let failure): return NodeReport(origin: node.origin, chain: expected, facts: .failure(failure))
        case .success(let chain):
            var facts =
                switch chain.network.family {
                case .solana: await solanaFacts(on: chain)
                case .tron: await tronFacts(on: chain)
                default: await evmFacts(on: chain)
                }
            facts.flawForDeposits = await NodeSource(
                nodes, on: chain, depth: nil, clock: node.clock, patience: patience
            ).flaw(tokens: [])
            return NodeReport(origin: node.origin, chain: chain, facts: .success(facts))
        }
    }

    /// A failure doesn't quote the node, because people share this report, and a provider can repeat their key.
    func reading<Value: Sendable>(_ work: () async throws -> Value) async -> NodeReport.Reading<Value> {
        do {
            return .success(try await patience.retrying(work))
        } catch let error as SignerError {
            let refusal = "The node refused the call\(error.nodeCode.map { " with the code \($0)" } ?? "")."
            return .failure(
                .init(error.nodeMessage == nil ? error.sentence : refusal, isRateLimit: error.slowDown != nil))
        } catch {
            return .failure(error as? ChainReader.Failure ?? .init("The node sent a response that can't be read."))
        }
    }

    /// Records whether a method works.
    @discardableResult func read<Value: Sendable>(
        _ method: String, isForPayments: Bool = true, _ work: () async throws -> Value?
    ) async -> Value? {
        let outcome = await reading { try required(await work()) }
        reads.append(NodeReport.Read(method: method, isForPayments: isForPayments, outcome: outcome.map { _ in }))
        return try? outcome.get()
    }

    /// Makes the calls at the same time, and records them in their order.
    func readTogether(_ trials: [Trial]) async {
        let (probed, sharedPatience) = (node, patience)
        let found = await trials.concurrentMap { trial -> [NodeReport.Read] in
            let probe = NodeProbe(probed, patience: sharedPatience)
            await probe.read(trial.method) { () async throws -> Bool? in
                let result = try await trial.call(probed)
                return result == nil ? nil : true
            }
            return probe.reads
        }
        reads.append(contentsOf: found.joined())
    }

    func skip(_ method: String) { reads.append(NodeReport.Read(method: method, isForPayments: true, outcome: nil)) }

    func required<Value>(_ value: Value?) throws(ChainReader.Failure) -> Value {
        guard let value else { throw .init("The node has no result for something that it should know.") }
        return value
    }

    func age(of time: Moment?) throws(ChainReader.Failure) -> Duration {
        .milliseconds(node.clock.now.milliseconds - (try required(time).milliseconds))
    }

    /// An address that belongs to no one, so the node learns nothing about the user's wallets.
    static func address(bytes count: Int, _ byte: UInt8 = 0x5A) -> [UInt8] { Array(repeating: byte, count: count) }
}

extension ChainReader {
    /// Examines each node by itself, without failover.
    package func reports() async -> [NodeReport] {
        var reports: [NodeReport] = []
        for node in nodes.all {
            let expected = reports.last?.chain ?? nodes.expectedChain
            reports.append(await NodeProbe(node, patience: patience).report(expecting: expected))
        }
        return reports
    }
}
