// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing

@testable import TAPNetwork

@Suite("echo requests and replies")
struct EchoMessageTests {
    @Test("a request has type, code, room for checksum and identifier, sequence number and payload")
    func request() {
        #expect(
            EchoMessage.request(isIPv6: false, sequence: 0x0102, payload: [7, 8]) == [8, 0, 0, 0, 0, 0, 1, 2, 7, 8])
        #expect(EchoMessage.request(isIPv6: true, sequence: 3, payload: []) == [128, 0, 0, 0, 0, 0, 0, 3])
    }

    @Test("a reply is read whatever its checksum and identifier")
    func reply() throws {
        let four = try #require(EchoMessage.reply(in: [0, 0, 9, 9, 9, 9, 1, 2, 7], isIPv6: false))
        #expect(four.sequence == 0x0102)
        #expect(Array(four.payload) == [7])
        let six = try #require(EchoMessage.reply(in: [129, 0, 9, 9, 9, 9, 0, 3], isIPv6: true))
        #expect(six.sequence == 3)
        #expect(six.payload.isEmpty)
    }

    @Test(
        "other messages are not replies",
        arguments: [
            [], [0], [0, 0, 0, 0, 0, 0, 1], [8, 0, 0, 0, 0, 0, 0, 1], [0, 1, 0, 0, 0, 0, 0, 1],
            [129, 0, 0, 0, 0, 0, 0, 1],
            [3, 1, 0, 0, 0, 0, 0, 1],
        ] as [[UInt8]])
    func noReply(bytes: [UInt8]) {
        #expect(EchoMessage.reply(in: bytes, isIPv6: false) == nil)
    }

    @Test("every request has its own bytes, and only its own reply counts, once")
    func exchange() {
        let start = ContinuousClock.now
        var exchange = EchoExchange(count: 2, isIPv6: false)
        let first = exchange.nextRequest(at: start)
        let second = exchange.nextRequest(at: start + .milliseconds(5))
        #expect(first.dropFirst(8) != second.dropFirst(8))
        #expect(!exchange.isOver)

        exchange.receive([0] + first.dropFirst().dropLast(), at: start)
        exchange.receive([0, 0, 0, 0, 0, 0] + second[6..<8] + first[8...], at: start)
        exchange.receive([0, 0, 0, 0, 0, 0, 0, 9] + first[8...], at: start)
        #expect(exchange.times == [])

        exchange.receive([0] + second.dropFirst(), at: start + .milliseconds(7))
        exchange.receive([0] + second.dropFirst(), at: start + .milliseconds(8))
        #expect(exchange.times == [.milliseconds(2)])
        #expect(!exchange.isOver)
        exchange.receive([0] + first.dropFirst(), at: start + .milliseconds(9))
        #expect(exchange.times == [.milliseconds(2), .milliseconds(9)])
        #expect(exchange.isOver)
    }

    @Test("a request that was not sent is not waited for")
    func takenBack() {
        var exchange = EchoExchange(count: 1, isIPv6: true)
        _ = exchange.nextRequest(at: .now)
        exchange.takeBackLast()
        #expect(exchange.isOver)
        #expect(exchange.sentCount == 0)
    }
}
