// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent
import Primitives

/// A transaction with its signature, in the forms that clients and nodes want.
struct SignedTransaction: Sendable {
    let transaction: EthereumTransaction
    /// r ‖ s ‖ v, with v as 0 or 1.
    let signature: [UInt8]
    /// Without blobs.
    let bytes: [UInt8]
    let hash: [UInt8]

    init(_ transaction: EthereumTransaction, signature: [UInt8]) {
        self.transaction = transaction
        self.signature = signature
        bytes = transaction.encoded(signature: signature)
        hash = ChainHash.keccak256(bytes)
    }

    /// For `eth_sendRawTransaction`.
    func bytes(with sidecar: TransactionFields.Sidecar?) -> [UInt8] {
        guard let sidecar else { return bytes }
        var wrapped = [transaction.type]
        wrapped.append(rlpList: bytes.dropFirst() + sidecar.encoded)
        return wrapped
    }

    /// As geth answers. Its own client reads only `tx`.
    var object: WrittenJSON {
        let last = zip(["v", "r", "s"], transaction.lastFields(signature)).map { ($0, WrittenJSON.quantity($1)) }
        let parity = transaction.type > 0 ? WrittenJSON.quantity(Amount(UInt64(signature[64]))) : nil
        let fields = transaction.call(dataAs: "input") + transaction.terms + last
        return .object([("raw", .data(bytes)), ("tx", .object(fields + [("yParity", parity), ("hash", .data(hash))]))])
    }
}

extension EthereumTransaction {
    /// The fields that decide what the transaction does.
    func call(dataAs name: String) -> WrittenJSON.Members {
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
    fileprivate var terms: WrittenJSON.Members {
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
