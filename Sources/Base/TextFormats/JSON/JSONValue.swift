// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// A JSON document, or a part of one, as QuorumOS uses it: all numbers are 64-bit integers.
///
/// An object keeps the order of its members. Strings are equal if their UTF-8 bytes are equal; unlike Swift's `==`,
/// this distinguishes two encodings of `é`.
package enum JSONValue: Sendable {
    case null
    case bool(Bool)
    case integer(JSONInteger)
    case string(String)
    case array([JSONValue])
    case object([JSONMember])
}

extension JSONValue: Equatable {
    /// Whether both are equal, byte for byte; objects with different orders of members are different.
    package static func == (left: JSONValue, right: JSONValue) -> Bool {
        switch (left, right) {
        case (.null, .null): true
        case (.bool(let left), .bool(let right)): left == right
        case (.integer(let left), .integer(let right)): left == right
        case (.string(let left), .string(let right)): left.utf8.elementsEqual(right.utf8)
        case (.array(let left), .array(let right)): left == right
        case (.object(let left), .object(let right)): left == right
        default: false
        }
    }
}

extension JSONValue {
    /// The value of a member, which may be `null`; nil if it is missing or this is not an object.
    package func member(_ name: String) -> JSONValue? {
        guard case .object(let members) = self else { return nil }
        return members.first { $0.isNamed(name) }?.value
    }

    /// A member that is a string.
    package func text(_ name: String) -> String? {
        if case .string(let text) = member(name) { text } else { nil }
    }
}

// MARK: Members

/// A name and its value in a JSON object.
package struct JSONMember: Sendable {
    package let name: String
    package let value: JSONValue

    package init(name: String, value: JSONValue) {
        self.name = name
        self.value = value
    }

    /// The name, if it may be shown in an error: 1 to 64 printable ASCII characters; otherwise nil.
    package var shownName: String? { JSONText.shown(Array(name.utf8)) }

    /// Compares the name byte for byte.
    package func isNamed(_ other: String) -> Bool {
        name.utf8.count == other.utf8.count && name.utf8.elementsEqual(other.utf8)
    }
}

extension JSONMember: Equatable {
    /// Compares name and value byte for byte.
    package static func == (left: JSONMember, right: JSONMember) -> Bool {
        left.isNamed(right.name) && left.value == right.value
    }
}
