// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Builds the values of a schema.
extension JSONValue {
    /// An object with its members in the given order; members without a value are left out.
    package static func fields(_ members: KeyValuePairs<String, JSONValue?>) -> JSONValue {
        var present: [JSONMember] = []
        present.reserveCapacity(members.count)
        for case (let name, let value?) in members { present.append(JSONMember(name: name, value: value)) }
        return .object(present)
    }

    /// Bytes in lower-case hexadecimal.
    package static func hex(_ bytes: [UInt8]) -> JSONValue {
        .string(Hex.encode(bytes))
    }
}
