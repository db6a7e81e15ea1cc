// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import NIOCore
import Protocol
import TextFormats

/// The calls by which people see, approve and reject what waits.
struct InboxRoutes: RouteGroup {
    let inbox: SharedInbox
    let enclave: any EnclaveAccess
    let webhook: Webhook?
    let audit: AuditWriter?
    let loops: any EventLoopGroup
    let gateway: String

    var routes: [Route] {
        func route(_ call: Call, _ work: @escaping @Sendable (Received, JSONBody) async throws -> Answer) -> Route {
            Route(call) { received in
                let body = try JSONBody(received.body, call.request)
                return .task { try await work(received, body) }
            }
        }
        return [
            route(InboxCalls.list) { received, _ in try await list(received) },
            route(InboxCalls.approve, approve), route(InboxCalls.reject, reject),
            route(InboxCalls.copy) { _, body in
                await inbox.take([try InboxEntry(body)])
                return .json { _ in }
            },
            route(InboxCalls.copies) { _, body in
                await inbox.take(try body[InboxCalls.entries].prefix(Inbox.mostEntries).map(InboxEntry.init))
                return .json { $0.write(InboxCalls.gateway, gateway) }
            },
        ]
    }

    private func list(_ received: Received) async throws -> Answer {
        let key = try received.option("key").map { digits in
            guard let key = Hex.decode(String(digits)), key.count == 32 else {
                throw RequestError.outOfRange("key", expected: "a query parameter with 64 hexadecimal digits")
            }
            return key
        }
        let view = await inbox.view(
            key: key, asksPeers: !received.isPassed, requestIdentifier: received.requestIdentifier)
        return .json { object in
            object.write(InboxCalls.entries, view.entries) { $1.write(to: &$0) }
            if let run = view.ownRun { object.write(InboxCalls.run, run) }
        }
    }

    private func approve(_ received: Received, _ body: JSONBody) async throws -> Answer {
        let signature = try ApproverSignature(body)
        let (before, after, _) = try await decide(received, body, by: signature, reason: nil) { entry, now in
            let earlier = entry.approvals.first { $0.signature.name == signature.name }
            // An approval by a key always counts, so one by a passkey must not replace it.
            if let earlier, !earlier.isVoid, earlier.signature.assertion == nil { return }
            entry.add(InboxEntry.Approval(signature, at: max(now, (earlier?.time ?? 0) + 1)))
        }
        if before.state == .waiting, after.state == .approved { webhook?.send(.approved(after)) }
        return Answer(body: after.json)
    }

    private func reject(_ received: Received, _ body: JSONBody) async throws -> Answer {
        let (signature, reason) = (try ApproverSignature(body), try body[InboxCalls.reason])
        guard inbox.own.rejections.count < KeptRejections.mostAccepted else {
            throw RequestError(
                .busy, message: "The gateway can't store another rejection until earlier ones expire.",
                hint: "have the caller cancel the payment; to stop all payments, run renclave freeze")
        }
        let (_, after, reach) = try await decide(received, body, by: signature, reason: reason) { entry, now in
            entry.rejection = InboxEntry.Rejection(name: signature.name, reason: reason, at: now)
        }
        webhook?.send(.rejected(after))
        // A rejection stands although the disk is full. The enclave then keeps its entry until there is room.
        try? await audit?.written(nil, on: loops.any()).get()
        // A peer can have signed it while the rejection was on its way there.
        let copies = await inbox.view(key: after.key, requestIdentifier: received.requestIdentifier).entries
        let isTooLate = copies.contains { $0.identifier == after.identifier && $0.state == .signed }
        guard !isTooLate else { throw RequestError.alreadySigned }
        return .json { object in
            after.write(to: &object)
            guard reach.peers > 0 else { return }
            object.write(InboxCalls.peers, reach.peers)
            object.write(InboxCalls.storedByPeers, reach.stored)
        }
    }

    /// Changes an open entry, if the enclave accepts the signature.
    ///
    /// - Parameter reason: nil for an approval.
    private func decide(
        _ received: Received, _ body: JSONBody, by signature: ApproverSignature, reason: String?,
        _ change: (inout InboxEntry, Int64) -> Void
    ) async throws -> (before: InboxEntry, after: InboxEntry, reach: InboxPeers.Reach) {
        let identifier = try body[InboxCalls.request]
        let view = await inbox.view(requestIdentifier: received.requestIdentifier)
        guard let entry = view.entries.first(where: { $0.identifier == identifier }) else {
            throw RequestError(
                .unknownRequest, "request", "doesn't match any request in the inbox, or the request has expired",
                hint: "run renclave inbox")
        }
        // A run that does not answer may come back, so a stale entry can still be rejected.
        let rejectsStale = reason != nil && entry.state == .stale
        if !rejectsStale { try entry.requireOpen() }
        var question = JSONObject()
        question.write(InboxCalls.text, String(decoding: entry.text.bytes, as: UTF8.self))
        question.write(InboxCalls.reason.optional, reason)
        signature.write(to: &question)
        _ = try await enclave.answer(to: .verify, question.finished(), requestIdentifier: received.requestIdentifier)
        let changed = try inbox.own.change(identifier) { entry in
            try entry.requireOpen()
            change(&entry, inbox.own.time)
        }
        guard let changed else {
            throw RequestError(
                .busy, message: "The inbox is full.", hint: "approve using files instead: renclave approve-operation")
        }
        let reach = await inbox.publish([changed.after])
        return (changed.before, inbox.own.addingWarning(to: changed.after, runs: view.runs), reach)
    }
}

extension RequestError {
    fileprivate static let alreadySigned = RequestError(
        .requestClosed, message: "This request has already been signed, so it's too late to approve or reject it.",
        hint: "ask the caller whether the payment was mined")
}

extension InboxEntry {
    fileprivate func requireOpen() throws(RequestError) {
        switch state {
        case .waiting, .approved: return
        case .signed: throw RequestError.alreadySigned
        case .rejected:
            throw RequestError(.requestClosed, message: "\(rejection?.name ?? "") has already rejected this request.")
        case .stale:
            throw RequestError(
                .requestClosed,
                message: "This request can no longer be approved: the rules have changed, its enclave run isn't "
                    + "responding or has lost the budget grant, or another request has replaced it.",
                hint: "the caller must send the request again; then approve the new entry in renclave inbox")
        }
    }
}
