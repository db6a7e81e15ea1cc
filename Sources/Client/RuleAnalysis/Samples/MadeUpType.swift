// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ABI
import Intent
import Rules

/// A type of typed data with exactly the fields that a rule's `arguments` name. Only a request tells the real type, and
/// the rule permits every type with that name and these fields.
struct MadeUpType {
    private typealias Entry = (path: ArraySlice<ArgumentStep>, type: String)

    /// Of each struct, the outermost first.
    private var declarations: [String] = []

    /// As EIP-712 writes a type.
    var text: String { declarations.joined() }

    init(_ name: String, for part: RuleShape) {
        let entries = part.arguments.map { Entry($0.path[...], Self.type(of: $0, on: part.chainID)) }
        declare(name, entries.isEmpty ? [([.field("anything")], "bool")] : entries)
    }

    private mutating func declare(_ name: String, _ entries: [Entry]) {
        let place = declarations.count
        declarations.append("")
        var fields: [String] = []
        var seen: Set<String> = []
        for case .field(let field) in entries.compactMap(\.path.first) where seen.insert(field).inserted {
            fields.append("\(type(of: Self.entries(entries, below: .field(field)))) \(field)")
        }
        declarations[place] = "\(name)(\(fields.joined(separator: ",")))"
    }

    /// An entry for a whole struct or array is `"any"`, so those for its parts decide.
    private mutating func type(of entries: [Entry]) -> String {
        switch entries.compactMap(\.path.first).first {
        case nil: return entries.first?.type ?? "bool"
        case .each: return type(of: Self.entries(entries, below: .each)) + "[]"
        case .field:
            let name = "Part\(declarations.count)"
            declare(name, entries)
            return name
        }
    }

    private static func entries(_ entries: [Entry], below step: ArgumentStep) -> [Entry] {
        entries.filter { $0.path.first == step }.map { ($0.path.dropFirst(), $0.type) }
    }

    private static func type(of bound: ArgumentBound, on chainID: ChainID?) -> String {
        let number = bound.negativeNumber(on: chainID) == nil ? "uint256" : "int256"
        guard bound.choices != nil, bound.lowest == nil, bound.highest == nil, bound.spends.isEmpty else {
            return number
        }
        let types: [(String, ABIType)] = [
            ("address", .address), ("bool", .bool), ("bytes", .bytes(nil)), ("string", .string),
        ]
        return types.first { _, type in bound.listedValues.contains { $0.isOfKind(type) } }?.0 ?? number
    }
}

extension ArgumentBound {
    /// The elements of `in`, apart from `"self"` and amounts with a symbol.
    var listedValues: [Value] {
        (choices ?? []).compactMap { if case .value(let value) = $0 { value } else { nil } }
    }

    /// The highest number that the entry permits, if that is below zero.
    func negativeNumber(on chainID: ChainID?) -> Integer? {
        let listed = listedValues.compactMap { if case .number(let number) = $0 { number } else { nil as Integer? } }
        let highest = [listed.max(), highest?.value(on: chainID)].compactMap(\.self).min()
        return highest?.isNegative == true ? highest : nil
    }
}

extension Value {
    /// For types without parts; sizes are not compared.
    func isOfKind(_ type: ABIType) -> Bool {
        switch (self, type) {
        case (.address, .address), (.truth, .bool), (.bytes, .bytes), (.text, .string): true
        default: false
        }
    }
}
