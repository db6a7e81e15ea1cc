// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Primitives

/// Structured data to sign (EIP-712). Only what a type declares is signed, so only that is shown and judged.
struct TypedData: Sendable {
    let primaryType: String
    let chainID: Amount?
    let contract: EthereumAddress?
    /// 19 01 ‖ the hash of the domain ‖ the hash of the message.
    let encoded: [UInt8]
    let details: [Detail]
    /// The paths of the first fields that no type declares.
    let undeclared: [String]

    init(_ node: JSONNode) throws {
        let object = try node.object(["types", "primaryType", "domain", "message"])
        let domain = try object.required("domain")
        let primary = try object.required("primaryType")
        let declared = try object.required("types")
        let types = try StructTypes(declared, domainFields: Self.implied(by: domain, beside: declared))
        primaryType = try primary.string()
        guard types.fields[primaryType] != nil, primaryType.isIdentifier, primaryType != StructTypes.domainName else {
            throw primary.refusal(.badTypedData, "must name the type of the message in \"types\"")
        }
        var encoder = TypedEncoder(types: types)
        let separator = try encoder.word(domain, as: StructTypes.domainName[...], label: "domain")
        let message = try encoder.word(object.required("message"), as: primaryType[...], label: "message")
        encoded = [0x19, 0x01] + separator + message

        let signedDomain = try domain.object(types.fields[StructTypes.domainName, default: []].map(\.name)) { _ in }
        chainID = try signedDomain["chainId"]?.quantity()
        contract = try signedDomain["verifyingContract"].map { try EthereumAddress($0) }
        details = [Detail("Type", text: Array(types.text(of: primaryType).utf8))] + encoder.details
        undeclared = encoder.undeclared
    }

    /// The fields of a domain whose type is left out, as many libraries do. Go writes empty texts for absent bytes.
    private static func implied(by domain: JSONNode, beside types: JSONNode) throws -> [String] {
        guard try types.object()[StructTypes.domainName] == nil else { return [] }
        let fields = try domain.object(StructTypes.domain.map(\.name))
        return fields.names.filter { name in
            !["salt", "verifyingContract"].contains(name) || (try? fields[name]?.utf8()) != []
        }
    }
}

/// Hashes values, and collects what is shown of them. It recurses no deeper than the JSON is nested.
private struct TypedEncoder {
    private static let mostValues = 4096
    private static let mostUndeclared = 16

    let types: StructTypes
    private(set) var details: [Detail] = []
    private(set) var undeclared: [String] = []
    private var typeHashes: [String: [UInt8]] = [:]
    private var count = 0

    init(types: StructTypes) {
        self.types = types
    }

    mutating func word(_ node: JSONNode, as type: Substring, label: String) throws -> [UInt8] {
        count += 1
        guard count <= Self.mostValues else {
            throw RequestError(.outOfRange, "typed_data", "has more than \(Self.mostValues) values")
        }
        if let list = type.asList { return try word(ofList: node, list, label: label) }
        guard let value = try SimpleType(type)?.read(node, label: label) else {
            return try word(ofStruct: node, named: String(type), label: label)
        }
        details.append(value.shown)
        return value.word
    }

    private mutating func word(
        ofList node: JSONNode, _ type: (element: Substring, size: Int?), label: String
    ) throws -> [UInt8] {
        let elements = try node.elements(atMost: Self.mostValues)
        if let size = type.size, size != elements.count {
            throw node.refusal(.outOfRange, "must have \(size) elements")
        }
        if elements.isEmpty { details.append(Detail(label, "[]")) }
        return ChainHash.keccak256(
            try elements.enumerated().flatMap { try word($1, as: type.element, label: "\(label)[\($0)]") })
    }

    private mutating func word(ofStruct node: JSONNode, named name: String, label: String) throws -> [UInt8] {
        let fields = types.fields[name, default: []]
        let object = try node.object(fields.map(\.name)) { stranger in
            if !stranger.isNull, undeclared.count < Self.mostUndeclared { undeclared.append(stranger.path) }
        }
        let hash = typeHashes[name] ?? ChainHash.keccak256(Array(types.text(of: name).utf8))
        typeHashes[name] = hash
        if fields.isEmpty { details.append(Detail(label, "{}")) }
        let values = try fields.flatMap {
            try word(object.required($0.name), as: $0.type[...], label: "\(label).\($0.name)")
        }
        return ChainHash.keccak256(hash + values)
    }
}
