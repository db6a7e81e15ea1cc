// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The type of a JSON value.
package enum JSONKind: Sendable {
    case object
    case array
    case string
    case number
    case boolean
    case null
}

/// Checks the grammar, encoding, nesting and duplicate names of a JSON document (RFC 8259) in one pass.
///
/// A byte order mark before the document is skipped. The bytes are passed to each step, because a span cannot be
/// stored. Recursion is limited by ``maximumDepth``, and memory by the size of the document: besides the members, only
/// hashes of the names in large objects are kept. Only escaped names are decoded.
package struct JSONScanner {
    /// The maximum nesting of arrays and objects, including the outermost.
    package static let maximumDepth = 32

    /// A field of the outermost object and the position of its value.
    package struct Member: Sendable {
        /// The name from the list of allowed fields, so nothing is copied from the document.
        package let name: String
        package let kind: JSONKind
        /// Offsets from the document's first byte, including the quotes of a string.
        package let value: Range<Int>

        package init(name: String, kind: JSONKind, value: Range<Int>) {
            self.name = name
            self.kind = kind
            self.value = value
        }

        /// Compares the lengths first, which tells most names apart.
        package func isNamed(_ other: String) -> Bool {
            name.utf8.count == other.utf8.count && name == other
        }
    }

    /// The requested fields of the outermost object, in the order sent.
    package private(set) var members: [Member] = []
    /// The first field of the outermost object that was not requested.
    package private(set) var unknown: JSONText?

    /// Offset of the next byte to read.
    var position = 0

    private let fields: [String]?
    private var path = JSONPath()
    private var duplicate: JSONFault?

    /// - Parameter fields: the allowed fields of the outermost object; nil if the document may be any value, whose
    ///   members are then not kept.
    package init(fields: [String]? = nil) {
        self.fields = fields
        members.reserveCapacity(min(fields?.count ?? 0, 8))
    }

    /// Reads a whole document.
    ///
    /// - Throws: the first error in the grammar; otherwise `notAnObject` if fields were requested, then the first
    ///   duplicate name.
    package mutating func scan(_ bytes: Span<UInt8>) throws(JSONFault) {
        position = SavedText.markLength(bytes)
        skipWhiteSpace(bytes)
        let start = position
        let kind = try value(bytes, depth: 1, step: nil)
        skipWhiteSpace(bytes)
        guard position == bytes.count else { throw unexpected(.goesOn, bytes) }
        guard fields == nil || kind == .object else { throw JSONFault(kind: .notAnObject, offset: start) }
        if let duplicate { throw duplicate }
    }
}

// MARK: Values

extension JSONScanner {
    /// Reads one value, which is at `depth` if it is an array or object; `step` is its path from the enclosing value.
    private mutating func value(
        _ bytes: Span<UInt8>, depth: Int, step: JSONPath.Step?
    ) throws(JSONFault) -> JSONKind {
        guard position < bytes.count else { throw unexpected(.noValue, bytes) }
        switch bytes[position] {
        case UInt8(ascii: "{"), UInt8(ascii: "["):
            return try container(bytes, depth: depth, step: step)
        case UInt8(ascii: "\""):
            _ = try text(bytes)
            return .string
        case UInt8(ascii: "-"), UInt8(ascii: "0")...UInt8(ascii: "9"):
            try number(bytes)
            return .number
        case UInt8(ascii: "t"):
            try literal("true", bytes)
            return .boolean
        case UInt8(ascii: "f"):
            try literal("false", bytes)
            return .boolean
        case UInt8(ascii: "n"):
            try literal("null", bytes)
            return .null
        default:
            throw unexpected(.noValue, bytes)
        }
    }

    private mutating func container(
        _ bytes: Span<UInt8>, depth: Int, step: JSONPath.Step?
    ) throws(JSONFault) -> JSONKind {
        guard depth <= Self.maximumDepth else { throw JSONFault(kind: .tooDeep, offset: position) }
        if let step { path.steps.append(step) }
        let isObject = bytes[position] == UInt8(ascii: "{")
        position += 1
        if isObject {
            try object(bytes, depth: depth)
        } else {
            try array(bytes, depth: depth)
        }
        if step != nil { path.steps.removeLast() }
        return isObject ? .object : .array
    }

    private mutating func array(_ bytes: Span<UInt8>, depth: Int) throws(JSONFault) {
        skipWhiteSpace(bytes)
        if take("]", bytes) { return }
        var index = 0
        while true {
            skipWhiteSpace(bytes)
            let skipped = ByteList.skipElements(of: bytes, from: position)
            (position, index) = (skipped.end, index + skipped.count)
            skipWhiteSpace(bytes)
            if index > 0, next(bytes) == UInt8(ascii: "]") { throw unexpected(.commaBefore("]"), bytes) }
            _ = try value(bytes, depth: depth + 1, step: .element(index))
            index += 1
            skipWhiteSpace(bytes)
            if take(",", bytes) { continue }
            try expect("]", or: .noComma(or: "]"), bytes)
            return
        }
    }

    private mutating func object(_ bytes: Span<UInt8>, depth: Int) throws(JSONFault) {
        skipWhiteSpace(bytes)
        if take("}", bytes) { return }
        var names = JSONKeySet()
        while true {
            skipWhiteSpace(bytes)
            guard next(bytes) == UInt8(ascii: "\"") else {
                let isEnd = next(bytes) == UInt8(ascii: "}")
                throw unexpected(isEnd ? .commaBefore("}") : .nameWithoutQuotes, bytes)
            }
            let name = try text(bytes)
            if !names.insert(name, in: bytes) { noteDuplicate(name, bytes) }
            skipWhiteSpace(bytes)
            try expect(":", or: .noColon, bytes)
            skipWhiteSpace(bytes)
            let start = position
            let kind = try value(bytes, depth: depth + 1, step: .member(name))
            if depth == 1, let fields { noteMember(name, kind, start..<position, among: fields, bytes) }
            skipWhiteSpace(bytes)
            if take(",", bytes) { continue }
            try expect("}", or: .noComma(or: "}"), bytes)
            if let name = names.repeatedKey(in: bytes) { noteDuplicate(name, bytes) }
            return
        }
    }
}

// MARK: What was found

extension JSONScanner {
    private mutating func noteMember(
        _ name: JSONText, _ kind: JSONKind, _ value: Range<Int>, among fields: [String], _ bytes: Span<UInt8>
    ) {
        guard duplicate == nil else { return }
        guard let field = name.first(of: fields, in: bytes) else {
            if unknown == nil { unknown = name }
            return
        }
        // A duplicate among many names is not detected yet here; keep the first.
        guard !members.contains(where: { $0.isNamed(field) }) else { return }
        members.append(Member(name: field, kind: kind, value: value))
    }

    private mutating func noteDuplicate(_ name: JSONText, _ bytes: Span<UInt8>) {
        guard duplicate == nil else { return }
        let path = path.shown(endingWith: name, in: bytes)
        duplicate = JSONFault(kind: .duplicate(path), offset: name.range.lowerBound)
    }
}

// MARK: Single bytes

extension JSONScanner {
    private mutating func skipWhiteSpace(_ bytes: Span<UInt8>) {
        while position < bytes.count {
            switch bytes[position] {
            case 0x20, 0x0A, 0x0D, 0x09: position += 1
            default: return
            }
        }
    }

    /// The next byte; nil at the end.
    func next(_ bytes: Span<UInt8>) -> UInt8? {
        position < bytes.count ? bytes[position] : nil
    }

    private mutating func take(_ character: Unicode.Scalar, _ bytes: Span<UInt8>) -> Bool {
        guard position < bytes.count, bytes[position] == UInt8(ascii: character) else { return false }
        position += 1
        return true
    }

    private mutating func expect(
        _ character: Unicode.Scalar, or fault: JSONFault.Kind, _ bytes: Span<UInt8>
    ) throws(JSONFault) {
        guard take(character, bytes) else { throw unexpected(fault, bytes) }
    }

    private mutating func literal(_ word: String, _ bytes: Span<UInt8>) throws(JSONFault) {
        let start = position
        for byte in word.utf8 {
            guard next(bytes) == byte else {
                if position < bytes.count { position = start }
                throw unexpected(.noValue, bytes)
            }
            position += 1
        }
    }

    /// The fault at the current position, where the document ends or has an unexpected byte: `kind`, unless the whole
    /// document has another format.
    func unexpected(_ kind: JSONFault.Kind, _ bytes: Span<UInt8>) -> JSONFault {
        guard position < bytes.count else { return JSONFault(kind: .endsEarly, offset: position) }
        guard !SavedText.isUTF16(bytes) else { return JSONFault(kind: .utf16, offset: 0) }
        // The first two bytes of gzip (RFC 1952, section 2.3.1).
        let isCompressed = position == 0 && bytes.count > 1 && bytes[0] == 0x1F && bytes[1] == 0x8B
        return JSONFault(kind: isCompressed ? .compressed : kind, offset: position)
    }
}
