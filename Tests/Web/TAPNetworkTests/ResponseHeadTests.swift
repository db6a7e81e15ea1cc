// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing

@testable import TAPNetwork

@Suite("heads of HTTP answers")
struct ResponseHeadTests {
    private static func reading(_ text: String) -> ResponseHead.Reading {
        var head = ResponseHead()
        head.append(Array(text.utf8))
        return head.reading
    }

    @Test(
        "the status is read from the first line",
        arguments: [
            ("HTTP/1.1 200 OK\r\n", 200), ("HTTP/1.0 404 Not Found\r\nA: b\r\n", 404), ("HTTP/1.1 204\r\n", 204),
            ("HTTP/1.1 301 \n", 301), ("HTTP/1.1 999 é\r\n", 999), ("HTTP/1.1 101 Up\r\n", 101),
        ])
    func status(text: String, status: Int) {
        #expect(Self.reading(text) == .status(status))
    }

    @Test("a provisional status is skipped, with its headers")
    func provisional() {
        #expect(
            Self.reading("HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 103 E\r\nA: b\r\n\r\nHTTP/1.1 200\r\n") == .status(200))
    }

    @Test(
        "the beginning of an answer is incomplete",
        arguments: [
            "", "H", "HTTP/1.", "HTTP/1.1 200 OK", "HTTP/1.1 200 OK\r", "HTTP/1.1 100 C\r\n",
            "HTTP/1.1 100 C\r\nA: b\r\n",
            "HTTP/1.1 100 C\r\n\r\n", "HTTP/1.1 100 C\r\n\r\nHTTP",
        ])
    func incomplete(text: String) {
        #expect(Self.reading(text) == .incomplete)
    }

    @Test(
        "other protocols are recognised at once",
        arguments: [
            "SSH-2.0-x\r\n", "220 mail\r\n", "\r\n", "\n", "h", "HTTP/2", "HTTP/1.x 200\r\n", "HTTP/1.1  200\r\n",
            "HTTP/1.1 20\r\n", "HTTP/1.1 2000\r\n", "HTTP/1.1 099\r\n", "HTTP/1.1\r\n", "HTTP/1.1 20x OK\r\n",
            "\u{16}\u{3}",
            "HTTP/1.1 100 C\r\n\r\nX",
        ])
    func foreign(text: String) {
        #expect(Self.reading(text) == .notHTTP)
    }

    @Test("a head is read only up to the limit, and is not HTTP if it is longer")
    func limit() {
        var head = ResponseHead()
        head.append(Array("HTTP/1.1 200 ".utf8))
        head.append([UInt8](repeating: UInt8(ascii: "a"), count: 100_000))
        #expect(head.bytes.count == ResponseHead.limit)
        #expect(head.room == 0)
        #expect(head.reading == .notHTTP)
    }

    @Test("endless provisional answers are not HTTP")
    func provisionalLimit() {
        #expect(Self.reading(String(repeating: "HTTP/1.1 100 C\r\n\r\n", count: 1000)) == .notHTTP)
        #expect(Self.reading("HTTP/1.1 100 C\r\n" + String(repeating: "A: b\r\n", count: 2000)) == .notHTTP)
    }

    @Test("a damaged answer is read or refused")
    func mutated() {
        let bytes = Array("HTTP/1.1 103 Early\r\nA: b\r\n\r\nHTTP/1.1 200 OK\r\nA: b\r\n\r\n".utf8)
        var readings: [ResponseHead.Reading] = []
        for mutation in mutations(of: bytes, seed: 7) {
            var head = ResponseHead()
            head.append(mutation)
            readings.append(head.reading)
        }
        #expect(readings.contains(.status(200)))
        #expect(readings.contains(.notHTTP))
        #expect(readings.contains(.incomplete))
    }
}
