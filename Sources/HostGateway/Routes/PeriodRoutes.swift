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
        var isArchived = false
        var cursors: [String] = []
        /// Those of all its own files; only peers are told.
        var heads: [String]?
        var copies: [Copy] = []
    }

    private struct Copy: Sendable {
        let peer: String
        /// nil if the peer's file was cut or changed, so that it no longer has all of this copy.
        let head: String?
        let ends: Int64?
        let cursor: String
    }

    private let file: AuditFile?
    private let peers: Peers?
    private let gateway: String

    init(file: AuditFile?, peers: Peers?, gateway: String) {
        self.file = file
        self.peers = peers
        self.gateway = gateway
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
        .outOfRange("cursor", expected: "a cursor returned by POST /audit/period or by a previous page")
    }

    private func logs(of period: Range<Int64>, _ received: Received) async -> Answer {
        let own = ownLog(of: period)
        let others = await (received.isPassed ? nil : peers)?.collect(requestIdentifier: received.requestIdentifier) {
            var log = (try? Self.log(in: await $0.ask(PeriodCalls.period, body: received.body))) ?? Log()
            log.peer = "\($0.endpoint)"
            return log
        }
        let logs = oneForEachInstance(own: own, others: others ?? [], address: \.peer, instance: \.gateway)
        let shown = received.isPassed ? logs : Self.withCopiesOfLostFiles(logs)
        return .json { $0.write(PeriodCalls.logs, shown, Self.write) }
    }

    /// Leaves out the copies whose originals are at hand.
    private static func withCopiesOfLostFiles(_ logs: [Log]) -> [Log] {
        let heads = Set(logs.flatMap { $0.heads ?? [] })
        return logs.map { log in
            var log = log
            log.heads = nil
            log.copies.removeAll { $0.head.map(heads.contains) == true }
            return log
        }
    }

    private func ownLog(of period: Range<Int64>) -> Log {
        guard let file else { return Log(gateway: gateway, heads: []) }
        let files = LogFile.each(of: file) { log, _ in
            (begins: log.beginsAt, head: log.head, continues: log.continuesAnother, cursor: cursor(of: period, in: log))
        }
        let newestFirst = files.sorted { ($0.begins ?? 0) > ($1.begins ?? 0) }
        let oldest = newestFirst.last { $0.begins != nil }
        return Log(
            gateway: gateway, begins: oldest?.begins,
            isArchived: oldest?.continues == true || LogFile.checkpoint(of: file) != nil,
            cursors: newestFirst.compactMap { $0.cursor }, heads: files.map { $0.head },
            copies: LogFile.copies(beside: file).flatMap { copies(of: period, among: $0) })
    }

    private func copies(of period: Range<Int64>, among files: [LogFile]) -> [Copy] {
        let heads = files.map(\.head)
        return files.enumerated().compactMap { place, file in
            guard let peer = file.copyOf, let cursor = cursor(of: period, in: file) else { return nil }
            let isSuperseded = heads.lastIndex(of: heads[place]) != place
            return Copy(peer: peer, head: isSuperseded ? nil : heads[place], ends: file.endsAt, cursor: cursor)
        }
    }

    private func cursor(of period: Range<Int64>, in file: LogFile) -> String? {
        file.bytes(of: period).map {
            PeriodCursor(gateway: gateway, file: file.identifier, bytes: $0, period: period).text
        }
    }

    private func page(at cursor: PeriodCursor, _ received: Received) async throws -> Answer {
        guard cursor.gateway == gateway else { return try await pageOfPeer(received) }
        guard let file, let page = LogFile.reading(cursor.file, of: file, { SignaturePage(at: cursor, in: $0) }) else {
            throw Self.badCursor
        }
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
                .auditUnavailable, message: "The gateway that issued this cursor is not responding or has restarted.",
                hint: "start over with POST /audit/period")
        }
        return Answer(body: page)
    }

    // MARK: As JSON

    private static func log(in answer: [UInt8]) throws -> Log? {
        let keys = PeriodCalls.Log.keys
        return try JSONBody(answer: answer, PeriodCalls.period)[PeriodCalls.logs].first.map { log in
            let copies = try (log[keys.copies] ?? []).map { copy in
                let keys = PeriodCalls.Copy.keys
                return try Copy(
                    peer: copy[keys.copyOf], head: copy[keys.head], ends: copy[keys.ends], cursor: copy[keys.cursor])
            }
            return try Log(
                gateway: log[keys.gateway], begins: log[keys.begins], isArchived: log[keys.archived] == true,
                cursors: log[keys.cursors],
                heads: log[keys.heads], copies: copies)
        }
    }

    private static func write(_ object: inout JSONObject, _ log: Log) {
        let keys = PeriodCalls.Log.keys
        object.write(keys.peer, log.peer)
        object.write(keys.gateway, log.gateway)
        object.write(keys.begins, log.begins)
        if log.isArchived { object.write(keys.archived, true) }
        object.write(keys.cursors, log.cursors)
        if let heads = log.heads { object.write(keys.heads.required(), heads) }
        guard !log.copies.isEmpty else { return }
        object.write(keys.copies.required(), log.copies) { object, copy in
            let keys = PeriodCalls.Copy.keys
            object.write(keys.copyOf, copy.peer)
            object.write(keys.head, copy.head)
            object.write(keys.ends, copy.ends)
            object.write(keys.cursor, copy.cursor)
        }
    }
}
