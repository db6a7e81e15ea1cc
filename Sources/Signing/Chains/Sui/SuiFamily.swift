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
    private static let nameOfCoin = "\(Address.move(system: 2))::sui::SUI"
    private static let hint = "send toBase64(await tx.build({ client })) in TypeScript, or await txn.build() in pysui"

    func address(of key: ExtendedKey) throws -> Address {
        .move(ChainHash.blake2b([Self.scheme] + (try key.publicKey())))
    }

    func address(in node: JSONNode) throws(RequestError) -> Address { .move(try node.hex(count: 32)) }

    /// Reads the type of a coin.
    func token(in node: JSONNode) throws(RequestError) -> Address {
        guard let path = try node.movePath(), path.count == 3,
            let token = Self.asset(path.joined(separator: "::")).contract
        else {
            throw node.refusal(
                .badEncoding, "is not a valid Sui token", hint: "specify a coin type, such as 0x…::module::Name")
        }
        return token
    }

    func read(_ request: SigningRequest) throws -> any Signable {
        try request.transactionOrDigest { node in
            try SuiTransaction(bytes: node.moveTransaction(hint: Self.hint) { try $0.base64Transaction() })
        }
    }

    /// - Parameter name: with all 64 digits of its address.
    static func asset(_ name: String) -> Asset { name == nameOfCoin ? .coin : .move(token: name) }
}
