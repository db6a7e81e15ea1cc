// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol
import Testing
import TextFormats

@testable import Contract

private struct Keys: FieldSet {
    static let keys = Keys()

    let strength = Field("strength", Whole<Int64>(0...256).optional, "")
    let value = Field("value", Whole<Int64>(.min ... .max).optional, "")
    let passphrase = Field("passphrase", Secret(0...1024).optional, "")
    let language = Field("language", Text().optional, "")
    let manifest = Field("manifest", Sealed().optional, "")
    let isNew = Field("is_new", Truth().optional, "")
    let items = Field("items", List(Object(Item.keys), 2...3).optional, "")
    let words = Field("words", List(Text(), 0...3).optional, "")
}

private struct Item: FieldSet {
    static let keys = Item()

    let name = Field("name", Text(1...4), "")
    let count = Field("count", Whole<UInt8>(1...2).optional, "")
}

private let keys = Keys.keys

private func body(_ bytes: [UInt8]) throws(RequestError) -> JSONBody {
    try JSONBody(bytes, Fields(keys))
}

private func body(_ text: String) throws(RequestError) -> JSONBody {
    try body(Array(text.utf8))
}

private func refusal(_ text: String, _ read: (JSONBody) throws -> Void = { _ in }) -> RequestError? {
    #expect(throws: RequestError.self) { try read(body(text)) }
}

@Suite("JSON bodies")
struct JSONBodyTests {
    @Test(
        "no body, null and an empty object have no fields",
        arguments: ["", "null", " null\n", "{}", " \t\r\n{ \n} \r\n"])
    func empty(_ text: String) throws {
        let body = try body(text)
        #expect(!body.has(keys.strength))
        #expect(try body[keys.strength] == nil)
        #expect(try body[keys.passphrase] == nil)
        #expect(try body[keys.items] == nil)
    }

    @Test(
        "an optional field that is null counts as missing",
        arguments: ["strength", "value", "passphrase", "language", "manifest", "is_new", "items", "words"])
    func null(_ name: String) throws {
        let body = try body("{\"\(name)\":null}")
        #expect(try body[keys.strength] == nil && body[keys.value] == nil && body[keys.isNew] == nil)
        #expect(try body[keys.passphrase] == nil && body[keys.language] == nil && body[keys.manifest] == nil)
        #expect(try body[keys.items] == nil && body[keys.words] == nil)
    }

    @Test("a required field that is null is wrong_type")
    func nullRequired() {
        let error = refusal(#"{"items":[{"name":"a"},{"name":null}]}"#) { _ = try $0[keys.items]?[1][Item.keys.name] }
        #expect(error == .wrongType("items[1].name", expected: "a string"))
    }

    @Test("a byte order mark is ignored")
    func mark() throws {
        let body = try body([0xEF, 0xBB, 0xBF] + Array(#"{"strength":128,"passphrase":"é"}"#.utf8))
        #expect(try body[keys.strength] == 128)
        #expect(try body[keys.passphrase]?.bytes == Array("é".utf8))
    }

    @Test("UTF-16 and gzip are invalid_json, and the message names them")
    func otherEncodings() {
        let text = #"{"strength":128}"#
        let little = text.utf16.flatMap { [UInt8(truncatingIfNeeded: $0), UInt8($0 >> 8)] }
        let big = text.utf16.flatMap { [UInt8($0 >> 8), UInt8(truncatingIfNeeded: $0)] }
        for bytes in [[0xFF, 0xFE] + little, [0xFE, 0xFF] + big] {
            let error = #expect(throws: RequestError.self) { try body(bytes) }
            #expect(error?.reason == .invalidJSON)
            #expect(error?.message == "The body is in UTF-16, but JSON must be in UTF-8.")
        }
        for bytes in [little, big] {
            let error = #expect(throws: RequestError.self) { try body(bytes) }
            #expect(error?.reason == .invalidJSON)
        }
        let error = #expect(throws: RequestError.self) { try body([0x1F, 0x8B, 8, 0, 0, 0, 0, 0, 0, 3, 3, 0]) }
        #expect(error?.reason == .invalidJSON)
        #expect(error?.message == "The body is compressed (gzip), which is not supported.")
    }

    @Test(
        "malformed JSON is invalid_json, and the message says where",
        arguments: [" ", "{", "{\"value\":1,}", "{} {}", "{'value':1}"])
    func malformed(_ text: String) {
        let error = refusal(text)
        #expect(error?.reason == .invalidJSON)
        #expect(error?.message.contains("line 1, column ") == true)
    }

    @Test("JSON that is not an object is wrong_type", arguments: ["[]", "1", "\"a\"", "true", " [ 1 , 2 ] "])
    func noObject(_ text: String) {
        #expect(refusal(text) == RequestError(.wrongType, message: "The body must be a JSON object."))
    }

    @Test("malformed JSON is reported first, then a duplicate field, then the first unknown field")
    func precedence() {
        #expect(refusal(#"{"x":1,"value":1,"value":1"#)?.reason == .invalidJSON)
        let duplicate = RequestError(
            .duplicateKey, field: "value", message: #"The field "value" appears more than once."#)
        #expect(refusal(#"{"x":1,"value":1,"v\u0061lue":1}"#) == duplicate)
        #expect(refusal(#"{"x":1,"y":1}"#)?.field == "x")
    }

    @Test(
        "an undeclared field is unknown_field, and the hint has a similar name, or all known ones",
        arguments: [
            ("strenght", "strength"), ("Strength", "strength"), ("pass_phrase", "passphrase"), ("isNew", "is_new"),
            ("seed", nil), ("x", nil),
        ])
    func unknown(_ name: String, _ nearest: String?) {
        let expected = RequestError(
            .unknownField, field: name, message: "The field \"\(name)\" is unknown.",
            hint: nearest.map { "did you mean \"\($0)\"?" }
                ?? "the known fields are strength, value, passphrase, language, manifest, is_new, items, words")
        #expect(refusal("{\"strength\":256,\"\(name)\":null}") == expected)
    }

    @Test("the name of an unknown field is shown only if it is 1 to 64 printable ASCII characters")
    func shownName() {
        #expect(refusal("{\"\(String(repeating: "x", count: 64))\":1}")?.field?.count == 64)
        for name in ["", String(repeating: "x", count: 65), "clé", "a\\nb"] {
            let hidden = RequestError(.unknownField, message: "The body has an unknown field.")
            #expect(refusal("{\"\(name)\":1}") == hidden)
        }
    }

    @Test("undeclared fields of an answer are ignored, at any depth")
    func answer() throws {
        let json = #"{"new":[],"items":[{"name":"a","new":1},{"name":"b"}]}"#
        let body = try JSONBody(answer: Array(json.utf8), Fields(keys))
        #expect(try body[keys.items]?.map { try $0[Item.keys.name] } == ["a", "b"])
    }

    @Test("printing a body does not show its content")
    func printing() throws {
        let body = try body(#"{"passphrase":"canary"}"#)
        var dumped = "\(body) \(String(reflecting: body)) \(Optional(body) as Any)"
        dump(body, to: &dumped)
        dump(try body[keys.passphrase], to: &dumped)
        #expect(dumped.contains("JSONBody"))
        #expect(!dumped.contains("canary") && !dumped.contains("99"))
    }
}

@Suite("fields of a JSON body")
struct JSONBodyFieldTests {
    @Test(
        "an integer may have a decimal point or an exponent",
        arguments: [
            ("0", 0), ("-0.0", 0), ("256.0", 256), ("2.56e2", 256), ("25600e-2", 256), ("-12.5e1", -125),
            ("9223372036854775807", Int64.max), ("-9223372036854775808", Int64.min),
        ] as [(String, Int64)])
    func integers(_ number: String, _ value: Int64) throws {
        #expect(try body("{\"value\":\(number)}")[keys.value] == value)
    }

    @Test("an integer outside the range is out_of_range, however large", arguments: ["-1", "257", "1e19", "-1e400"])
    func tooLarge(_ number: String) {
        let error = refusal("{\"strength\":\(number)}") { _ = try $0[keys.strength] }
        #expect(error == .outOfRange("strength", expected: "from 0 to 256"))
    }

    @Test("anything but a whole number is wrong_type", arguments: ["256.5", "1e-1", "\"256\"", "true", "[256]", "{}"])
    func noInteger(_ value: String) {
        let error = refusal("{\"strength\":\(value)}") { _ = try $0[keys.strength] }
        #expect(error == .wrongType("strength", expected: "an integer"))
    }

    @Test("escapes in strings are decoded, secret or not")
    func texts() throws {
        let body = try body(#"{"passphrase":"\u0041\u00e9\ud83d\ude00\"\/","language":"\u0000 é"}"#)
        #expect(try body[keys.passphrase]?.bytes == Array("Aé😀\"/".utf8))
        #expect(try body[keys.language] == "\0 é")
        let error = refusal(#"{"language":1}"#) { _ = try $0[keys.language] }
        #expect(error == .wrongType("language", expected: "a string"))
    }

    @Test("an object for the enclave is passed on byte for byte", arguments: ["{ \"x\" : [1,  2] }", "{}"])
    func sealed(_ value: String) throws {
        #expect(try body("{\"strength\":1, \"manifest\": \(value) }")[keys.manifest] == Array(value.utf8))
    }

    @Test("an error names the full path of the invalid field")
    func paths() {
        func error(_ json: String) -> RequestError? {
            refusal(json) {
                for item in try $0[keys.items] ?? [] { _ = (try item[Item.keys.name], try item[Item.keys.count]) }
            }
        }
        #expect(error(#"{"items":[{"name":"a"},{}]}"#) == .missingField("items[1].name"))
        #expect(
            error(#"{"items":[{"name":"a","count":3},{}]}"#) == .outOfRange("items[0].count", expected: "from 1 to 2"))
        #expect(error(#"{"items":[{"name":"a"},{"name":"é!?!"}]}"#)?.field == "items[1].name")
        #expect(error(#"{"items":[{},1]}"#) == .wrongType("items[1]", expected: "an object"))
        #expect(error(#"{"items":[{},{"nam":1}]}"#)?.hint == #"did you mean "name"?"#)
        #expect(error(#"{"items":{}}"#) == .wrongType("items", expected: "a list"))
    }

    @Test("a list of the wrong length is out_of_range, however long it is", arguments: [0, 1, 4, 200_000])
    func listLength(count: Int) {
        let json = "{\"items\":[" + [String](repeating: "1", count: count).joined(separator: ",") + "]}"
        let error = refusal(json) { _ = try $0[keys.items] }
        #expect(error == .outOfRange("items", expected: "a list of 2 to 3"))
    }

    @Test("of a text in locked memory, no secret and no undeclared field is copied, whatever its type")
    func locked() throws {
        for secret in [#""hunter2""#, #"["hunter2"]"#] {
            let text = Array(#"{"other":"hunter2","passphrase":\#(secret),"language":"czech"}"#.utf8)
            let body = try JSONBody(locked: text.span, Fields(keys), .answer)
            #expect(try body[keys.language] == "czech" && body.has(keys.passphrase))
            #expect(!String(decoding: body.node.written, as: UTF8.self).contains("hunter2"))
            let found = (try? body.place(ofSecret: keys.passphrase))?.unescaped(in: text.span)
            #expect(found == (secret.hasPrefix("[") ? nil : Array("hunter2".utf8)))
        }
    }

    @Test("a written object can be read back")
    func roundTrip() throws {
        var object = JSONObject()
        object.write(keys.strength, 128)
        object.write(keys.value, nil)
        object.write(keys.passphrase, RedactedText(Array("\"\\\n\u{1}é".utf8)))
        object.write(keys.isNew, false)
        object.write(keys.items, ["a", "b"]) { $0.write(Item.keys.name, $1) }
        object.write(keys.words, [])
        let json = object.finished()
        #expect(
            String(decoding: json, as: UTF8.self) == #"{"strength":128,"passphrase":"\"\\\n\u0001é","is_new":false,"#
                + #""items":[{"name":"a"},{"name":"b"}],"words":[]}"#)
        let body = try JSONBody(json, Fields(keys))
        #expect(try body[keys.passphrase]?.bytes == Array("\"\\\n\u{1}é".utf8))
        #expect(try body[keys.isNew] == false)
        #expect(try body[keys.words] == [])
    }
}
