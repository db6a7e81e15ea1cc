// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
package import Networks
import Protocol
import RuleAnalysis
package import Rules
import TextFormats
import Wallets

/// The name of a wallet in one version of the rules.
package struct WalletName: Sendable {
    package let text: String
    /// SHA-256 of those rules.
    let rulesHash: [UInt8]
}

extension SigningRules {
    /// The wallets that have names, in the order of the document.
    package var namedWallets: [WalletSource] { names.wallets.map(source(of:)) }

    /// nil if no wallet has this name.
    package func wallet(named name: String) -> WalletSource? { names.wallet(named: name).map(source(of:)) }

    /// The chains of the rules that are for a named wallet, in their order. An imported key has its own chain.
    package func networks(of wallet: WalletSource) -> [Network] {
        if let network = wallet.networkOfKey { return [network] }
        guard let name = wallet.name, let known = names.wallet(named: name.text) else { return [] }
        var networks: [Network] = []
        for rule in rules where rule.covers(known) {
            if let network = rule.kind.network, !networks.contains(network) { networks.append(network) }
        }
        return networks
    }

    private func source(of wallet: Names.KnownWallet) -> WalletSource {
        var source =
            switch wallet.source {
            case .sealed(let text, let identifier): WalletSource(sealed: text, expected: identifier)
            case .derived(let origin):
                WalletSource(
                    seedType: origin.type, seedData: origin.data, strength: SeedStrength(rawValue: origin.strength))
            }
        source.name = WalletName(text: wallet.name, rulesHash: hash)
        return source
    }
}

extension WalletClient {
    /// The first address of a wallet, proven. For a wallet with a name, it needs no caller.
    package func firstAddress(of source: WalletSource, on chain: Network) async throws -> String {
        guard let name = source.name else {
            return try await addresses(of: source, on: chain, at: [chain.defaultPath])[0]
        }
        var object = JSONObject()
        object.write(WalletCalls.source.name, name.text)
        object.write(WalletCalls.request.chain, chain)
        object.write(WalletCalls.request.rulesHash, name.rulesHash)
        object.write(WalletCalls.request.nonce, Hex.encode(try AttestationNonce.fresh()))
        let exchange = try await send(.namedAddress, object.finished())
        let address = try exchange[WalletCalls.answer.address]
        try await check(address, of: exchange)
        return address
    }
}
