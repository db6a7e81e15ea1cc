// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import Intent
import SignerAPI
package import TextFormats

/// A token's `Transfer` event, on an EVM chain or Tron. Addresses have 20 bytes.
package struct TransferEvent: Sendable {
    /// The Keccak-256 of `Transfer(address,address,uint256)`.
    package static let topic = Hex.decode("ddf252ad1be2c89b69c2b068fc378daa952ba7f163c4a11628f55a4df523b3ef") ?? []

    package let token: [UInt8]
    package let sender: [UInt8]
    package let recipient: [UInt8]
    package let amount: Amount
    /// Whether a filter can find it. Some early tokens have the addresses in the data, and NFTs index a third value.
    package let isStandard: Bool

    /// Reads a log of `eth_getLogs` or of a receipt; nil for any other event.
    package init?(log: JSONNode) throws {
        // Tron's receipts leave out empty fields.
        let fields = try log.members(["address", "topics", "data"])
        let topics = try fields["topics"]?.elements(atMost: 4).map { try $0.hex(count: 32) } ?? []
        guard topics.first == Self.topic else { return nil }
        let words = Array(topics.dropFirst().joined()) + (try fields["data"]?.hex() ?? [])
        guard words.count == 96 else { return nil }
        let contract = try fields.required("address").hex()
        guard (20...21).contains(contract.count) else { throw log.refusal(.badEncoding, "has an invalid address") }
        token = Array(contract.suffix(20))
        sender = Array(words[12..<32])
        recipient = Array(words[44..<64])
        amount = Amount(bytes: Array(words[64...]))
        isStandard = topics.count == 3
    }

    /// An address as a filter names it.
    package static func topic(of address: [UInt8]) -> JSONValue { .data(Amount(bytes: address).word) }

    /// The call data of `balanceOf(address)`.
    static func balanceCall(of holder: [UInt8]) -> [UInt8] { [0x70, 0xA0, 0x82, 0x31] + Amount(bytes: holder).word }
}
