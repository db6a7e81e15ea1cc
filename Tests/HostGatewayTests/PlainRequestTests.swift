// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import NIOCore
import Testing

@testable import HostGateway

@Suite("plain requests")
struct PlainRequestTests {
    private static func post(_ fields: String..., body: String = "") -> String {
        "POST /a HTTP/1.1\r\n" + fields.map { $0 + "\r\n" }.joined() + "\r\n" + body
    }

    @Test(
        "usual requests are plain, and read as the decoder reads them",
        arguments: [
            "GET /enclave/info HTTP/1.1\r\nHost: localhost:9000\r\nUser-Agent: curl/7.88.1\r\nAccept: */*\r\n\r\n",
            post("host: [::1]", "connection: Keep-Alive", "authorization: Bearer a", "content-length: 2", body: "{}"),
            post("Host: a", "Host: b", "Origin: c ", "Origin: d", "Content-Length: 0"), post(),
        ])
    func usual(text: String) throws {
        let bytes = ByteBuffer(string: text)
        #expect(try PlainRequest(bytes)?.isWhatTheDecoderReads(in: bytes) == true)
    }

    @Test(
        "a request whose end or meaning could be in doubt is left to the decoder",
        arguments: [
            post("Content-Length: 1", "content-length: 1", body: "a"), post("Content-Length: +1", body: "a"),
            post("Content-Length: -0"), post("Content-Length: 99999999999999999999"), post("Content-Length : 0"),
            post("Content-Length: 2", body: "a"), post("Content-Length: 1", body: "ab"), post(body: post()),
            post("TRANSFER-ENCODING: chunked"), post("Upgrade: h2c"), post("Connection: close"),
            post("Proxy-Connection: close"), post("A: b", " c"), post("A: b\nC: d"), post("A: b\rC: d"), post("A: é"),
            post("A: " + String(repeating: "b", count: 2048)), post(String(repeating: "A: b\r\n", count: 32) + "A: b"),
            "\r\n" + post(), "GET / HTTP/1.0\r\n\r\n", "GET http://a/ HTTP/1.1\r\n\r\n",
        ])
    func doubtful(text: String) {
        #expect(PlainRequest(ByteBuffer(string: text)) == nil)
    }

    @Test("no changed, added or missing byte makes it differ from the decoder")
    func everyByte() throws {
        let whole = Array(Self.post("Host: a", "Connection: keep-alive", "Content-Length: 1", body: "b").utf8)
        var compared = 0
        for place in whole.indices {
            #expect(PlainRequest(ByteBuffer(bytes: whole[..<place])) == nil)
            for middle in [[]] + (0...UInt8.max).flatMap({ [[$0], [$0, whole[place]]] }) {
                var changed = whole
                changed.replaceSubrange(place...place, with: middle)
                let bytes = ByteBuffer(bytes: changed)
                guard let request = PlainRequest(bytes) else { continue }
                try #require(try request.isWhatTheDecoderReads(in: bytes), "\(String(buffer: bytes))")
                compared += 1
            }
        }
        #expect(compared > 2000)
    }
}
