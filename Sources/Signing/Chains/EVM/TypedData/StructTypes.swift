// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ABI
import Contract
import Intent
import Primitives

/// The declared types: at most 64, each with at most 64 fields.
struct StructTypes {
    typealias Field = (name: String, type: String)

    static let domainName = "EIP712Domain"
    static let domain: [Field] = [
        ("name", "string"), ("version", "string"), ("chainId", "uint256"), ("verifyingContract", "address"),
        ("salt", "bytes32"),
    ]

    private(set) var fields: [String: [Field]] = [:]

    /// - Parameter domainFields: give the domain's type if it is left out, as many libraries do.
    init(_ node: JSONNode, domainFields: [String]) throws {
        let types = try node.object()
        let names = Set(types.names)
        fields[Self.domainName] = Self.domain.filter { domainFields.contains($0.name) }
        for name in types.names {
            let list = try types.required(name)
            let own = try list.elements(atMost: 64).map { try Self.field($0, among: names) }
            guard name.isIdentifier, ABIType(simple: name[...]) == nil, Set(own.map(\.name)).count == own.count else {
                throw list.refusal(
                    .badTypedData, "must have a valid name that isn't a built-in type, and unique field names")
            }
            guard name != Self.domainName || own.allSatisfy({ field in Self.domain.contains { $0 == field } }) else {
                throw list.refusal(.badTypedData, "has a field or type that EIP-712 doesn't allow in a domain")
            }
            fields[name] = own
        }
    }

    private static func field(_ node: JSONNode, among names: Set<String>) throws -> Field {
        let object = try node.object(["name", "type"])
        let (name, type) = (try object.required("name").string(), try object.required("type").string())
        var base = type.utf8.count <= 96 ? type[...] : ""
        while let list = base.asList { base = list.element }
        guard name.isIdentifier, base.isIdentifier, ABIType(simple: base) != nil || names.contains(String(base)) else {
            throw node.refusal(.badTypedData, "must have a name that is a valid identifier, and a known type")
        }
        return (name, type)
    }

    /// A type, followed by all that it refers to in the order of their names.
    func text(of name: String) -> String {
        var (found, next): (Set<String>, [String]) = ([], [name])
        while let type = next.popLast() {
            guard let own = fields[type], found.insert(type).inserted else { continue }
            next += own.map { String(decoding: $0.type.utf8.prefix { $0 != UInt8(ascii: "[") }, as: UTF8.self) }
        }
        return ([name] + found.subtracting([name]).sorted())
            .map { "\($0)(\(fields[$0, default: []].map { "\($0.type) \($0.name)" }.joined(separator: ",")))" }.joined()
    }
}

extension ABIType {
    /// The 32 bytes of a value of a type that has no parts, and the value.
    func read(_ node: JSONNode) throws -> (word: [UInt8], value: Value) {
        switch self {
        case .bool:
            let isTrue = try node.truth()
            return (Amount(isTrue ? 1 : 0).word, .truth(isTrue))
        case .address:
            let address = try EthereumAddress(node)
            return (Amount(bytes: address.bytes).word, .address(address.neutral))
        case .string:
            let text = try node.utf8()
            return (ChainHash.keccak256(text), .text(text))
        case .bytes(let count):
            let bytes = try node.hex(count: count)
            let word = count.map { bytes + [UInt8](repeating: 0, count: 32 - $0) } ?? ChainHash.keccak256(bytes)
            return (word, .bytes(bytes))
        case .unsigned(let bits):
            let amount = try node.quantity(bits: bits)
            return (amount.word, .number(Integer(amount)))
        case .signed(let bits):
            guard let number = Integer(digits: try (node.bigNumber ?? node).digits()), number.fits(signedBits: bits)
            else {
                throw node.refusal(.outOfRange, "must be an integer that fits in int\(bits)")
            }
            return (number.word, .number(number))
        case .array, .tuple: throw node.refusal(.badTypedData, "must have a simple type, not an array or a tuple")
        }
    }
}

extension StringProtocol {
    /// Whether the name has none of the characters that structure the text of a type.
    var isIdentifier: Bool {
        (1...64).contains(utf8.count)
            && utf8.allSatisfy { ($0 | 0x20) &- 0x61 < 26 || $0 &- 0x30 < 10 || "_$:".utf8.contains($0) }
    }
}

extension Substring {
    /// The parts of `element[]` or `element[size]`.
    var asList: (element: Substring, size: Int?)? {
        guard last == "]", let open = lastIndex(of: "[") else { return nil }
        let digits = self[open...].dropFirst().dropLast()
        return digits.isEmpty || digits.asSize != nil ? (self[..<open], digits.asSize) : nil
    }
}
