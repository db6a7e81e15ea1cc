// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
import GatewayAccess
import HTTPClient
package import Intent
package import Networks
package import TextFormats

/// The nodes of one chain, for commands that only read. Each node must be on that chain.
package struct ChainReader: Sendable {
    /// Why a node gave no result.
    package struct Failure: Error {
        package let sentence: String
        /// Whether the node has run the call, and a contract has failed.
        package let isRevert: Bool

        package init(_ sentence: String, isRevert: Bool = false) {
            self.sentence = sentence
            self.isRevert = isRevert
        }
    }

    let nodes: Nodes

    package init(_ given: ChainNodes, chainID: Amount?, timeLimit: Duration) {
        let budget = AnswerBudget()
        let all = given.nodes.map { Node($0, timeLimit: timeLimit, budget: budget) }
        nodes = Nodes(all, on: given.chain ?? chainID.map(ChainName.init))
    }

    package var network: Network { nodes.network }

    /// As the command line says. Only without a name there, a node is asked.
    package func name() async throws(Failure) -> ChainName {
        do { return try await nodes.name() } catch { throw Failure(error.sentence) }
    }

    /// Calls JSON-RPC. The result `null` is nil.
    package func call(_ method: String, _ parameters: JSONValue...) async throws(Failure) -> JSONNode? {
        try await ask { node throws(SignerError) in try await node.call(method, WrittenJSON(.array(parameters))) }
    }

    /// Calls an API that has a path for each method.
    package func post(_ request: JSONValue, to path: String) async throws(Failure) -> JSONNode {
        try await ask { node throws(SignerError) in
            try node.parsed(try? JSONNode(parsing: await node.post(request, to: path)), of: path) { $0 }
        }
    }

    /// All that a transaction has cost, in wei.
    package static func fee(inEVMReceipt receipt: JSONBody) throws -> Amount {
        func optional(_ name: String) throws -> Amount { try receipt[name]?.amount(bits: 120) ?? .zero }
        let price = try receipt.required("effectiveGasPrice").amount(bits: 120)
        let gas = try receipt.required("gasUsed").amount(bits: 64) * price
        // Rollups of the OP Stack charge for their data on top.
        return try gas + optional("blobGasUsed") * optional("blobGasPrice") + optional("l1Fee")
    }

    private func ask<Value>(_ work: (Node) async throws(SignerError) -> Value) async throws(Failure) -> Value {
        do { return try await nodes.withFailover(work) } catch {
            throw Failure(error.sentence, isRevert: error.isOfNode && error.isOfExecution)
        }
    }
}

extension ChainName {
    /// The usual form of an address on this chain; nil if the text is none.
    package func address(written text: String) -> Address? {
        try? network.address(in: WrittenJSON.text(text).node(named: "address"))
    }
}

extension NodeAddress {
    /// Posts JSON once, as to a chat's webhook.
    ///
    /// - Returns: why it wasn't accepted; nil if it was.
    package func failure(posting body: JSONValue) async -> String? {
        var request = request(posting: body.compact())
        request.needsOnlyHead = true
        let http = HTTPClient(connectTimeout: .seconds(5), bodyLimit: 1 << 20)
        do {
            let status = try await http.send(request, to: server.origin, within: .seconds(15)).status
            return (200...299).contains(status) ? nil : "HTTP status \(status)"
        } catch {
            return error is TimeLimitExceeded ? "the request timed out" : server.cause(of: error)
        }
    }
}
