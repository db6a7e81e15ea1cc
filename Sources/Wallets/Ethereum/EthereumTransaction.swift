// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
import Protocol
import TextFormats

/// An unsigned transaction of type 0 (EIP-155), 1 (EIP-2930) or 2 (EIP-1559). Its bytes are always written from these
/// values, so it signs what it shows.
package struct EthereumTransaction: Equatable, Sendable {
    struct Access: Equatable {
        let address: EthereumAddress
        let keys: [[UInt8]]
    }

    var type: UInt8 = 0
    package var chainID = Amount.zero
    var nonce = Amount.zero
    var priorityFee = Amount.zero
    /// The highest price of one unit of gas.
    var price = Amount.zero
    var gas = Amount.zero
    /// nil creates a contract.
    package var to: EthereumAddress?
    package var value = Amount.zero
    package var data: [UInt8] = []
    var accessList: [Access] = []
    /// The account that the client expects to sign. It is not part of the bytes.
    var sender: EthereumAddress?

    /// The most that the transaction can cost.
    package var fee: Amount { price.times(gas.low) }
    package var tokenCall: TokenCall? { to == nil ? nil : TokenCall(data) }

    /// The bytes that are hashed, or with a signature r ‖ s ‖ v those that are sent to the network.
    func encoded(signature: [UInt8]? = nil) -> [UInt8] { encoded(commonFields, signature: signature) }

    /// The fields that are the same with and without a signature.
    private var commonFields: [UInt8] {
        var fields: [UInt8] = []
        fields.reserveCapacity(192 + data.count)
        if type > 0 { fields.append(rlp: chainID.bytes) }
        fields.append(rlp: nonce.bytes)
        if type == 2 { fields.append(rlp: priorityFee.bytes) }
        for field in [price.bytes, gas.bytes, to?.bytes ?? [], value.bytes, data] { fields.append(rlp: field) }
        if type > 0 { fields.append(rlpList: encodedAccessList) }
        return fields
    }

    private func encoded(_ fields: consuming [UInt8], signature: [UInt8]?) -> [UInt8] {
        if let signature {
            let parity = UInt64(signature[64])
            fields.append(rlp: (type == 0 ? chainID.times(2, plus: 35 + parity) : Amount(parity)).bytes)
            for half in [0..<32, 32..<64] { fields.append(rlp: Amount(bytes: Array(signature[half])).bytes) }
        } else if type == 0 {
            for field in [chainID.bytes, [], []] { fields.append(rlp: field) }
        }
        var bytes = type == 0 ? [] : [type]
        bytes.append(rlpList: fields)
        return bytes
    }

    private var encodedAccessList: [UInt8] {
        accessList.reduce(into: []) { list, access in
            var entry: [UInt8] = []
            entry.append(rlp: access.address.bytes)
            entry.append(rlpList: access.keys.reduce(into: []) { $0.append(rlp: $1) })
            list.append(rlpList: entry)
        }
    }

    func sign(with key: ExtendedKey) throws -> Signed {
        if let sender, try sender != EthereumAddress(of: key) {
            throw WalletRefusal(.foreignKey, "transaction.from", "is not the address of this wallet at this path")
        }
        let fields = commonFields
        let signature = try key.sign(ChainHash.keccak256(encoded(fields, signature: nil)))
        let signed = encoded(fields, signature: signature)
        return Signed(
            key: key, signature: Hex.encode(signature), transaction: "0x" + Hex.encode(signed),
            identifier: "0x" + Hex.encode(ChainHash.keccak256(signed)))
    }

    var words: [Statement] {
        func coins(_ wei: Amount) -> String {
            "\(wei.text(decimals: 18)) \(chainID == Amount(1) ? "ETH" : "of the chain's coin") (\(wei) wei)"
        }
        var words: [Statement] = [("Chain id", "\(chainID)")]
        if let call = tokenCall, let to {
            let isUnlimited = call.amount.bitCount == 256
            words += [("Token", "\(to)"), ("Method", call.method.rawValue)]
            if let owner = call.owner { words.append(("Owner", "\(owner)")) }
            words.append((call.method == .approve ? "Spender" : "To", "\(call.to)"))
            words.append(("Amount", "\(isUnlimited ? "UNLIMITED: " : "")\(call.amount) of the token's smallest unit"))
        } else {
            words.append(("To", to?.description ?? "a new contract"))
            if !data.isEmpty { words.append(("Unknown data", "0x" + Hex.encode(data))) }
        }
        words += [("Value", coins(value)), ("Fee", "at most \(coins(fee))"), ("Nonce", "\(nonce)")]
        let tip = type == 2 ? ", of which \(priorityFee) are the tip" : ""
        words.append(("Gas", "\(gas) at \(price) wei\(tip); type \(type)"))
        return words
            + accessList.map { ("Accesses", (["\($0.address)"] + $0.keys.map(Hex.encode)).joined(separator: " ")) }
    }
}
