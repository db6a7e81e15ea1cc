// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
package import Contract
import Intent
package import Networks
import Primitives
import Protocol
package import Quorum
package import Rules
import Session
package import TextFormats

/// The enclave's signature over a request for a wallet's first address, and over that address.
package struct AddressProof: Sendable {
    /// Any other field, such as a path or a passphrase, would ask for a different address.
    private static let requestFields = [
        "chain", "wallet_name", "rules_hash", "wallet", "wallet_id", "seed_type", "seed_data", "strength",
    ]

    package let network: Network
    package let address: String
    /// The body as it was sent.
    private let request: [UInt8]
    /// By the live key of one run of an enclave.
    package let signature: [UInt8]

    /// Asks the enclave, and verifies its response. The request determines the address, so it needs no nonce.
    ///
    /// - Parameter activeRules: the SHA-256 of the active rules, if they name the wallet. nil requires a caller.
    package init(
        of wallet: WalletSource, on network: Network, namedIn activeRules: [UInt8]?, from client: WalletClient
    ) async throws {
        let body = Self.request(for: wallet, on: network, namedIn: activeRules)
        let exchange = try await client.send(activeRules == nil ? .address : .namedAddress, body)
        let address = try exchange[WalletCalls.answer.address]
        try await client.check(address, of: exchange)
        guard let signature = try exchange[WalletCalls.answer.proof], Self.isAddress(address, on: network) else {
            throw CommandFailure.forged
        }
        self.network = network
        self.address = address
        self.signature = signature
        request = exchange.request
    }

    /// From its stored parts, without verifying it. It's valid only if it was made for this very wallet.
    package init(of wallet: WalletSource, on network: Network, address: String, signature: [UInt8]) {
        self.network = network
        self.address = address
        self.signature = signature
        request = Self.request(for: wallet, on: network, namedIn: nil)
    }

    private static func request(for wallet: WalletSource, on network: Network, namedIn rules: [UInt8]?) -> [UInt8] {
        var object = JSONObject()
        object.write(WalletCalls.request.chain, network)
        if let rules {
            object.write(WalletCalls.source.name, wallet.name?.text)
            object.write(WalletCalls.request.rulesHash, rules)
        } else {
            wallet.write(to: &object)
        }
        return object.finished()
    }

    /// Reads ``json``, without verifying it.
    package init(_ line: JSONBody) throws {
        request = Array(try line.required("request").string().utf8)
        address = try line.required("address").string()
        signature = try line.required("proof").hex()
        let name = try JSONNode(parsing: request).object().required("chain").string()
        guard let network = Network(named: name), Self.isAddress(address, on: network) else {
            throw CommandFailure.forged
        }
        self.network = network
    }

    /// A proof doesn't cover the route, and another route responds to the same body with a public key.
    private static func isAddress(_ text: String, on network: Network) -> Bool {
        ChainName(network.name)?.address(written: text)?.description == text
    }

    /// The address, the request and the signature.
    package var json: JSONValue {
        [
            "address": .string(address), "request": .string(String(decoding: request, as: UTF8.self)),
            "proof": .hex(signature),
        ]
    }

    /// Whether the enclave with this live key has made it.
    package func isSigned(by key: QuorumPublicKey) -> Bool {
        let message = AnswerProof.message(requestDigest: SHA256.digest(request), text: address)
        return Self.isAddress(address, on: network) && (try? key.verify(signature, of: message)) != nil
    }

    /// The wallet that the request names; nil if its rules aren't among these versions.
    package func wallet(among versions: [[UInt8]: SigningRules]) throws -> WalletSource? {
        let (body, keys) = (try JSONNode(parsing: request).object(Self.requestFields), WalletCalls.source)
        if let name = try body[keys.name] {
            return versions[try body[WalletCalls.request.rulesHash] ?? []]?.wallet(named: name)
        }
        return try WalletSource(
            sealed: body[keys.wallet], seedType: body[keys.seedType], seedData: body[keys.seedData],
            strength: body[keys.strength], expected: body[keys.expected])
    }
}
