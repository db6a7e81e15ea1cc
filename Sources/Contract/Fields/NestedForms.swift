// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import TextFormats

/// An object of declared fields.
package struct Object: Form {
    package let fields: Fields

    package init(_ fields: Fields) {
        self.fields = fields
    }

    /// An object with these keys.
    package init(_ keys: some FieldSet) {
        fields = Fields(keys)
    }

    package var rule: String { "an object" }
    package var nested: Fields? { fields }
    package func schema(_ side: Side) -> JSONValue { fields.schema(side) }

    /// Reads the object. Its own fields then read its values.
    package func read(_ node: JSONNode) throws(RequestError) -> JSONBody {
        try node.object(fields)
    }

    /// Writes an object as it was read.
    package func write(_ value: JSONBody, to buffer: inout [UInt8]) {
        buffer += value.node.written
    }
}

/// An object that only the enclave reads: a manifest or share commitments. It is passed on unchanged.
package struct Sealed: Form {
    package init() {}

    package var rule: String { "an object" }
    package func schema(_ side: Side) -> JSONValue { ["type": "object"] }

    package func read(_ node: JSONNode) throws(RequestError) -> [UInt8] {
        try node.require(.object, "an object")
        return node.written
    }

    package func write(_ value: [UInt8], to buffer: inout [UInt8]) {
        buffer += value
    }
}

/// A text or an object whose form depends on the chain, so that only the chain's reader checks it.
package struct Unread: Form {
    package var rule: String { "a string or an object" }

    package func schema(_ side: Side) -> JSONValue { ["type": ["string", "object"]] }

    package func read(_ node: JSONNode) throws(RequestError) -> JSONNode { node }

    package func write(_ value: JSONNode, to buffer: inout [UInt8]) {
        buffer += value.written
    }
}

/// A list of values of one form.
package struct List<Element: Form>: Form {
    let element: Element
    let range: ClosedRange<Int>?

    /// - Parameter range: the allowed number of elements; nil for any.
    package init(_ element: Element, _ range: ClosedRange<Int>? = nil) {
        self.element = element
        self.range = range
    }

    package var rule: String {
        guard let range else { return "a list" }
        if range.count == 1 { return "a list of \(range.lowerBound)" }
        return range.lowerBound == 0
            ? "a list of at most \(range.upperBound)" : "a list of \(range.lowerBound) to \(range.upperBound)"
    }
    package var nested: Fields? { element.nested }

    package func schema(_ side: Side) -> JSONValue {
        (["type": "array", "items": element.schema(side)] as JSONValue)
            .adding("minItems", range.map { .number($0.lowerBound) })
            .adding("maxItems", range.map { .number($0.upperBound) })
    }

    package func read(_ node: JSONNode) throws(RequestError) -> [Element.Value] {
        let places = try node.elements(stoppingAfter: range?.upperBound ?? .max)
        guard range?.contains(places.count) ?? true else { throw .outOfRange(node.path, expected: rule) }
        var values: [Element.Value] = []
        values.reserveCapacity(places.count)
        for place in places { values.append(try element.read(place)) }
        return values
    }

    package func write(_ value: [Element.Value], to buffer: inout [UInt8]) {
        buffer.writeList(value) { element.write($1, to: &$0) }
    }
}

extension [UInt8] {
    /// Writes a JSON list.
    mutating func writeList<Item>(_ elements: [Item], _ write: (inout [UInt8], Item) -> Void) {
        append(UInt8(ascii: "["))
        for (index, element) in elements.enumerated() {
            if index > 0 { append(UInt8(ascii: ",")) }
            write(&self, element)
        }
        append(UInt8(ascii: "]"))
    }
}
