// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol
import TextFormats

extension EthereumTransaction {
    private static let fields = [
        "to", "value", "nonce", "gas", "chainId", "maxFeePerGas", "maxPriorityFeePerGas", "type", "data", "gasPrice",
        "from", "accessList", "gasLimit", "input",
    ]

    /// Reads an object as for `eth_signTransaction`, or the unsigned bytes in hexadecimal digits.
    init(_ node: JSONNode) throws {
        guard node.kind != .string else {
            try self.init(bytes: node.hex())
            return
        }
        self.init()
        do {
            try read(node.object(Self.fields))
        } catch  where (try? node.object().names)?.contains(where: ["r", "s", "v", "yParity"].contains) == true {
            throw WalletRefusal.alreadySigned()
        }
        try check()
    }

    init(bytes: [UInt8]) throws {
        self.init()
        try TransactionReader.whole(bytes) { reader in
            if bytes.first ?? 0 < 0xC0 {
                type = try reader.byte()
                guard type == 1 || type == 2 else { throw Self.unknownType }
            }
            try reader.rlpList { try read(&$0) }
        }
        try check()
    }

    private static var unknownType: WalletRefusal {
        WalletRefusal(.notSupported, "transaction.type", "must be 0, 1 or 2")
    }

    private func check() throws {
        guard (1...64).contains(chainID.bitCount) else {
            throw WalletRefusal(
                .badChainID, "transaction.chainId", "must be present, and from 1 to 2^64 - 1",
                hint: "without it, the transaction would be valid on every chain; Ethereum's main network has 1")
        }
        guard nonce < Amount(UInt64.max) else {
            throw WalletRefusal(.outOfRange, "transaction.nonce", "must be below 2^64 - 1 (EIP-2681)")
        }
        // A forgotten recipient would burn the value in an empty contract.
        guard to != nil || !data.isEmpty else { throw WalletRefusal(.missingField, "transaction.to", "is required") }
        guard priorityFee <= price else {
            throw WalletRefusal(.outOfRange, "transaction.maxPriorityFeePerGas", "must not be above maxFeePerGas")
        }
    }

    // MARK: Bytes

    private mutating func read(_ list: inout TransactionReader) throws {
        if type > 0 { chainID = try list.rlpAmount("chainId") }
        nonce = try list.rlpAmount("nonce", bits: 64)
        if type == 2 { priorityFee = try list.rlpAmount("maxPriorityFeePerGas") }
        price = try list.rlpAmount(type == 2 ? "maxFeePerGas" : "gasPrice")
        gas = try list.rlpAmount("gas", bits: 64)
        let recipient = try list.rlpBytes()
        to = recipient.isEmpty ? nil : try EthereumAddress(recipient)
        value = try list.rlpAmount("value")
        data = try list.rlpBytes()
        if type > 0 { accessList = try list.rlpElements { try $0.rlpList(Self.access) } }
        guard !list.rest.isEmpty else { return }
        // An unsigned transaction of type 0 has its chain and two zeros where the signature will be.
        let (first, r, s) = (try list.rlpAmount("chainId"), try list.rlpBytes(), try list.rlpBytes())
        guard type == 0, r.isEmpty, s.isEmpty else { throw WalletRefusal.alreadySigned() }
        chainID = first
    }

    private static func access(_ entry: inout TransactionReader) throws -> Access {
        Access(
            address: try EthereumAddress(entry.rlpBytes()),
            keys: try entry.rlpElements { keys in
                let key = try keys.rlpBytes()
                guard key.count == 32 else {
                    throw WalletRefusal.malformed("has a storage key that does not have 32 bytes")
                }
                return key
            })
    }

    // MARK: JSON

    private mutating func read(_ object: JSONNode.Object) throws {
        let (highest, tip, access) = (object["maxFeePerGas"], object["maxPriorityFeePerGas"], object["accessList"])
        let number = try object["type"]?.amount(bits: 64).low ?? (highest ?? tip != nil ? 2 : access != nil ? 1 : 0)
        guard number <= 2 else { throw Self.unknownType }
        type = UInt8(number)
        if let foreign = type == 2 ? object["gasPrice"] : highest ?? tip ?? (type == 0 ? access : nil) {
            throw foreign.refusal(.unknownField, "does not belong to a transaction of type \(type)")
        }
        chainID = try object["chainId"]?.amount() ?? .zero
        nonce = try object.required("nonce").amount(bits: 64)
        if type == 2 { priorityFee = try (tip ?? object.required("maxPriorityFeePerGas")).amount() }
        price = try (highest ?? object.required(type == 2 ? "maxFeePerGas" : "gasPrice")).amount()
        gas = try (Self.either("gas", "gasLimit", in: object) ?? object.required("gas")).amount(bits: 64)
        value = try object["value"]?.amount() ?? .zero
        data = try Self.either("data", "input", in: object)?.hex() ?? []
        to = try object["to"].map { try EthereumAddress($0) }
        sender = try object["from"].map { try EthereumAddress($0) }
        accessList = try access?.elements(atMost: 4096).map(Self.access) ?? []
    }

    /// A field that libraries know by two names.
    private static func either(_ name: String, _ other: String, in object: JSONNode.Object) throws -> JSONNode? {
        let (first, second) = (object[name], object[other])
        if let first, let second, first.written != second.written {
            throw second.refusal(.unknownField, "contradicts \"\(name)\"", hint: "send only one of them")
        }
        return first ?? second
    }

    private static func access(_ node: JSONNode) throws -> Access {
        let entry = try node.object(["address", "storageKeys"])
        return Access(
            address: try EthereumAddress(entry.required("address")),
            keys: try entry.required("storageKeys").elements(atMost: 4096).map { try $0.hex(count: 32) })
    }
}
