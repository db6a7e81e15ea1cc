// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing

@testable import GatewayAccess
@testable import Session

@Suite("JSON from a gateway")
struct GatewayJSONTests {
    private func json(_ body: [UInt8]) -> String? {
        GatewayAnswer(status: 200, requestIdentifier: nil, body: body).json
    }

    @Test(
        "JSON is put on one line, with its values unchanged",
        arguments: [
            (" {\r\n \"a\" : [ 1 , -0.5e+3 ,\t0 ] }\n", #"{"a":[1,-0.5e+3,0]}"#),
            (#"{"a b":"c , \" d","e":null}"#, #"{"a b":"c , \" d","e":null}"#), ("75.9", "75.9"),
            (#"{"n":18446744073709551616,"m":1E9}"#, #"{"n":18446744073709551616,"m":1E9}"#), (#""\\""#, #""\\""#),
        ]
    )
    func line(body: String, line: String) {
        #expect(json(Array(body.utf8)) == line)
    }

    @Test(
        "text that is not strict JSON is refused",
        arguments: [
            "", " ", "{", "hello", "{} {}", "1 2", "[1 2]", "01", "1.", ".5", "-", "+1", "1e", "1e+", "--1", "1.2.3",
            "[1,]", "{'a':1}", #"{"a":1,"a":2}"#,
            #"{"a":1,"\u0061":2}"#, "\"", #""\"#, #""\x""#, "\"\n\"", "\"\u{1B}\"",
            #""\ud800""#, "nul", "NaN", "/**/1", "1\0", "\u{A0}1",
        ]
    )
    func notJSON(body: String) {
        #expect(json(Array(body.utf8)) == nil)
    }

    @Test(
        "bytes that are not UTF-8 are refused",
        arguments: [[0x22, 0xFF, 0x22], [0x22, 0xC0, 0x80, 0x22], [0xFF]])
    func notUTF8(bytes: [UInt8]) {
        #expect(json(bytes) == nil)
    }

    @Test("an answer with a duplicate name is refused, and control characters in an answer are escaped")
    func printed() async throws {
        let twice = #"{"valid":true,"valid":false,"word_count":12,"reason":"bad_checksum"}"#
        let steering = "{\"valid\":false,\"word_count\":12,\"reason\":\"\u{9B}2J\u{202E}\"}"
        let line = ["seed", "validate", "-", "--json", "--url"]
        try await StubGateway.with(["/validate-seed": StubGateway.json(200, twice)]) { _, url in
            let run = await RecordedSession.run(line + [url], piped: "legal winner")
            #expect(run.status == .failed)
            #expect(run.output.isEmpty)
            #expect(run.errors.contains("sent an unexpected response"))
        }
        try await StubGateway.with(["/validate-seed": StubGateway.json(200, steering)]) { _, url in
            let run = await RecordedSession.run(line + [url], piped: "legal winner")
            #expect(run.output == #"{"valid":false,"word_count":12,"reason":"\u009b2J\u202e"}"# + "\n")
        }
    }
}
