// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent
import PaymentEngine
import Primitives
import SignerAPI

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
