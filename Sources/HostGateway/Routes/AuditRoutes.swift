// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI

/// Serves the recent part of the fleet's audit logs, so that members need no copy after a crash. As an actor, it blocks
/// at most one thread on the disk.
actor AuditRoutes: RouteGroup {
    private struct Log: Sendable {
        var peer: String?
        /// nil for a peer that did not answer.
        var gateway: String?
        var files: [LogFile.Part] = []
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
            Route(AuditCalls.files) { [self] received in
                guard let since = Int64(received.option("since_ms") ?? "0"), since >= 0 else {
                    throw RequestError.outOfRange("since_ms", expected: "milliseconds since 1970, in the query")
                }
                return .task { await self.files(since: since, received) }
            },
            Route(AuditCalls.lines) { [self] received in
                try AuditCalls.lines.check(received.body)
                return .task { try await self.lines(received) }
            },
        ]
    }

    private func files(since time: Int64, _ received: Received) async -> Answer {
        let own = Log(gateway: gateway, files: parts(since: time))
        let others = await (received.isPassed ? nil : peers)?.collect(requestIdentifier: received.requestIdentifier) {
            var log = (try? Self.log(in: await $0.ask(AuditCalls.files, query: "since_ms=\(time)"))) ?? Log()
            log.peer = "\($0.endpoint)"
            return log
        }
        let logs = oneForEachInstance(own: own, others: others ?? [], address: \.peer, instance: \.gateway)
        let hasNamedPeers = peers?.directory.named.isEmpty == false
        return .json { object in
            object.write(AuditCalls.logs, logs, Self.write)
            if hasNamedPeers { object.write(AuditCalls.namedPeers, true) }
        }
    }

    /// Of the files that ended before the time, the last one shows that no entry is missing after it.
    private func parts(since time: Int64) -> [LogFile.Part] {
        guard let file else { return [] }
        let ends = LogFile.each(of: file) { log, isCurrent in isCurrent ? nil : log.changedAt }
        let oldest = ends.filter { $0 < time }.max() ?? time
        return LogFile.each(of: file) { log, isCurrent in
            isCurrent || log.changedAt >= oldest ? log.part(since: time) : nil
        }
    }

    private func lines(_ received: Received) async throws -> Answer {
        let (body, keys) = (try JSONBody(received.body, AuditCalls.lines.request), AuditCalls.Part.keys)
        if let peer = try body[AuditCalls.Log.keys.peer], !received.isPassed {
            return try await lines(of: peer, received)
        }
        let (identifier, from, to) = try (body[keys.file], body[keys.from], body[keys.to])
        let pages = file.map { file in
            LogFile.each(of: file) { log, _ in log.identifier == identifier ? log.page(from: from, to: to) : nil }
        }
        guard let page = pages?.first else {
            throw RequestError.outOfRange("file", expected: "a file that GET /audit/files lists")
        }
        return .json { object in
            object.write(AuditCalls.page, String(decoding: page, as: UTF8.self))
            object.write(AuditCalls.next, from + page.count)
        }
    }

    /// Only an instance of `PEERS` is ever asked.
    private nonisolated func lines(of name: String, _ received: Received) async throws -> Answer {
        guard let peers, await peers.endpoints().contains(where: { "\($0)" == name }) else {
            throw RequestError.outOfRange("peer", expected: "a peer that GET /audit/files lists")
        }
        let body = await peers.withClients(requestIdentifier: received.requestIdentifier) { clients in
            try? await clients.first { "\($0.endpoint)" == name }?.ask(AuditCalls.lines, body: received.body)
        }
        guard let body else {
            throw RequestError(.auditUnavailable, message: "The peer did not send these lines.", hint: "try again")
        }
        return Answer(body: body)
    }

    // MARK: As JSON

    private static func log(in answer: [UInt8]) throws -> Log? {
        try JSONBody(answer: answer, AuditCalls.files)[AuditCalls.logs].first.map { log in
            let keys = AuditCalls.Part.keys
            let files = try log[AuditCalls.Log.keys.files].map {
                try LogFile.Part(
                    name: $0[keys.name], file: $0[keys.file], start: $0[keys.start], from: $0[keys.from],
                    to: $0[keys.to])
            }
            return Log(gateway: try log[AuditCalls.Log.keys.gateway], files: files)
        }
    }

    private static func write(_ object: inout JSONObject, _ log: Log) {
        object.write(AuditCalls.Log.keys.peer, log.peer)
        object.write(AuditCalls.Log.keys.gateway, log.gateway)
        object.write(AuditCalls.Log.keys.files, log.files) { object, part in
            let keys = AuditCalls.Part.keys
            object.write(keys.name, part.name)
            object.write(keys.file, part.file)
            object.write(keys.start, part.start)
            object.write(keys.from, part.from)
            object.write(keys.to, part.to)
        }
    }
}
