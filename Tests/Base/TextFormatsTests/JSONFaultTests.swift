// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing
import TextFormats

private func fault(_ text: String) -> JSONFault? {
    #expect(throws: JSONFault.self) { try JSONValue(parsing: Array(text.utf8)) }
}

@Suite("errors in JSON documents")
struct JSONFaultTests {
    @Test(
        "each error is reported with its kind and position",
        arguments: [
            (#"{"a":1,}"#, .commaBefore("}"), 7), ("[1, ]", .commaBefore("]"), 4), ("", .endsEarly, 0),
            (#"{"a":"#, .endsEarly, 5), (#"{"a""#, .endsEarly, 4), (#"{"a":"x}"#, .endsEarly, 8),
            ("tru", .endsEarly, 3),
            ("{} {}", .goesOn, 3), (#"{"a":1 "b":2}"#, .noComma(or: "}"), 7), ("[1 2]", .noComma(or: "]"), 3),
            (#"{"a" 1}"#, .noColon, 5), ("{a:1}", .nameWithoutQuotes, 1), ("{'a':1}", .nameWithoutQuotes, 1),
            (#"{"a":x}"#, .noValue, 5), (#"{"a":True}"#, .noValue, 5), (#"{"a":trie}"#, .noValue, 5),
            ("[,1]", .noValue, 1),
            ("[01]", .number, 2), ("[1.]", .number, 3), ("[-]", .number, 2), ("[1e+]", .number, 4),
            ("\"a\nb\"", .controlCharacter, 2), (#""C:\Users""#, .escape, 4), (#""\u12""#, .escape, 5),
            (#""\ud83d""#, .halfSurrogatePair, 7), (#"{"a":{"b":1,"\u0062":2}}"#, .duplicate("a.b"), 13),
            (#"{"é":1,"é":2}"#, .duplicate(nil), 9), ("[1.5]", .noInteger, 1), ("[1e3]", .noInteger, 1),
            ("[18446744073709551616]", .noInteger, 1), (String(repeating: "[", count: 33), .tooDeep, 32),
        ] as [(String, JSONFault.Kind, Int)])
    func named(text: String, kind: JSONFault.Kind, offset: Int) {
        #expect(fault(text) == JSONFault(kind: kind, offset: offset))
    }

    @Test("a compressed document is reported as such")
    func compressed() {
        #expect(throws: JSONFault(kind: .compressed, offset: 0)) { try JSONValue(parsing: [0x1F, 0x8B, 8, 0]) }
    }

    @Test("the message says what is wrong, with the line and column")
    func words() {
        let file = Array("{\r\n  \"é\": 1,\r\n}".utf8)
        let fault = #expect(throws: JSONFault.self) { try JSONValue(parsing: file) }
        #expect(fault?.words(in: file.span) == "trailing comma before } (line 3, column 1)")
        #expect(JSONFault(kind: .duplicate("a.b"), offset: 1).words == #"the field "a.b" appears twice"#)
    }

    @Test("the requested fields of an object are found, and the first unknown one is reported")
    func fields() throws {
        let document = Array(#" {"b":{"x":[1]},"z":0,"\u0061":null,"y":1} "#.utf8)
        var scanner = JSONScanner(fields: ["a", "b"])
        try scanner.scan(document.span)
        #expect(scanner.members.map(\.name) == ["b", "a"])
        #expect(scanner.members.map(\.kind) == [.object, .null])
        #expect(document[scanner.members[0].value].elementsEqual(#"{"x":[1]}"#.utf8))
        #expect(scanner.unknown?.shown(in: document.span) == "z")
    }

    @Test("scanning for fields refuses a document that is not an object", arguments: ["[]", "null", "\u{FEFF} 1"])
    func noObject(text: String) {
        let fault = #expect(throws: JSONFault.self) {
            var scanner = JSONScanner(fields: [])
            try scanner.scan(Array(text.utf8).span)
        }
        #expect(fault?.kind == .notAnObject)
    }
}
