// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc
import Testing

@testable import TAPNetwork

@Suite("deadlines")
struct DeadlineTests {
    @Test("no time remains after the deadline")
    func over() {
        let deadline = Deadline.after(.milliseconds(-5))
        #expect(deadline.remaining == .zero)
        #expect(deadline.milliseconds == 0)
        #expect(deadline.share(of: 3).remaining == .zero)
    }

    @Test("a wait ends at the deadline, or after a day")
    func rounding() {
        #expect(Deadline.after(.seconds(60)).milliseconds <= 60_000)
        #expect(Deadline.after(.seconds(60)).milliseconds > 50_000)
        #expect(Deadline.after(.seconds(1_000_000_000)).milliseconds == 86_400_000)
    }

    @Test("a share is a part of the remaining time, never more")
    func shares() {
        let deadline = Deadline.after(.seconds(60))
        #expect(deadline.share(of: 3).remaining <= .seconds(20))
        #expect(deadline.share(of: 0) <= deadline)
        #expect(deadline.share(of: 1) <= deadline)
    }

    @Test("data that can be read does not delay the deadline")
    func flood() throws {
        let (server, endpoint) = try LoopbackSocket.bound(.datagram)
        defer { close(server) }
        let socket = try ProbeSocket.datagram(to: endpoint)
        #expect(try socket.send([1]) == 1)
        let (_, sender) = try #require(LoopbackSocket.receive(server))
        LoopbackSocket.send([2], from: server, to: sender)
        #expect(socket.isReady(for: .input, until: .after(.seconds(60))))
        #expect(!socket.isReady(for: .input, until: .after(.zero)))
        #expect(try socket.receive(limit: 10) == [2])
        #expect(try socket.receive(limit: 10) == nil)
    }

    @Test("a probe's socket is released after use")
    func descriptors() throws {
        let (closed, endpoint) = try LoopbackSocket.bound(.stream)
        defer { close(closed) }
        // Check the socket itself: its descriptor's number may be reused, because other tests open files.
        weak var left: ProbeSocket?
        do {
            let socket = try ProbeSocket.stream(to: endpoint)
            left = socket
            #expect(socket.isReady(for: .output, until: .after(.seconds(60))))
            #expect(socket.takeFailure() == .refused)
        }
        #expect(left == nil)
    }
}
