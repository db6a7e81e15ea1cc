// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Reads the values of a document that the scanner has accepted, without checking it again.
///
/// The bytes are passed to each step, because a span cannot be stored.
package struct JSONWalker {
    private var position: Int

    /// - Parameter container: the position of the array or object, including its brackets.
    package init(in container: Range<Int>) {
        position = container.lowerBound + 1
    }

    /// A value and its position, including the quotes of a string.
    package struct Value {
        package let kind: JSONKind
        package let range: Range<Int>

        package init(kind: JSONKind, range: Range<Int>) {
            self.kind = kind
            self.range = range
        }
    }

    /// The outermost value of a document.
    package static func whole(_ bytes: Span<UInt8>) -> Value {
        var walker = JSONWalker(at: SavedText.markLength(bytes))
        walker.skipSeparators(bytes)
        return walker.value(bytes)
    }

    /// The next element of an array; nil at its end.
    package mutating func nextElement(_ bytes: Span<UInt8>) -> Value? {
        skipSeparators(bytes)
        guard position < bytes.count, bytes[position] != UInt8(ascii: "]") else { return nil }
        return value(bytes)
    }

    /// The next field of an object; nil at its end.
    package mutating func nextMember(_ bytes: Span<UInt8>) -> (key: JSONText, value: Value)? {
        skipSeparators(bytes)
        guard position < bytes.count, bytes[position] == UInt8(ascii: "\"") else { return nil }
        let key = string(bytes)
        skipSeparators(bytes)
        return (key, value(bytes))
    }

    private mutating func string(_ bytes: Span<UInt8>) -> JSONText {
        let start = position
        let isEscaped = skipString(bytes)
        return JSONText(range: start + 1..<position - 1, isEscaped: isEscaped)
    }

    private mutating func value(_ bytes: Span<UInt8>) -> Value {
        let start = position
        let kind: JSONKind
        switch bytes[position] {
        case UInt8(ascii: "{"):
            kind = .object
            skipContainer(bytes)
        case UInt8(ascii: "["):
            kind = .array
            skipContainer(bytes)
        case UInt8(ascii: "\""):
            kind = .string
            skipString(bytes)
        case UInt8(ascii: "t"), UInt8(ascii: "f"):
            kind = .boolean
            skipToken(bytes)
        case UInt8(ascii: "n"):
            kind = .null
            skipToken(bytes)
        default:
            kind = .number
            skipToken(bytes)
        }
        return Value(kind: kind, range: start..<position)
    }

    // MARK: Building

    /// Starts before a whole value, for ``build(_:)``.
    init(at position: Int) {
        self.position = position
    }

    /// The next value with everything in it.
    ///
    /// - Throws: `noInteger`.
    mutating func build(_ bytes: Span<UInt8>) throws(JSONFault) -> JSONValue {
        skipSeparators(bytes)
        switch bytes[position] {
        case UInt8(ascii: "{"):
            return .object(
                try list(bytes) { walker throws(JSONFault) in
                    let name = walker.string(bytes).string(in: bytes)
                    return JSONMember(name: name, value: try walker.build(bytes))
                })
        case UInt8(ascii: "["): return .array(try list(bytes) { walker throws(JSONFault) in try walker.build(bytes) })
        case UInt8(ascii: "\""): return .string(string(bytes).string(in: bytes))
        case UInt8(ascii: "t"), UInt8(ascii: "f"), UInt8(ascii: "n"):
            let first = bytes[position]
            skipToken(bytes)
            return first == UInt8(ascii: "n") ? .null : .bool(first == UInt8(ascii: "t"))
        default: return .integer(try integer(bytes))
        }
    }

    /// The items between two brackets.
    private mutating func list<Element>(
        _ bytes: Span<UInt8>, _ element: (inout JSONWalker) throws(JSONFault) -> Element
    ) throws(JSONFault) -> [Element] {
        position += 1
        var elements: [Element] = []
        while true {
            skipSeparators(bytes)
            if bytes[position] == UInt8(ascii: "]") || bytes[position] == UInt8(ascii: "}") { break }
            elements.append(try element(&self))
        }
        position += 1
        return elements
    }

    private mutating func integer(_ bytes: Span<UInt8>) throws(JSONFault) -> JSONInteger {
        let start = position
        skipToken(bytes)
        let isNegative = bytes[start] == UInt8(ascii: "-")
        var magnitude: UInt64 = 0
        for index in start + (isNegative ? 1 : 0)..<position {
            let digit = bytes[index] &- UInt8(ascii: "0")
            let (tens, isTooLarge) = magnitude.multipliedReportingOverflow(by: 10)
            let (sum, hasCarry) = tens.addingReportingOverflow(UInt64(digit))
            guard digit <= 9, !isTooLarge, !hasCarry else { throw JSONFault(kind: .noInteger, offset: start) }
            magnitude = sum
        }
        guard let integer = JSONInteger(isNegative: isNegative, magnitude: magnitude) else {
            throw JSONFault(kind: .noInteger, offset: start)
        }
        return integer
    }

    // MARK: Passing over

    /// Skips white space and the separators between values.
    private mutating func skipSeparators(_ bytes: Span<UInt8>) {
        while position < bytes.count {
            switch bytes[position] {
            case 0x20, 0x0A, 0x0D, 0x09, UInt8(ascii: ","), UInt8(ascii: ":"): position += 1
            default: return
            }
        }
    }

    /// - Returns: whether the string has an escape.
    @discardableResult
    private mutating func skipString(_ bytes: Span<UInt8>) -> Bool {
        var (end, isEscaped) = (position + 1, false)
        while end < bytes.count, bytes[end] != UInt8(ascii: "\"") {
            if bytes[end] == UInt8(ascii: "\\") { (end, isEscaped) = (end + 1, true) }
            end += 1
        }
        position = end + 1
        return isEscaped
    }

    private mutating func skipContainer(_ bytes: Span<UInt8>) {
        var depth = 0
        repeat {
            switch bytes[position] {
            case UInt8(ascii: "\""):
                skipString(bytes)
                continue
            case UInt8(ascii: "["):
                depth += 1
                position = ByteList.skipElements(of: bytes, from: position + 1).end
                continue
            case UInt8(ascii: "{"): depth += 1
            case UInt8(ascii: "}"), UInt8(ascii: "]"): depth -= 1
            default: break
            }
            position += 1
        } while depth > 0 && position < bytes.count
    }

    /// Skips a number or a word: letters, digits, signs and points.
    private mutating func skipToken(_ bytes: Span<UInt8>) {
        while position < bytes.count {
            switch bytes[position] {
            case UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "E"),
                UInt8(ascii: "+"), UInt8(ascii: "-"), UInt8(ascii: "."):
                position += 1
            default: return
            }
        }
    }
}
