// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
import GatewayAccess
import Intent
import Networks
import Rules
import Session
import Synchronization

/// The first addresses of the wallets that the rules name. Only the enclave knows them, and it's asked once for each.
final class WalletAddresses: Sendable {
    private struct Key: Hashable {
        let source: Names.KnownWallet.Source
        let network: Network
    }

    private static var lasting: [CommandFailure.Cause] {
        [.gatewayRefusal(.badWallet), .gatewayRefusal(.notSupported)]
    }

    private let client: WalletClient
    /// Empty for a wallet that has no address on that network.
    private let known = Mutex<[Key: [String]]>([:])

    init(client: WalletClient) {
        self.client = client
    }

    func originals(on network: Network, under rules: SigningRules) async throws -> [AddressEnds: [Original]] {
        var originals: [AddressEnds: [Original]] = [:]
        for wallet in rules.names.wallets {
            for address in try await addresses(of: wallet, on: network, under: rules) {
                let original = Original(address: address, words: "the wallet \(Original.quoted(wallet.name))")
                originals[AddressEnds(address), default: []].append(original)
            }
        }
        return originals
    }

    private func addresses(
        of wallet: Names.KnownWallet, on network: Network, under rules: SigningRules
    ) async throws -> [String] {
        let key = Key(source: wallet.source, network: network)
        if let found = known.withLock({ $0[key] }) { return found }
        var found: [String] = []
        if let source = rules.wallet(named: wallet.name), source.hasKeys(for: network) {
            do {
                found = [try await client.firstAddress(of: source, on: network)]
            } catch let failure as CommandFailure where Self.lasting.contains(failure.cause) {
                // The enclave can't derive it, so no one has seen an address to imitate.
            }
        }
        known.withLock { [found] in $0[key] = found }
        return found
    }
}
