// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc

extension EchoTest {
    /// Tries to connect as many times as there are requests. Both an open and a closed port prove that the host is
    /// reachable; silence and errors from routers do not.
    func connect(until deadline: Deadline) -> EchoReport {
        var sent = 0
        var times: [Duration] = []
        var failure = ProbeFailure.timedOut
        for (index, departure) in departures(until: deadline).enumerated() {
            // Only waits for the time to pass.
            _ = ProbeSocket.ready([], for: .input, until: departure)
            var round = ConnectingRound(target: target, ports: ports)
            let isAnswered = round.run(until: deadline.share(of: count - index))
            sent += round.hasStarted ? 1 : 0
            if isAnswered {
                times.append(round.time)
            } else {
                failure = round.failure
            }
        }
        return report(.tcp, sent: sent, times: times, failure: failure)
    }
}

/// Connects to all ports at the same time; the first answer counts.
private struct ConnectingRound {
    private var sockets: [ProbeSocket] = []
    private let start = ContinuousClock.now
    private var isAnswered = false
    /// Whether a packet may have left this machine.
    private(set) var hasStarted = false
    /// From the start to the answer.
    private(set) var time = Duration.zero
    /// The most recent failure.
    private(set) var failure = ProbeFailure.timedOut

    init(target: IPAddress, ports: [UInt16]) {
        for port in ports {
            do throws(ProbeFailure) {
                let socket = try ProbeSocket.stream(to: Endpoint(address: target, port: port))
                sockets.append(socket)
                hasStarted = true
            } catch {
                note(error)
            }
        }
    }

    /// Whether there was an answer in time.
    mutating func run(until deadline: Deadline) -> Bool {
        while !isAnswered, !sockets.isEmpty {
            let ready = ProbeSocket.ready(sockets, for: .output, until: deadline)
            if ready.isEmpty { break }
            for index in ready.reversed() {
                note(sockets.remove(at: index).takeFailure())
            }
        }
        return isAnswered
    }

    private mutating func note(_ outcome: ProbeFailure?) {
        guard outcome == nil || outcome == .refused else {
            failure = outcome ?? failure
            return
        }
        isAnswered = true
        hasStarted = true
        time = start.duration(to: .now)
    }
}
