// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import Intent
import Primitives
import Protocol
import TextFormats
import Wallets

/// An account on any EVM chain.
package struct EthereumAddress: Hashable, Sendable, CustomStringConvertible {
    /// 20 bytes.
    package let bytes: [UInt8]
    /// The text, if reading has computed its checksum.
    private var checked: String?

    package init(_ bytes: [UInt8]) throws(RequestError) {
        guard bytes.count == 20 else { throw .malformed("contains an address that isn't 20 bytes long") }
        self.bytes = bytes
    }

    /// A made-up address, for samples.
    package init(filledWith byte: UInt8) {
        bytes = Array(repeating: byte, count: 20)
    }

    init(of key: ExtendedKey) throws {
        self.init(ofPoint: Array(try key.point().dropFirst()))
    }

    /// The address of the public key x ‖ y.
    package init(ofPoint point: [UInt8]) {
        bytes = Array(ChainHash.keccak256(point).suffix(20))
    }

    /// Reads an address. One in mixed case must have the checksum of EIP-55, which catches typing errors.
    package init(_ node: JSONNode) throws(RequestError) {
        bytes = try node.hex(count: 20)
        let written = try node.utf8().suffix(40)
        let isMixed = written.contains { $0 >= 0x61 } && written.contains { (0x41...0x46).contains($0) }
        guard isMixed else { return }
        let text = description
        guard written.elementsEqual(text.utf8.dropFirst(2)) else {
            throw node.refusal(.badEncoding, "has an invalid checksum (EIP-55)", hint: "copy the address again")
        }
        checked = text
    }

    /// Compares the bytes.
    package static func == (one: Self, other: Self) -> Bool { one.bytes == other.bytes }

    /// Hashes the bytes.
    package func hash(into hasher: inout Hasher) { hasher.combine(bytes) }

    private var digits: [UInt8] {
        var digits = Array(Hex.encode(bytes).utf8)
        let hash = ChainHash.keccak256(digits)
        for place in digits.indices where digits[place] >= 0x61 {
            if hash[place / 2] & (place.isMultiple(of: 2) ? 0x80 : 0x08) != 0 { digits[place] -= 0x20 }
        }
        return digits
    }

    /// With the checksum of EIP-55.
    package var description: String { checked ?? "0x" + String(decoding: digits, as: UTF8.self) }

    /// As an intent has it.
    package var neutral: Address { Address(bytes: bytes, text: description) }
}
