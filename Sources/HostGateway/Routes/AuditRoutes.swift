// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI

/// Serves the recent part of the fleet's audit logs, so that members need no copy after a crash. As an actor, it blocks
/// at most one thread on the disk.
actor AuditRoutes: RouteGroup {
    private let file: AuditFile?
    private let history: RulesHistory
    private let peers: Peers?
    private let gateway: String

    init(file: AuditFile?, history: RulesHistory, peers: Peers?, gateway: String) {
        self.file = file
        self.history = history
        self.peers = peers
        self.gateway = gateway
    }

    nonisolated var routes: [Route] {
        func listing(_ call: Call, _ parts: @escaping @Sendable (Int64) async -> [LogFile.Part]) -> Route {
            Route(call) { [self] received in
                guard let since = Int64(received.option("since_ms") ?? "0"), since >= 0 else {
                    throw RequestError.outOfRange("since_ms", expected: "a query parameter in milliseconds since 1970")
                }
                return .task { await self.list(call, since: since, own: parts(since), received) }
            }
        }
        return [
            listing(AuditCalls.files) { await self.parts(since: $0) },
            listing(AuditCalls.copies) { await self.copies(since: $0) },
            Route(AuditCalls.lines) { [self] received in
                try AuditCalls.lines.check(received.body)
                return .task { try await self.lines(received) }
            },
            Route(AuditCalls.rules) { [self] received in
                guard let index = Int(received.option("index") ?? "0"), index >= 0 else {
                    throw RequestError.outOfRange("index", expected: "a query parameter with a number of 0 or more")
                }
                return .task { await self.rules(at: index, received) }
            },
        ]
    }

    private func list(_ call: Call, since time: Int64, own parts: [LogFile.Part], _ received: Received) async -> Answer
    {
        let own = ListedLog(gateway: gateway, files: parts)
        let others = await (received.isPassed ? nil : peers)?.collect(requestIdentifier: received.requestIdentifier) {
            var log = (try? await ListedLog(asking: $0, call, since: time)) ?? ListedLog()
            log.peer = "\($0.endpoint)"
            return log
        }
        let logs = oneForEachInstance(own: own, others: others ?? [], address: \.peer, instance: \.gateway)
        let hasNamedPeers = peers?.directory.named.isEmpty == false
        return .json { object in
            object.write(AuditCalls.logs, logs) { $1.write(to: &$0) }
            if hasNamedPeers { object.write(AuditCalls.namedPeers, true) }
        }
    }

    /// When the oldest file to list has ended. Of the files that ended before the time, the last one is listed, because
    /// it shows that no entry is missing after it.
    private static func oldestEnd(among ends: [Int64], since time: Int64) -> Int64 {
        ends.filter { $0 < time }.max() ?? time
    }

    private func parts(since time: Int64) -> [LogFile.Part] {
        guard let file else { return [] }
        let ends = LogFile.each(of: file) { log, isCurrent in isCurrent ? nil : log.changedAt }
        let oldest = Self.oldestEnd(among: ends, since: time)
        return LogFile.each(of: file) { log, isCurrent in
            isCurrent || log.changedAt >= oldest ? log.part(since: time) : nil
        }
    }

    private func copies(since time: Int64) -> [LogFile.Part] {
        guard let file else { return [] }
        return LogFile.copies(beside: file).flatMap { copies in
            let oldest = Self.oldestEnd(among: copies.map(\.changedAt), since: time)
            return copies.filter { $0.changedAt >= oldest }.map { $0.part(since: time) }
        }
    }

    private func rules(at index: Int, _ received: Received) async -> Answer {
        // A reader of the whole history begins here, and must not miss what a peer has just learned.
        if index == 0 { await history.catchUp(for: received) }
        let poll = history.revisions.poll(in: received)
        let hashes = poll?.isKnown == false ? await history.hashes : nil
        let kept = await history.version(at: index)
        return .json { object in
            object.write(AuditCalls.versionCount, kept.count)
            object.write(AuditCalls.version, kept.json)
            if let poll { object.write(AuditCalls.revision, poll.revision) }
            if let hashes { object.write(AuditCalls.versionHashes, hashes) }
        }
    }

    private func lines(_ received: Received) async throws -> Answer {
        let (body, keys) = (try JSONBody(received.body, AuditCalls.lines.request), AuditCalls.Part.keys)
        if let peer = try body[AuditCalls.Log.keys.peer], !received.isPassed {
            return try await lines(of: peer, received)
        }
        let (identifier, from, to) = try (body[keys.file], body[keys.from], body[keys.to])
        let only = received.option("only").map { String($0) }
        guard only == nil || only == AuditCalls.onlyChanges else {
            throw RequestError.outOfRange("only", expected: "a query parameter with the value changes")
        }
        guard let page = page(of: identifier, from: from, to: to, onlyChanges: only != nil) else {
            throw RequestError.outOfRange("file", expected: "a file listed by GET /audit/files")
        }
        return .json { object in
            object.write(AuditCalls.page, String(decoding: page.lines, as: UTF8.self))
            object.write(AuditCalls.next, page.next)
        }
    }

    private func page(of identifier: String, from: Int, to: Int, onlyChanges: Bool) -> (lines: [UInt8], next: Int)? {
        guard let file else { return nil }
        func read(_ log: LogFile?) -> (lines: [UInt8], next: Int) {
            if onlyChanges, let log { return log.changes(from: from, to: to) }
            let lines = log?.page(from: from, to: to) ?? []
            return (lines, from + lines.count)
        }
        if identifier == AuditCalls.checkpoint { return read(LogFile.checkpoint(of: file)) }
        return LogFile.reading(identifier, of: file) { read($0) }
    }

    /// Only an instance of `PEERS` is ever asked.
    private nonisolated func lines(of name: String, _ received: Received) async throws -> Answer {
        guard let peers, await peers.endpoints().contains(where: { "\($0)" == name }) else {
            throw RequestError.outOfRange("peer", expected: "a peer listed by GET /audit/files")
        }
        let body = await peers.withClients(requestIdentifier: received.requestIdentifier) { clients in
            try? await clients.first { "\($0.endpoint)" == name }?
                .ask(AuditCalls.lines, query: received.query, body: received.body)
        }
        guard let body else {
            throw RequestError(
                .auditUnavailable, message: "The peer did not return the requested audit log lines.", hint: "try again")
        }
        return Answer(body: body)
    }
}
