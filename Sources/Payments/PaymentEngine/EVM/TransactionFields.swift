// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Chains
package import Contract
package import Intent
package import SignerAPI

/// A transaction as a client wrote it, which may lack fields. The enclave's own reader judges it in the end.
package struct TransactionFields: Sendable {
    /// The blobs of a transaction of type 3. No signature covers them, so the enclave never gets them.
    package struct Sidecar: Equatable, Sendable {
        static let names = ["blobs", "commitments", "proofs"]
        /// With EIP-7594, a blob has a proof for each of its cells.
        private static let cells = 128
        private static let mostBlobs = 64

        /// What follows the transaction in the form for the network.
        package let encoded: [UInt8]

        /// nil without blobs.
        init?(in object: JSONBody) throws {
            guard let first = object["blobs"], try !first.elements(atMost: Self.mostBlobs).isEmpty else { return nil }
            let lists = try Self.names.map { name in
                try object.required(
                    name, hint: "the signer doesn't compute blob commitments or proofs, so include them in the request"
                )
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
    /// Fields that are for the signer.
    private var removed: [String] = []

    package init(_ node: JSONNode) throws(RequestError) {
        given = try node.object()
    }

    package init(_ members: WrittenJSON.Members) throws {
        try self.init(WrittenJSON.object(members).node(named: "transaction"))
    }

    /// All its fields but the blobs.
    var bytes: [UInt8] { WrittenJSON.object(members(without: Sidecar.names) + added).bytes }

    /// The same fields, as if the client hadn't given these.
    package func without(_ names: [String]) -> TransactionFields {
        var fields = self
        fields.removed += names
        return fields
    }

    /// nil if the client didn't give it.
    package subscript(name: String) -> JSONNode? { given[name] }

    /// Throws an error that names the field if it's missing.
    package func required(_ name: String) throws(RequestError) -> JSONNode { try given.required(name) }

    /// Whether the client gave a field under any of these names.
    func has(_ names: String...) -> Bool { names.contains { given[$0] != nil } }

    /// Sets a field that the client did not give.
    package mutating func add(_ name: String, _ amount: Amount) {
        added.append((name, .quantity(amount)))
    }

    func sidecar() throws -> Sidecar? { try Sidecar(in: given) }

    /// - Throws: ``RequestError`` for a field that is missing, unknown or invalid.
    package func transaction() throws -> EthereumTransaction {
        // Arbitrum's poster sends gasPrice beside the prices of EIP-1559, as go-ethereum reports it.
        let hasNewPrices = has("maxFeePerGas") && has("maxPriorityFeePerGas")
        let ignored = Sidecar.names + ["blobVersion"] + (hasNewPrices ? ["gasPrice"] : [])
        return try EthereumTransaction(WrittenJSON.object(members(without: ignored) + added).node(named: "transaction"))
    }

    /// The same, with placeholders for all that the signer would fill in.
    func draft() throws -> EthereumTransaction {
        var draft = self
        func fill(_ names: String..., with amount: Amount = .zero) {
            let isPresent = names.contains { name in given[name] != nil || added.contains { $0.name == name } }
            if !isPresent { draft.add(names[0], amount) }
        }
        fill("chainId", with: Amount(1))
        fill("nonce")
        fill("gas", "gasLimit")
        if namesOldType || has("gasPrice") {
            fill("gasPrice")
        } else {
            fill("maxFeePerGas", with: .highest)
            fill("maxPriorityFeePerGas")
        }
        if hasBlobs { fill("maxFeePerBlobGas", "blobFeeCap") }
        return try draft.transaction()
    }

    /// Whether `type` says 0 or 1, which have a single price.
    private var namesOldType: Bool {
        guard let type = self["type"] else { return false }
        return (try? EthereumTransaction.type(type)).map { $0 < 2 } ?? false
    }

    private var hasBlobs: Bool { (try? self["blobVersionedHashes"]?.elements(atMost: 128))?.isEmpty == false }

    private func members(without ignored: [String]) -> WrittenJSON.Members {
        given.written.filter { !ignored.contains($0.name) && !removed.contains($0.name) }
    }
}

extension EthereumTransaction {
    /// The fields that decide what the transaction does.
    package func call(dataAs name: String) -> WrittenJSON.Members {
        let accesses = accessList.map { access in
            WrittenJSON.object([
                ("address", .data(access.address.bytes)), ("storageKeys", .list(access.keys.map(WrittenJSON.data))),
            ])
        }
        let members: WrittenJSON.Members = [
            ("to", to.map { .text($0.description) }), ("value", .quantity(value)), (name, .data(data)),
            ("accessList", type > 0 ? .list(accesses) : nil),
        ]
        switch extra {
        case .none: return members
        case .blobs(let price, let hashes):
            return members + [
                ("maxFeePerBlobGas", .quantity(price)), ("blobVersionedHashes", .list(hashes.map(WrittenJSON.data))),
            ]
        case .authorizations(let list): return members + [("authorizationList", .list(list.map(\.object)))]
        }
    }

    /// The other fields, without the signature.
    package var terms: WrittenJSON.Members {
        [
            ("type", .quantity(Amount(UInt64(type)))), ("chainId", .quantity(chainID)), ("nonce", .quantity(nonce)),
            ("gas", .quantity(gas)), (type >= 2 ? "maxFeePerGas" : "gasPrice", .quantity(price)),
            ("maxPriorityFeePerGas", type >= 2 ? .quantity(priorityFee) : nil),
        ]
    }
}

extension SignedAuthorization {
    var object: WrittenJSON {
        .object([
            ("chainId", .quantity(authorization.chainID)), ("address", .data(authorization.address.bytes)),
            ("nonce", .quantity(authorization.nonce)), ("yParity", .quantity(Amount(UInt64(parity)))),
            ("r", .quantity(r)), ("s", .quantity(s)),
        ])
    }
}
