// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing
import TextFormats
import VectorKit

@Suite("JSON values as text")
struct JSONWriterTests {
    @Test("the compact form keeps order, nulls and numbers")
    func compact() throws {
        let document = #" { "b" : -7 , "a" : [ null , 18446744073709551615 ] , "n":null } "#
        let value = try JSONValue(parsing: Array(document.utf8))
        #expect(value.compact() == Array(#"{"b":-7,"a":[null,18446744073709551615],"n":null}"#.utf8))
    }

    @Test(
        "parsing the compact form gives the same value, and the canonical form is stable",
        arguments: 0..<200 as Range<UInt64>)
    func roundTrip(seed: UInt64) throws {
        var generator = SeededGenerator(seed: seed)
        let value = generator.value(depth: 5)
        #expect(try JSONValue(parsing: value.compact()) == value)
        let canonical = value.canonical()
        #expect(try JSONValue(parsing: canonical).canonical() == canonical)
        #expect(try JSONValue(parsing: canonical).compact() == canonical)
    }

    @Test("a document is put on one line, with its numbers and strings unchanged")
    func oneLine() throws {
        let document = "\u{FEFF}{\r\n  \"a \\\" b\" : [ 1.50 , -2e+3 ,\"\\\\\" ] ,\t\"c\":\"\\u0041 \"\n}\n"
        #expect(try JSONValue.oneLine(Array(document.utf8)) == #"{"a \" b":[1.50,-2e+3,"\\"],"c":"\u0041 "}"#)
        #expect(throws: JSONFault(kind: .commaBefore("]"), offset: 3)) { try JSONValue.oneLine(Array("[1,]".utf8)) }
    }

    @Test("strings are equal only if their bytes are equal")
    func equality() {
        #expect(JSONValue.string("\u{E9}") != .string("e\u{301}"))
        #expect(JSONMember(name: "\u{E9}", value: .null) != JSONMember(name: "e\u{301}", value: .null))
        #expect(JSONValue.array([.string("\u{E9}")]) == .array([.string("\u{E9}")]))
    }
}
