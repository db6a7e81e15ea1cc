// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Protocol
package import TextFormats

/// A value in a JSON text that is not secret. Unlike `JSONValue`, it keeps numbers of any size, and its refusals
/// (``WalletRefusal``) name its place.
package struct JSONNode: Sendable {
    /// The names that lead to the value. They are joined only for a refusal.
    private indirect enum Place: Sendable {
        case top(String)
        case member(Place, String)
        case element(Place, Int)

        var text: String {
            switch self {
            case .top(let name), .member(.top(""), let name): name
            case .member(let parent, let name): "\(parent.text).\(name)"
            case .element(let parent, let index): "\(parent.text)[\(index)]"
            }
        }
    }

    private let text: [UInt8]
    private let range: Range<Int>
    private let place: Place
    package let kind: JSONKind

    /// - Parameter text: exactly one value, which `JSONScanner` has accepted.
    package init(checked text: [UInt8], kind: JSONKind, name: String) {
        self.init(text, JSONWalker.Value(kind: kind, range: text.indices), .top(name))
    }

    /// Reads a whole JSON text.
    package init(parsing text: [UInt8], name: String = "") throws(JSONFault) {
        var scanner = JSONScanner()
        try scanner.scan(text.span)
        let list = [UInt8(ascii: "[")] + text.dropFirst(SavedText.markLength(text.span)) + [UInt8(ascii: "]")]
        var walker = JSONWalker(in: list.indices)
        self.init(list, walker.nextElement(list.span) ?? JSONWalker.Value(kind: .null, range: 0..<0), .top(name))
    }

    private init(_ text: [UInt8], _ value: JSONWalker.Value, _ place: Place) {
        self.text = text
        self.place = place
        (kind, range) = (value.kind, value.range)
    }

    /// Such as `transaction.accessList[0]`.
    package var path: String { place.text }
    /// The value as it is written.
    package var written: [UInt8] { Array(text[range]) }

    /// A refusal of this value.
    package func refusal(_ reason: WalletRefusal.Reason, _ flaw: String, hint: String? = nil) -> WalletRefusal {
        guard !path.isEmpty else { return WalletRefusal(reason, message: "The document \(flaw).", hint: hint) }
        return WalletRefusal(reason, path, flaw, hint: hint)
    }

    /// The UTF-8 of a string.
    package func utf8() throws(WalletRefusal) -> [UInt8] {
        guard kind == .string else { throw refusal(.wrongType, "must be a string") }
        return JSONText(string: range).unescaped(in: text.span)
    }

    /// A string.
    package func string() throws(WalletRefusal) -> String { String(decoding: try utf8(), as: UTF8.self) }

    /// Bytes in hexadecimal digits, with or without `0x`.
    package func hex(count: Int? = nil) throws(WalletRefusal) -> [UInt8] {
        let digits = try utf8()
        guard let bytes = Hex.decode(digits.span) else {
            throw refusal(.badEncoding, "must be an even number of hexadecimal digits")
        }
        if let count, bytes.count != count { throw refusal(.outOfRange, "must have \(count) bytes") }
        return bytes
    }

    /// Bytes in base64.
    package func base64() throws(WalletRefusal) -> [UInt8] {
        let digits = try utf8()
        guard let bytes = Base64.decode(digits.span) else { throw refusal(.badEncoding, "must be base64") }
        return bytes
    }

    /// The characters of a number, which may be in a string.
    func digits() throws(WalletRefusal) -> [UInt8] {
        guard kind == .number || kind == .string else { throw refusal(.wrongType, "must be a number or a string") }
        return kind == .number ? written : try utf8()
    }

    /// The value of 1 to 19 decimal digits, which fit in 64 bits. They may be in a string.
    private var smallNumber: UInt64? {
        let digits = kind == .string ? JSONText(string: range).range : range
        guard (1...19).contains(digits.count), digits.allSatisfy({ text[$0] &- 0x30 < 10 }) else { return nil }
        return digits.reduce(0) { 10 * $0 + UInt64(text[$1] - 0x30) }
    }

    /// A whole number: in decimal digits, or in hexadecimal digits after `0x`.
    package func amount(bits: Int = 256) throws(WalletRefusal) -> Amount {
        let amount: Amount? = if let smallNumber { Amount(smallNumber) } else { Amount(digits: try digits()[...]) }
        guard let amount, amount.bitCount <= bits
        else {
            throw refusal(
                .outOfRange, "must be a whole number from 0 to 2^\(bits) - 1",
                hint: "write decimal digits without a point or exponent, or 0x and hexadecimal digits")
        }
        return amount
    }

    /// The elements of a list.
    package func elements(atMost limit: Int) throws(WalletRefusal) -> [JSONNode] {
        guard kind == .array else { throw refusal(.wrongType, "must be a list") }
        var walker = JSONWalker(in: range)
        var elements: [JSONNode] = []
        while let value = walker.nextElement(text.span) {
            guard elements.count < limit else { throw refusal(.outOfRange, "must have at most \(limit) elements") }
            elements.append(JSONNode(text, value, .element(place, elements.count)))
        }
        return elements
    }

    /// The members of an object.
    ///
    /// - Parameter names: the allowed ones; nil for up to 64 with any names in printable ASCII.
    package func object(_ names: [String]? = nil) throws(WalletRefusal) -> Object {
        guard kind == .object else { throw refusal(.wrongType, "must be an object") }
        var walker = JSONWalker(in: range)
        var members: [(name: String, value: JSONWalker.Value)] = []
        members.reserveCapacity(8)
        while let (key, value) = walker.nextMember(text.span) {
            guard let name = names == nil ? key.shown(in: text.span) : key.first(of: names ?? [], in: text.span) else {
                throw WalletRefusal(
                    .unknownField, Place.member(place, key.shown(in: text.span) ?? "?").text, "is unknown",
                    hint: names.map { "the known fields are \($0.joined(separator: ", "))" })
            }
            guard members.count < 64 else { throw refusal(.outOfRange, "must have at most 64 fields") }
            if value.kind != .null { members.append((name, value)) }
        }
        return Object(node: self, members: members)
    }

    /// The members of an object. `null` counts as absent.
    package struct Object {
        fileprivate let node: JSONNode
        fileprivate let members: [(name: String, value: JSONWalker.Value)]

        package var names: [String] { members.map(\.name) }

        /// A member that may be absent.
        package subscript(name: String) -> JSONNode? {
            members.first { $0.name.utf8.count == name.utf8.count && $0.name == name }
                .map { JSONNode(node.text, $0.value, .member(node.place, name)) }
        }

        /// A member that must be present.
        package func required(_ name: String, hint: String? = nil) throws(WalletRefusal) -> JSONNode {
            guard let value = self[name] else {
                throw WalletRefusal(.missingField, Place.member(node.place, name).text, "is required", hint: hint)
            }
            return value
        }
    }
}
