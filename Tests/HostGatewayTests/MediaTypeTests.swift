// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import HTTPTypes
import NIOHTTP1
import Testing

@testable import HostGateway

@Suite("media types")
struct MediaTypeTests {
    private func fields(_ name: HTTPField.Name, _ values: [String]) -> ClientHead.Fields {
        ClientHead.Fields(HTTPHeaders(values.map { (name.rawName, $0) }))
    }

    @Test(
        "a body may be declared as JSON without a charset or with UTF-8",
        arguments: [
            "application/json", "Application/JSON", "application/json; charset=utf-8", "application/json;charset=UTF-8",
            "application/json ; charset=\"utf-8\"", "application/json;\tcharset=utf-8", "application/json; q=1",
            "application/json;", "application/json; charset=utf-8; x=y", "application/json;charset=utf8",
            "application/json; Charset=UTF8", "application/json; charset=\"UTF8\"", "application/json; charset='utf-8'",
            "application/json; charset = utf-8", "text/json", "text/json; charset=utf-8",
        ])
    func json(value: String) {
        #expect(MediaType.isJSON(fields(.contentType, [value])))
    }

    @Test(
        "other content types are not JSON",
        arguments: [
            [], [""], ["text/plain"], ["application/x-www-form-urlencoded"], ["text/jsonx"], ["application/jsonx"],
            ["application/json+x"], ["application/problem+json"], ["application/json; charset=latin1"],
            ["application/json; charset=utf-16"], ["application/json; charset="],
            ["application/json; charset=\"utf-16\""],
            ["application/json; charset=utf-8; charset=latin1"], ["application/json, text/plain"], ["*/*"],
            ["application/json", "application/json"], ["text/plain; application/json"], ["json"],
        ] as [[String]])
    func other(values: [String]) {
        #expect(!MediaType.isJSON(fields(.contentType, values)))
    }

    @Test(
        "clients that accept application/problem+json get errors of RFC 9457",
        arguments: [
            ["application/problem+json"], ["Application/Problem+JSON"], ["text/html, application/problem+json"],
            ["text/html", "application/problem+json"], ["application/problem+json;q=0.1"],
            ["application/problem+json; q=1, */*"],
        ] as [[String]])
    func problem(values: [String]) {
        #expect(MediaType.wantsProblem(fields(.accept, values)))
    }

    @Test(
        "other clients do not get errors of RFC 9457",
        arguments: [
            [], [""], ["*/*"], ["application/*"], ["application/json"], ["application/problem+xml"],
            ["application/problem+json;q=0"], ["application/problem+json; q=0.000"], ["application/problem+json;Q=0.0"],
        ] as [[String]])
    func noProblem(values: [String]) {
        #expect(!MediaType.wantsProblem(fields(.accept, values)))
    }
}
