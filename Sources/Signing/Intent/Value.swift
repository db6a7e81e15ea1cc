// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// An argument of a method, or a field of typed data.
package indirect enum Value: Hashable, Sendable {
    case number(Integer)
    case truth(Bool)
    case address(Address)
    case bytes([UInt8])
    /// In UTF-8, or not.
    case text([UInt8])
    case list([Value])
    case tuple([NamedValue])

    /// nil for any other kind of value.
    package var asAddress: Address? {
        if case .address(let address) = self { address } else { nil }
    }

    /// nil for any other kind of value, and for a negative number.
    package var asAmount: Amount? {
        if case .number(let number) = self, !number.isNegative { number.magnitude } else { nil }
    }

    /// nil for any other kind of value.
    package var asBytes: [UInt8]? {
        if case .bytes(let bytes) = self { bytes } else { nil }
    }
}

/// A value with its name, or with its position from 0 if it has no name.
package struct NamedValue: Hashable, Sendable {
    package let name: String
    package let value: Value

    package init(_ name: String, _ value: Value) {
        self.name = name
        self.value = value
    }

    /// One line for each value inside it, named by its path.
    package var details: [Detail] {
        switch value {
        case .number(let number): [Detail(name, "\(number)")]
        case .truth(let truth): [Detail(name, "\(truth)")]
        case .address(let address): [Detail(name, "\(address)")]
        case .bytes(let bytes): [Detail(name, data: bytes)]
        case .text(let text): [Detail(name, text: text)]
        case .list([]): [Detail(name, "[]")]
        case .tuple([]): [Detail(name, "{}")]
        case .list(let values): values.enumerated().flatMap { NamedValue("\(name)[\($0)]", $1).details }
        case .tuple(let fields): fields.flatMap { NamedValue("\(name).\($0.name)", $0.value).details }
        }
    }
}

extension [NamedValue] {
    /// The value with this name.
    package subscript(name: String) -> Value? { first { $0.name == name }?.value }
}

/// A whole number with a sign.
package struct Integer: Comparable, Hashable, Sendable, CustomStringConvertible {
    package let magnitude: Amount
    /// False for zero.
    package let isNegative: Bool

    package init(_ magnitude: Amount, isNegative: Bool = false) {
        self.magnitude = magnitude
        self.isNegative = isNegative && magnitude != .zero
    }

    /// Reads the digits of an ``Amount``, perhaps after a minus.
    package init?(digits: [UInt8]) {
        let isNegative = digits.first == UInt8(ascii: "-")
        guard let magnitude = Amount(digits: digits.dropFirst(isNegative ? 1 : 0)) else { return nil }
        self.init(magnitude, isNegative: isNegative)
    }

    /// Reads 32 bytes in two's complement.
    package init(word: [UInt8]) {
        let isNegative = word[0] >= 0x80
        self.init(isNegative ? Amount(bytes: word.map(~)) + Amount(1) : Amount(bytes: word), isNegative: isNegative)
    }

    /// In 32 bytes; a negative number in two's complement.
    package var word: [UInt8] { isNegative ? (Amount(bytes: magnitude.word.map(~)) + Amount(1)).word : magnitude.word }

    /// Whether a signed type of this many bits holds it.
    package func fits(signedBits bits: Int) -> Bool {
        let limit = Amount(bytes: [0x80] + [UInt8](repeating: 0, count: bits / 8 - 1))
        return magnitude < limit || isNegative && magnitude == limit
    }

    package var description: String { (isNegative ? "-" : "") + magnitude.description }

    /// Compares the values.
    package static func < (one: Integer, other: Integer) -> Bool {
        guard one.isNegative == other.isNegative else { return one.isNegative }
        return one.isNegative ? other.magnitude < one.magnitude : one.magnitude < other.magnitude
    }
}
