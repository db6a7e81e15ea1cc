// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
package import Contract
package import Intent
package import TextFormats

/// JSON that is put together from written parts, so that other people's numbers and texts pass unchanged.
package struct WrittenJSON: Sendable {
    /// An object's members, in their order.
    package typealias Members = [(name: String, value: WrittenJSON?)]

    package let bytes: [UInt8]

    /// JSON's `null`.
    package static let null = WrittenJSON(JSONValue.null)

    /// - Parameter bytes: one value, which the caller has written or checked.
    package init(valid bytes: [UInt8]) {
        self.bytes = bytes
    }

    package init(_ value: JSONValue) {
        bytes = value.compact()
    }

    package init(_ node: JSONNode) {
        bytes = node.written
    }

    /// A string, with its escapes.
    package static func text(_ text: String) -> Self { Self(JSONValue.string(text)) }

    /// Bytes as Ethereum writes them.
    package static func data(_ bytes: [UInt8]) -> Self { .text("0x" + Hex.encode(bytes)) }

    /// A number as Ethereum writes it: in hexadecimal digits, without leading zeros.
    package static func quantity(_ amount: Amount) -> Self {
        let digits = Hex.encode(amount.bytes).drop { $0 == "0" }
        return .text("0x" + (digits.isEmpty ? "0" : digits))
    }

    /// An array.
    package static func list(_ elements: [WrittenJSON]) -> Self { joined(elements.map { [$0.bytes] }, "[", "]") }

    /// Members without a value are left out.
    package static func object(_ members: Members) -> Self {
        let written = members.compactMap { name, value in
            value.map { [Self.text(name).bytes, [UInt8(ascii: ":")], $0.bytes] }
        }
        return joined(written, "{", "}")
    }

    /// Copies each byte once, because a node's answer can be long.
    private static func joined(_ items: [[[UInt8]]], _ first: Unicode.Scalar, _ last: Unicode.Scalar) -> Self {
        var bytes = [UInt8(ascii: first)]
        bytes.reserveCapacity(items.joined().reduce(items.count + 2) { $0 + $1.count })
        for (index, parts) in items.enumerated() {
            if index > 0 { bytes.append(UInt8(ascii: ",")) }
            for part in parts { bytes += part }
        }
        bytes.append(UInt8(ascii: last))
        return Self(valid: bytes)
    }

    /// The same, to be read.
    package func node(named name: String) throws(JSONFault) -> JSONNode { try JSONNode(parsing: bytes, name: name) }
}

extension JSONBody {
    /// The members that are not `null`.
    package var written: WrittenJSON.Members { names.map { ($0, self[$0].map(WrittenJSON.init)) } }
}

extension JSONNode {
    /// Reads the body of a request.
    package init(body: [UInt8]) throws(RequestError) {
        do {
            try self.init(parsing: body)
        } catch {
            throw RequestError(.invalidJSON, message: "The body is not valid JSON: \(error.words(in: body.span)).")
        }
    }

    /// An object of which only these members are read.
    package func members(_ names: [String]) throws(RequestError) -> JSONBody { try object(names) { _ in } }

    /// Whether an object has this member with the value `null`, which ``JSONBody`` treats as absent.
    package func hasNull(_ name: String) -> Bool {
        var found = false
        _ = try? object([]) { found = found || $0.name == name && $0.isNull }
        return found
    }
}

extension JSONNode {
    /// A count, a height or a time. With this limit, no sum of two overflows.
    package func count() throws(RequestError) -> Int64 { Int64(try number(in: 0...1 << 61)) }
}

extension JSONBody {
    /// A required number that isn't negative.
    package func count(_ name: String) throws(RequestError) -> Int64 { try required(name).count() }
}
