// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

extension JSONValue {
    /// A number.
    @specialized(where Number == Int)
    @specialized(where Number == Int64)
    @specialized(where Number == UInt32)
    @specialized(where Number == UInt64)
    package static func number<Number: BinaryInteger>(_ value: Number) -> JSONValue {
        .integer(value < 0 ? JSONInteger(Int64(clamping: value)) : JSONInteger(UInt64(clamping: value)))
    }

    /// Bytes in the form of answers: a list of integers from 0 to 255.
    package static func list(of bytes: [UInt8]) -> JSONValue {
        .array(bytes.map { .integer(JSONInteger(UInt64($0))) })
    }

    /// Public bytes in any form that requests allow: a list of integers, or what ``ByteText`` reads.
    ///
    /// - Parameter count: the required number of bytes; any number if absent.
    /// - Returns: `nil` for anything else.
    package func bytes(_ count: Int? = nil) -> [UInt8]? {
        let bytes: [UInt8]?
        switch self {
        case .string(let text):
            bytes = ByteText.decode(Array(text.utf8).span, count: count.map { $0...$0 } ?? 0...Int(Int32.max))
        case .array(let elements):
            var values = [UInt8](repeating: 0, count: elements.count)
            var output = values.mutableSpan
            for index in elements.indices {
                guard case .integer(let integer) = elements[index], !integer.isNegative, integer.magnitude <= 255
                else { return nil }
                output[index] = UInt8(integer.magnitude)
            }
            bytes = values
        default: bytes = nil
        }
        return count == nil || bytes?.count == count ? bytes : nil
    }
}
