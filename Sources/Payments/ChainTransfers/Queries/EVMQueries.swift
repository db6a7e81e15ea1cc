// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import Intent
import NodeAccess
package import TextFormats

/// The calls of an EVM node that show what a chain has done.
package struct EVMQueries: Sendable {
    /// Calls a method of JSON-RPC.
    package typealias Call = @Sendable (String, [JSONValue]) async throws -> JSONNode?

    /// How many blocks may be empty before the first receipt.
    private static let mostProbes: Int64 = 128

    /// Repeats a call that fails.
    package let call: Call
    /// ``EventQuery`` repeats a call itself, with fewer blocks.
    package let getLogs: EventQuery.GetLogs

    package init(call: @escaping Call) {
        self.call = { method, parameters in
            try await ChainReader.Failure.retrying { try await call(method, parameters) }
        }
        getLogs = { try await call("eth_getLogs", [$0]) }
    }

    /// Behind a load balancer, a result can be missing once or twice.
    private func insisting(_ method: String, _ parameters: [JSONValue]) async throws -> JSONNode? {
        for _ in 0..<3 {
            if let result = try await call(method, parameters) { return result }
        }
        return nil
    }

    /// nil if the transaction isn't mined, or the node has pruned its receipt.
    package func receipt(of id: String) async throws -> JSONBody? {
        try await insisting("eth_getTransactionReceipt", [.string(id)])?.object()
    }

    // MARK: Blocks

    func block(_ tag: JSONValue) async throws -> JSONBody? {
        try await insisting("eth_getBlockByNumber", [tag, false])?.object()
    }

    func block(number: Int64) async throws -> JSONBody {
        guard let block = try await block(.quantity(number)) else {
            throw ChainReader.Failure.lacksHistory("block \(number)")
        }
        return block
    }

    static func mark(of block: JSONBody) throws -> BlockMark {
        try BlockMark(number: block.required("number").whole(), time: 1000 * block.required("timestamp").whole())
    }

    /// nil if the node responds with none.
    package func finalized() async throws -> BlockMark? { try await block("finalized").map(Self.mark) }

    /// Throws a failure with `lacksState` if the node doesn't have the block.
    @Sendable package func blockMark(_ number: Int64) async throws -> BlockMark {
        try await Self.mark(of: block(number: number))
    }

    /// A node can leave out the events of pruned blocks without an error. So it must have their first receipt.
    package func hasReceipts(from first: Int64, through last: Int64) async throws -> Bool {
        for number in stride(from: first, through: min(last, first + Self.mostProbes), by: 1) {
            do {
                guard let block = try await block(.quantity(number)) else { return false }
                guard let id = try block.required("transactions").list().first?.string() else { continue }
                return try await receipt(of: id) != nil
            } catch let failure as ChainReader.Failure where failure.isRefusal && !failure.isRateLimit {
                // Any other refusal concerns one block or one transaction, and says nothing about pruning.
                if failure.lacksState { return false }
            }
        }
        return true
    }

    // MARK: Balances

    /// nil if the token's contract tells none.
    ///
    /// - Parameter ask: makes the `eth_call` with these parameters, or has its saved result.
    package static func balance(
        of holder: [UInt8], in token: String, at block: JSONValue, ask: ([JSONValue]) async throws -> JSONNode?
    ) async throws -> Amount? {
        let output: JSONNode?
        do {
            output = try await ask([
                ["to": .string(token), "data": .data(TransferEvent.balanceCall(of: holder))], block,
            ])
        } catch let failure as ChainReader.Failure where failure.isRevert {
            return nil
        }
        // Before a token is deployed, its address has no code.
        guard let bytes = try output?.hex(), bytes.isEmpty || bytes.count == 32 else { return nil }
        return Amount(bytes: bytes)
    }
}
