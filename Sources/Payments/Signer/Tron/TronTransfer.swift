// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import Primitives
import TextFormats

/// A payment of TRX or of a TRC-20 token. Its addresses have 20 bytes, without Tron's prefix.
struct TronTransfer: Equatable, Sendable {
    static let addressPrefix: UInt8 = 0x41

    let recipient: [UInt8]
    let amount: Amount
    /// nil for TRX.
    let token: [UInt8]?
    /// Whether the rules name the recipient. Only then may it be a contract.
    var isNamed = false

    var effect: [UInt8] { SHA256.digest(Array("tron".utf8) + recipient + amount.word + (token ?? [])) }

    /// Of the token's `transfer`.
    var callData: [UInt8] { TokenTransfer.selector + Amount(bytes: recipient).word + amount.word }

    /// The transaction's `raw_data`, as in `core/Tron.proto`.
    ///
    /// - Parameter timestamp: the chain doesn't check it. It keeps two equal payments apart.
    func rawData(
        from payer: [UInt8], reference: TronBlock, expiration: Int64, timestamp: Int64, feeLimit: UInt64
    ) -> [UInt8] {
        func number(_ value: UInt64, _ field: UInt64) -> [UInt8] {
            value == 0 ? [] : .varint(8 * field) + .varint(value)
        }
        func address(_ bytes: [UInt8], _ field: UInt64) -> [UInt8] { ([Self.addressPrefix] + bytes).asField(field) }

        let (type, name): (UInt64, String) = token == nil ? (1, "Transfer") : (31, "TriggerSmart")
        let rest = token.map { address($0, 2) + callData.asField(4) } ?? address(recipient, 2) + number(amount.low, 3)
        let url = Array("type.googleapis.com/protocol.\(name)Contract".utf8)
        let parameter = url.asField(1) + (address(payer, 1) + rest).asField(2)
        let fields = [
            Array(reference.id[6..<8]).asField(1), Array(reference.id[8..<16]).asField(4),
            number(UInt64(expiration), 8), (number(type, 1) + parameter.asField(2)).asField(11),
            number(UInt64(timestamp), 14), number(feeLimit, 18),
        ]
        return Array(fields.joined())
    }
}

/// A `raw_data` that is ready to be signed.
struct TronTransaction: Equatable, Sendable {
    let transfer: TronTransfer
    let rawData: [UInt8]
    /// The solidified block that it references.
    let referenceBlock: Int64
    /// In milliseconds, by the blocks' times.
    let expiration: Int64
    /// In sun.
    let feeLimit: UInt64
    /// The node's estimate.
    let energy: Int64
    /// Whether its recipient's account didn't exist when it was built.
    let activates: Bool

    /// It doesn't depend on the signature.
    var id: TransactionID { SHA256.digest(rawData) }

    /// With the signature, and the room that the chain reserves for the result.
    var bandwidth: Int64 { Int64(rawData.count) + 3 + 67 + 64 }
}

// MARK: - In the journal

extension TronTransfer: JSONColumn {
    init(_ fields: JSONBody) throws {
        try self.init(
            recipient: fields.required("recipient").hex(count: 20), amount: fields.required("amount").amount(bits: 256),
            token: fields["token"]?.hex(count: 20), isNamed: fields.required("is_named").truth())
    }

    var json: JSONValue {
        .fields([
            "recipient": .hex(recipient), "amount": .string("\(amount)"), "token": token.map(JSONValue.hex),
            "is_named": .bool(isNamed),
        ])
    }
}

extension TronTransaction: JSONColumn {
    init(_ fields: JSONBody) throws {
        try self.init(
            transfer: TronTransfer(fields.required("transfer").object()), rawData: fields.required("raw_data").hex(),
            referenceBlock: fields.count("reference_block"), expiration: fields.count("expiration"),
            feeLimit: UInt64(fields.count("fee_limit")), energy: fields.count("energy"),
            activates: fields.required("activates").truth())
    }

    var json: JSONValue {
        .fields([
            "transfer": transfer.json, "raw_data": .hex(rawData), "reference_block": .number(referenceBlock),
            "expiration": .number(expiration), "fee_limit": .number(feeLimit), "energy": .number(energy),
            "activates": .bool(activates),
        ])
    }
}
