// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ProcessKit
import Testing

extension TwoProcesses {
    @Suite("HTTP connections", .runningPair())
    struct Connections {
        private let gateway: RunningGateway

        init() throws { gateway = try Pair.shared.gateway }

        @Test("an HTTP/1.0 client needs no Host header, and its connection is closed after the answer")
        func oldVersion() throws {
            let connection = try gateway.connect()
            try connection.send("GET /livez HTTP/1.0\r\n\r\n")
            let answer = try connection.answer()
            #expect(answer.status == 200)
            #expect(answer[header: "connection"] == "close")
            #expect(try connection.receiveUntilClosed().isEmpty)
        }

        @Test("an HTTP/1.0 client may keep its connection, and its Host header is checked if there is one")
        func oldVersionKept() throws {
            let connection = try gateway.connect()
            for _ in 0..<3 {
                try connection.send("GET /livez HTTP/1.0\r\nConnection: keep-alive\r\n\r\n")
                let answer = try connection.answer()
                #expect(answer.status == 200)
                #expect(answer[header: "connection"] == "keep-alive")
            }
            try connection.send("GET /livez HTTP/1.0\r\nHost: evil.example\r\n\r\n")
            try expectRefusal(connection.answer(), 403, "bad_origin")
        }

        @Test("thousands of pipelined requests are all answered")
        func deepPipeline() throws {
            let count = 4000
            let connection = try gateway.connect()
            try connection.send(String(repeating: "GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n", count: count))
            for _ in 0..<count {
                #expect(try connection.answer().status == 200)
            }
        }

        @Test("large answers arrive completely, even if the client stops sending before it reads them")
        func endsSendingEarly() throws {
            let count = 40
            let connection = try gateway.connect()
            try connection.send(
                String(repeating: "GET /openapi.json HTTP/1.1\r\nHost: localhost\r\n\r\n", count: count))
            connection.endSending()
            let first = try connection.answer()
            #expect(first.status == 200)
            for _ in 1..<count { #expect(try connection.answer().body == first.body) }
            #expect(try connection.receiveUntilClosed().isEmpty)
        }

        @Test("the answer to HEAD has no body, even if that would be long")
        func longHead() throws {
            let connection = try gateway.connect()
            try connection.send("HEAD /openapi.json HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n")
            let answer = String(decoding: try connection.receiveUntilClosed(), as: UTF8.self)
            #expect(answer.hasPrefix("HTTP/1.1 200") && answer.hasSuffix("\r\n\r\n"))
        }

        @Test("a request is answered even if garbage follows it")
        func garbageBehind() throws {
            let connection = try gateway.connect()
            try connection.send("GET /health HTTP/1.1\r\nHost: localhost\r\n\r\n\u{1}\u{2}garbage\r\n\r\n")
            #expect(try connection.answer().status == 200)
            try expectRefusal(connection.answer(), 400, "bad_request")
            #expect(try connection.receiveUntilClosed().isEmpty)
        }

        @Test("a client that keeps sending and never reads cannot use up the gateway's memory")
        func neverReads() throws {
            let before = try gateway.process.memory("VmRSS")
            let connection = try gateway.connect()
            let requests = String(repeating: "GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n", count: 1000)
            // Send until the gateway accepts no more, which shows in a send that blocks.
            connection.boundSending(seconds: 1)
            var sent = 0
            while sent < 200, (try? connection.send(requests)) != nil { sent += 1 }
            #expect(try gateway.process.memory("VmRSS") - before < 64 * 1024)
            connection.close()
            try expectSuccess(gateway.get("/livez"))
        }

        @Test("an HTTP/1.0 client gets no 100 Continue, even if it expects one")
        func oldVersionExpects() throws {
            let connection = try gateway.connect()
            try connection.send(
                "POST /generate-seed HTTP/1.0\r\nExpect: 100-continue\r\nContent-Type: application/json\r\n"
                    + "Content-Length: 2\r\n\r\n{}")
            try expectSuccess(connection.answer())
        }

        @Test("an upgrade to HTTP/2, which Java's client requests, is ignored, and the connection stays open")
        func upgrade() throws {
            let connection = try gateway.connect()
            let wish =
                "Host: localhost\r\nConnection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\n"
                + "HTTP2-Settings: AAEAAEAAAAIAAAABAAMAAABkAAQBAAAAAAUAAEAA\r\n"
            let post = "POST /generate-seed HTTP/1.1\r\nContent-Type: application/json\r\nContent-Length: 16\r\n"
            let requests = ["GET /livez HTTP/1.1\r\n\(wish)\r\n", "\(post)\(wish)\r\n{\"strength\":128}"]
            for request in requests + [requests.joined()] { try connection.send(request) }
            for _ in 0..<4 {
                let answer = try connection.answer()
                try expectSuccess(answer)
                #expect(answer[header: "connection"] == nil)
            }
            try expectSuccess(connection.answer(to: .get("/livez")))
        }

        @Test(
            "`close` works anywhere in the Connection header",
            arguments: ["close", "keep-alive, Close", "close,TE"])
        func asksToClose(value: String) throws {
            let connection = try gateway.connect()
            try connection.send("GET /livez HTTP/1.1\r\nHost: localhost\r\nConnection: \(value)\r\n\r\n")
            #expect(try connection.answer()[header: "connection"] == "close")
            #expect(try connection.receiveUntilClosed().isEmpty)
        }

        @Test("a request with a large body that is not read still gets its answer", arguments: ["/nope", "/livez"])
        func unreadBody(path: String) throws {
            let connection = try gateway.connect()
            let count = 1_500_000
            try connection.send("POST \(path) HTTP/1.1\r\nHost: localhost\r\nContent-Length: \(count)\r\n\r\n")
            try connection.send([UInt8](repeating: 0x20, count: count))
            let answer = try connection.answer()
            #expect([404, 405, 413].contains(answer.status))
            #expect(answer[header: "connection"] == "close")
        }

        @Test("a refused request with Expect: 100-continue is answered before its body is sent")
        func expectRefused() throws {
            let connection = try gateway.connect()
            try connection.send(
                "POST /nope HTTP/1.1\r\nHost: localhost\r\nContent-Length: 10\r\nExpect: 100-continue\r\n\r\n")
            try expectRefusal(connection.answer(), 404, "not_found")
        }
    }
}
