// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

extension JSONValue {
    /// The value as JSON without white space. Members keep their order, `null` is included, and numbers stay numbers.
    ///
    /// This is the form in which QuorumOS stores manifests of the first two versions, and approvals.
    package func compact() -> [UInt8] {
        CompactJSON(self, isCanonical: false).bytes
    }

    /// Appends what ``compact()`` gives.
    package func append(to bytes: inout [UInt8]) {
        bytes = CompactJSON(self, isCanonical: false, after: exchange(&bytes, with: [])).bytes
    }

    /// The canonical JSON of QuorumOS, the form that is hashed.
    ///
    /// Members that are `null` are left out and the others sorted by name as UTF-16; integers become decimal strings;
    /// no white space.
    package func canonical() -> [UInt8] {
        CompactJSON(self, isCanonical: true).bytes
    }
}

/// Writes JSON without white space.
private struct CompactJSON {
    private(set) var bytes: [UInt8]
    private let isCanonical: Bool

    init(_ value: JSONValue, isCanonical: Bool, after start: consuming [UInt8] = []) {
        self.isCanonical = isCanonical
        bytes = start
        bytes.reserveCapacity(1024)
        append(value)
    }

    private mutating func append(_ value: JSONValue) {
        switch value {
        case .null: append("null")
        case .bool(let bool): append(bool ? "true" : "false")
        case .integer(let integer) where isCanonical: JSONString.append(integer.decimal, to: &bytes)
        case .integer(let integer):
            bytes.append(atMost: 21) { output in
                if integer.isNegative { output.append(literal: "-") }
                output.append(digitsOf: integer.magnitude)
            }
        case .string(let string): JSONString.append(string, to: &bytes)
        case .array(let elements):
            if !isCanonical, case .integer = elements.first, let plain = value.bytes() {
                return bytes.append(atMost: ByteList.longestText(for: plain.count)) { ByteList.append(plain, to: &$0) }
            }
            list(in: ("[", "]"), elements) { text, element in text.append(element) }
        case .object(let members):
            list(in: ("{", "}"), isCanonical ? Self.canonical(members) : members) { text, member in
                JSONString.append(member.name, to: &text.bytes)
                text.append(mark: ":")
                text.append(member.value)
            }
        }
    }

    private static func canonical(_ members: [JSONMember]) -> [JSONMember] {
        var kept = members.filter { $0.value != .null }
        kept.sort { $0.name.utf16.lexicographicallyPrecedes($1.name.utf16) }
        return kept
    }

    private mutating func list<Element>(
        in brackets: (Unicode.Scalar, Unicode.Scalar), _ elements: [Element],
        write: (inout CompactJSON, Element) -> Void
    ) {
        append(mark: brackets.0)
        var isFirst = true
        for element in elements {
            if !isFirst { append(mark: ",") }
            isFirst = false
            write(&self, element)
        }
        append(mark: brackets.1)
    }

    private mutating func append(mark: Unicode.Scalar) {
        bytes.append(UInt8(ascii: mark))
    }

    private mutating func append(_ text: String) {
        bytes.append(contentsOf: text.utf8)
    }
}

// MARK: Strings

/// Writes JSON strings.
package enum JSONString {
    /// Whether a text needs no escapes.
    package static func isPlain(_ text: String) -> Bool {
        // The three are zero for a control character, a quotation mark and a backslash. Comparisons would branch.
        text.allBytes { min($0 >> 5, min($0 ^ UInt8(ascii: "\""), $0 ^ UInt8(ascii: "\\"))) != 0 }
    }

    /// Appends a text in quotation marks. Only characters that must be escaped are, in their shortest form; `/`, U+007F
    /// and non-ASCII characters stay as they are.
    package static func append(_ text: String, to bytes: inout [UInt8]) {
        // Most text needs no escapes and is copied at once.
        let escaped = isPlain(text) ? text : escaping(text)
        bytes.append(atMost: escaped.utf8.count + 2) { output in
            output.append(literal: "\"")
            output.append(text: escaped)
            output.append(literal: "\"")
        }
    }

    private static func escaping(_ text: String) -> String {
        var bytes: [UInt8] = []
        for byte in text.utf8 {
            if let escape = escape(of: byte) { bytes += escape.utf8 } else { bytes.append(byte) }
        }
        return String(decoding: bytes, as: UTF8.self)
    }

    /// The escape for a byte of UTF-8; nil if it needs none.
    package static func escape(of byte: UInt8) -> String? {
        switch byte {
        case UInt8(ascii: "\""): "\\\""
        case UInt8(ascii: "\\"): "\\\\"
        case 0x08: "\\b"
        case 0x09: "\\t"
        case 0x0A: "\\n"
        case 0x0C: "\\f"
        case 0x0D: "\\r"
        case 0..<0x20: "\\u00\(Hex.encode([byte]))"
        default: nil
        }
    }
}

extension String {
    /// Whether all bytes of the UTF-8 pass a test. Iterating `utf8` takes several times as long.
    @inlinable package func allBytes(_ test: (UInt8) -> Bool) -> Bool {
        var text = self
        // The buffer is valid during the call. Without an early end, the compiler tests many bytes at once.
        return text.withUTF8 { bytes in
            var failures: UInt8 = 0
            for index in 0..<bytes.count { failures |= unsafe test(bytes[index]) ? 0 : 1 }
            return failures == 0
        }
    }
}
