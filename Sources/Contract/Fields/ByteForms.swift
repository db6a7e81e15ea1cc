// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Protocol
package import TextFormats

/// Bytes. Answers have a list of integers from 0 to 255; requests can also have hexadecimal digits or base64.
package struct Bytes: Form {
    /// What the bytes are, for errors: `a public key`.
    let thing: String
    let range: ClosedRange<Int>
    /// A length outside the range that is also accepted: 0 if the field may be empty, or a length for which the enclave
    /// has a better error.
    let other: Int?

    /// - Parameters:
    ///   - thing: what the bytes are, with an article.
    ///   - other: a length outside the range that is also accepted.
    package init(_ thing: String, _ range: ClosedRange<Int>, or other: Int? = nil) {
        self.thing = thing
        self.range = range
        self.other = other
    }

    /// Exactly `count` bytes.
    package init(_ thing: String, _ count: Int, or other: Int? = nil) {
        self.init(thing, count...count, or: other)
    }

    package var rule: String { number + (other == 0 ? ", or none" : "") }

    private var number: String {
        range.count == 1 ? "\(range.lowerBound) bytes" : "\(range.lowerBound) to \(range.upperBound) bytes"
    }

    package func read(_ node: JSONNode) throws(RequestError) -> [UInt8] {
        switch node.kind {
        case .array: return try integers(node)
        case .string: return try text(node)
        default: throw .wrongType(node.path, expected: "a list of integers, or a string in hex or base64")
        }
    }

    /// The text is only copied if it has escapes (some clients write `\/`) or spaces. In a field of fixed length, white
    /// space is ignored, because the text may be the content of a file.
    private func text(_ node: JSONNode) throws(RequestError) -> [UInt8] {
        let whole = node.text
        let text = whole.span.extracting(node.range.lowerBound + 1..<node.range.upperBound - 1)
        guard text.indices.contains(where: { text[$0] == UInt8(ascii: "\\") || text[$0] == 0x20 }) else {
            return try bytes(of: text, node)
        }
        let plain = try node.utf8()
        return try bytes(
            of: (range.count == 1 ? plain.filter { !SavedText.isWhiteSpace($0) } : plain).span, node)
    }

    private func bytes(
        of text: borrowing Span<UInt8>, _ node: JSONNode
    ) throws(RequestError) -> [UInt8] {
        // Clients sometimes encode the hexadecimal digits again, as base64. The length then shows the mistake.
        guard let bytes = ByteText.decode(text, count: range) ?? Base64.decode(text).flatMap(Self.ifDigits) else {
            throw .badEncoding(
                node.path, expected: "hex with an even number of digits, or base64 after \"base64:\"")
        }
        guard isAllowed(bytes.count) else {
            let isDigits = Self.ifDigits(bytes) != nil
            let isSecretKey = range.lowerBound == Limits.publicKeyBytes && bytes.count == 32
            throw wrongNumber(
                bytes.count, node.path,
                hint: isDigits
                    ? "the value is hex that was encoded again as base64; send the hex directly"
                    : isSecretKey
                        ? "32 bytes is the length of a secret key; send the public key from NAME.pub instead" : nil)
        }
        return bytes
    }

    private static func ifDigits(_ bytes: [UInt8]) -> [UInt8]? {
        bytes.count > 8 && Hex.decode(bytes.span) != nil ? bytes : nil
    }

    /// Counts all integers, but keeps no more than the field allows.
    private func integers(_ node: JSONNode) throws(RequestError) -> [UInt8] {
        let whole = node.text
        let span = whole.span
        if let bytes = ByteList.plain(span.extracting(node.range), atMost: range.upperBound), isAllowed(bytes.count) {
            return bytes
        }
        let most = max(range.upperBound, other ?? 0)
        var walker = JSONWalker(in: node.range)
        var bytes: [UInt8] = []
        bytes.reserveCapacity(min(most, node.range.count / 2))
        var count = 0
        while let element = walker.nextElement(span) {
            guard element.kind == .number else { throw .wrongType(node.path, expected: "a list of integers") }
            let number = JSONNumber(reading: span.extracting(element.range))
            guard number != .fractional else { throw .wrongType(node.path, expected: "a list of integers") }
            guard case .value(let value) = number, let byte = UInt8(exactly: value) else {
                throw .badEncoding(node.path, expected: "a list of integers from 0 to 255")
            }
            if count < most { bytes.append(byte) }
            count += 1
        }
        guard isAllowed(count) else { throw wrongNumber(count, node.path, hint: nil) }
        return bytes
    }

    private func isAllowed(_ count: Int) -> Bool {
        range.contains(count) || count == other
    }

    private func wrongNumber(_ count: Int, _ path: String, hint: String?) -> RequestError {
        RequestError(
            .outOfRange, field: path,
            message: "The field \"\(path)\" has the wrong length: \(thing) must be \(number), but got \(count).",
            hint: hint)
    }

    package func write(_ value: [UInt8], to buffer: inout [UInt8]) {
        buffer.append(atMost: ByteList.longestText(for: value.count)) {
            ByteList.append(value, to: &$0)
        }
    }
}

extension Bytes {
    package func schema(_ side: Side) -> JSONValue {
        let list: JSONValue = [
            "type": "array", "items": ["type": "integer", "minimum": 0, "maximum": 255],
            "minItems": .number(range.lowerBound), "maxItems": .number(range.upperBound),
        ]
        guard side == .request else { return list }
        let text: JSONValue = ["type": "string", "pattern": .string("^(\(hexadecimal)|\(base64))$")]
        let none: [JSONValue] = other == 0 ? [["type": "array", "maxItems": 0], ["const": ""]] : []
        return ["anyOf": .array([list, text] + none)]
    }

    private var hexadecimal: String { "(0x)?([0-9a-fA-F]{2}){\(range.lowerBound),\(range.upperBound)}" }

    /// Standard base64 with padding. Requests may also use the other forms that `docs/api.md` lists.
    private var base64: String {
        let character = "[A-Za-z0-9+/]"
        let (groups, rest) = range.lowerBound.quotientAndRemainder(dividingBy: 3)
        guard range.count == 1 else { return "base64:(\(character){4}){\(groups + 1),\(range.upperBound / 3)}" }
        let end = ["", "\(character)[AQgw]==", "\(character){2}[AEIMQUYcgkosw048]="][rest]
        return "(base64:)?(\(character){4}){\(groups)}\(end)"
    }
}

/// Secret bytes.
package struct Hidden: Form {
    let form: Bytes

    package init(_ form: Bytes) {
        self.form = form
    }

    package var rule: String { form.rule }
    package func schema(_ side: Side) -> JSONValue { form.schema(side) }

    package func read(_ node: JSONNode) throws(RequestError) -> RedactedText {
        RedactedText(try form.read(node))
    }

    package func write(_ value: RedactedText, to buffer: inout [UInt8]) {
        form.write(value.bytes, to: &buffer)
    }
}

/// Bytes that an answer writes as lower-case hexadecimal digits.
package struct Digits: Form {
    let range: ClosedRange<Int>

    /// Exactly `count` bytes, each with two digits.
    package init(_ count: Int) {
        range = count...count
    }

    /// - Parameter range: the number of bytes, each with two digits.
    package init(_ range: ClosedRange<Int>) {
        self.range = range
    }

    package var rule: String {
        let (least, most) = (2 * range.lowerBound, 2 * range.upperBound)
        return "\(least == most ? "" : "\(least) to ")\(most) lowercase hex digits"
    }

    package func schema(_ side: Side) -> JSONValue {
        ["type": "string", "pattern": .string("^([0-9a-f]{2}){\(range.lowerBound),\(range.upperBound)}$")]
    }

    package func read(_ node: JSONNode) throws(RequestError) -> [UInt8] {
        let text = try Text().read(node)
        guard let bytes = Hex.decode(text), Hex.encode(bytes) == text, range.contains(bytes.count) else {
            throw .outOfRange(node.path, expected: rule)
        }
        return bytes
    }

    package func write(_ value: [UInt8], to buffer: inout [UInt8]) {
        buffer.writeJSON(Hex.encode(value))
    }
}

/// A time, RFC 3339 in UTC.
package struct Time: Form {
    package init() {}

    package var rule: String { "RFC 3339 in UTC" }

    package func schema(_ side: Side) -> JSONValue { ["type": "string", "format": "date-time"] }

    package func read(_ node: JSONNode) throws(RequestError) -> Moment {
        guard let moment = Moment(try Text().read(node)) else {
            throw .outOfRange(node.path, expected: rule)
        }
        return moment
    }

    package func write(_ value: Moment, to buffer: inout [UInt8]) {
        buffer.writeJSON(value.rfc3339)
    }
}
