// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ChainNaming
package import Contract
import GatewayAccess
import HTTPClient
package import Intent
package import Networks
import SignerAPI
package import TextFormats

/// The nodes of one chain, for commands that only read. Each node must be on that chain.
package struct ChainReader: Sendable {
    /// Why a node gave no result.
    package struct Failure: Error {
        package let sentence: String
        /// Whether the node has run the call, and a contract has failed.
        package let isRevert: Bool
        /// Whether the node was still rate limiting after the wait. That says nothing about the call or its history.
        package let isRateLimit: Bool
        /// Whether the node doesn't have the block's state.
        package var lacksState = false
        /// Whether the node has refused this very call. Otherwise, other calls would probably fail too.
        package var isRefusal = false
        /// Whether the node hasn't reached the block yet.
        package var isLag = false
        /// Whether the node has said that it's overloaded or not in sync.
        package var isOverload = false
        /// The node's JSON-RPC error code.
        package let code: Int?

        package init(_ sentence: String, code: Int? = nil, isRevert: Bool = false, isRateLimit: Bool = false) {
            self.sentence = sentence
            self.code = code
            self.isRevert = isRevert
            self.isRateLimit = isRateLimit
        }
    }

    package let nodes: Nodes
    package let patience: NodePatience
    /// nil to ask whichever node responds.
    private var place: Int?

    package init(_ given: ChainNodes, chainID: Amount?, timeLimit: Duration, patience: NodePatience) {
        self.patience = patience
        let budget = AnswerBudget()
        let all = given.nodes.map { Node($0, timeLimit: timeLimit, budget: budget) }
        nodes = Nodes(all, on: given.chain ?? chainID.map(ChainName.init))
    }

    /// Asks only one of a signer's nodes, behind its payments.
    package init(inBackgroundOf nodes: Nodes, at place: Int, patience: NodePatience) {
        self.nodes = nodes
        self.place = place
        self.patience = patience
    }

    package var network: Network { nodes.network }

    /// As the command line says. Only without a name there, a node is asked.
    package func name() async throws(Failure) -> ChainName {
        try await patiently { () throws(SignerError) in try await nodes.name() }
    }

    /// Calls JSON-RPC. The result `null` is nil.
    package func call(_ method: String, _ parameters: JSONValue...) async throws(Failure) -> JSONNode? {
        try await call(method, with: parameters)
    }

    /// The same, with the parameters in a list.
    package func call(_ method: String, with parameters: [JSONValue]) async throws(Failure) -> JSONNode? {
        try await ask { node throws(SignerError) in try await node.call(method, WrittenJSON(.array(parameters))) }
    }

    /// Calls an API that has a path for each method.
    package func post(_ request: JSONValue, to path: String) async throws(Failure) -> JSONNode {
        try await ask { node throws(SignerError) in
            let body = try await node.post(request, to: path)
            return try node.parsed(try? JSONNode(parsing: body), of: path) { $0 }
        }
    }

    /// All that a transaction has cost, in wei.
    package static func fee(inEVMReceipt receipt: JSONBody) throws -> Amount {
        func optional(_ name: String) throws -> Amount { try receipt[name]?.amount(bits: 120) ?? .zero }
        let price = try receipt.required("effectiveGasPrice").amount(bits: 120)
        let gas = try receipt.required("gasUsed").amount(bits: 64) * price
        // Rollups of the OP Stack charge for their data on top.
        let rollup = try optional("l1Fee") + operatorFee(in: receipt)
        return try gas + optional("blobGasUsed") * optional("blobGasPrice") + rollup
    }

    /// What the OP Stack charges since Isthmus. Jovian changed the scale, and added `daFootprintGasScalar` to receipts.
    private static func operatorFee(in receipt: JSONBody) throws -> Amount {
        let constant = try receipt["operatorFeeConstant"]?.amount(bits: 64) ?? .zero
        guard let scalar = try receipt["operatorFeeScalar"]?.amount(bits: 32) else { return constant }
        let product = try receipt.required("gasUsed").amount(bits: 64) * scalar
        let isJovian = receipt["daFootprintGasScalar"] != nil
        return constant + (isJovian ? product.times(100) : product.divided(by: 1_000_000).quotient)
    }

    private func ask<Value>(_ work: (Node) async throws(SignerError) -> Value) async throws(Failure) -> Value {
        try await patiently { () throws(SignerError) -> Value in
            guard let place else { return try await nodes.withFailover(work) }
            return try await nodes.inBackground(at: place, work)
        }
    }

    private func patiently<Value>(_ work: () async throws(SignerError) -> Value) async throws(Failure) -> Value {
        do { return try await patience.retrying(work) } catch {
            var failure = Failure(
                error.sentence, code: error.nodeCode, isRevert: error.isOfNode && error.isOfExecution,
                isRateLimit: error.slowDown != nil)
            failure.isRefusal = error.isOfNode
            failure.lacksState = error.isOfNode && NodeReply.lacksBlock(message: error.nodeMessage ?? "")
            failure.isLag = nodes.all[0].isOnSolana && error.nodeCode.map(BackendLag.codes.contains) == true
            failure.isOverload = error.isOfNode && error.isOf(.nodeUnavailable)
            throw failure
        }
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
