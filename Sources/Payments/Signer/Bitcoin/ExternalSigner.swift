// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
package import GatewayAccess
package import Networks
import Protocol
import Session
import SignerAPI
package import TextFormats
import Wallets

/// The answers of the program in Bitcoin Core's `-signer` (its `doc/external-signer.md`).
package struct ExternalSigner {
    /// The four kinds of address.
    private static let purposes: [UInt32] = [44, 49, 84, 86]

    private let client: WalletClient
    private let wallet: WalletSource
    private let fingerprint: [UInt8]

    /// - Parameter expected: the fingerprint that the node names.
    package init(client: WalletClient, wallet: WalletSource, expected: String?) async throws {
        self.client = client
        self.wallet = wallet
        fingerprint = try await client.names(of: wallet).fingerprint
        guard let expected, Hex.decode(expected) != fingerprint else { return }
        throw CommandFailure.failed(
            "The node requested a different wallet. This wallet's fingerprint is \(Hex.encode(fingerprint)).",
            hint: "In -signer, specify the wallet that the node's wallet was created from.")
    }

    /// The network for Core's name of a chain.
    package static func network(named chain: String) -> Network? {
        let names = [
            "main": "bitcoin", "test": "bitcoin_testnet", "testnet4": "bitcoin_testnet", "signet": "bitcoin_testnet",
            "regtest": "bitcoin_regtest",
        ]
        return names[chain].flatMap(Network.init(named:))
    }

    /// `enumerate`
    package var devices: JSONValue {
        .array([.fields(["fingerprint": .hex(fingerprint), "model": .string("renclave")])])
    }

    /// `getdescriptors`
    package func descriptors(account: UInt32, on network: Network) async throws -> JSONValue {
        var (receive, change): ([JSONValue], [JSONValue]) = ([], [])
        for purpose in Self.purposes {
            let path = DerivationPath(hardened: [purpose, network.coinType, account])
            let pair = try await client.account(of: wallet, on: network, at: path).descriptors(fingerprint: fingerprint)
            receive += pair.prefix(1).map(JSONValue.string)
            change += pair.suffix(1).map(JSONValue.string)
        }
        return .fields(["receive": .array(receive), "internal": .array(change)])
    }

    /// `displayaddress`: the proven address at the descriptor's path, which the node compares with its own.
    package func address(of descriptor: String, on network: Network) async throws -> JSONValue {
        let origin = descriptor.drop { $0 != "[" }.dropFirst().prefix { $0 != "]" }
        guard Hex.decode(String(origin.prefix(8))) == fingerprint,
            let path = try? DerivationPath("m" + origin.dropFirst(8))
        else {
            throw CommandFailure.failed(
                "The descriptor doesn't contain a key from this wallet with its derivation path.")
        }
        return .fields(["address": .string(try await client.addresses(of: wallet, on: network, at: [path])[0])])
    }

    /// `signtx`
    package func sign(psbt: String, on network: Network) async throws -> JSONValue {
        let content = try WrittenJSON.text(psbt).node(named: "transaction")
        let signable = try CommandFailure.explaining {
            var request = SigningRequest(.transaction, content, on: network, path: nil)
            request.foreignInputs = .allBut(fingerprint: fingerprint)
            return try request.read()
        }
        let texts = try await client.ask(.sign, wallet) {
            $0.write(WalletCalls.request.chain, network)
            $0.write(WalletCalls.request.content(.transaction), content)
        }.signedTexts
        guard signable.isAnswered(by: texts), let signed = texts.psbt else { throw CommandFailure.forged }
        return .fields(["psbt": .string(signed)])
    }
}
