// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAccess
import Intent
import Networks
import Rules
import SignerAPI
import TextFormats

/// The wallets that the signer was started with, and which of them a body of the REST API means.
///
/// A name is easy to guess, and the text of a sealed wallet is not. So a client gets only these wallets by name.
struct ServedWallets: Sendable {
    /// A client's body, as the enclave gets it.
    struct Completed {
        let members: WrittenJSON.Members
        /// The place of its wallet among the signer's; nil for any other wallet.
        let place: Int?
    }

    /// In the order of the command line.
    let all: [WalletSource]
    let rules: VerifiedRules

    /// Puts one of the signer's wallets in the place of a name, or of a missing wallet.
    ///
    /// - Parameter network: the chain that a missing wallet must have keys for.
    func complete(_ fields: JSONBody, on network: Network?) async throws -> Completed {
        let keys = WalletCalls.source
        let place: Int
        if let name = try fields[keys.name] {
            for other in Self.otherSources + [keys.language, keys.passphrase] {
                try fields.refuse(other, beside: keys.name)
            }
            place = try await self.place(ofName: name, field: fields.path(keys.name))
        } else if Self.otherSources.contains(where: fields.has) {
            return Completed(members: fields.written, place: nil)
        } else {
            place = defaultPlace(on: network)
        }
        var wallet = all[place]
        // Another passphrase gives a wallet with another id.
        let isOther = fields.has(keys.passphrase)
        if isOther { wallet.expected = nil }
        var added = JSONObject()
        wallet.write(to: &added)
        let members = try fields.written(adding: added.finished()).filter { $0.name != keys.name.name }
        return Completed(members: members, place: isOther ? nil : place)
    }

    /// The first wallet that has keys for a chain. Without one, the enclave explains why the first has none.
    func defaultPlace(on network: Network?) -> Int {
        guard let network else { return 0 }
        return all.firstIndex { $0.hasKeys(for: network) } ?? 0
    }

    /// The fields with which a client brings a wallet itself.
    private static var otherSources: [any DeclaredField] {
        let keys = WalletCalls.source
        return [keys.wallet, keys.otherName, keys.seedType, keys.seedData, keys.strength, keys.phrase]
    }

    /// A name of the command line keeps its wallet, whatever later rules say.
    private func place(ofName name: String, field: String) async throws -> Int {
        if let place = all.firstIndex(where: { $0.name?.text == name }) { return place }
        if let named = try await rules.recent().wallet(named: name), let place = all.firstIndex(where: named.isSame) {
            return place
        }
        throw RequestError(
            .badWallet, field, "is not the name of a wallet that the signer was started with",
            hint: "run renclave wallet list to see the names; add the wallet to the renclave signer command line")
    }
}

extension WalletSource {
    /// Only for a wallet without a passphrase.
    func isSame(as other: WalletSource) -> Bool {
        guard other.passphrase == nil else { return false }
        if let origin { return origin == other.origin }
        return sealed == other.sealed || expected == other.expected
    }
}

extension JSONBody {
    /// The client's fields, and those of an object that the client did not give.
    func written(adding object: [UInt8]) throws -> WrittenJSON.Members {
        written + (try JSONNode(body: object).object().written.filter { self[$0.name] == nil })
    }
}
