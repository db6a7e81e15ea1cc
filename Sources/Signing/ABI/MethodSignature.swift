// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives

/// A method of a contract, such as `supply(address asset,uint256 amount)`.
package struct MethodSignature: Equatable, Sendable {
    /// Why a text is no signature; completes "The signature …".
    package struct Fault: Error, Equatable {
        package let words: String
    }

    /// The longest text.
    package static let mostBytes = 2048
    /// The deepest nesting of arrays and tuples in an argument.
    package static let deepest = 8

    package let parameters: [ABIParameter]
    /// Without names and spaces.
    package let canonical: String
    /// The first four bytes of a call's data.
    package let selector: [UInt8]

    /// With the names of its arguments, which members must compare with the contract.
    package var named: String { canonical.prefix { $0 != "(" } + ABIType.tuple(parameters).named }

    /// Reads a signature as Solidity's source or its ABI write it, with or without the names of arguments.
    package init(_ text: String) throws(Fault) {
        guard text.utf8.count <= Self.mostBytes, text.utf8.allSatisfy({ (0x20..<0x7F).contains($0) }) else {
            throw Fault(words: "must be at most \(Self.mostBytes) ASCII characters")
        }
        var parser = Parser(rest: text[...])
        var name = parser.word()
        if name == "function", parser.next != "(" { name = parser.word() }
        guard name.first?.isNumber == false else { throw Fault(words: "must start with the method name") }
        parameters = try parser.parameters(depth: 0)
        guard parser.next == nil else { throw Fault(words: "has unexpected text after its arguments") }
        guard parameters.allSatisfy({ $0.type.depth <= Self.deepest }) else { throw Parser.tooDeep }
        canonical = name + ABIType.tuple(parameters).canonical
        selector = Array(ChainHash.keccak256(Array(canonical.utf8)).prefix(4))
    }
}

private struct Parser {
    typealias Fault = MethodSignature.Fault

    static var tooDeep: Fault {
        Fault(words: "has arrays or tuples nested more than \(MethodSignature.deepest) levels deep")
    }

    var rest: Substring

    /// The next character that is no space.
    var next: Character? { rest.first { $0 != " " } }

    /// The next identifier or number; empty if something else follows.
    mutating func word() -> String {
        rest = rest.drop { $0 == " " }
        let word = rest.prefix { $0.isLetter || $0.isNumber || $0 == "_" || $0 == "$" }
        rest = rest[word.endIndex...]
        return String(word)
    }

    private mutating func take(_ character: Character) -> Bool {
        guard next == character else { return false }
        rest = rest.drop { $0 == " " }.dropFirst()
        return true
    }

    /// A list in parentheses.
    mutating func parameters(depth: Int) throws(Fault) -> [ABIParameter] {
        guard depth <= MethodSignature.deepest else { throw Self.tooDeep }
        guard take("(") else { throw Fault(words: "must have its arguments in parentheses, as in deposit()") }
        var all: [ABIParameter] = []
        if take(")") { return all }
        repeat {
            let type = try type(depth: depth)
            var name = word()
            while ["payable", "memory", "calldata"].contains(name) { name = word() }
            guard name.first?.isNumber != true, !all.contains(where: { $0.name == name }) else {
                throw Fault(words: "has an argument name, \"\(name)\", that is a duplicate or starts with a digit")
            }
            all.append(ABIParameter(name.isEmpty ? "\(all.count)" : name, type))
        } while take(",")
        guard take(")") else { throw Fault(words: "is missing a comma or a closing parenthesis") }
        return all
    }

    /// Every value takes at least one word, so that the work of decoding follows the length of the data.
    private mutating func type(depth: Int) throws(Fault) -> ABIType {
        var type = try baseType(depth: depth)
        while take("[") {
            let digits = word()[...]
            guard take("]"), digits.isEmpty || digits.asSize != nil else {
                throw Fault(words: "has an array length that isn't a positive number")
            }
            type = .array(type, count: digits.asSize)
            guard type.depth <= MethodSignature.deepest else { throw Self.tooDeep }
        }
        return type
    }

    private mutating func baseType(depth: Int) throws(Fault) -> ABIType {
        let name = word()
        if name.isEmpty || name == "tuple", next == "(" {
            let fields = try parameters(depth: depth + 1)
            guard !fields.isEmpty else { throw Fault(words: "has an empty tuple") }
            return .tuple(fields)
        }
        let full = name == "uint" || name == "int" ? name + "256" : name
        guard let type = ABIType(simple: full[...]) else {
            throw Fault(words: "has the unknown type \"\(name)\"; write a struct as a tuple, such as (address,uint256)")
        }
        return type
    }
}
