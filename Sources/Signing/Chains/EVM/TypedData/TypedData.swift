// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ABI
import Contract
import Intent
import Primitives

/// Structured data to sign (EIP-712). Only what a type declares is signed, so only that is shown and judged.
struct TypedData: Sendable {
    let message: TypedMessage
    /// The type of the message with all that it refers to, whose hash is signed.
    let typeText: String
    let chainID: Amount?
    /// 19 01 ‖ the hash of the domain ‖ the hash of the message.
    let encoded: [UInt8]
    /// The paths of the first fields that no type declares.
    let undeclared: [String]

    init(_ node: JSONNode) throws {
        let object = try node.object(["types", "primaryType", "domain", "message"])
        let domain = try object.required("domain")
        let primary = try object.required("primaryType")
        let declared = try object.required("types")
        let types = try StructTypes(declared, domainFields: Self.implied(by: domain, beside: declared))
        let primaryType = try primary.string()
        guard types.fields[primaryType] != nil, primaryType.isIdentifier, primaryType != StructTypes.domainName else {
            throw primary.refusal(.badTypedData, #"must be the name of the message's type in "types""#)
        }
        var encoder = TypedEncoder(types: types)
        let separator = try encoder.read(domain, asStruct: StructTypes.domainName)
        let content = try encoder.read(object.required("message"), asStruct: primaryType)
        encoded = [0x19, 0x01] + separator.word + content.word
        message = TypedMessage(
            primaryType: primaryType, contract: separator.fields["verifyingContract"]?.asAddress,
            domain: separator.fields, fields: content.fields)
        chainID = separator.fields["chainId"]?.asAmount
        typeText = types.text(of: primaryType)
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

/// Hashes values, and collects them. It recurses no deeper than the JSON is nested.
private struct TypedEncoder {
    private static let mostValues = 4096
    private static let mostUndeclared = 16

    let types: StructTypes
    private(set) var undeclared: [String] = []
    private var typeHashes: [String: [UInt8]] = [:]
    private var count = 0

    init(types: StructTypes) {
        self.types = types
    }

    private mutating func read(_ node: JSONNode, as type: Substring) throws -> (word: [UInt8], value: Value) {
        count += 1
        guard count <= Self.mostValues else {
            throw RequestError(.outOfRange, "typed_data", "has more than \(Self.mostValues) values")
        }
        if let list = type.asList { return try read(node, asListOf: list.element, size: list.size) }
        if let simple = ABIType(simple: type) { return try simple.read(node) }
        let (word, fields) = try read(node, asStruct: String(type))
        return (word, .tuple(fields))
    }

    private mutating func read(
        _ node: JSONNode, asListOf element: Substring, size: Int?
    ) throws -> (word: [UInt8], value: Value) {
        let elements = try node.elements(atMost: Self.mostValues)
        if let size, size != elements.count { throw node.refusal(.outOfRange, "must have \(size) elements") }
        let values = try elements.map { try read($0, as: element) }
        return (ChainHash.keccak256(values.flatMap(\.word)), .list(values.map(\.value)))
    }

    mutating func read(_ node: JSONNode, asStruct name: String) throws -> (word: [UInt8], fields: [NamedValue]) {
        let fields = types.fields[name, default: []]
        let object = try node.object(fields.map(\.name)) { stranger in
            if !stranger.isNull, undeclared.count < Self.mostUndeclared { undeclared.append(stranger.path) }
        }
        let hash = typeHashes[name] ?? ChainHash.keccak256(Array(types.text(of: name).utf8))
        typeHashes[name] = hash
        let values = try fields.map { try read(object.required($0.name), as: $0.type[...]) }
        return (
            ChainHash.keccak256(hash + values.flatMap(\.word)),
            zip(fields, values).map { NamedValue($0.name, $1.value) }
        )
    }
}
