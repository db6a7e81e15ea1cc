// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import TextFormats

// BCS, the encoding of Aptos and Sui, and the parts of the language Move that both have.

extension TransactionReader {
    /// Elements after their number.
    mutating func vector<Element>(_ read: (inout TransactionReader) throws -> Element) throws -> [Element] {
        try list(Int(clamping: varint()), read)
    }

    /// An element after a one, or a zero.
    mutating func option<Element>(_ read: (inout TransactionReader) throws -> Element) throws -> Element? {
        let mark = try byte()
        guard mark <= 1 else { throw RequestError.badPresenceFlag(mark) }
        return mark == 1 ? try read(&self) : nil
    }

    /// Passes the mark of an enum of which only the first case is known.
    mutating func requireFirstCase(of what: String) throws {
        let number = try varint()
        guard number == 0 else { throw RequestError.unknown(what, number) }
    }

    mutating func moveAddress() throws -> Address { .move(try take(32)) }

    /// The name of a module, a function or a type.
    fileprivate mutating func identifier() throws -> String {
        let bytes = try counted()
        guard bytes.isMoveIdentifier else {
            throw RequestError.malformed("contains a name that isn't a valid Move identifier")
        }
        return String(decoding: bytes, as: UTF8.self)
    }
}

extension JSONNode {
    /// An address with all 64 digits, and the names that follow it after `::`; nil for any other text.
    func movePath() throws(RequestError) -> [String]? {
        let parts = try string().split(separator: "::", omittingEmptySubsequences: false)
        let digits = parts.first?.hasPrefix("0x") == true ? Array(parts[0].utf8) : []
        guard let number = Amount(digits: digits[...]), number.bitCount <= 256,
            parts.dropFirst().allSatisfy(\.utf8.isMoveIdentifier)
        else { return nil }
        return ["\(Address.move(number.word))"] + parts.dropFirst().map(String.init)
    }

    /// The bytes of a transaction.
    ///
    /// - Parameter hint: for anything but a text in the chain's encoding, such as a library's JSON.
    func moveTransaction(hint: String, decode: (JSONNode) throws -> [UInt8]) throws -> [UInt8] {
        do {
            return try decode(self)
        } catch let error as RequestError {
            throw RequestError(error.reason, field: error.field, message: error.message, hint: hint)
        }
    }
}

extension Collection<UInt8> {
    var isMoveIdentifier: Bool { (1...255).contains(count) && isAlphanumeric(or: "_") }
}

extension Address {
    /// Always with all 64 digits.
    static func move(_ bytes: [UInt8]) -> Address { Address(bytes: bytes, text: "0x" + Hex.encode(bytes)) }

    /// One of the framework's, such as 0x1.
    static func move(system number: UInt8) -> Address { move([UInt8](repeating: 0, count: 31) + [number]) }
}

extension Asset {
    /// - Parameter name: with all 64 digits of its address.
    static func move(token name: String) -> Asset {
        .token(contract: Address(bytes: Array(name.utf8), text: name), decimals: nil)
    }
}

/// The chains have different kinds of types.
enum MoveDialect {
    case aptos, sui
}

/// A function or a struct, with its type arguments.
struct MoveName: Sendable {
    /// The chains permit less.
    private static let deepest = 16

    let package: Address
    let module: String
    let name: String
    let types: [MoveType]

    init(_ reader: inout TransactionReader, of dialect: MoveDialect, depth: Int = 0) throws {
        package = try reader.moveAddress()
        module = try reader.identifier()
        name = try reader.identifier()
        types = try reader.vector { try MoveType(&$0, of: dialect, depth: depth + 1) }
    }

    fileprivate static func require(depth: Int) throws {
        guard depth <= deepest else {
            throw RequestError.malformed("has types nested more than \(deepest) levels deep")
        }
    }

    /// Such as `coin::transfer`.
    var inPackage: String { "\(module)::\(name)" }
    var text: String {
        "\(package)::\(inPackage)\(types.isEmpty ? "" : "<\(types.map(\.text).joined(separator: ", "))>")"
    }
}

/// A type argument.
indirect enum MoveType: Sendable {
    case plain(String)
    case vector(MoveType)
    case structure(MoveName)

    private static let plainNames: [UInt64: String] = [
        0: "bool", 1: "u8", 2: "u64", 3: "u128", 4: "address", 5: "signer", 8: "u16", 9: "u32", 10: "u256",
    ]
    /// As the node numbers them. Aptos's library for TypeScript begins at 11, which the node reads as a function.
    private static let signedNames: [UInt64: String] = [
        12: "i8", 13: "i16", 14: "i32", 15: "i64", 16: "i128", 17: "i256",
    ]

    init(_ reader: inout TransactionReader, of dialect: MoveDialect, depth: Int = 0) throws {
        try MoveName.require(depth: depth)
        switch try reader.varint() {
        case 6: self = .vector(try MoveType(&reader, of: dialect, depth: depth + 1))
        case 7: self = .structure(try MoveName(&reader, of: dialect, depth: depth))
        case 11 where dialect == .aptos: self = .plain(try Self.function(&reader, depth: depth + 1))
        case let number:
            let signed = dialect == .aptos ? Self.signedNames[number] : nil
            guard let name = Self.plainNames[number] ?? signed else {
                throw RequestError.unknown("type tag", number)
            }
            self = .plain(name)
        }
    }

    /// The type of a function: its parameters, its results, and a byte of abilities.
    private static func function(_ reader: inout TransactionReader, depth: Int) throws -> String {
        func parameter(_ reader: inout TransactionReader) throws -> String {
            let (marks, kind) = (["&", "&mut ", ""], Int(try reader.byte()))
            guard kind < marks.count else { throw RequestError.unknown("kind of parameter", kind) }
            return marks[kind] + (try MoveType(&reader, of: .aptos, depth: depth).text)
        }
        let parameters = try reader.vector(parameter).joined(separator: ", ")
        let results = try reader.vector(parameter).joined(separator: ", ")
        return "|\(parameters)|(\(results)) with abilities \(try reader.byte())"
    }

    /// Its name as a type of coin; nil unless it is a struct without type arguments.
    var nameOfCoin: String? {
        if case .structure(let name) = self, name.types.isEmpty { name.text } else { nil }
    }

    var text: String {
        switch self {
        case .plain(let name): name
        case .vector(let element): "vector<\(element.text)>"
        case .structure(let name): name.text
        }
    }
}
