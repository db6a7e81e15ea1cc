// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Primitives
import TextFormats
import Wallets

/// Aptos.
struct AptosFamily: ChainFamily {
    /// APT has two names: as a fungible asset, and as a type of coin.
    private static let namesOfCoin = [
        "\(Address.move(system: 0xA))", "\(Address.move(system: 1))::aptos_coin::AptosCoin",
    ]

    /// The zero stands for Ed25519.
    func address(of key: ExtendedKey) throws -> Address { .move(ChainHash.sha3(try key.publicKey() + [0])) }

    func address(in node: JSONNode) throws(RequestError) -> Address { .move(try node.hex(count: 32)) }

    /// Reads the address of a fungible asset, or the type of a coin.
    func token(in node: JSONNode) throws(RequestError) -> Address {
        guard let path = try node.movePath(), [1, 3].contains(path.count),
            let token = Self.asset(path.joined(separator: "::")).contract
        else {
            throw node.refusal(
                .badEncoding, "is not a valid Aptos token",
                hint: "specify a fungible asset's address, or a coin type such as 0x…::module::Name")
        }
        return token
    }

    func read(_ request: SigningRequest) throws -> any Signable {
        try request.transactionOrDigest { try AptosTransaction.read($0) }
    }

    /// - Parameter name: with all 64 digits of its address.
    static func asset(_ name: String) -> Asset { namesOfCoin.contains(name) ? .coin : .move(token: name) }
}
