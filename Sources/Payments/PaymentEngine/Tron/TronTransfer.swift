// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
package import Intent
import Primitives
import TextFormats

/// A payment of TRX or of a TRC-20 token. Its addresses have 20 bytes, without Tron's prefix.
package struct TronTransfer: Equatable, Sendable {
    /// The first byte of every address.
    package static let addressPrefix: UInt8 = 0x41

    package let recipient: [UInt8]
    package let amount: Amount
    /// nil for TRX.
    package let token: [UInt8]?
    /// Whether the rules name the recipient. Only then may it be a contract.
    package var isNamed = false

    package init(recipient: [UInt8], amount: Amount, token: [UInt8]?, isNamed: Bool = false) {
        self.recipient = recipient
        self.amount = amount
        self.token = token
        self.isNamed = isNamed
    }

    package var effect: [UInt8] { SHA256.digest(Array("tron".utf8) + recipient + amount.word + (token ?? [])) }

    /// Of the token's `transfer`.
    var callData: [UInt8] { TokenTransfer.selector + Amount(bytes: recipient).word + amount.word }

    /// The transaction's `raw_data`, as in `core/Tron.proto`.
    ///
    /// - Parameter timestamp: the chain doesn't check it. It keeps two equal payments apart.
    package func rawData(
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
package struct TronTransaction: Equatable, Sendable {
    package let transfer: TronTransfer
    package let rawData: [UInt8]
    /// The solidified block that it references.
    package let referenceBlock: Int64
    /// In milliseconds, by the blocks' times.
    package let expiration: Int64
    /// In sun.
    package let feeLimit: UInt64
    /// The node's estimate.
    package let energy: Int64
    /// Whether its recipient's account didn't exist when it was built.
    package let activates: Bool

    package init(
        transfer: TronTransfer, rawData: [UInt8], referenceBlock: Int64, expiration: Int64, feeLimit: UInt64,
        energy: Int64, activates: Bool
    ) {
        self.transfer = transfer
        self.rawData = rawData
        self.referenceBlock = referenceBlock
        self.expiration = expiration
        self.feeLimit = feeLimit
        self.energy = energy
        self.activates = activates
    }

    /// It doesn't depend on the signature.
    package var id: TransactionID { SHA256.digest(rawData) }

    /// With the signature, and the room that the chain reserves for the result.
    var bandwidth: Int64 { Int64(rawData.count) + 3 + 67 + 64 }
}

// MARK: - In the journal
