// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc

/// Checks a few times whether a host answers: by echo requests, or by TCP if the kernel does not permit an unprivileged
/// process to send them (`net.ipv4.ping_group_range`).
package struct EchoTest: Sendable {
    package let target: IPAddress
    /// The number of requests, at least 1.
    let count: Int
    /// The time between two requests; shorter if the deadline is near.
    let interval: Duration
    /// The ports for TCP, all tried at once.
    let ports: [UInt16]
    /// Opens the socket for echo requests.
    let open: @Sendable (IPAddress) throws(ProbeFailure) -> ProbeSocket

    /// Three requests by default, 150 ms apart.
    package init(
        target: IPAddress, count: Int = 3, interval: Duration = .milliseconds(150), ports: [UInt16] = [53, 80]
    ) {
        self.init(target: target, count: count, interval: interval, ports: ports) { (target) throws(ProbeFailure) in
            try ProbeSocket.echo(to: target)
        }
    }

    init(
        target: IPAddress,
        count: Int,
        interval: Duration,
        ports: [UInt16],
        open: @escaping @Sendable (IPAddress) throws(ProbeFailure) -> ProbeSocket
    ) {
        self.target = target
        self.count = max(count, 1)
        self.interval = interval
        self.ports = ports
        self.open = open
    }

    /// Blocks the caller until all requests are answered, or until the deadline.
    package func run(until deadline: Deadline) -> EchoReport {
        do throws(ProbeFailure) {
            let socket = try open(target)
            return ping(through: socket, until: deadline)
        } catch .notPermitted, .system(EPROTONOSUPPORT) {
            return connect(until: deadline)
        } catch {
            return report(.icmp, sent: 0, times: [], failure: error)
        }
    }

    /// When each request leaves: evenly distributed, and all of them before the deadline.
    func departures(until deadline: Deadline) -> [Deadline] {
        let step = min(interval, deadline.remaining / (count + 1))
        return (0..<count).map { .after(step * $0) }
    }

    func report(
        _ method: EchoReport.Method, sent: Int, times: [Duration], failure: ProbeFailure
    ) -> EchoReport {
        EchoReport(
            target: target, method: method, packetsSent: sent, packetsReceived: times.count,
            averageTime: times.isEmpty ? nil : times.reduce(.zero, +) / times.count,
            failure: times.isEmpty ? failure : nil
        )
    }

    private func ping(through socket: ProbeSocket, until deadline: Deadline) -> EchoReport {
        var exchange = EchoExchange(count: count, isIPv6: target.isIPv6)
        var failure = ProbeFailure.timedOut
        var departures = departures(until: deadline)[...]
        while !exchange.isOver, deadline.remaining > .zero {
            do throws(ProbeFailure) {
                if let departure = departures.first, departure.remaining == .zero {
                    departures.removeFirst()
                    try Self.send(&exchange, through: socket)
                } else if socket.isReady(for: .input, until: min(departures.first ?? deadline, deadline)) {
                    try Self.receive(&exchange, from: socket)
                }
            } catch {
                failure = error
            }
        }
        return report(.icmp, sent: exchange.sentCount, times: exchange.times, failure: failure)
    }

    private static func send(_ exchange: inout EchoExchange, through socket: ProbeSocket) throws(ProbeFailure) {
        let request = exchange.nextRequest(at: .now)
        do throws(ProbeFailure) {
            guard try socket.send(request) == request.count else { throw .system(errno: ENOBUFS) }
        } catch {
            exchange.takeBackLast()
            throw error
        }
    }

    private static func receive(_ exchange: inout EchoExchange, from socket: ProbeSocket) throws(ProbeFailure) {
        if let bytes = try socket.receive(limit: 2048) {
            exchange.receive(bytes, at: .now)
        }
        if let failure = socket.takeFailure() { throw failure }
    }
}
