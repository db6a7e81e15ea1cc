// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// A type of Solidity's contract ABI.
package indirect enum ABIType: Equatable, Sendable {
    case bool, address, string
    /// Of this length, or of any.
    case bytes(Int?)
    case unsigned(bits: Int)
    case signed(bits: Int)
    /// Of this length, or of any.
    case array(ABIType, count: Int?)
    case tuple([ABIParameter])

    /// Reads a type that has no parts, such as `uint256`.
    package init?(simple text: Substring) {
        let letters = text.prefix { !$0.isNumber }
        let digits = text[letters.endIndex...]
        guard let size = digits.isEmpty ? 0 : digits.asSize else { return nil }
        switch (letters, size) {
        case ("bool", 0): self = .bool
        case ("address", 0): self = .address
        case ("string", 0): self = .string
        case ("bytes", 0...32): self = .bytes(size == 0 ? nil : size)
        case ("uint", 8...256) where size.isMultiple(of: 8): self = .unsigned(bits: size)
        case ("int", 8...256) where size.isMultiple(of: 8): self = .signed(bits: size)
        default: return nil
        }
    }

    /// As the hash of a signature has it.
    package var canonical: String {
        switch self {
        case .bool: "bool"
        case .address: "address"
        case .string: "string"
        case .bytes(let count): "bytes" + (count.map(String.init) ?? "")
        case .unsigned(let bits): "uint\(bits)"
        case .signed(let bits): "int\(bits)"
        case .array(let element, let count): "\(element.canonical)[\(count.map(String.init) ?? "")]"
        case .tuple(let fields): "(\(fields.map(\.type.canonical).joined(separator: ",")))"
        }
    }

    /// The same with the names of its fields.
    var named: String {
        switch self {
        case .array(let element, let count): "\(element.named)[\(count.map(String.init) ?? "")]"
        case .tuple(let fields):
            "(\(fields.map { $0.type.named + (Int($0.name) == nil ? " \($0.name)" : "") }.joined(separator: ",")))"
        case .bool, .address, .string, .bytes, .unsigned, .signed: canonical
        }
    }

    /// Whether its values stand behind an offset, because their length varies.
    package var isDynamic: Bool {
        switch self {
        case .string, .bytes(nil), .array(_, nil): true
        case .bool, .address, .bytes, .unsigned, .signed: false
        case .array(let element, _): element.isDynamic
        case .tuple(let fields): fields.contains(where: \.type.isDynamic)
        }
    }

    /// How many arrays and tuples its innermost value is in.
    var depth: Int {
        switch self {
        case .bool, .address, .string, .bytes, .unsigned, .signed: 0
        case .array(let element, _): 1 + element.depth
        case .tuple(let fields): 1 + (fields.map(\.type.depth).max() ?? 0)
        }
    }
}

/// An argument of a method, or a field of a tuple.
package struct ABIParameter: Equatable, Sendable {
    /// Its position from 0, if the signature gives no name.
    package let name: String
    package let type: ABIType

    package init(_ name: String, _ type: ABIType) {
        self.name = name
        self.type = type
    }
}

extension Substring {
    /// A number above zero, without a sign or leading zeros.
    package var asSize: Int? {
        guard let number = Int(self), number > 0, "\(number)" == self else { return nil }
        return number
    }
}
