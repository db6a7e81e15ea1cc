// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc
import Testing

@testable import TAPNetwork

/// The kernel may forbid echo sockets here, so a UDP socket to a server with ICMP's message format replaces them.
@Suite("ping test")
struct EchoTestTests {
    private static let loopback = IPAddress(bytes: [127, 0, 0, 1])

    private static func test(_ server: DatagramServer) -> EchoTest {
        let endpoint = server.endpoint
        return EchoTest(target: endpoint.address, count: 3, interval: .milliseconds(5), ports: []) {
            (_) throws(ProbeFailure) in try ProbeSocket.datagram(to: endpoint)
        }
    }

    /// A test that may not open echo sockets.
    private static func barred(_ failure: ProbeFailure, ports: [UInt16]) throws -> EchoTest {
        EchoTest(target: try #require(loopback), count: 3, interval: .milliseconds(5), ports: ports) {
            (_) throws(ProbeFailure) in throw failure
        }
    }

    private static func reply(_ request: [UInt8]) -> [UInt8] { [0] + request.dropFirst() }

    @Test("every reply is counted")
    func answered() throws {
        let server = try DatagramServer { [Self.reply($0)] }
        defer { server.stop() }
        let report = Self.test(server).run(until: .after(.seconds(60)))
        #expect(report.isSuccess)
        #expect(report.method == .icmp)
        #expect(report.packetsSent == 3)
        #expect(report.packetsReceived == 3)
        #expect(try #require(report.averageTime) > .zero)
        #expect(server.received == 3)
    }

    @Test("a lost packet counts as lost, and invalid replies are ignored")
    func loss() throws {
        let server = try DatagramServer { request in
            var otherPayload = Self.reply(request)
            otherPayload[20] ^= 1
            var otherSequence = Self.reply(request)
            otherSequence[7] ^= 4
            let noise = [[], [1], request, otherPayload, otherSequence].filter { !$0.isEmpty }
            return request[7] == 2 ? noise : noise + [Self.reply(request), Self.reply(request)]
        }
        defer { server.stop() }
        let report = Self.test(server).run(until: .after(.seconds(2)))
        #expect(report.isSuccess)
        #expect(report.packetsSent == 3)
        #expect(report.packetsReceived == 2)
    }

    @Test("a host that never replies gives a timeout")
    func silence() throws {
        let server = try DatagramServer { _ in [] }
        defer { server.stop() }
        let report = Self.test(server).run(until: .after(.milliseconds(300)))
        #expect(
            report
                == EchoReport(
                    target: server.endpoint.address, method: .icmp, packetsSent: 3, packetsReceived: 0,
                    averageTime: nil,
                    failure: .timedOut))
    }

    @Test("an error reported by the network is the cause")
    func reported() throws {
        let (descriptor, endpoint) = try LoopbackSocket.bound(.datagram)
        close(descriptor)
        let test = EchoTest(target: endpoint.address, count: 3, interval: .milliseconds(5), ports: []) {
            (_) throws(ProbeFailure) in try ProbeSocket.datagram(to: endpoint)
        }
        let report = test.run(until: .after(.milliseconds(300)))
        #expect(report.failure == .refused)
        #expect(report.packetsReceived == 0)
    }

    @Test("a black-hole route counts as an unreachable network")
    func blackHole() {
        #expect(ProbeFailure(onTheWay: EINVAL) == .networkUnreachable)
        #expect(ProbeFailure(onTheWay: ECONNREFUSED) == .refused)
        #expect(ProbeFailure(errno: EINVAL) == .system(errno: EINVAL))
    }

    @Test(
        "a missing route is a failure at once",
        arguments: [ProbeFailure.networkUnreachable, .hostUnreachable])
    func noRoute(failure: ProbeFailure) throws {
        let report = try Self.barred(failure, ports: []).run(until: .after(.seconds(60)))
        #expect(report.failure == failure)
        #expect(report.method == .icmp)
        #expect(report.packetsSent == 0)
    }

    @Test(
        "if echo requests are not permitted, an open TCP port counts as a reply",
        arguments: [ProbeFailure.notPermitted, .system(errno: EPROTONOSUPPORT)])
    func openPort(failure: ProbeFailure) throws {
        let server = try StreamServer(answer: "")
        defer { server.stop() }
        let report = try Self.barred(failure, ports: [server.endpoint.port]).run(until: .after(.seconds(60)))
        #expect(report.isSuccess)
        #expect(report.method == .tcp)
        #expect(report.packetsSent == 3)
        #expect(report.packetsReceived == 3)
        #expect(try #require(report.averageTime) > .zero)
    }

    @Test("a closed port proves that the host is there, even if another port is silent")
    func closedPort() throws {
        let silent = try SilentPort()
        defer { silent.close() }
        let (closed, endpoint) = try LoopbackSocket.bound(.stream)
        defer { close(closed) }
        let report = try Self.barred(.notPermitted, ports: [silent.endpoint.port, endpoint.port])
            .run(until: .after(.seconds(60)))
        #expect(report.isSuccess)
        #expect(report.packetsReceived == 3)
    }

    @Test("a host with only silent ports gives a timeout")
    func silentPort() throws {
        let silent = try SilentPort()
        defer { silent.close() }
        let report = try Self.barred(.notPermitted, ports: [silent.endpoint.port]).run(
            until: .after(.milliseconds(300)))
        #expect(
            report
                == EchoReport(
                    target: silent.endpoint.address, method: .tcp, packetsSent: 3, packetsReceived: 0, averageTime: nil,
                    failure: .timedOut))
    }

    @Test("requests are spread evenly over the available time", arguments: [(3000, 150), (40, 10)])
    func departures(milliseconds: Int, step: Int) throws {
        let test = EchoTest(target: try address("127.0.0.1"))
        let departures = test.departures(until: .after(.milliseconds(milliseconds)))
        #expect(departures.count == 3)
        #expect(departures == departures.sorted())
        #expect(try #require(departures.last).remaining <= .milliseconds(2 * step))
    }

    /// The addresses that this process may test by ICMP.
    private static let asked = ["127.0.0.1", "::1"].filter { text in
        IPAddress(text: text).map { (try? ProbeSocket.echo(to: $0)) != nil } ?? false
    }

    @Test("real echo requests are answered on loopback", .enabled(if: !asked.isEmpty), arguments: asked)
    func real(text: String) throws {
        let report = EchoTest(target: try address(text)).run(until: .after(.seconds(60)))
        #expect(report.isSuccess)
        #expect(report.method == .icmp)
        #expect(report.packetsReceived == 3)
    }
}
