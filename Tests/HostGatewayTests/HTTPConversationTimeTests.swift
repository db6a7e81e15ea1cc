// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import HTTPTypes
import NIOCore
import NIOEmbedded
import Testing

@testable import HostGateway

@Suite("conversation with a client: time and end")
struct HTTPConversationTimeTests {
    @Test("a request that is not complete in time gets 408, and the connection closes")
    func incomplete() throws {
        let client = try Conversation(timeout: .nanoseconds(0))
        try client.head("/echo", .post)
        client.letTimePass()
        let answer = try client.answer()
        #expect(answer.status == 408)
        #expect(answer.reason == "request_timeout")
        #expect(answer.closes)
        try client.end()
        #expect(try client.answers().isEmpty)
    }

    @Test("a call that waits too long in the queue gets 504, and leaves the queue")
    func queued() throws {
        let client = try Conversation(timeout: .nanoseconds(0), inFlight: 0, queue: 1)
        try client.request("/call", .post)
        #expect(client.admission.enter {} == .refused)
        client.letTimePass()
        #expect(try client.answer().status == 504)
        #expect(client.admission.enter {} == .queued(2))
    }

    @Test("a complete request that is not answered in time gets 504")
    func unanswered() throws {
        let client = try Conversation(timeout: .nanoseconds(0))
        try client.request("/later?slow")
        client.letTimePass()
        #expect(try client.answer().status == 504)
    }

    @Test("a connection without a request is closed after the time limit, without an answer")
    func idle() throws {
        let client = try Conversation(timeout: .nanoseconds(0))
        client.letTimePass()
        #expect(try client.answers().isEmpty)
        #expect(!client.isOpen)
    }

    @Test("a client within the time limit is not disturbed")
    func inTime() throws {
        let client = try Conversation(timeout: .hours(1))
        client.letTimePass()
        #expect(client.isOpen)
        try client.head()
        client.letTimePass()
        #expect(try client.answers().isEmpty)
        try client.end()
        #expect(try client.answer().status == 200)
    }

    @Test("a client that ends its side between requests is disconnected")
    func halfClosed() throws {
        let client = try Conversation()
        try client.request()
        #expect(try client.answer().status == 200)
        client.channel.pipeline.fireUserInboundEventTriggered(ChannelEvent.inputClosed)
        #expect(!client.isOpen)
    }

    @Test(
        "a client that ends its side gets the answers that it has not read yet",
        arguments: ["/now", "/later"], ["keep-alive", "close"])
    func halfClosedAndLate(path: String, connection: String) throws {
        let client = try Conversation()
        client.socket.isFull = true
        try client.request(path, .get, [.connection: connection])
        client.channel.pipeline.fireUserInboundEventTriggered(ChannelEvent.inputClosed)
        for _ in 0..<3 { client.letLingerPass() }
        try #require(client.isOpen)
        client.socket.isFull = false
        client.channel.flush()
        #expect(try client.answer().status == 200)
        #expect(!client.isOpen)
    }

    @Test("a client has the time limit of a request to read its last answer", arguments: [0, 1])
    func lastAnswerUnread(hours: Int64) throws {
        let client = try Conversation(timeout: .hours(hours))
        client.socket.isFull = true
        try client.request("/now", .get, [.connection: "close"])
        for _ in 0..<3 { client.letLingerPass() }
        #expect(client.isOpen == (hours > 0))
    }

    @Test("a server that stops disconnects idle clients, and others after their answer")
    func stopping() throws {
        let idle = try Conversation()
        idle.channel.pipeline.fireUserInboundEventTriggered(ChannelShouldQuiesceEvent())
        #expect(idle.isOpen)
        idle.channel.embeddedEventLoop.advanceTime(by: .milliseconds(250))
        #expect(!idle.isOpen)

        let busy = try Conversation()
        try busy.head()
        busy.channel.pipeline.fireUserInboundEventTriggered(ChannelShouldQuiesceEvent())
        #expect(busy.isOpen)
        try busy.end()
        let answer = try busy.answer()
        #expect(answer.status == 200)
        #expect(answer.closes)
    }

    @Test("a server that stops does not wait longer for a client that has its last answer")
    func stoppingWhileLingering() throws {
        let client = try Conversation()
        try client.request("/now", .get, [.connection: "close"])
        #expect(try client.answer().closes)
        client.channel.pipeline.fireUserInboundEventTriggered(ChannelShouldQuiesceEvent())
        client.letLingerPass()
        #expect(!client.isOpen)
    }

    @Test("a request that arrives just after the server was told to stop is still answered")
    func onItsWay() throws {
        let client = try Conversation()
        client.channel.pipeline.fireUserInboundEventTriggered(ChannelShouldQuiesceEvent())
        client.channel.embeddedEventLoop.advanceTime(by: .milliseconds(249))
        try client.head()
        // The next request has its own deadline.
        client.channel.embeddedEventLoop.advanceTime(by: .milliseconds(1))
        #expect(client.isOpen)
        try client.end()
        let answer = try client.answer()
        #expect(answer.status == 200)
        #expect(answer.closes)
    }
}
