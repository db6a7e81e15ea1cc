// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import HTTPTypes
import NIOCore
import NIOEmbedded
import Testing

@testable import HostGateway

@Suite("conversation with a client: answers")
struct HTTPConversationAnswerTests {
    @Test("one connection serves several requests")
    func answers() throws {
        let client = try Conversation()
        for number in 0..<3 {
            try client.request("/now?\(number)")
            let answer = try client.answer()
            #expect(answer.status == 200)
            #expect(answer.body == "now\(number)")
            #expect(!answer.closes)
        }
        #expect(client.isOpen)
    }

    @Test("every answer has the headers of the contract, even a refusal", arguments: ["/now", "/nothing"])
    func headers(path: String) throws {
        let client = try Conversation()
        try client.request(path, .get, [try #require(HTTPField.Name("X-Request-Id")): "mine-1"])
        let answer = try client.answer()
        let fields = answer.head.headerFields
        #expect(fields[.cacheControl] == "no-store")
        #expect(fields[.contentType] == "application/json")
        #expect(fields[.contentLength] == "\(answer.body.utf8.count)")
        #expect(fields[try #require(HTTPField.Name("X-Request-Id"))] == "mine-1")
        #expect(fields[.date]?.hasSuffix(" GMT") == true)
    }

    @Test("HEAD gets the headers of GET and no body")
    func headMethod() throws {
        let client = try Conversation()
        try client.request("/now", .head)
        let answer = try client.answer()
        #expect(answer.status == 200)
        #expect(answer.head.headerFields[.contentLength] == "3")
        #expect(answer.body == "")
    }

    @Test("pipelined requests are answered in order, however many there are")
    func pipelined() throws {
        let client = try Conversation()
        for number in 0..<500 { try client.request("/now?\(number)") }
        let answers = try client.answers()
        #expect(answers.map(\.body) == (0..<500).map { "now\($0)" })
    }

    @Test("the parts of a body are joined")
    func parts() throws {
        let client = try Conversation()
        try client.head("/echo", .post, [.contentType: "application/json"])
        for _ in 0..<10 { try client.body(100) }
        #expect(try client.answers().isEmpty)
        try client.end()
        #expect(try client.answer().body == String(repeating: "x", count: 1000))
    }

    @Test("a client that asks for keep-alive gets it confirmed")
    func asksToStay() throws {
        let client = try Conversation()
        try client.request("/now", .get, [.connection: "Keep-Alive"])
        #expect(try client.answer().head.headerFields[.connection] == "keep-alive")
        try client.request()
        #expect(try client.answer().head.headerFields[.connection] == nil)
    }

    @Test("a client that asks to close gets its answer, and the connection closes")
    func asksToClose() throws {
        let client = try Conversation()
        try client.request("/now", .get, [.connection: "close"])
        let answer = try client.answer()
        #expect(answer.status == 200)
        #expect(answer.closes)
        try client.request()
        #expect(try client.answers().isEmpty)
        client.letLingerPass()
        #expect(!client.isOpen)
    }

    @Test("without an enclave, each call gets enclave_unavailable and frees its place")
    func noEnclave() throws {
        let client = try Conversation(inFlight: 1, queue: 0)
        for _ in 0..<3 {
            try client.request("/call", .post)
            let answer = try client.answer()
            #expect(answer.status == 503)
            #expect(answer.reason == "enclave_unavailable")
        }
        #expect(client.isOpen)
        #expect(client.admission.tryToEnter())
    }

    @Test("an answer that is collected leaves after the others are made, and before the next one of its client")
    func collected() throws {
        let conversation = try Conversation()
        try conversation.request("/later")
        try conversation.request("/now")
        conversation.batch.collect {
            conversation.channel.embeddedEventLoop.advanceTime(by: .seconds(1))
            #expect((try? conversation.answers().isEmpty) == true)
        }
        #expect(try conversation.answers().map(\.body) == ["later", "now"])
    }

    @Test("no answer is sent twice if the enclave's socket is read while answers are being sent")
    func collectedAgain() throws {
        final class Reading: ChannelOutboundHandler {
            typealias OutboundIn = ByteBuffer
            var batch: AnswerBatch?

            func flush(context: ChannelHandlerContext) {
                context.flush()
                batch.take()?.collect {}
            }
        }
        let (conversation, reading) = (try Conversation(), Reading())
        try conversation.channel.pipeline.syncOperations.addHandler(reading, position: .first)
        try conversation.request("/later")
        reading.batch = conversation.batch
        conversation.batch.collect { conversation.channel.embeddedEventLoop.advanceTime(by: .seconds(1)) }
        #expect(try conversation.answers().map(\.body) == ["later"])
    }

    @Test("if the queue is full, a call is refused as busy, with Retry-After")
    func busy() throws {
        let client = try Conversation(inFlight: 0, queue: 0)
        try client.request("/call", .post)
        let answer = try client.answer()
        #expect(answer.status == 503)
        #expect(answer.reason == "busy")
        #expect(answer.head.headerFields[.retryAfter] == "1")
        #expect(client.isOpen)
    }

    @Test("a slow answer is sent when it is ready, and later requests are answered after it")
    func later() throws {
        let client = try Conversation()
        for number in 0..<2 { try client.request("/later?\(number)") }
        try client.request("/now")
        #expect(try client.answers().isEmpty)
        client.letWaitPass()
        #expect(try client.answers().map(\.body) == ["later0"])
        client.letWaitPass()
        #expect(try client.answers().map(\.body) == ["later1", "now"])
        try client.request("/later?fail")
        client.letWaitPass()
        #expect(try client.answer().reason == "missing_field")
        #expect(client.isOpen)
    }

    @Test("a result that arrives after the time limit, or after the client has left, is dropped")
    func tooLate() throws {
        let client = try Conversation()
        try client.request("/later")
        try client.channel.close().wait()
        client.letWaitPass()
        #expect(try client.answers().isEmpty)
        let slow = try Conversation(timeout: .nanoseconds(0))
        try slow.request("/later?slow")
        slow.letTimePass()
        #expect(try slow.answer().reason == "request_timeout")
        slow.letWaitPass(Conversation.slowTime)
        #expect(try slow.answers().isEmpty)
    }

    @Test("a queued call delays the requests behind it, and leaves the queue with its client")
    func leaves() throws {
        let client = try Conversation(inFlight: 0, queue: 1)
        try client.request("/call", .post)
        try client.request()
        #expect(try client.answers().isEmpty)
        #expect(client.admission.enter {} == .refused)
        try client.channel.close().wait()
        #expect(client.admission.enter {} == .queued(2))
    }
}

@Suite("conversation with a client: refusals")
struct HTTPConversationRefusalTests {
    @Test(
        "a refused request is answered when it is complete, and the connection stays open",
        arguments: [("/nothing", 404, "not_found"), ("/echo", 405, "method_not_allowed")])
    func stays(path: String, status: Int, reason: String) throws {
        let client = try Conversation()
        try client.head(path)
        try client.body(10)
        #expect(try client.answers().isEmpty)
        try client.end()
        let answer = try client.answer()
        #expect(answer.status == status)
        #expect(answer.reason == reason)
        #expect(!answer.closes)
        try client.request()
        #expect(try client.answer().status == 200)
    }

    @Test("a foreign host name is refused")
    func origin() throws {
        let client = try Conversation()
        try client.head("/now", .get, authority: "evil.example")
        try client.end()
        #expect(try client.answer().reason == "bad_origin")
    }

    @Test("a request without a host is refused after its head, and the connection closes")
    func noHost() throws {
        let client = try Conversation()
        try client.head("/now", .get, authority: nil)
        let answer = try client.answer()
        #expect(answer.status == 400)
        #expect(answer.reason == "bad_request")
        #expect(answer.closes)
        client.letLingerPass()
        #expect(!client.isOpen)
    }

    @Test("a body with a Content-Length over the limit is refused after the head")
    func announced() throws {
        let client = try Conversation()
        try client.head("/echo", .post, [.contentLength: "1001", .contentType: "application/json"])
        let answer = try client.answer()
        #expect(answer.status == 413)
        #expect(answer.reason == "body_too_large")
        #expect(answer.closes)
    }

    @Test("a body without Content-Length is refused at the first byte over the limit")
    func grown() throws {
        let client = try Conversation()
        try client.head("/echo", .post, [.contentType: "application/json"])
        try client.body(1000)
        #expect(try client.answers().isEmpty)
        try client.body(1)
        let answer = try client.answer()
        #expect(answer.status == 413)
        #expect(answer.closes)
    }

    @Test("a body that is not declared as JSON is refused, and the connection stays open")
    func mediaType() throws {
        let client = try Conversation()
        try client.head("/echo", .post, [.contentType: "text/plain"])
        try client.body(1)
        try client.end()
        #expect(try client.answer().reason == "unsupported_media_type")
        #expect(client.isOpen)
    }

    @Test(
        "a client that expects 100-continue gets it, unless the body is too large",
        arguments: [
            ([.expect: "100-continue", .contentLength: "1000"], [100]), ([.expect: "100-Continue"], [100]),
            ([.expect: "100-continue", .contentLength: "1001"], [413]), ([.contentLength: "10"], []),
            ([.expect: "other", .contentLength: "10"], []),
        ] as [(HTTPFields, [Int])])
    func expectContinue(fields: HTTPFields, told: [Int]) throws {
        let client = try Conversation()
        try client.head("/echo", .post, fields)
        #expect(try client.answers().map(\.status) == told)
    }

    @Test("a client over the connection limit is refused as busy, and disconnected")
    func surplus() throws {
        let client = try Conversation(place: .refused)
        try client.head("/echo", .post, [.contentLength: "10"])
        let answer = try client.answer()
        #expect(answer.status == 503)
        #expect(answer.reason == "busy")
        #expect(answer.head.headerFields[.retryAfter] == "1")
        #expect(answer.closes)
        client.letLingerPass()
        #expect(!client.isOpen)
        #expect(try !Conversation(place: .closed).isOpen)
    }

    @Test("connections over the limit are refused, then closed, until others end")
    func places() {
        let limit = ConnectionLimit(2)
        #expect(
            (0..<259).map { _ in limit.enter() }.suffix(258) == [.served]
                + [ConnectionLimit.Place](repeating: .refused, count: 256) + [.closed])
        for _ in 0..<258 { limit.leave() }
        #expect(limit.enter() == .served)
        #expect(limit.enter() == .refused)
    }

    @Test("invalid HTTP gets one answer, and the connection closes")
    func garbage() throws {
        let client = try Conversation()
        client.garbage()
        client.garbage()
        let answer = try client.answer()
        #expect(answer.status == 400)
        #expect(answer.reason == "bad_request")
        #expect(answer.closes)
        // Nothing more is answered.
        try client.request()
        #expect(try client.answers().isEmpty)
        #expect(client.isOpen)
        client.letLingerPass()
        #expect(!client.isOpen)
    }

    @Test("invalid HTTP after a complete request is not answered before that request")
    func garbageBehind() throws {
        let client = try Conversation(inFlight: 0, queue: 1)
        try client.request("/call", .post)
        client.garbage()
        #expect(try client.answers().isEmpty)
        #expect(client.isOpen)
    }

    @Test("an error of the connection closes it without an answer")
    func connectionError() throws {
        let client = try Conversation()
        client.channel.pipeline.fireErrorCaught(ChannelError.inputClosed)
        #expect(try client.answers().isEmpty)
        #expect(!client.isOpen)
    }

    @Test("a refused client that keeps sending is disconnected after 4 MiB")
    func endless() throws {
        let client = try Conversation()
        client.garbage()
        try client.body(4 * 1024 * 1024)
        #expect(client.isOpen)
        try client.body(1)
        #expect(!client.isOpen)
    }

    @Test("a body that the call does not use is ignored up to the limit, then refused")
    func unread() throws {
        let client = try Conversation()
        try client.head("/now")
        try client.body(1000)
        #expect(client.isOpen)
        try client.body(1)
        let answer = try client.answer()
        #expect(answer.status == 413)
        #expect(answer.closes)
        client.letLingerPass()
        #expect(!client.isOpen)
    }
}
