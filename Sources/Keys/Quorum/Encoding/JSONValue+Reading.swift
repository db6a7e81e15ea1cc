// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import TextFormats

/// Reads the values that a schema requires. Everything here throws `malformedManifest` for a value of the wrong type.
extension JSONValue {
    /// A required member; it may be `null`.
    package func required(_ name: String) throws(QuorumError) -> JSONValue {
        guard case .object = self, let value = member(name) else { throw .malformedManifest }
        return value
    }

    /// An optional member; nil if it is missing or `null`.
    package func optional(_ name: String) throws(QuorumError) -> JSONValue? {
        guard case .object = self else { throw .malformedManifest }
        guard let value = member(name), value != .null else { return nil }
        return value
    }

    /// The members of an object, in the order sent.
    package func members() throws(QuorumError) -> [JSONMember] {
        guard case .object(let members) = self else { throw .malformedManifest }
        return members
    }

    /// The elements of an array.
    package func elements() throws(QuorumError) -> [JSONValue] {
        guard case .array(let elements) = self else { throw .malformedManifest }
        return elements
    }

    /// A string.
    package func text() throws(QuorumError) -> String {
        guard case .string(let text) = self else { throw .malformedManifest }
        return text
    }

    /// `true` or `false`, not as a string.
    package func boolean() throws(QuorumError) -> Bool {
        guard case .bool(let bool) = self else { throw .malformedManifest }
        return bool
    }

    /// An integer from 0 to `max`, as a number or as a string of decimal digits, with an optional `+` and leading
    /// zeros.
    package func unsigned(max: UInt64) throws(QuorumError) -> UInt64 {
        let value: UInt64? =
            switch self {
            case .integer(let integer): integer.uint64
            case .string(let text): text.hasPrefix("-") ? nil : UInt64(text)
            default: nil
            }
        guard let value, value <= max else { throw .malformedManifest }
        return value
    }

    /// Bytes in any form that requests allow.
    ///
    /// - Parameter count: the required number of bytes; nil for any number.
    package func byteArray(count: Int? = nil) throws(QuorumError) -> [UInt8] {
        guard let bytes = bytes(count) else { throw .malformedManifest }
        return bytes
    }

    /// Bytes as a hexadecimal string.
    ///
    /// - Parameter count: the required number of bytes; nil for any number.
    /// - Throws: `malformedHex` if the string is not hexadecimal or has another length.
    package func hexBytes(count: Int? = nil) throws(QuorumError) -> [UInt8] {
        let text = try text()
        // Two digits a byte and a prefix: refuse longer text before decoding it.
        if let count, text.utf8.count > 2 * count + 2 { throw .malformedHex }
        guard let bytes = Hex.decode(text), count == nil || bytes.count == count else { throw .malformedHex }
        return bytes
    }
}
