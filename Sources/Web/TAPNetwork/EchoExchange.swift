// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The open requests and the times of the answered ones. Every request has its own random bytes, so a reply can only
/// come from a host that saw the request, and late replies to an earlier test are ignored.
struct EchoExchange {
    private let isIPv6: Bool
    private var unsent: Int
    private var nextSequence: UInt16 = 1
    private var outstanding: [UInt16: (payload: [UInt8], sent: ContinuousClock.Instant)] = [:]
    private(set) var sentCount = 0
    private(set) var times: [Duration] = []

    init(count: Int, isIPv6: Bool) {
        unsent = count
        self.isIPv6 = isIPv6
    }

    /// Whether every request was sent and none is still open.
    var isOver: Bool { unsent == 0 && outstanding.isEmpty }

    /// The bytes of the next request, which is open from now on.
    mutating func nextRequest(at now: ContinuousClock.Instant) -> [UInt8] {
        let payload = (0..<32).map { _ in UInt8.random(in: 0...255) }
        let sequence = nextSequence
        nextSequence += 1
        unsent -= 1
        sentCount += 1
        outstanding[sequence] = (payload, now)
        return EchoMessage.request(isIPv6: isIPv6, sequence: sequence, payload: payload)
    }

    /// Notes that the last request did not leave this machine.
    mutating func takeBackLast() {
        sentCount -= 1
        outstanding[nextSequence - 1] = nil
    }

    /// Reads received bytes. A reply counts once, and only for an open request.
    mutating func receive(_ bytes: [UInt8], at now: ContinuousClock.Instant) {
        guard let reply = EchoMessage.reply(in: bytes, isIPv6: isIPv6), let request = outstanding[reply.sequence],
            reply.payload.elementsEqual(request.payload)
        else { return }
        outstanding[reply.sequence] = nil
        times.append(request.sent.duration(to: now))
    }
}
