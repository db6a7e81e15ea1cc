// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent
import Networks
import Rules

extension RuleShape {
    /// Where the rule seems to be for a chain on which it does not work; each completes "The rule …".
    func warningsOfChains(among names: Names) -> [String] {
        [warningOfBatches, warningOfUnnamedChain(among: names)].compactMap(\.self)
    }

    private var warningOfBatches: String? {
        guard rule.features.permitsBatches else { return nil }
        guard let chainIDs else {
            return "allows batches, but its domain doesn't specify a chain, so no batch will be permitted"
        }
        let unknown = chainIDs.filter { !MultiSend.isKnown(on: $0.number) }.sorted().map(\.description)
        guard !unknown.isEmpty else { return nil }
        return "allows batches, but the enclave doesn't know a MultiSendCallOnly contract on chain "
            + "\(unknown.joined(separator: " or ")), so no batch will be permitted there"
    }

    private func warningOfUnnamedChain(among names: Names) -> String? {
        guard let network = kind.network, network.family.standsForOtherChains, kind.allowsTransactions,
            chainIDs == nil, !rule.chainIDs.permitsUnnamedPrefixes,
            let foreign = tokenOfOtherChain(on: network, among: names) ?? payeeOfOtherChain(on: network)
        else { return nil }
        return "lists \(foreign), which appears to belong to a chain other than the Cosmos Hub. Without "
            + "\"chain_ids\", the rule permits nothing on chains with their own address prefix, such as Noble. Add "
            + "that chain's ID"
    }

    /// Every token on the Hub has a slash in its denom, as in `ibc/…`.
    private func tokenOfOtherChain(on network: Network, among names: Names) -> Address? {
        let tokens: [Address] = tokenLimit.entries.compactMap(\.asset.contract) + (contract.map { [$0] } ?? [])
        return tokens.first { token in
            guard token.description.utf8.contains(UInt8(ascii: "/")) else { return true }
            let chains = names.assets(on: network).filter { $0.contract == token }.compactMap(\.chainID)
            return !chains.isEmpty && chains.allSatisfy { network.family.admitsOtherPrefixes(onChain: $0.description) }
        }
    }

    /// Through a channel, the Hub pays such a receiver too.
    private func payeeOfOtherChain(on network: Network) -> Address? {
        guard let payees, rule.channels.permitted?.isEmpty == true else { return nil }
        let foreign = payees.map(\.address).filter { address in
            network.family.hasOtherPrefix(address.description) && !address.description.hasPrefix("cosmosvaloper1")
        }
        return foreign.min { $0.description < $1.description }
    }
}
