// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent

/// A transaction as a client wrote it, which may lack fields. The enclave's own reader judges it in the end.
struct TransactionFields: Sendable {
    /// The blobs of a transaction of type 3. No signature covers them, so the enclave never gets them.
    struct Sidecar: Sendable {
        static let names = ["blobs", "commitments", "proofs"]
        /// With EIP-7594, a blob has a proof for each of its cells.
        private static let cells = 128
        private static let mostBlobs = 64

        /// What follows the transaction in the form for the network.
        let encoded: [UInt8]

        /// nil without blobs.
        init?(in object: JSONBody) throws {
            guard let first = object["blobs"], try !first.elements(atMost: Self.mostBlobs).isEmpty else { return nil }
            let lists = try Self.names.map { name in
                try object.required(name, hint: "the signer computes no commitments and proofs")
                    .elements(atMost: Self.mostBlobs * Self.cells).map { try $0.hex() }
            }
            var encoded: [UInt8] = []
            if lists[2].count == Self.cells * lists[0].count { encoded.append(rlp: [1]) }
            for list in lists { encoded.append(rlpList: list.reduce(into: []) { $0.append(rlp: $1) }) }
            self.encoded = encoded
        }
    }

    private let given: JSONBody
    private var added: WrittenJSON.Members = []

    init(_ node: JSONNode) throws(RequestError) {
        given = try node.object()
    }

    subscript(name: String) -> JSONNode? { given[name] }

    func required(_ name: String) throws(RequestError) -> JSONNode { try given.required(name) }

    /// Whether the client gave a field under any of these names.
    func has(_ names: String...) -> Bool { names.contains { given[$0] != nil } }

    /// Sets a field that the client did not give.
    mutating func add(_ name: String, _ amount: Amount) {
        added.append((name, .quantity(amount)))
    }

    func sidecar() throws -> Sidecar? { try Sidecar(in: given) }

    /// - Throws: ``RequestError`` for a field that is missing, unknown or invalid.
    func transaction() throws -> EthereumTransaction {
        // Arbitrum's poster sends gasPrice beside the prices of EIP-1559, as go-ethereum reports it.
        let hasNewPrices = has("maxFeePerGas") && has("maxPriorityFeePerGas")
        let ignored = Sidecar.names + ["blobVersion"] + (hasNewPrices ? ["gasPrice"] : [])
        let kept = given.written.filter { !ignored.contains($0.name) }
        return try EthereumTransaction(WrittenJSON.object(kept + added).node(named: "transaction"))
    }
}
