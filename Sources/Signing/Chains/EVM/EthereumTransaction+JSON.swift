// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import Intent
import TextFormats

// Each library writes a transaction a little differently. What can have only one meaning is read; what could change the
// signed bytes is refused.

extension EthereumTransaction {
    private static let fields = [
        "to", "value", "nonce", "gas", "chainId", "maxFeePerGas", "maxPriorityFeePerGas", "type", "data", "gasPrice",
        "from", "accessList", "gasLimit", "input", "maxFeePerBlobGas", "blobVersionedHashes", "authorizationList",
    ]
    /// Unsigned transactions have zeros here. `hash` follows from the rest.
    private static let signatureFields = ["v", "r", "s", "yParity", "sig", "signature", "hash"]
    /// The blobs themselves, which no signature covers. Libraries also write these lists when they are empty.
    private static let sidecar = ["blobs", "commitments", "proofs"]
    /// The OP Stack's name for `maxFeePerBlobGas`.
    private static let otherBlobPrice = "blobFeeCap"
    private static let knownFields = fields + signatureFields + sidecar + [otherBlobPrice]
    /// For each type, the fields of the other types.
    private static let foreignFields = (0...4).map { type in
        var names = type >= 2 ? ["gasPrice"] : ["maxFeePerGas", "maxPriorityFeePerGas"]
        if type == 0 { names.append("accessList") }
        if type != 3 { names += ["maxFeePerBlobGas", otherBlobPrice, "blobVersionedHashes"] }
        if type != 4 { names.append("authorizationList") }
        return names
    }
    /// The types as viem names them.
    private static let typeNames = ["legacy", "eip2930", "eip1559", "eip4844", "eip7702"]

    /// Reads an object as for `eth_signTransaction`, its JSON as a text, or the unsigned bytes in hexadecimal digits.
    package init(_ written: JSONNode) throws {
        let node = try written.unwrapped()
        guard node.kind != .string else {
            let digits = try node.characters()
            try self.init(bytes: Hex.decode(digits.span) ?? node.hex())
            return
        }
        var strangers: [JSONNode.Stranger] = []
        let object = try node.object(Self.knownFields) { stranger in
            if !stranger.isNull, strangers.isEmpty { strangers.append(stranger) }
        }
        try Self.requireNoSignature(in: object)
        let type = try Self.type(of: object)
        if let stranger = strangers.first { throw stranger.refusal(among: Self.fields) }
        try Self.requireNoFieldOfAnotherType(in: object, type: type)
        try self.init(type: type, object)
        try check()
    }

    private init(type: UInt8, _ object: JSONBody) throws {
        self.type = type
        chainID = try object["chainId"]?.quantity() ?? .zero
        nonce = try object.required("nonce").quantity(bits: 64)
        priorityFee = type >= 2 ? try object.required("maxPriorityFeePerGas").quantity() : .zero
        price = try object.required(type >= 2 ? "maxFeePerGas" : "gasPrice").quantity()
        let limit = try object.either("gas", "gasLimit") { try $0.quantity(bits: 64) }
        gas = try limit ?? object.required("gas").quantity()
        value = try object["value"]?.quantity() ?? .zero
        data = try object.either("data", "input") { try $0.hex() } ?? []
        to = try Self.recipient(in: object)
        sender = try object["from"].map { try EthereumAddress($0) }
        accessList = try object["accessList"]?.elements(atMost: 4096).map(Self.access) ?? []
        extra = try Self.extra(of: type, in: object)
    }

    private static func extra(of type: UInt8, in object: JSONBody) throws -> Extra {
        switch type {
        case 3:
            let price = try object.either("maxFeePerBlobGas", otherBlobPrice) { try $0.quantity() }
            return .blobs(
                price: try price ?? object.required("maxFeePerBlobGas").quantity(),
                hashes: try object.required("blobVersionedHashes").elements(atMost: 128).map { try $0.hex(count: 32) })
        case 4:
            let list = try object.required("authorizationList").elements(atMost: 1024)
            return .authorizations(try list.map { try SignedAuthorization($0) })
        default: return .none
        }
    }

    /// Without `type`, the fields decide.
    private static func type(of object: JSONBody) throws -> UInt8 {
        guard let node = object["type"] else {
            if object["authorizationList"]?.isEmptyList == false { return 4 }
            if object["blobVersionedHashes"]?.isEmptyList == false { return 3 }
            if object["maxFeePerGas"] != nil || object["maxPriorityFeePerGas"] != nil { return 2 }
            return object["accessList"] != nil ? 1 : 0
        }
        return try type(node)
    }

    /// Reads the field `type`: a number, or viem's name.
    package static func type(_ node: JSONNode) throws -> UInt8 {
        let named = try node.kind == .string ? typeNames.firstIndex(of: node.string()) : nil
        let number = try named.map(UInt64.init) ?? node.quantity(bits: 64).low
        guard number <= 4 else { throw unknownType }
        return UInt8(number)
    }

    private static func requireNoFieldOfAnotherType(in object: JSONBody, type: UInt8) throws {
        if let blobs = object.firstWithContent(of: sidecar) {
            throw blobs.refusal(
                .unknownField, "isn't covered by the signature, so it's not allowed",
                hint: "send only blobVersionedHashes, and add the blobs to the signed transaction")
        }
        guard let foreign = object.firstWithContent(of: foreignFields[Int(type)]) else { return }
        throw foreign.refusal(.unknownField, "is not allowed in a type \(type) transaction")
    }

    private static func requireNoSignature(in object: JSONBody) throws {
        func isZero(_ name: String) -> Bool { object[name].map { (try? $0.quantity()) == .zero } ?? true }
        // EIP-155 puts the chain id in the place of v until there is a signature.
        var holdsChainID: Bool { (try? object["v"]?.quantity()) == (try? object["chainId"]?.quantity()) }
        guard ["r", "s", "yParity", "sig", "signature"].allSatisfy(isZero), isZero("v") || holdsChainID else {
            throw RequestError.alreadySigned()
        }
    }

    /// web3.py writes `0x` for a new contract.
    private static func recipient(in object: JSONBody) throws -> EthereumAddress? {
        guard let node = object["to"], try !node.hex().isEmpty else { return nil }
        return try EthereumAddress(node)
    }

    private static func access(_ node: JSONNode) throws -> Access {
        let entry = try node.object(["address", "storageKeys"])
        return Access(
            address: try EthereumAddress(entry.required("address")),
            keys: try entry.required("storageKeys").elements(atMost: 4096).map { try $0.hex(count: 32) })
    }
}

extension JSONNode {
    /// A number as Ethereum's libraries write it: also `0x` for zero, and the `BigNumber` of ethers 5.
    package func quantity(bits: Int = 256) throws(RequestError) -> Amount {
        let number = bigNumber ?? self
        let digits = try number.digits()
        return digits.elementsEqual("0x".utf8) ? .zero : try number.amount(digits, bits: bits)
    }

    /// The digits in `{"type":"BigNumber","hex":…}`, or in `{"_hex":…,"_isBigNumber":true}`.
    var bigNumber: JSONNode? {
        guard kind == .object, let object = try? object(["type", "hex", "_hex", "_isBigNumber"]) else { return nil }
        if Set(object.names) == ["type", "hex"], (try? object["type"]?.string()) == "BigNumber" {
            return object["hex"]
        }
        return Set(object.names).subtracting(["_isBigNumber"]) == ["_hex"] ? object["_hex"] : nil
    }

    fileprivate var isEmptyList: Bool { (try? elements(atMost: 0)) != nil }
}

extension JSONBody {
    /// The first of these fields that is present, and not an empty list.
    fileprivate func firstWithContent(of names: [String]) -> JSONNode? {
        for name in names {
            if let node = self[name], !node.isEmptyList { return node }
        }
        return nil
    }

    /// A field that libraries know by two names.
    func either<Value: Equatable>(_ name: String, _ other: String, _ read: (JSONNode) throws -> Value) throws -> Value?
    {
        let first = try self[name].map(read)
        guard let node = self[other] else { return first }
        let second = try read(node)
        guard first == nil || first == second else {
            throw node.refusal(.unknownField, "conflicts with \"\(name)\"", hint: "send only one of them")
        }
        return second
    }
}
