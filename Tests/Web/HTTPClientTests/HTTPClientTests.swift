// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import HTTPClient
import NIOCore
import NIOHTTP1
import NIOPosix
import Synchronization
import Testing

@Suite("the HTTP client")
struct HTTPClientTests {
    private static let hello = "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhello"
    private let client = HTTPClient(connectTimeout: .seconds(60), bodyLimit: 8)

    @Test(
        "reads a body of each framing",
        arguments: [
            hello, "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nhe\r\n3\r\nllo\r\n0\r\n\r\n",
            "HTTP/1.0 200 OK\r\n\r\nhello", "HTTP/1.1 100 Continue\r\n\r\n" + hello,
        ])
    func framings(answer: String) async throws {
        try await ScriptedServer(answer, closes: true).run { origin in
            let reply = try await client.send(JSONRequest("/"), to: origin)
            #expect(reply.status == 200 && reply.body == Array("hello".utf8))
        }
    }

    @Test(
        "uses a connection again, unless the server says that it closes",
        arguments: [(hello, 1), ("HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 0\r\n\r\n", 3)])
    func reuse(answer: String, connections: Int) async throws {
        let server = ScriptedServer(answer, closes: false)
        try await server.run { origin in
            for _ in 1...3 { _ = try await client.send(JSONRequest("/"), to: origin) }
        }
        #expect(server.connections.load(ordering: .relaxed) == connections)
    }

    @Test("gives a redirect to its caller")
    func redirect() async throws {
        let server = ScriptedServer("HTTP/1.1 307 Moved\r\nLocation: /b\r\nContent-Length: 0\r\n\r\n", closes: true)
        try await server.run { origin in
            let reply = try await client.send(JSONRequest("/a"), to: origin)
            #expect(reply.status == 307)
        }
        #expect(server.connections.load(ordering: .relaxed) == 1)
    }

    @Test(
        "names an answer that is cut or too long, and does not ask again",
        arguments: [
            ("", HTTPClientError.closed), (String(hello.dropLast()), .closed),
            ("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n", .tooLong), ("HTTP/1.0 200 OK\r\n\r\n123456789", .tooLong),
        ])
    func failures(answer: String, error: HTTPClientError) async throws {
        let server = ScriptedServer(answer, closes: true)
        try await server.run { origin in
            await #expect(throws: error) { try await client.send(JSONRequest("/"), to: origin) }
        }
        #expect(server.connections.load(ordering: .relaxed) == 1)
    }

    @Test(
        "gives the status to a caller that needs no body, if that is too long, cut off or never ends",
        arguments: [
            ("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n", false), ("HTTP/1.0 200 OK\r\n\r\n123456789", false),
            (String(hello.dropLast()), true), (String(hello.dropLast()), false),
        ])
    func onlyHead(answer: String, closes: Bool) async throws {
        var request = JSONRequest("/")
        request.needsOnlyHead = true
        try await ScriptedServer(answer, closes: closes).run { origin in
            let reply = try await client.send(request, to: origin)
            #expect(reply.status == 200)
        }
    }

    @Test("sends no header with a line break")
    func lineBreak() async throws {
        var request = JSONRequest("/")
        request.headers.add(name: "Authorization", value: "a\r\nHost: b")
        try await ScriptedServer(Self.hello, closes: true).run { origin in
            await #expect(throws: HTTPParserError.invalidHeaderToken) { try await client.send(request, to: origin) }
        }
    }

    @Test("stops waiting for a silent server when its task is cancelled")
    func cancellation() async throws {
        let server = ScriptedServer("", closes: false)
        try await server.run { origin in
            await #expect(throws: TimeLimitExceeded.self) {
                try await withTimeLimit(.zero, sleep: { _ in try await server.asked.futureResult.get() }) {
                    try await client.send(JSONRequest("/"), to: origin)
                }
            }
        }
    }
}

/// Answers the head of each request with the same bytes.
private final class ScriptedServer: Sendable {
    let connections = Atomic(0)
    let asked = MultiThreadedEventLoopGroup.singleton.any().makePromise(of: Void.self)
    private let answer: String
    private let closes: Bool

    init(_ answer: String, closes: Bool) {
        self.answer = answer
        self.closes = closes
    }

    func run(_ work: (HTTPOrigin) async throws -> Void) async throws {
        let listener = try await ServerBootstrap(group: .singletonMultiThreadedEventLoopGroup)
            .childChannelInitializer { channel in
                self.connections.add(1, ordering: .relaxed)
                return channel.pipeline.addHandler(Answerer(server: self))
            }
            .bind(host: "127.0.0.1", port: 0).get()
        defer {
            listener.close(promise: nil)
            asked.succeed()
        }
        let port = try #require(listener.localAddress?.port)
        try await work(HTTPOrigin(host: "127.0.0.1", port: UInt16(port), isEncrypted: false))
    }

    private final class Answerer: ChannelInboundHandler, Sendable {
        typealias InboundIn = ByteBuffer
        private let server: ScriptedServer

        init(server: ScriptedServer) {
            self.server = server
        }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            guard String(buffer: Self.unwrapInboundIn(data)).hasSuffix("\r\n\r\n") else { return }
            server.asked.succeed()
            context.writeAndFlush(NIOAny(ByteBuffer(string: server.answer)), promise: nil)
            if server.closes { context.close(promise: nil) }
        }
    }
}
