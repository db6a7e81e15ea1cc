// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import TextFormats

extension JSONNode {
    /// A list with 1 to 1024 elements.
    func set<Element>(_ read: (JSONNode) throws -> Element) throws -> Set<Element> {
        let elements = try elements(atMost: SigningRules.mostEntries)
        guard !elements.isEmpty else { throw refusal(.badRules, "must not be empty") }
        return Set(try elements.map(read))
    }

    /// One of these values, by its word.
    func one<Value>(of values: [Value], _ word: (Value) -> String) throws -> Value {
        let text = try string()
        guard let value = values.first(where: { word($0) == text }) else {
            throw refusal(.badRules, "must be one of \(values.map(word).joined(separator: ", "))")
        }
        return value
    }

    /// The name of a rule or of an address.
    func visibleName() throws -> String {
        let name = try string()
        guard (1...64).contains(name.unicodeScalars.count), name.unicodeScalars.allSatisfy(\.isVisible) else {
            throw refusal(.badRules, "must have 1 to 64 visible characters")
        }
        return name
    }
}
