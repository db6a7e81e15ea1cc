// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI

/// Serves the signatures of a period to the console. As an actor, it blocks at most one thread on the disk, and it
/// keeps nothing between calls.
actor PeriodRoutes: RouteGroup {
    private struct Log: Sendable {
        var peer: String?
        /// nil for a peer that did not answer.
        var gateway: String?
        var begins: Int64?
        var cursors: [String] = []
    }

    private let file: AuditFile?
    private let peers: Peers?
    private let gateway = "\(UInt64.random(in: 0...UInt64.max))"

    init(file: AuditFile?, peers: Peers?) {
        self.file = file
        self.peers = peers
    }

    nonisolated var routes: [Route] {
        [
            Route(PeriodCalls.period) { [self] received in
                let body = try JSONBody(received.body, PeriodCalls.period.request)
                let (since, until) = try (body[PeriodCalls.since], body[PeriodCalls.until])
                guard since < until else { throw RequestError.outOfRange("until_ms", expected: "later than since_ms") }
                return .task { await self.logs(of: since..<until, received) }
            },
            Route(PeriodCalls.signatures) { [self] received in
                let body = try JSONBody(received.body, PeriodCalls.signatures.request)
                guard let cursor = PeriodCursor(try body[PeriodCalls.cursor]) else { throw Self.badCursor }
                return .task { try await self.page(at: cursor, received) }
            },
        ]
    }

    private static var badCursor: RequestError {
        .outOfRange("cursor", expected: "a cursor that POST /audit/period or an earlier page has given")
    }

    private func logs(of period: Range<Int64>, _ received: Received) async -> Answer {
        let own = ownLog(of: period)
        let others = await (received.isPassed ? nil : peers)?.collect(requestIdentifier: received.requestIdentifier) {
            var log = (try? Self.log(in: await $0.ask(PeriodCalls.period, body: received.body))) ?? Log()
            log.peer = "\($0.endpoint)"
            return log
        }
        let logs = oneForEachInstance(own: own, others: others ?? [], address: \.peer, instance: \.gateway)
        return .json { $0.write(PeriodCalls.logs, logs, Self.write) }
    }

    private func ownLog(of period: Range<Int64>) -> Log {
        guard let file else { return Log(gateway: gateway) }
        let gateway = gateway
        let files = LogFile.each(of: file) { log, _ -> (begins: Int64?, cursor: PeriodCursor?)? in
            let cursor = log.bytes(of: period).map {
                PeriodCursor(gateway: gateway, file: log.identifier, bytes: $0, period: period)
            }
            return (log.beginsAt, cursor)
        }
        let newestFirst = files.sorted { ($0.begins ?? 0) > ($1.begins ?? 0) }
        return Log(
            gateway: gateway, begins: files.compactMap { $0.begins }.min(),
            cursors: newestFirst.compactMap { $0.cursor?.text })
    }

    private func page(at cursor: PeriodCursor, _ received: Received) async throws -> Answer {
        guard cursor.gateway == gateway else { return try await pageOfPeer(received) }
        let pages = file.map { file in
            LogFile.each(of: file) { log, _ in
                log.identifier == cursor.file ? SignaturePage(at: cursor, in: log) : nil
            }
        }
        guard let page = pages?.first else { throw Self.badCursor }
        return Answer(body: page.json)
    }

    /// Asks all peers. Those whom the cursor does not name refuse without reading anything.
    private nonisolated func pageOfPeer(_ received: Received) async throws -> Answer {
        let asked = received.isPassed ? nil : peers
        let pages = await asked?.withClients(requestIdentifier: received.requestIdentifier) { clients in
            await clients.collect(until: { _ in true }) {
                try? await $0.ask(PeriodCalls.signatures, body: received.body)
            }
        }
        guard let page = pages?.first else {
            throw RequestError(
                .auditUnavailable, message: "The gateway of this cursor does not answer, or has restarted.",
                hint: "begin again with POST /audit/period")
        }
        return Answer(body: page)
    }

    // MARK: As JSON

    private static func log(in answer: [UInt8]) throws -> Log? {
        let keys = PeriodCalls.Log.keys
        return try JSONBody(answer: answer, PeriodCalls.period)[PeriodCalls.logs].first.map { log in
            try Log(gateway: log[keys.gateway], begins: log[keys.begins], cursors: log[keys.cursors])
        }
    }

    private static func write(_ object: inout JSONObject, _ log: Log) {
        let keys = PeriodCalls.Log.keys
        object.write(keys.peer, log.peer)
        object.write(keys.gateway, log.gateway)
        object.write(keys.begins, log.begins)
        object.write(keys.cursors, log.cursors)
    }
}
