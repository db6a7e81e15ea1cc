// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Foundation
import HTTPTypes
import NIOCore
import NIOEmbedded
import NIOHTTP1
import Testing

@testable import HostGateway

@Suite("parsing of requests")
struct RequestReaderTests {
    /// A connection with the gateway's handlers, without a network.
    private struct Client {
        let channel: EmbeddedChannel
        let budget: BodyBudget

        init(budget: BodyBudget = BodyBudget(), timeout: TimeAmount = .hours(1)) throws {
            self.budget = budget
            let loop = EmbeddedEventLoop()
            let conversation = HTTPConversation(
                gateway: Conversation.context(loop, timeout: timeout, budget: budget), on: loop)
            let reader = RequestReader(conversation: conversation, budget: budget)
            channel = EmbeddedChannel(
                handlers: [reader, conversation], loop: loop)
            channel.allowRemoteHalfClosure = true
            try channel.connect(to: SocketAddress(ipAddress: "127.0.0.1", port: 1)).wait()
        }

        /// Sends bytes. The channel then asks for more, as for a socket.
        func send(_ text: String) throws {
            try channel.writeInbound(ByteBuffer(string: text))
            channel.read()
        }

        /// The statuses of the answers since the last call, and the bodies of successful ones.
        func answers() throws -> [String] {
            var text = ""
            while let bytes = try channel.readOutbound(as: ByteBuffer.self) { text += String(buffer: bytes) }
            return text.components(separatedBy: "HTTP/1.1 ").dropFirst().map { answer in
                let status = String(answer.prefix(3))
                return status == "200" ? String(answer.components(separatedBy: "\r\n\r\n").last ?? "") : status
            }
        }
    }

    private static let requests =
        "GET /now?0 HTTP/1.1\r\nHost: localhost\r\n\r\n"
        + "POST /echo HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: 5\r\n\r\nhello"
        + "GET /now?1 HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: h2c\r\n\r\n"
        + "POST /echo HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
        + "Connection: keep-alive, Upgrade\r\nUpgrade: websocket\r\nTransfer-Encoding: chunked\r\n\r\n"
        + "2\r\nab\r\n3\r\ncde\r\n0\r\n\r\n"
        + "GET /now?2 HTTP/1.1\r\nHost: localhost\r\n\r\n"

    @Test(
        "the same requests are answered, wherever their bytes are cut",
        arguments: [1, 2, 3, 7, 16, 61, 100, 199, requests.utf8.count])
    func cut(count: Int) throws {
        let client = try Client()
        var rest = Array(Self.requests.utf8)[...]
        while !rest.isEmpty {
            try client.channel.writeInbound(ByteBuffer(bytes: rest.prefix(count)))
            rest = rest.dropFirst(count)
        }
        #expect(try client.answers() == ["now0", "hello", "now1", "abcde", "now2"])
        #expect(client.channel.isActive)
    }

    @Test("a body that looks like a request stays a body")
    func requestInBody() throws {
        let client = try Client()
        let inner = "GET /now HTTP/1.1\r\nHost: localhost\r\n\r\n"
        try client.send(inner)
        try client.send("GET /absent HTTP/1.1\r\nHost: localhost\r\nContent-Length: \(inner.utf8.count)\r\n\r\n")
        try client.send(inner)
        #expect(try client.answers() == ["now", "404"])
    }

    @Test("several long requests in a row are parsed completely")
    func long() throws {
        let client = try Client()
        let filler = String(repeating: "f", count: 3000)
        let requests = (0..<20).map { number in
            "GET /now?\(number) HTTP/1.1\r\nHost: localhost\r\nX-\(filler): \(filler)\r\nX-Long: \(filler)\r\n\r\n"
        }
        try client.send(requests.joined())
        #expect(try client.answers() == (0..<20).map { "now\($0)" })
    }

    @Test("bytes behind an unanswered request use the budget, and are parsed after its answer")
    func waiting() throws {
        let client = try Client(budget: BodyBudget(limit: 100_000))
        let behind = String(repeating: "GET /now HTTP/1.1\r\nHost: localhost\r\n\r\n", count: 2000)
        try client.send("GET /later HTTP/1.1\r\nHost: localhost\r\n\r\n")
        try client.send(behind)
        #expect(try client.answers().isEmpty)
        #expect(!client.budget.take(100_000 - behind.utf8.count + 1))
        client.channel.embeddedEventLoop.advanceTime(by: .seconds(1))
        let answers = try client.answers()
        #expect(answers.count == 2001)
        #expect(answers.first == "later" && answers.dropFirst().allSatisfy { $0 == "now" })
        #expect(client.budget.take(100_000))
    }

    @Test("if too many bytes wait, the current request is answered, and the rest is refused")
    func tooMuch() throws {
        let client = try Client(budget: BodyBudget(limit: 1000))
        try client.send("GET /later HTTP/1.1\r\nHost: localhost\r\n\r\n")
        try client.send(String(repeating: "x", count: 1001))
        try client.send("more")
        #expect(client.budget.take(1000))
        client.channel.embeddedEventLoop.advanceTime(by: .seconds(1))
        #expect(try client.answers() == ["later", "503"])
    }

    @Test("a client that disconnects gives back its part of the budget")
    func leaves() throws {
        let client = try Client(budget: BodyBudget(limit: 1000))
        try client.send("GET /later HTTP/1.1\r\nHost: localhost\r\n\r\n")
        try client.send(String(repeating: "x", count: 1000))
        #expect(!client.budget.take(1))
        try client.channel.close().wait()
        client.channel.embeddedEventLoop.run()
        #expect(client.budget.take(1000))
    }

    @Test(
        "a target that is too long gets 414, and headers that are too long get 431",
        arguments: [
            ("GET /TARGET HTTP/1.1\r\nHost: localhost\r\n\r\n", "414"),
            ("GET /now HTTP/1.1\r\nX: TARGET\r\n\r\n", "431"), ("GET /now HTTP/1.1\r\nTARGET: x\r\n\r\n", "431"),
            ("GET /now HTTP/1.1\r\nX:TARGET\r\n\r\n", "431"),
        ])
    func tooLong(request: String, status: String) throws {
        for before in ["", "GET /now HTTP/1.1\r\nHost: localhost\r\n\r\n"] {
            let client = try Client()
            try client.send(before + request.replacing("TARGET", with: String(repeating: "a", count: 17 * 1024)))
            #expect(try client.answers().last == status)
        }
    }

    @Test("a client that ends its side gets its answers, and 400 for an incomplete request")
    func halfClosed() throws {
        let client = try Client()
        try client.send(
            "GET /later HTTP/1.1\r\nHost: localhost\r\n\r\nGET /now HTTP/1.1\r\nHost: localhost\r\n\r\nGET /no")
        client.channel.pipeline.fireUserInboundEventTriggered(ChannelEvent.inputClosed)
        #expect(try client.answers().isEmpty)
        client.channel.embeddedEventLoop.advanceTime(by: .seconds(1))
        #expect(try client.answers() == ["later", "now", "400"])
    }

    @Test("whatever bytes a client sends, the connection ends and gives back its part of the budget")
    func anything() throws {
        var generator = SystemRandomNumberGenerator()
        for _ in 0..<300 {
            let budget = BodyBudget(limit: 5000)
            let client = try Client(budget: budget)
            var bytes = Array(Self.requests.utf8)
            for _ in 0..<Int.random(in: 0...8, using: &generator) {
                let place = Int.random(in: bytes.indices, using: &generator)
                switch Int.random(in: 0...2, using: &generator) {
                case 0: bytes[place] = .random(in: 0...255, using: &generator)
                case 1: bytes.remove(at: place)
                default: bytes.insert(contentsOf: bytes[place...].prefix(40), at: place)
                }
            }
            while !bytes.isEmpty {
                let count = Int.random(in: 1...bytes.count, using: &generator)
                try client.channel.writeInbound(ByteBuffer(bytes: bytes.prefix(count)))
                bytes.removeFirst(count)
            }
            client.channel.pipeline.fireUserInboundEventTriggered(ChannelEvent.inputClosed)
            _ = try client.answers()
            client.channel.embeddedEventLoop.advanceTime(by: .seconds(10))
            #expect(!client.channel.isActive)
            #expect(budget.take(5000))
        }
    }
}
