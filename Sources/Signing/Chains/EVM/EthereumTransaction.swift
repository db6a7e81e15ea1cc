// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent

/// An unsigned transaction of type 0 (EIP-155), 1 (EIP-2930), 2 (EIP-1559), 3 (EIP-4844) or 4 (EIP-7702). Its bytes are
/// always written from these values, so it signs what it shows.
package struct EthereumTransaction: Equatable, Sendable {
    /// An entry of the access list.
    package struct Access: Equatable {
        package let address: EthereumAddress
        package let keys: [[UInt8]]
    }

    /// What types 3 and 4 add to type 2.
    package enum Extra: Equatable {
        case none
        /// The highest price of one unit of their gas, and their hashes.
        case blobs(price: Amount, hashes: [[UInt8]])
        case authorizations([SignedAuthorization])
    }

    package var type: UInt8
    package let chainID: Amount
    package var nonce: Amount
    /// Zero for types 0 and 1.
    package var priorityFee: Amount
    /// The highest price of one unit of gas.
    package var price: Amount
    package var gas: Amount
    /// nil creates a contract.
    package let to: EthereumAddress?
    package let value: Amount
    package let data: [UInt8]
    package let accessList: [Access]
    package var extra: Extra
    /// The account that the client expects to sign. It is not part of the bytes.
    let sender: EthereumAddress?

    static var unknownType: RequestError { RequestError(.notSupported, "transaction.type", "must be from 0 to 4") }

    /// Refuses what no network accepts, and what would lose money by mistake.
    func check() throws {
        guard (1...64).contains(chainID.bitCount) else {
            throw RequestError(
                .badChainID, "transaction.chainId", "is required and must be from 1 to 2^64 - 1",
                hint: "without a chain ID, the transaction would be valid on every chain; use 1 for Ethereum mainnet")
        }
        guard nonce < Amount(UInt64.max) else {
            throw RequestError(.outOfRange, "transaction.nonce", "must be below 2^64 - 1 (EIP-2681)")
        }
        // A forgotten recipient would burn the value in an empty contract.
        guard to != nil || !data.isEmpty else { throw RequestError(.missingField, "transaction.to", "is required") }
        guard priorityFee <= price else {
            throw RequestError(.outOfRange, "transaction.maxPriorityFeePerGas", "must not exceed maxFeePerGas")
        }
        guard to != nil || extra == .none else {
            throw RequestError(.missingField, "transaction.to", "is required: types 3 and 4 cannot create a contract")
        }
        if case .blobs(_, let hashes) = extra,
            hashes.isEmpty || hashes.contains(where: { $0.count != 32 || $0[0] != 1 })
        {
            throw RequestError(
                .outOfRange, "transaction.blobVersionedHashes",
                "must contain at least one hash, and each hash must be 32 bytes long and start with 0x01")
        }
        guard extra != .authorizations([]) else {
            throw RequestError(.outOfRange, "transaction.authorizationList", "must not be empty")
        }
    }

    /// The bytes that are hashed, or with a signature r ‖ s ‖ v those that are sent to the network.
    package func encoded(signature: [UInt8]? = nil) -> [UInt8] {
        var fields: [UInt8] = []
        fields.reserveCapacity(192 + data.count)
        if type > 0 { fields.append(rlp: chainID.bytes) }
        fields.append(rlp: nonce.bytes)
        if type >= 2 { fields.append(rlp: priorityFee.bytes) }
        for field in [price.bytes, gas.bytes, to?.bytes ?? [], value.bytes, data] { fields.append(rlp: field) }
        if type > 0 { fields.append(rlpList: encodedAccessList) }
        fields += encodedExtra
        for field in lastFields(signature) { fields.append(rlp: field.bytes) }
        var bytes = type == 0 ? [] : [type]
        bytes.append(rlpList: fields)
        return bytes
    }

    /// All fields but the nonce, the gas and the prices. Types 0, 1 and 2 differ only in how they state those.
    var fixedBytes: [UInt8] {
        var fields: [UInt8] = []
        for field in [chainID.bytes, to?.bytes ?? [], value.bytes, data] { fields.append(rlp: field) }
        fields.append(rlpList: encodedAccessList)
        switch extra {
        case .none: return fields
        case .blobs(_, let hashes): return fields + [3] + hashes.joined()
        case .authorizations: return fields + [4] + encodedExtra
        }
    }

    /// v, r and s. An unsigned transaction of type 0 has its chain and two zeros in their place.
    package func lastFields(_ signature: [UInt8]?) -> [Amount] {
        guard let signature else { return type == 0 ? [chainID, .zero, .zero] : [] }
        let parity = UInt64(signature[64])
        let v = type == 0 ? chainID.times(2, plus: 35 + parity) : Amount(parity)
        return [v, Amount(bytes: Array(signature[0..<32])), Amount(bytes: Array(signature[32..<64]))]
    }

    private var encodedExtra: [UInt8] {
        var fields: [UInt8] = []
        switch extra {
        case .none: break
        case .blobs(let price, let hashes):
            fields.append(rlp: price.bytes)
            fields.append(rlpList: hashes.reduce(into: []) { $0.append(rlp: $1) })
        case .authorizations(let list):
            fields.append(rlpList: list.reduce(into: []) { $0.append(rlpList: $1.encodedFields) })
        }
        return fields
    }

    private var encodedAccessList: [UInt8] {
        accessList.reduce(into: []) { list, access in
            var entry: [UInt8] = []
            entry.append(rlp: access.address.bytes)
            entry.append(rlpList: access.keys.reduce(into: []) { $0.append(rlp: $1) })
            list.append(rlpList: entry)
        }
    }
}

// MARK: Reading the bytes

extension EthereumTransaction {
    package init(bytes: [UInt8]) throws {
        self = try TransactionReader.whole(bytes) { reader in
            let isTyped = bytes.first ?? 0 < 0xC0
            let type = isTyped ? try reader.byte() : 0
            guard !isTyped || (1...4).contains(type) else { throw Self.unknownType }
            return try reader.rlpList { try EthereumTransaction(type: type, fields: &$0) }
        }
        try check()
    }

    private init(type: UInt8, fields list: inout TransactionReader) throws {
        self.type = type
        let leadingChainID = type > 0 ? try list.rlpAmount("chainId") : .zero
        nonce = try list.rlpAmount("nonce", bits: 64)
        priorityFee = type >= 2 ? try list.rlpAmount("maxPriorityFeePerGas") : .zero
        price = try list.rlpAmount(type >= 2 ? "maxFeePerGas" : "gasPrice")
        gas = try list.rlpAmount("gas", bits: 64)
        let recipient = try list.rlpBytes()
        to = recipient.isEmpty ? nil : try EthereumAddress(recipient)
        value = try list.rlpAmount("value")
        data = try list.rlpBytes()
        accessList = type > 0 ? try list.rlpElements { try $0.rlpList(Self.access) } : []
        extra = try Self.extra(of: type, &list)
        sender = nil
        let v = try Self.emptySignature(&list)
        guard type == 0 || v == .zero else { throw RequestError.alreadySigned() }
        chainID = type == 0 ? v : leadingChainID
    }

    private static func extra(of type: UInt8, _ list: inout TransactionReader) throws -> Extra {
        switch type {
        case 3:
            .blobs(price: try list.rlpAmount("maxFeePerBlobGas"), hashes: try list.rlpElements { try $0.rlpBytes() })
        case 4: .authorizations(try list.rlpElements { try $0.rlpList { try SignedAuthorization(&$0) } })
        default: .none
        }
    }

    /// Reads the places of v, r and s, if they are there. go-ethereum writes zeros for a missing signature.
    ///
    /// - Returns: v.
    private static func emptySignature(_ list: inout TransactionReader) throws -> Amount {
        guard !list.rest.isEmpty else { return .zero }
        let v = try list.rlpAmount("chainId")
        guard try list.rlpBytes().isEmpty, try list.rlpBytes().isEmpty else { throw RequestError.alreadySigned() }
        return v
    }

    private static func access(_ entry: inout TransactionReader) throws -> Access {
        Access(
            address: try EthereumAddress(entry.rlpBytes()),
            keys: try entry.rlpElements { keys in
                let key = try keys.rlpBytes()
                guard key.count == 32 else {
                    throw RequestError.malformed("contains a storage key that isn't 32 bytes long")
                }
                return key
            })
    }
}
