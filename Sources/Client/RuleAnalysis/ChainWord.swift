// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Intent
package import Networks

/// A chain as people name it: a network, or one EVM chain by its word or its id.
package struct ChainWord: Sendable, CustomStringConvertible {
    /// The prefixes of EIP-3770 that differ from our words, as Safe's apps put them before an address. They are from
    /// `ethereum-lists/chains`.
    private static let shortNames: [String: UInt64] = [
        "eth": 1, "oeth": 10, "bnb": 56, "gno": 100, "matic": 137, "sei": 1329, "arb1": 42161, "celo": 42220,
        "avax": 43114, "linea": 59144, "basesep": 84532, "scr": 534_352, "sep": 11_155_111,
    ]

    package let network: Network
    /// nil for the name of a network, also for `ethereum`, which stands for every EVM chain.
    package let chainID: ChainID?

    package init(_ network: Network, chainID: ChainID? = nil) {
        self.network = network
        self.chainID = chainID
    }

    /// Reads a word in any case, such as `solana`, `Base`, `8453` or `eip155:8453`.
    package init?(_ text: String) {
        let word = text.lowercased()
        if let network = Network(named: word) {
            self.init(network)
            return
        }
        let named = EVMChain.all.first { $0.word == word }?.identifier
        guard let number = named ?? UInt64(word.trimmingPrefix("eip155:")), number > 0 else { return nil }
        self.init(.ethereum, chainID: .number(Amount(number)))
    }

    /// Reads what stands before the colon in an address such as `eth:0x…`.
    package init?(prefix: String) {
        self.init(Self.shortNames[prefix.lowercased()].map { "\($0)" } ?? prefix)
    }

    /// Whether both can mean the same chain.
    package func agrees(with other: ChainWord) -> Bool {
        network == other.network && (chainID == nil || other.chainID == nil || chainID == other.chainID)
    }

    /// For people, such as `Base`, `chain 100` or `solana`.
    package var description: String {
        guard let chainID else { return network.name }
        return chainID.knownName(on: network) ?? "chain \(chainID)"
    }
}
