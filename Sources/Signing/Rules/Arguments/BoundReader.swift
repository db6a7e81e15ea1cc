// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ABI
import Contract
import Intent
import TextFormats

/// Reads the `arguments` of a rule.
///
/// A method's signature tells each type, so a wrong entry is refused at once. The type of typed data comes only with a
/// request; its `type` is nil here.
struct BoundReader {
    private static let tests = ["in", "min", "max", "spends", "each"]
    private static let mostEntries = 256

    let ruleNames: RuleNames

    /// An object with an entry for some fields of a tuple. A name may lead into inner tuples, as in `order.amount`.
    func fields(_ node: JSONNode, of type: ABIType?, at path: ArgumentPath) throws -> [ArgumentBound] {
        let object = try node.object()
        let bounds = try object.names.flatMap { name in
            try entry(
                object.required(name), below: name.split(separator: ".", omittingEmptySubsequences: false)[...],
                of: type, at: path)
        }
        guard bounds.count <= Self.mostEntries else {
            throw node.refusal(.badRules, "has more than \(Self.mostEntries) entries")
        }
        return bounds
    }

    private func entry(
        _ node: JSONNode, below names: ArraySlice<Substring>, of type: ABIType?, at path: ArgumentPath
    ) throws -> [ArgumentBound] {
        guard path.count <= 2 * MethodSignature.deepest else { throw node.refusal(.badRules, "is nested too deeply") }
        guard let name = names.first else { return try entry(node, of: type, at: path) }
        switch type {
        case nil:
            guard !name.isEmpty, name.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || "_$".contains($0)) })
            else {
                throw node.refusal(.badRules, "is not a valid field name")
            }
            return try entry(node, below: names.dropFirst(), of: nil, at: path + [.field(String(name))])
        case .tuple(let fields):
            guard let field = fields.enumerated().first(where: { $1.name == name || "\($0)" == name })?.element else {
                throw node.refusal(
                    .badRules, "is not an argument of the method",
                    hint: fields.isEmpty ? nil : "the arguments are \(fields.map(\.name).joined(separator: ", "))")
            }
            return try entry(node, below: names.dropFirst(), of: field.type, at: path + [.field(field.name)])
        case .array(let element, _):
            let each = node.kind == .string ? node : try node.object(["each"]).required("each")
            return try entry(each, below: names, of: element, at: path + [.each])
        default: throw node.refusal(.badRules, "refers to a field of an argument that isn't a tuple")
        }
    }

    private func entry(_ node: JSONNode, of type: ABIType?, at path: ArgumentPath) throws -> [ArgumentBound] {
        if node.kind == .string, try node.string() == "any" { return [ArgumentBound(at: path)] }
        guard node.kind == .object, case let names = try node.object().names, !names.isEmpty else {
            throw node.refusal(.badRules, "must be \"any\", or an object with in, min, max, spends or each")
        }
        switch type {
        case .tuple: return try fields(node, of: type, at: path)
        case .array(let element, _):
            return try entry(node.object(["each"]).required("each"), below: [], of: element, at: path + [.each])
        case nil where names == ["each"]:
            return try entry(node.object().required("each"), below: [], of: nil, at: path + [.each])
        case nil where !names.contains(where: Self.tests.contains): return try fields(node, of: nil, at: path)
        default: return [try bound(node, of: type, at: path)]
        }
    }

    private func bound(_ node: JSONNode, of type: ABIType?, at path: ArgumentPath) throws -> ArgumentBound {
        let tests: [String] =
            switch type {
            case nil, .unsigned: ["in", "min", "max", "spends"]
            case .signed: ["in", "min", "max"]
            default: ["in"]
            }
        let object = try node.object(tests)
        let spends = try object["spends"].map { try ruleNames.requireAssets(named: $0.string(), in: $0) } ?? []
        guard spends.allSatisfy({ $0.contract != nil }) else {
            throw try object.required("spends").refusal(
                .badRules, "must specify a token", hint: "coins sent with a call are counted automatically")
        }
        let lowest = try object["min"].map { try number($0, spending: spends) }
        let highest = try object["max"].map { try number($0, spending: spends) }
        let choices = try object["in"]?.set { try self.choices($0, of: type) }
        return ArgumentBound(
            at: path, choices: choices.map { Set($0.joined()) }, lowest: lowest, highest: highest, spends: spends)
    }

    private func number(_ node: JSONNode, spending assets: [Names.KnownAsset] = []) throws -> ArgumentNumber {
        let digits = try node.digits()
        guard digits.contains(UInt8(ascii: " ")) else {
            guard let number = Integer(digits: digits), number.magnitude.bitCount <= 256 else {
                throw node.refusal(.badRules, "must be a whole number, or an amount with its symbol")
            }
            return .plain(number)
        }
        let quantity = try Quantity(node, in: ruleNames)
        guard assets.isEmpty || quantity.entries.map(\.asset) == assets else {
            throw node.refusal(.badRules, #"must use the same symbol as "spends""#)
        }
        return .amount(quantity)
    }

    /// What an element of `in` stands for. Without a type, a text stands for every value that is written that way.
    private func choices(_ node: JSONNode, of type: ABIType?) throws -> [ArgumentBound.Choice] {
        switch type {
        case .bool: return [.value(.truth(try node.truth()))]
        case .string: return [.value(.text(try node.utf8()))]
        case .bytes(let count): return [.value(.bytes(try node.hex(count: count)))]
        case .address: return [try node.string() == "self" ? .payer : .value(.address(ruleNames.address(node)))]
        case .unsigned, .signed:
            switch try number(node) {
            case .plain(let number): return [.value(.number(number))]
            case .amount(let quantity): return [.amount(quantity)]
            }
        case .array, .tuple, nil:

            let isHexadecimal = (try? node.string().hasPrefix("0x")) == true
            let types: [ABIType] = [.bool, .address, .unsigned(bits: 256), isHexadecimal ? .bytes(nil) : .string]
            let all = types.flatMap { (try? choices(node, of: $0)) ?? [] }
            guard !all.isEmpty else { throw node.refusal(.badRules, "must be a number, a string, true or false") }
            return all
        }
    }
}
