// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc
import Testing

@testable import TAPNetwork

@Suite("web page test")
struct WebTestTests {
    private static func run(
        _ text: String, servers: [Endpoint] = [], within limit: Duration = .seconds(60)
    ) throws -> WebReport {
        WebTest(page: try page(text), servers: servers).run(until: .after(limit))
    }

    @Test("a page is requested once, and its status reported", arguments: [200, 204, 302, 399])
    func reached(status: Int) throws {
        let server = try StreamServer(answer: "HTTP/1.1 \(status) Fine\r\nContent-Length: 5\r\n\r\nhello")
        defer { server.stop() }
        let report = try Self.run("http://\(server.endpoint)/a?b=c")
        #expect(report.isSuccess)
        #expect(report.status == status)
        #expect(report.duration > .zero)
        #expect(
            server.requests == [
                "GET /a?b=c HTTP/1.1\r\nHost: \(server.endpoint)\r\nUser-Agent: renclave\r\nAccept: */*\r\n"
                    + "Connection: close\r\n\r\n"
            ])
    }

    @Test("an error status is a failure, and is reported", arguments: [101, 400, 404, 503])
    func badStatus(status: Int) throws {
        let server = try StreamServer(answer: "HTTP/1.1 \(status) No\r\n\r\n")
        defer { server.stop() }
        let report = try Self.run("http://\(server.endpoint)/")
        #expect(report.failure == .status(status))
        #expect(report.status == status)
    }

    @Test("the test does not wait for the server to close the connection")
    func held() throws {
        let server = try StreamServer(answer: "HTTP/1.1 200 OK\r\n", ending: .hold)
        defer { server.stop() }
        #expect(try Self.run("http://\(server.endpoint)/").isSuccess)
    }

    @Test(
        "an invalid answer is reported with its cause",
        arguments: [
            ("", .connectionClosed), ("HTTP/1.1 20", .connectionClosed), ("SSH-2.0-x\r\n", .notHTTP),
            (String(repeating: "a", count: 100_000), .notHTTP),
        ] as [(String, ProbeFailure)])
    func noAnswer(answer: String, failure: ProbeFailure) throws {
        let server = try StreamServer(answer: answer)
        defer { server.stop() }
        let report = try Self.run("http://\(server.endpoint)/")
        #expect(report.failure == failure)
        #expect(report.status == nil)
    }

    @Test("a server that never finishes the first line gives a timeout")
    func silent() throws {
        let server = try StreamServer(answer: "HTTP/1.1 2", ending: .hold)
        defer { server.stop() }
        #expect(try Self.run("http://\(server.endpoint)/", within: .milliseconds(300)).failure == .timedOut)
    }

    @Test("a port that never answers gives a timeout")
    func silentPort() throws {
        let silent = try SilentPort()
        defer { silent.close() }
        #expect(try Self.run("http://\(silent.endpoint)/", within: .milliseconds(300)).failure == .timedOut)
    }

    @Test("a closed port is a failure at once")
    func closed() throws {
        let (closed, endpoint) = try LoopbackSocket.bound(.stream)
        defer { close(closed) }
        #expect(try Self.run("http://\(endpoint)/").failure == .refused)
    }

    @Test("a host name is looked up at the given servers, and sent as Host")
    func named() throws {
        let web = try StreamServer(answer: "HTTP/1.1 200 OK\r\n\r\n")
        defer { web.stop() }
        // Nothing listens on that port of the first two addresses.
        let records: [NameAnswer.Record] = [
            .address([127, 9, 9, 8]), .address([127, 9, 9, 9]), .address([127, 0, 0, 1]),
        ]
        let names = try DatagramServer { [NameAnswer(records: records).bytes(to: $0)] }
        defer { names.stop() }
        let report = try Self.run("http://example.com:\(web.endpoint.port)/", servers: [names.endpoint])
        #expect(report.isSuccess)
        #expect(try #require(web.requests.first).contains("\r\nHost: example.com:\(web.endpoint.port)\r\n"))
    }

    @Test("if the host name cannot be looked up, that is the cause")
    func unknown() throws {
        let names = try DatagramServer { [NameAnswer(flags: 0x8183).bytes(to: $0)] }
        defer { names.stop() }
        #expect(try Self.run("http://example.com/", servers: [names.endpoint]).failure == .nameServerRefusal(code: 3))
        #expect(try Self.run("http://example.com/").failure == .noNameServer)
    }
}
