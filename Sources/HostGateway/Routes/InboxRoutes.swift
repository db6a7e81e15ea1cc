// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import NIOCore
import Protocol
import TextFormats

/// The calls by which people, callers and peers see what waits.
struct InboxRoutes: RouteGroup {
    let inbox: SharedInbox
    let enclave: any EnclaveAccess
    let gateway: String

    var routes: [Route] {
        [
            Route(reading: InboxCalls.list) { received, _ in try await list(received) },
            Route(reading: ListCalls.states, states), Route(reading: InboxCalls.withdraw, withdraw),
            Route(reading: InboxCalls.copies) { _, body in
                await inbox.take(try body[InboxCalls.entries].prefix(InboxPeers.page.count).map(InboxEntry.init))
                return .json { $0.write(InboxCalls.gateway, gateway) }
            },
        ]
    }

    private func list(_ received: Received) async throws -> Answer {
        if received.isPassed { return try await listForPeer(received) }
        let keys = try received.option("key").map { try Self.keys([$0]) }
        let view = await inbox.view(keys: keys, requestIdentifier: received.requestIdentifier)
        // A buffer that doubles as it grows would leave megabytes behind.
        let capacity = keys == nil ? inbox.own.size.bytes + view.entries.count : 0
        return Self.answer(await inbox.shown(view), run: view.ownRun, capacity: capacity)
    }

    /// It adds no warnings, because a peer would store them, and finds them out itself.
    private func listForPeer(_ received: Received) async throws -> Answer {
        guard let digits = received.option(AuditCalls.revision.name) else {
            let keys = try (received.option("key") ?? received.option("keys")).map {
                try Self.keys($0.split(separator: ","))
            }
            let view = await inbox.view(keys: keys, asksPeers: false, requestIdentifier: received.requestIdentifier)
            let newest = view.entries.reversed().prefix(filling: PeerInbox.unpaged)
            return Self.answer(newest.reversed(), run: view.ownRun)
        }
        let view = await inbox.view(keys: [], asksPeers: false, requestIdentifier: received.requestIdentifier)
        let known = PeerInbox.revision(in: Hex.decode(String(digits)) ?? [])
        let changes = inbox.own.changes(after: known, untilBytes: InboxPeers.page.bytes)
        return Self.answer(changes.entries, run: view.ownRun, revision: changes.revision)
    }

    private static func keys(_ texts: [Substring]) throws -> Set<[UInt8]> {
        let keys = texts.compactMap { Hex.decode(String($0)) }.filter { $0.count == 32 }
        guard keys.count == texts.count else {
            throw RequestError.outOfRange("key", expected: "a query parameter with 64 hexadecimal digits")
        }
        return Set(keys)
    }

    private static func answer(
        _ entries: [InboxEntry], run: [UInt8]?, revision: UInt64? = nil, capacity: Int = 0
    ) -> Answer {
        var object = JSONObject()
        object.write(InboxCalls.entries, [InboxEntry]()) { _, _ in }
        if let run { object.write(InboxCalls.run, run) }
        if let revision { object.write(AuditCalls.revision, revision.littleEndianBytes) }
        // The entries go straight into the empty list, because a second copy of the body would take megabytes.
        let frame = object.finished()
        let start = frame.prefix { $0 != UInt8(ascii: "]") }
        var body = ByteBufferAllocator().buffer(capacity: capacity + frame.count)
        body.writeBytes(start)
        for (place, entry) in entries.enumerated() {
            if place > 0 { body.writeString(",") }
            body.writeBytes(entry.json)
        }
        body.writeBytes(frame.dropFirst(start.count))
        return Answer(body: body)
    }

    /// Only the enclave can tell whose requests these are.
    private func withdraw(_ received: Received, _ body: JSONBody) async throws -> Answer {
        let identifiers = try body[InboxCalls.paymentIDs]
        var question = RunRequest(.withdraw, json: received.body)
        question.context = received.context
        let result = try await enclave.ask(.run, question, requestIdentifier: received.requestIdentifier)
        if let refusal = result.refusal { throw Refusal(refusal, nil) }
        guard let caller = result.decision?.caller else {
            throw RequestError(
                .rulesRequired, message: "The enclave has no rules loaded, so it doesn't recognize any callers.",
                hint: "ask a member to run renclave status")
        }
        // A peer may have requests that this gateway lacks.
        if inbox.canMissEntries { _ = await inbox.view(requestIdentifier: received.requestIdentifier) }
        let changed = identifiers.compactMap { CallersPayment(caller: caller, identifier: $0) }
            .flatMap { inbox.own.withdraw($0) }
        await inbox.publish(changed)
        return .json { $0.write(InboxCalls.withdrawn, changed.count) }
    }

    private func states(_ received: Received, _ body: JSONBody) async throws -> Answer {
        let identifiers = try body[ListCalls.requests]
        let entries = await inbox.view(ofRequests: identifiers, requestIdentifier: received.requestIdentifier).entries
        let progress = Dictionary(entries.map { ($0.identifier, (state: $0.state, approvals: $0.count())) }) {
            first, _ in first
        }
        let reported = identifiers.filter { identifier in
            guard let known = progress[identifier] else { return true }
            return known.state != .waiting || known.approvals > 0
        }
        return .json { object in
            object.write(ListCalls.progress, reported) { object, identifier in
                let keys = ListCalls.Progress.keys
                object.write(keys.request, identifier)
                object.write(keys.state, progress[identifier]?.state)
                object.write(keys.approvals, progress[identifier]?.approvals ?? 0)
            }
        }
    }
}
