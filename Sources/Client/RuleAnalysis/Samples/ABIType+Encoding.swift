// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ABI
package import Intent

extension ABIType {
    /// The one encoding of a value of this type that the enclave accepts. The enclave itself only decodes.
    package func encode(_ value: Value) -> [UInt8] {
        switch (self, value) {
        case (_, .number(let number)): number.word
        case (_, .truth(let truth)): Amount(truth ? 1 : 0).word
        case (_, .address(let address)): Amount(bytes: address.bytes).word
        case (_, .bytes(let bytes)), (_, .text(let bytes)):
            (isDynamic ? Self.word(bytes.count) : []) + bytes
                + [UInt8](repeating: 0, count: (32 - bytes.count % 32) % 32)
        case (.array(let element, let count), .list(let values)):
            (count == nil ? Self.word(values.count) : []) + Self.sequence(values.map { (element, $0) })
        case (.tuple(let fields), .tuple(let values)): Self.sequence(zip(fields, values).map { ($0.type, $1.value) })
        case (_, .list), (_, .tuple): []
        }
    }

    private static func word(_ number: Int) -> [UInt8] { Amount(UInt64(number)).word }

    private static func sequence(_ values: [(type: ABIType, value: Value)]) -> [UInt8] {
        let parts = values.map { (isDynamic: $0.type.isDynamic, bytes: $0.type.encode($0.value)) }
        let headCount = parts.map { $0.isDynamic ? 32 : $0.bytes.count }.reduce(0, +)
        var (head, tail): ([UInt8], [UInt8]) = ([], [])
        for part in parts {
            head += part.isDynamic ? word(headCount + tail.count) : part.bytes
            if part.isDynamic { tail += part.bytes }
        }
        return head + tail
    }
}
