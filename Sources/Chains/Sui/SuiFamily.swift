// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Primitives
import Wallets

/// Sui.
struct SuiFamily: ChainFamily {
    /// Stands for Ed25519, in addresses and signatures.
    static let scheme: UInt8 = 0

    func address(of key: ExtendedKey) throws -> Address {
        .move(ChainHash.blake2b([Self.scheme] + (try key.publicKey())))
    }

    func address(in node: JSONNode) throws(RequestError) -> Address { .move(try node.hex(count: 32)) }

    func read(_ request: SigningRequest) throws -> any Signable {
        try request.transactionOrDigest { try SuiTransaction(bytes: $0.base64Transaction()) }
    }
}
