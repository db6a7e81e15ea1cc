// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Synchronization
import TextFormats

@testable import NodeAccess

/// A provider's limit, with the refusal that it sends.
struct SimulatedPlan: Sendable, CustomStringConvertible {
    static let tronGridWithoutKey = SimulatedPlan(
        "TronGrid without a key", calls: 3, suspension: 5000, status: 403,
        #"{"Error":"request rate exceeded the allowed_rps(3), and the query server is suspended for 5 s."}"#)
    static let tronGrid = SimulatedPlan(
        "TronGrid", calls: 15, suspension: 30_000, status: 403,
        #"{"Error":"The key exceeds the frequency limit(15), and the query server is suspended for 30s"}"#)
    static let helius = SimulatedPlan("Helius", calls: 10, status: 429, "Too many requests")
    static let quickNode = SimulatedPlan(
        "QuickNode", calls: 15, status: 200, #"{"error":{"code":-32007,"message":"15/second request limit reached"}}"#)
    static let devnet = SimulatedPlan(
        "Solana's devnet", calls: 6, window: 10_000, method: "block(inSlot:)", status: 429,
        #"{"error":{"code":429,"message":"Too many requests for a specific RPC call"}}"#)
    static let all = [tronGridWithoutKey, tronGrid, helius, quickNode, devnet]

    let description: String
    let calls: Int
    /// In milliseconds.
    let window: Int64
    /// nil if it counts all calls.
    let method: String?
    private let suspension: Int64
    private let refusal: RateLimit?
    private var served: [Int64] = []
    private var suspendedUntil: Int64 = 0
    private(set) var refusedCount = 0

    private init(
        _ name: String, calls: Int, window: Int64 = 1000, method: String? = nil, suspension: Int64 = 0, status: Int,
        _ body: String
    ) {
        description = name
        self.calls = calls
        self.window = window
        self.method = method
        self.suspension = suspension
        refusal = RateLimit(
            status: status, retryAfter: method == nil ? nil : "10", body: Array(body.utf8), at: Moment(milliseconds: 0))
    }

    /// nil if it serves the call.
    mutating func refuse(_ called: String, at time: Int64) -> RateLimit? {
        guard method == nil || method == called else { return nil }
        served.removeAll { $0 <= time - window }
        guard served.count >= calls || time < suspendedUntil else {
            served.append(time)
            return nil
        }
        if time >= suspendedUntil { suspendedUntil = time + suspension }
        refusedCount += 1
        return refusal
    }
}

/// The real queue before a plan, with one call at a time.
struct SimulatedGate {
    var plan: SimulatedPlan
    var queue = NodeQueue()
    /// When the last call ended, in milliseconds.
    private(set) var time: Int64 = 0

    init(_ plan: SimulatedPlan) { self.plan = plan }

    /// - Returns: whether the node has served the call.
    mutating func call(_ method: String, isBroadcast: Bool = false, at now: Int64, latency: Int64 = 30) -> Bool {
        time = max(time, now)
        let ticket = queue.ticket(for: method, as: isBroadcast ? .broadcast : .read)
        let deadline = Duration.milliseconds(time) + NodeWaiting().patience
        defer { queue.leave(ticket) }
        while true {
            switch queue.turn(of: ticket, at: .milliseconds(time)) {
            case .paused(let end) where end > deadline: return false
            case .paused(let end), .spaced(let end): time += Int64((end - .milliseconds(time)) / .milliseconds(1)) + 1
            case .start:
                let (start, limit) = (time, plan.refuse(method, at: time))
                time += latency
                queue.record(limit, for: ticket, startedAt: .milliseconds(start), at: .milliseconds(time))
                if limit == nil || isBroadcast { return limit == nil }
            }
        }
    }
}

/// The time of a simulation, for the signer's view.
final class SimulatedClock: Sendable {
    let time = Mutex(Moment(milliseconds: 0))
}
