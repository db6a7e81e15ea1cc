// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc
import Testing

@testable import TAPNetwork

@Suite("DNS queries")
struct NameQueryTests {
    private static let good: [NameAnswer.Record] = [.address([192, 0, 2, 7]), .address([192, 0, 2, 8])]

    private static func run(_ servers: [Endpoint], within limit: Duration = .seconds(60)) throws -> NameReport {
        NameQuery(hostName: try hostName("example.com"), servers: servers).run(until: .after(limit))
    }

    private static func server(_ answer: NameAnswer) throws -> DatagramServer {
        try DatagramServer { [answer.bytes(to: $0)] }
    }

    @Test("a name's addresses come from the first server that answers")
    func answered() throws {
        let server = try Self.server(NameAnswer(records: Self.good))
        defer { server.stop() }
        let unused = try Self.server(NameAnswer(flags: 0x8183))
        defer { unused.stop() }
        let report = try Self.run([server.endpoint, unused.endpoint])
        #expect(report.isSuccess)
        #expect(report.addresses.map(\.description) == ["192.0.2.7", "192.0.2.8"])
        #expect(report.server == server.endpoint)
        #expect(report.duration > .zero)
        #expect(unused.received == 0)
    }

    @Test("invalid answers are ignored while a valid one may still arrive")
    func noise() throws {
        let server = try DatagramServer { question in
            let good = NameAnswer(records: Self.good).bytes(to: question)
            let otherIdentifier = [good[0] ^ 1] + good.dropFirst()
            var otherQuestion = good
            otherQuestion[13] ^= 1
            let loop = NameAnswer(records: [.address([1, 2, 3, 4], owner: [0xC0, UInt8(question.count)])])
            return [[1], question, otherIdentifier, otherQuestion, loop.bytes(to: question), good]
        }
        defer { server.stop() }
        #expect(try Self.run([server.endpoint]).addresses.count == 2)
    }

    @Test("if only invalid answers arrive, they are the cause")
    func noiseOnly() throws {
        let server = try DatagramServer { _ in [[1]] }
        defer { server.stop() }
        #expect(try Self.run([server.endpoint], within: .seconds(1)).failure == .badNameAnswer(.cutShort))
    }

    @Test("an answer from another socket than the server's is ignored")
    func stranger() throws {
        let server = try DatagramServer(strangerAnswers: true) { [NameAnswer(records: Self.good).bytes(to: $0)] }
        defer { server.stop() }
        #expect(try Self.run([server.endpoint], within: .milliseconds(300)).failure == .timedOut)
    }

    @Test(
        "if a server fails, refuses or cannot be reached, the next one is asked",
        arguments: [0x8182, 0x8185, nil] as [UInt16?])
    func next(flags: UInt16?) throws {
        let first = try flags.map { try Self.server(NameAnswer(flags: $0)) }
        defer { first?.stop() }
        let (closed, endpoint) = try LoopbackSocket.bound(.datagram)
        close(closed)
        let second = try Self.server(NameAnswer(records: Self.good))
        defer { second.stop() }
        let report = try Self.run([first?.endpoint ?? endpoint, second.endpoint])
        #expect(report.isSuccess)
        #expect(report.server == second.endpoint)
    }

    @Test("if a server is silent for its share of the time, the next one is asked")
    func silent() throws {
        let first = try DatagramServer { _ in [] }
        defer { first.stop() }
        let second = try Self.server(NameAnswer(records: Self.good))
        defer { second.stop() }
        let report = try Self.run([first.endpoint, second.endpoint], within: .seconds(3))
        #expect(report.isSuccess)
        #expect(report.server == second.endpoint)
        #expect(first.received == 1)
    }

    @Test("an answer after the server's share of the time still counts", arguments: [true, false])
    func slow(nextFails: Bool) throws {
        let next = try DatagramServer { nextFails ? [NameAnswer(flags: 0x8182).bytes(to: $0)] : [] }
        defer { next.stop() }
        let slow = try DatagramServer { question in
            while next.received == 0 { sched_yield() }
            return [NameAnswer(records: Self.good).bytes(to: question)]
        }
        defer { slow.stop() }
        let report = try Self.run([slow.endpoint, next.endpoint], within: .seconds(3))
        #expect(report.isSuccess)
        #expect(report.server == slow.endpoint)
    }

    @Test(
        "if a name or its address does not exist, no other server is asked",
        arguments: [
            (NameAnswer(flags: 0x8183), .nameServerRefusal(code: 3)), (NameAnswer(), .noAddress),
            (NameAnswer(flags: 0x8183, records: good), .nameServerRefusal(code: 3)),
            (NameAnswer(flags: 0x8380), .truncatedAnswer),
        ] as [(NameAnswer, ProbeFailure)])
    func final(answer: NameAnswer, failure: ProbeFailure) throws {
        let server = try Self.server(answer)
        defer { server.stop() }
        let unused = try Self.server(NameAnswer(records: Self.good))
        defer { unused.stop() }
        let report = try Self.run([server.endpoint, unused.endpoint])
        #expect(report.failure == failure)
        #expect(report.addresses == [])
        #expect(unused.received == 0)
    }

    @Test("a truncated answer with an address counts")
    func truncated() throws {
        let server = try Self.server(NameAnswer(flags: 0x8380, records: Self.good))
        defer { server.stop() }
        #expect(try Self.run([server.endpoint]).addresses.count == 2)
    }

    @Test("if the last server cannot be reached, that is the cause")
    func refused() throws {
        let (closed, endpoint) = try LoopbackSocket.bound(.datagram)
        close(closed)
        let report = try Self.run([endpoint])
        #expect(report.failure == .refused)
        #expect(report.server == endpoint)
    }

    @Test("without a name server, the query fails")
    func none() throws {
        let report = try Self.run([])
        #expect(report.failure == .noNameServer)
        #expect(report.server == nil)
    }
}
