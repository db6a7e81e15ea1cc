// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
package import Contract
package import Intent
package import Networks
import TextFormats

/// A chain that the signer can pay on.
package struct ChainName: Hashable, Sendable, CustomStringConvertible {
    /// For messages.
    package static let examples = "base, ethereum, solana, tron, or an EVM chain ID"

    private static let withoutIDs = [
        "solana", "solana-devnet", "solana-testnet", "solana-local", "tron", "tron-nile", "tron-shasta", "tron-local",
    ]

    /// As the journal has it: the digits of an EVM chain's id, and otherwise the name.
    package let id: String
    package let network: Network

    package init(evm chainID: Amount) {
        id = chainID.description
        network = .ethereum
    }

    /// Reads a name or an id, in any case and with any punctuation, such as `Base`, `eip155:8453` or `Solana mainnet`.
    package init?(_ text: String) {
        guard text.utf8.count <= JSONNode.longestTerm else { return nil }
        func plain(_ text: String) -> String { text.lowercased().filter { $0.isLetter || $0.isNumber } }
        let digits = text.lowercased().trimmingPrefix("eip155:")
        if digits.allSatisfy({ $0.isASCII && $0.isNumber }), let number = UInt64(digits) {
            self.init(evm: Amount(number))
            return
        }
        func isNamed(_ names: String...) -> Bool {
            names.contains { [plain($0), plain($0) + "mainnet"].contains(plain(text)) }
        }
        if let chain = EVMChain.all.first(where: { isNamed($0.word, $0.name) }) {
            self.init(evm: Amount(chain.identifier))
            return
        }
        guard let id = Self.withoutIDs.first(where: { isNamed($0) }),
            let network = Network(named: String(id.prefix { $0 != "-" }))
        else { return nil }
        self.init(id: id, network: network)
    }

    private init(id: String, network: Network) {
        self.id = id
        self.network = network
    }

    /// nil unless it is an EVM chain.
    package var evmID: Amount? { network == .ethereum ? Amount(id, decimals: 0) : nil }

    /// For programs and the command line, such as `base`. An EVM chain without a name has its id.
    package var word: String { evmChain?.word ?? id }

    /// For people, such as `Base` or `chain 17000`.
    package var description: String {
        guard network == .ethereum else { return id.prefix(1).uppercased() + id.dropFirst() }
        return evmChain?.name ?? "chain \(id)"
    }

    private var evmChain: EVMChain? {
        let number = UInt64(id)
        return EVMChain.all.first { $0.identifier == number }
    }

    // MARK: How the chain writes things

    /// The address with these bytes.
    package func address(_ bytes: [UInt8]) -> Address {
        switch network.family {
        case .solana: Address(bytes: bytes, text: Base58.usual.encode(bytes))
        default:
            ChainAddresses().address(inWord: Amount(bytes: bytes).word, on: network)
                ?? Address(bytes: bytes, text: Hex.encode(bytes))
        }
    }

    /// A transaction ID as the chain's explorers write it.
    package func text(of transaction: [UInt8]) -> String {
        switch network.family {
        case .solana: Base58.usual.encode(transaction)
        case .tron: Hex.encode(transaction)
        default: "0x\(Hex.encode(transaction))"
        }
    }

    /// Reads the ID of a transaction on any of these chains.
    package static func transactionID(in text: String) -> [UInt8]? {
        guard text.utf8.count <= JSONNode.longestTerm else { return nil }
        if let hash = Hex.decode(text), hash.count == 32 { return hash }
        return Base58.usual.decode(text).flatMap { $0.count == 64 ? $0 : nil }
    }
}

extension Network {
    /// Whether the signer builds and sends its transactions. For the others, it only signs.
    package var hasPayments: Bool {
        switch family {
        case .evm, .solana, .tron: true
        default: false
        }
    }

    /// Reads an address, and writes it in its usual form.
    package func address(in node: JSONNode) throws -> Address {
        guard self == .ethereum else { return try ChainAddresses().address(in: node.short(), on: self) }
        guard (try? node.hex(count: 20)) != nil else {
            throw node.refusal(.badEncoding, "must be an address: 0x and 40 hexadecimal digits")
        }
        let address = try EthereumAddress(node)
        return Address(bytes: address.bytes, text: address.description)
    }
}

extension ChainName {
    /// The usual form of an address on this chain; nil if the text is none.
    package func address(written text: String) -> Address? {
        try? network.address(in: JSONNode(text: text, named: "address"))
    }
}

extension JSONNode {
    /// No name, address, amount or ID is longer, even with every character escaped.
    static let longestTerm = 2048

    /// Checks the length first, because parsing a very long text takes seconds.
    package func short() throws(RequestError) -> JSONNode {
        guard byteCount <= Self.longestTerm else { throw refusal(.outOfRange, "is too long") }
        return self
    }
}

extension JSONNode {
    /// A text as the value of a field, for the readers that name that field in their errors.
    package init(text: String, named name: String) throws(RequestError) {
        // The copy has no spare capacity, which the rows of a long list would all keep.
        guard let node = try? JSONNode(parsing: JSONValue.string(text).compact().map(\.self), name: name) else {
            throw RequestError(.badEncoding, name, "is not valid text")
        }
        self = node
    }
}
