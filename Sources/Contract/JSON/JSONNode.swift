// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import TextFormats

/// A value in a checked JSON text. Every body, transaction and document of rules is read through it.
///
/// It keeps numbers of any size, and its refusals name its place. Printing it shows none of its content.
package struct JSONNode: Sendable {
    /// The names that lead to the value. They are joined only for a refusal.
    package indirect enum Place: Sendable {
        /// The name is empty for a whole document.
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

    /// The whole text.
    let text: [UInt8]
    /// Offsets in the text, including the quotes of a string.
    let range: Range<Int>
    package let place: Place
    /// In an answer, undeclared fields are ignored: a later version may add some.
    let side: Side
    package let kind: JSONKind

    /// A value inside this one.
    func inner(_ kind: JSONKind, _ range: Range<Int>, at place: Place) -> JSONNode {
        JSONNode(text: text, range: range, place: place, side: side, kind: kind)
    }

    /// Such as `transaction.accessList[0]`.
    package var path: String { place.text }
    /// The length of the value as it is written.
    package var byteCount: Int { range.count }
    /// The value as it is written.
    package var written: [UInt8] { Array(text[range]) }

    /// A refusal of this value.
    ///
    /// - Parameter flaw: completes the sentence `The field "…"`.
    package func refusal(_ reason: Reason, _ flaw: String, hint: String? = nil) -> RequestError {
        guard !path.isEmpty else { return RequestError(reason, message: "The document \(flaw).", hint: hint) }
        return RequestError(reason, FieldFault(.invalid(flaw), at: place), hint: hint)
    }

    /// Refuses any other type.
    ///
    /// - Parameter expected: completes "must be".
    func require(_ kind: JSONKind, _ expected: StaticString) throws(RequestError) {
        guard self.kind == kind else { throw refusal(.wrongType, "must be \(expected)") }
    }
}

extension JSONNode {
    /// Reads a whole JSON text.
    package init(parsing text: [UInt8], name: String = "") throws(JSONFault) {
        var scanner = JSONScanner()
        try scanner.scan(text.span)
        let value = JSONWalker.whole(text.span)
        self.init(text: text, range: value.range, place: .top(name), side: .request, kind: value.kind)
    }

    /// The object that a string holds as JSON, as many clients send it; any other value as it is.
    package func unwrapped() throws(RequestError) -> JSONNode {
        guard kind == .string else { return self }
        let inner = try utf8()
        guard inner.first(where: { !SavedText.isWhiteSpace($0) }) == UInt8(ascii: "{") else { return self }
        do {
            return try JSONNode(parsing: inner, name: path)
        } catch {
            throw refusal(.badEncoding, "is a string that doesn't contain valid JSON: \(error.words(in: inner.span))")
        }
    }

    // MARK: Single values

    /// `true` or `false`.
    package func truth() throws(RequestError) -> Bool {
        try require(.boolean, "true or false")
        return text[range.lowerBound] == UInt8(ascii: "t")
    }

    /// The UTF-8 of a string.
    package func utf8() throws(RequestError) -> [UInt8] {
        try require(.string, "a string")
        return JSONText(string: range).unescaped(in: text.span)
    }

    /// A string that is not secret.
    package func string() throws(RequestError) -> String {
        try require(.string, "a string")
        return JSONText(string: range).string(in: text.span)
    }

    /// Bytes in hexadecimal digits, with or without `0x`.
    package func hex(count: Int? = nil) throws(RequestError) -> [UInt8] {
        let digits = try utf8()
        guard let bytes = Hex.decode(digits.span) else {
            throw refusal(.badEncoding, "must be an even number of hexadecimal digits")
        }
        if let count, bytes.count != count { throw refusal(.outOfRange, "must be \(count) bytes long") }
        return bytes
    }

    /// A whole number in plain digits, within limits.
    package func number(in limits: ClosedRange<Int>) throws(RequestError) -> Int {
        guard kind == .number, let number = Int(String(decoding: written, as: UTF8.self)), limits.contains(number)
        else { throw refusal(.outOfRange, "must be a whole number from \(limits.lowerBound) to \(limits.upperBound)") }
        return number
    }

    /// A number in any of JSON's notations; nil if it needs more than 64 bits.
    func integer() throws(RequestError) -> Int64? {
        try require(.number, "an integer")
        switch JSONNumber(reading: text.span.extracting(range)) {
        case .value(let value): return value
        case .beyond64Bits: return nil
        case .fractional: throw refusal(.wrongType, "must be an integer")
        }
    }

    // MARK: Lists

    /// The elements of a list.
    package func elements(atMost limit: Int) throws(RequestError) -> [JSONNode] {
        let elements = try elements(stoppingAfter: limit)
        guard elements.count <= limit else { throw refusal(.outOfRange, "must have at most \(limit) elements") }
        return elements
    }

    /// The elements of a list. Of a longer list, it gives one more than the limit.
    func elements(stoppingAfter limit: Int) throws(RequestError) -> [JSONNode] {
        try require(.array, "a list")
        var walker = JSONWalker(in: range)
        var elements: [JSONNode] = []
        while elements.count <= limit, let value = walker.nextElement(text.span) {
            elements.append(inner(value.kind, value.range, at: .element(place, elements.count)))
        }
        return elements
    }
}

extension JSONNode: CustomStringConvertible, CustomReflectable {
    /// The name of the type, without the content.
    package var description: String { "JSONNode" }
    /// Without children.
    package var customMirror: Mirror { Mirror(self, children: []) }
}
