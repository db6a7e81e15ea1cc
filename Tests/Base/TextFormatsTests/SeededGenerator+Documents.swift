// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TextFormats
import VectorKit

extension SeededGenerator {
    /// A random value with at most `depth` nested arrays and objects.
    mutating func value(depth: Int) -> JSONValue {
        switch Int.random(in: 0..<(depth > 0 ? 7 : 5), using: &self) {
        case 0: .null
        case 1: .bool(.random(using: &self))
        case 2: .integer(JSONInteger(.random(in: .min ... .max, using: &self) as UInt64))
        case 3: .integer(JSONInteger(.random(in: .min ... .max, using: &self) as Int64))
        case 4: .string(text())
        case 5: .array(list { $0.value(depth: depth - 1) })
        default: .object(members(depth: depth))
        }
    }

    private mutating func members(depth: Int) -> [JSONMember] {
        var names = Set<[UInt8]>()
        return list { JSONMember(name: $0.text(), value: $0.value(depth: depth - 1)) }
            .filter { names.insert(Array($0.name.utf8)).inserted }
    }

    private mutating func list<Element>(_ element: (inout SeededGenerator) -> Element) -> [Element] {
        (0..<Int.random(in: 0...6, using: &self)).map { _ in element(&self) }
    }

    /// Characters of every length in UTF-8, including those that must be escaped.
    private mutating func text() -> String {
        let ranges: [ClosedRange<UInt32>] = [
            0...0x1F, 0x20...0x7F, 0x80...0x7FF, 0x800...0xD7FF, 0xE000...0xFFFF, 0x10000...0x10FFFF,
        ]
        let scalars = list { generator in
            let range = ranges[Int.random(in: ranges.indices, using: &generator)]
            return Unicode.Scalar(.random(in: range, using: &generator) as UInt32)
        }
        var text = String.UnicodeScalarView()
        text.append(contentsOf: scalars.compactMap(\.self))
        return String(text)
    }
}
