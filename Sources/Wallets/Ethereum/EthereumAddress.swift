// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
package import Protocol
import TextFormats

/// An account on any EVM chain.
package struct EthereumAddress: Hashable, Sendable, CustomStringConvertible {
    /// 20 bytes.
    package let bytes: [UInt8]

    init(_ bytes: [UInt8]) throws(WalletRefusal) {
        guard bytes.count == 20 else { throw .malformed("has an address that does not have 20 bytes") }
        self.bytes = bytes
    }

    init(of key: ExtendedKey) throws {
        bytes = Array(ChainHash.keccak256(Array(try key.point().dropFirst())).suffix(20))
    }

    /// Reads an address. One in mixed case must have the checksum of EIP-55, which catches typing errors.
    package init(_ node: JSONNode) throws(WalletRefusal) {
        bytes = try node.hex(count: 20)
        let written = try node.utf8().suffix(40)
        let isMixed = written.contains { $0 >= 0x61 } && written.contains { (0x41...0x46).contains($0) }
        guard !isMixed || written == digits[...] else {
            throw node.refusal(.badEncoding, "has a wrong checksum (EIP-55)", hint: "copy the address again")
        }
    }

    private var digits: [UInt8] {
        var digits = Array(Hex.encode(bytes).utf8)
        let hash = ChainHash.keccak256(digits)
        for place in digits.indices where digits[place] >= 0x61 {
            if hash[place / 2] & (place.isMultiple(of: 2) ? 0x80 : 0x08) != 0 { digits[place] -= 0x20 }
        }
        return digits
    }

    /// With the checksum of EIP-55.
    package var description: String { "0x" + String(decoding: digits, as: UTF8.self) }
}

/// A call of one of the three methods of ERC-20 that move or release tokens, with exactly their arguments.
package struct TokenCall: Equatable, Sendable {
    /// The methods, by their signatures.
    package enum Method: String, CaseIterable, Sendable {
        case transfer = "transfer(address,uint256)"
        case approve = "approve(address,uint256)"
        case transferFrom = "transferFrom(address,address,uint256)"
    }

    private static let selectors = Method.allCases.map { ($0, ChainHash.keccak256(Array($0.rawValue.utf8)).prefix(4)) }

    package let method: Method
    /// Only for `transferFrom`.
    package let owner: EthereumAddress?
    /// The recipient, or the spender.
    package let to: EthereumAddress
    package let amount: Amount

    init?(_ data: [UInt8]) {
        guard let method = Self.selectors.first(where: { data.starts(with: $0.1) })?.0 else { return nil }
        let count = method == .transferFrom ? 2 : 1
        guard data.count == 36 + 32 * count else { return nil }
        let addresses = (0..<count).compactMap { place -> EthereumAddress? in
            let word = data.dropFirst(4 + 32 * place).prefix(32)
            return word.prefix(12).allSatisfy { $0 == 0 } ? try? EthereumAddress(Array(word.suffix(20))) : nil
        }
        guard addresses.count == count, let to = addresses.last else { return nil }
        self.method = method
        self.to = to
        owner = addresses.dropLast().first
        amount = Amount(bytes: Array(data.suffix(32)))
    }
}
