// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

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
            guard name.isIdentifier, SimpleType(name[...]) == nil, Set(own.map(\.name)).count == own.count else {
                throw list.refusal(.badTypedData, "must have a name of its own, and fields with different names")
            }
            guard name != Self.domainName || own.allSatisfy({ field in Self.domain.contains { $0 == field } }) else {
                throw list.refusal(.badTypedData, "has a field or a type that EIP-712 does not give a domain")
            }
            fields[name] = own
        }
    }

    private static func field(_ node: JSONNode, among names: Set<String>) throws -> Field {
        let object = try node.object(["name", "type"])
        let (name, type) = (try object.required("name").string(), try object.required("type").string())
        var base = type.utf8.count <= 96 ? type[...] : ""
        while let list = base.asList { base = list.element }
        guard name.isIdentifier, base.isIdentifier, SimpleType(base) != nil || names.contains(String(base)) else {
            throw node.refusal(.badTypedData, "must have an identifier as its name, and a known type")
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

/// The types that need no declaration.
enum SimpleType {
    case bool, address, string
    case bytes(Int?)
    case unsigned(Int)
    case signed(Int)

    init?(_ text: Substring) {
        let letters = text.prefix { !$0.isNumber }
        let digits = text[letters.endIndex...]
        guard let size = digits.isEmpty ? 0 : digits.asSize else { return nil }
        switch (letters, size) {
        case ("bool", 0): self = .bool
        case ("address", 0): self = .address
        case ("string", 0): self = .string
        case ("bytes", 0...32): self = .bytes(size == 0 ? nil : size)
        case ("uint", 8...256) where size.isMultiple(of: 8): self = .unsigned(size)
        case ("int", 8...256) where size.isMultiple(of: 8): self = .signed(size)
        default: return nil
        }
    }

    /// The 32 bytes of a value, and how it is shown.
    func read(_ node: JSONNode, label: String) throws -> (word: [UInt8], shown: Detail) {
        switch self {
        case .bool:
            let isTrue = try node.truth()
            return (Amount(isTrue ? 1 : 0).word, Detail(label, "\(isTrue)"))
        case .address:
            let address = try EthereumAddress(node)
            return (Amount(bytes: address.bytes).word, Detail(label, "\(address)"))
        case .string:
            let text = try node.utf8()
            return (ChainHash.keccak256(text), Detail(label, text: text))
        case .bytes(let count):
            let bytes = try node.hex(count: count)
            let word = count.map { bytes + [UInt8](repeating: 0, count: 32 - $0) } ?? ChainHash.keccak256(bytes)
            return (word, Detail(label, data: bytes))
        case .unsigned(let bits):
            let amount = try node.quantity(bits: bits)
            return (amount.word, Detail(label, "\(amount)"))
        case .signed(let bits):
            let number = try Self.signed(node.bigNumber ?? node, bits: bits)
            return (number.word, Detail(label, "\(number.text)"))
        }
    }

    /// Two's complement.
    private static func signed(_ node: JSONNode, bits: Int) throws -> (word: [UInt8], text: String) {
        let digits = try node.digits()
        let isNegative = digits.first == UInt8(ascii: "-")
        let limit = Amount(bytes: [0x80] + [UInt8](repeating: 0, count: bits / 8 - 1))
        guard let size = Amount(digits: digits.dropFirst(isNegative ? 1 : 0)),
            size < limit || isNegative && size == limit
        else { throw node.refusal(.outOfRange, "must be a whole number that fits into int\(bits)") }
        guard isNegative, size != .zero else { return (size.word, "\(size)") }
        return (Amount(bytes: size.word.map(~)).times(1, plus: 1).word, "-\(size)")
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
    /// A number above zero, without a sign or leading zeros.
    fileprivate var asSize: Int? { Int(self).flatMap { $0 > 0 && "\($0)" == self ? $0 : nil } }

    /// The parts of `element[]` or `element[size]`.
    var asList: (element: Substring, size: Int?)? {
        guard last == "]", let open = lastIndex(of: "[") else { return nil }
        let digits = self[open...].dropFirst().dropLast()
        return digits.isEmpty || digits.asSize != nil ? (self[..<open], digits.asSize) : nil
    }
}
