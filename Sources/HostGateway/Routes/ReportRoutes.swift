// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import Synchronization
import TextFormats

/// Carries balances and payment states from signers to people. Nothing here is trusted.
///
/// Memory is enough, because a running signer repeats its report.
final class ReportRoutes: RouteGroup {
    private let store: Store
    private let kept = Mutex<[KeptReport]>([])

    init(store: Store) { self.store = store }

    var routes: [Route] {
        [
            Route(ReportCalls.add) { [self] received in .task { try self.add(received) } },
            Route(ReportCalls.list) { [self] received in .task { await self.list(received) } },
        ]
    }

    private func add(_ received: Received) throws -> Answer {
        guard received.body.count <= ReportCalls.mostBytes else {
            throw RequestError(
                .outOfRange, message: "A report can be at most \(ReportCalls.mostBytes) bytes.",
                hint: "leave out the oldest payments")
        }
        let now = Moment.now.milliseconds
        let report = try KeptReport(
            JSONBody(received.body, ReportCalls.add.request), sender: received.client?.name, time: now)
        kept.withLock { $0 = KeptReports.keeping([report] + $0, at: now) }
        return .json { _ in }
    }

    private func list(_ received: Received) async -> Answer {
        let others = await store.askPeers(about: .reports, for: received, Self.reports(of:))
        let own: [KeptReport] = kept.withLock { $0 }
        let all = (own + others.joined()).sorted { $0.time > $1.time }
        let now = Moment.now.milliseconds
        return .json { object in
            object.write(ReportCalls.now, now)
            object.write(ReportCalls.reports, KeptReports.keeping(all, at: now)) { $1.write(to: &$0) }
        }
    }

    /// Only a report's age is taken from the peer, whose clock may differ.
    private static func reports(of peer: PeerClient) async throws -> [KeptReport] {
        let asked = Moment.now.milliseconds
        let body = try JSONBody(answer: await peer.ask(ReportCalls.list), ReportCalls.list)
        let peerTime = try body[ReportCalls.now]
        return try body[ReportCalls.reports].map { report in
            let age = max(0, peerTime - (try report[ReportCalls.received]))
            return try KeptReport(report, sender: report[ReportCalls.sender], time: asked - age)
        }
    }
}
