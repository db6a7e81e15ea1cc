// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Primitives
import TextFormats
import Wallets

/// The `raw_data` of a transaction.
struct TronTransaction: AccountTransaction {
    /// The network's prices in sun, as its committee has set them. `fee_limit` covers only energy.
    private enum Price {
        static let byte: UInt64 = 1000
        static let note: UInt64 = 1_000_000
        static let severalSignatures: UInt64 = 1_000_000
    }

    /// What the network counts beside `raw_data`: a signature as a field, with the three bytes that a sender can add to
    /// it, and room for the result.
    private static let otherBytes = 67 + 3 + 64

    let owner: Address?
    let fee: Fee
    let effects: Effects
    let order: [Detail]
    let payload: [UInt8]
    let fixedBytes: [UInt8]?

    var publicKey: [UInt8]? { nil }
    var chainID: ChainID? { nil }

    /// Reads hexadecimal digits, or a node's JSON. Of that, only `raw_data_hex` is signed.
    init(_ written: JSONNode) throws {
        let node = try written.unwrapped()
        guard node.kind == .object else {
            try self.init(bytes: node.hexTransaction())
            return
        }
        let outer = try node.object(["transaction"]) { _ in }
        let object = try (outer["transaction"] ?? node).object(["raw_data_hex", "txID", "signature"]) { _ in }
        guard try object["signature"]?.elements(atMost: 16).isEmpty != false else { throw RequestError.alreadySigned() }
        try self.init(bytes: object.required("raw_data_hex").hexTransaction())
        if let stated = object["txID"], try stated.hex() != SHA256.digest(payload) {
            throw stated.refusal(.badTransaction, "is not the hash of raw_data_hex", hint: "encode raw_data again")
        }
    }

    init(bytes: [UInt8]) throws {
        var message = try ProtobufMessage(bytes, name: "raw_data")
        // `raw_data` has no field 2. A whole transaction has its signatures there.
        var whole = message
        if (try? whole.list(2, "signature"))?.first?.count == 65 { throw RequestError.alreadySigned() }
        let raw = (
            block: try message.bytes(1, "ref_block_bytes"), hash: try message.bytes(4, "ref_block_hash"),
            expiration: try message.natural(8, "expiration"), note: try message.bytes(10, "data"),
            contract: try message.message(11, "contract"), timestamp: try message.natural(14, "timestamp"),
            feeLimit: try message.natural(18, "fee_limit")
        )
        try message.requireNoOther()
        guard raw.block.count == 2, raw.hash.count == 8, let written = raw.contract else {
            throw RequestError.malformed("must have ref_block_bytes of 2 bytes, ref_block_hash of 8, and a contract")
        }
        let contract = try TronContract(written)
        var effects = contract.effects
        effects.memo(raw.note, in: .note)
        var burned = contract.price + Price.byte * UInt64(bytes.asField(1).count + Self.otherBytes)
        if !raw.note.isEmpty { burned += Price.note }
        if contract.permission != 0 {
            burned += Price.severalSignatures
            effects.details.append(Detail("Permission", "\(contract.permission)"))
        }
        owner = contract.owner
        let unreadPrice = contract.hasKnownType ? 0 : contract.price
        fee = Fee(
            Amount(raw.feeLimit + burned), isExact: false,
            remark: ", of which \(Money(coins: raw.feeLimit)) are the limit for energy",
            withoutSideEffects: Amount(raw.feeLimit + burned - unreadPrice))
        order = [
            Detail("Block", data: raw.block + raw.hash),
            Detail("Expires", "\(raw.expiration) ms after 1970; made at \(raw.timestamp)"),
        ]
        payload = bytes
        fixedBytes = raw.note.asField(10) + written.asField(11)
        self.effects = effects
    }

    func signature(by key: ExtendedKey) throws -> [UInt8] { try key.sign(SHA256.digest(payload)) }

    func texts(signature: [UInt8], publicKey: [UInt8]) -> SignedTexts {
        SignedTexts(
            signature: Hex.encode(signature), transaction: Hex.encode(payload.asField(1) + signature.asField(2)),
            identifier: Hex.encode(SHA256.digest(payload)))
    }
}
