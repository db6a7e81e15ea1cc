// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// A common chain of the network `ethereum`. Its name is only for people: rules and signatures use its id.
package struct EVMChain: Hashable, Sendable {
    /// As EIP-155 has it.
    package let identifier: UInt64
    /// For screens.
    package let name: String
    /// For the command line.
    package let word: String

    private init(_ identifier: UInt64, _ name: String, word: String) {
        self.identifier = identifier
        self.name = name
        self.word = word
    }

    /// The ids are those of the list `ethereum-lists/chains`.
    package static let all = [
        EVMChain(1, "Ethereum", word: "ethereum"),
        EVMChain(10, "OP Mainnet", word: "optimism"),
        EVMChain(56, "BNB Smart Chain", word: "bsc"),
        EVMChain(137, "Polygon", word: "polygon"),
        EVMChain(8453, "Base", word: "base"),
        EVMChain(42161, "Arbitrum One", word: "arbitrum"),
        EVMChain(43114, "Avalanche C-Chain", word: "avalanche"),
        EVMChain(84532, "Base Sepolia testnet", word: "base-sepolia"),
        EVMChain(11_155_111, "Sepolia testnet", word: "sepolia"),
    ]
}
