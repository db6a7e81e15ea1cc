// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import NIOCore
import Protocol
import TextFormats

/// The calls by which people approve and reject what waits.
struct DecisionRoutes: RouteGroup {
    /// One person's approval or rejection of one request.
    private struct Vote {
        let request: [UInt8]
        let signature: ApproverSignature
        /// nil for an approval.
        let reason: String?
        /// Whether a rejection covers the request's whole list.
        let isOfList: Bool

        init(_ body: JSONBody, reason: String?, isOfList: Bool = false) throws {
            self.isOfList = isOfList && reason != nil
            signature = try ApproverSignature(body)
            request = try body[InboxCalls.request]
            self.reason = reason
        }

        /// A run that does not answer may come back, so a stale entry can still be rejected. A list's first rejection
        /// closes all of its rows, and those that follow are for the audit log.
        func requireOpen(_ entry: InboxEntry) throws(RequestError) {
            if reason != nil, entry.state == .stale { return }
            if isOfList, entry.state == .rejected, entry.rejection?.isOfList == true { return }
            try entry.requireOpen()
        }

        /// - Parameter earlier: the last rejection of the entry's list.
        func apply(to entry: inout InboxEntry, after earlier: ListRejection?, at now: Int64) {
            if let reason {
                guard entry.rejection == nil else { return }
                let isOfList = isOfList && entry.list != nil
                let before = earlier?.time.milliseconds ?? 0
                // Only a row that was sent after that rejection makes this another one.
                let listTime = entry.askedAt <= before ? before : max(now, entry.askedAt)
                entry.rejection = InboxEntry.Rejection(
                    name: signature.name, reason: reason, at: isOfList ? listTime : now, isOfList: isOfList)
                return
            }
            let earlier = entry.approvals.first { $0.signature.name == signature.name }
            // An approval by a key always counts, so one by a passkey must not replace it.
            if let earlier, !earlier.isVoid, earlier.signature.assertion == nil { return }
            entry.add(InboxEntry.Approval(signature, at: max(now, (earlier?.time ?? 0) + 1)))
        }
    }

    private typealias Change = (before: InboxEntry, after: InboxEntry)
    private typealias Outcome = Result<InboxEntry, Refusal>

    let inbox: SharedInbox
    let enclave: any EnclaveAccess
    let audit: AuditWriter?
    let loops: any EventLoopGroup

    var routes: [Route] {
        [
            Route(reading: InboxCalls.approve, approve), Route(reading: InboxCalls.reject, reject),
            Route(reading: ListCalls.decide, decideSeveral),
        ]
    }

    private func approve(_ received: Received, _ body: JSONBody) async throws -> Answer {
        Answer(body: try await decide([Vote(body, reason: nil)], received).outcomes[0].get().json)
    }

    private func reject(_ received: Received, _ body: JSONBody) async throws -> Answer {
        let (outcomes, reach) = try await decide([Vote(body, reason: body[InboxCalls.reason])], received)
        let entry = try outcomes[0].get()
        return .json { object in
            entry.write(to: &object)
            reach.write(to: &object)
        }
    }

    private func decideSeveral(_ received: Received, _ body: JSONBody) async throws -> Answer {
        let isOfList = try body[ListCalls.isOfWholeList] ?? false
        let votes = try body[ListCalls.decisions].map {
            try Vote($0, reason: $0[InboxCalls.reason.optional], isOfList: isOfList)
        }
        let (outcomes, reach) = try await decide(votes, received)
        return .json { object in
            object.write(ListCalls.outcomes, Array(votes.indices)) { object, place in
                let keys = ListCalls.Outcome.keys
                object.write(keys.request, votes[place].request)
                switch outcomes[place] {
                case .success(let entry):
                    object.write(keys.state, entry.state)
                case .failure(let refusal):
                    object.write(keys.reason, refusal.reason)
                    object.write(keys.error, refusal.message)
                }
            }
            reach.write(to: &object)
        }
    }

    /// Stores the votes that the enclave accepts, with one write here and at each peer.
    private func decide(
        _ votes: [Vote], _ received: Received
    ) async throws -> (outcomes: [Outcome], reach: InboxPeers.Reach) {
        let view = await inbox.view(ofRequests: votes.map(\.request), requestIdentifier: received.requestIdentifier)
        let results = try await apply(votes, in: view, received)
        var changes = results.compactMap { try? $0.get() }
        changes += rejectRestOfLists(beside: changes.map(\.after))
        let withdrawn = changes.filter { $0.before.rejection == nil }.flatMap { withdrawOtherCallers(beside: $0.after) }
        let reach = await inbox.publish(changes.map(\.after) + withdrawn)
        for (before, after) in changes where before.state != after.state {
            inbox.notices?.announce(after.state == .rejected ? .rejected : .approved, after)
        }
        let tooLate = await confirm(rejected: changes.map(\.after).filter { $0.state == .rejected }, received)
        let runs = view.runs
        let outcomes = results.map { result in
            result.flatMap { change -> Outcome in
                guard !tooLate.contains(change.after.identifier) else {
                    return .failure(Refusal(RequestError.alreadySigned))
                }
                return .success(inbox.own.addingWarning(to: change.after, runs: runs))
            }
        }
        return (outcomes, reach)
    }

    /// Another caller can have asked for a rejected payment too. It must ask again, so approvers see the objection.
    private func withdrawOtherCallers(beside entry: InboxEntry) -> [InboxEntry] {
        guard entry.rejection != nil, !entry.cancelsTransaction, let payment = entry.callersPayment else { return [] }
        return inbox.own.withdraw(payment) { $0.text.caller != payment.caller && !$0.cancelsTransaction }
    }

    /// Rows can have arrived since the person looked, and a passkey may be able to sign for only one.
    private func rejectRestOfLists(beside decided: [InboxEntry]) -> [Change] {
        var rejections: [CallersList: InboxEntry.Rejection] = [:]
        for entry in decided where entry.rejection?.isOfList == true {
            if let list = entry.callersList { rejections[list] = entry.rejection }
        }
        guard !rejections.isEmpty else { return [] }
        return inbox.own.entries.compactMap { entry in
            guard entry.isUndecided, let rejection = entry.callersList.flatMap({ rejections[$0] }),
                entry.askedAt <= rejection.time
            else { return nil }
            return inbox.own.change(entry.identifier) { if $0.isUndecided { $0.rejection = rejection } }
        }
    }

    /// - Throws: if the enclave can't verify any vote, and none was applied.
    private func apply(
        _ votes: [Vote], in view: SharedInbox.View, _ received: Received
    ) async throws -> [Result<Change, Refusal>] {
        let entries = Dictionary(view.entries.map { ($0.identifier, $0) }) { first, _ in first }
        var (results, hasApplied) = ([Result<Change, Refusal>](), false)
        for vote in votes {
            do {
                guard let entry = entries[vote.request] else { throw RequestError.notInInbox }
                results.append(.success(try await apply(vote, to: entry, received)))
                hasApplied = true
            } catch {
                let refusal = Refusal(error)
                let isLocked = [Reason.wrongState, .rulesRequired].contains { $0.rawValue == refusal.reason }
                // The other votes would fail in the same way, each perhaps after a timeout.
                if isLocked || error is EnclaveCallError {
                    guard hasApplied else { throw refusal }
                    return results + repeatElement(.failure(refusal), count: votes.count - results.count)
                }
                results.append(.failure(refusal))
            }
        }
        return results
    }

    /// Changes an open entry, if the enclave accepts the signature.
    private func apply(_ vote: Vote, to entry: InboxEntry, _ received: Received) async throws -> Change {
        try vote.requireOpen(entry)
        var question = JSONObject()
        question.write(InboxCalls.text, String(decoding: entry.text.bytes, as: UTF8.self))
        question.write(InboxCalls.reason.optional, vote.reason)
        vote.signature.write(to: &question)
        _ = try await enclave.answer(to: .verify, question.finished(), requestIdentifier: received.requestIdentifier)
        let earlier = entry.callersList.flatMap { inbox.own.rejection(ofList: $0) }
        let changed = try inbox.own.change(vote.request) { entry in
            try vote.requireOpen(entry)
            vote.apply(to: &entry, after: earlier, at: inbox.own.time)
        }
        guard let changed else {
            throw RequestError(
                .busy, message: "The inbox is full. It has room again once other requests are signed or rejected.",
                hint: "approve using files instead: renclave approve-operation")
        }
        return changed
    }

    /// Waits until rejections are in the audit log.
    ///
    /// - Returns: the IDs of those that a peer has signed while the rejection was on its way there.
    private func confirm(rejected: [InboxEntry], _ received: Received) async -> Set<[UInt8]> {
        guard !rejected.isEmpty else { return [] }
        // A rejection stands although the disk is full. The enclave then keeps its entry until there is room.
        try? await audit?.written(nil, on: loops.any()).get()
        let view = await inbox.view(keys: Set(rejected.map(\.key)), requestIdentifier: received.requestIdentifier)
        return Set(view.entries.filter { $0.state == .signed }.map(\.identifier))
    }
}

extension InboxPeers.Reach {
    fileprivate func write(to object: inout JSONObject) {
        guard peers > 0 else { return }
        object.write(InboxCalls.peers, peers)
        object.write(InboxCalls.storedByPeers, stored)
    }
}

extension RequestError {
    fileprivate static let notInInbox = RequestError(
        .unknownRequest, "request", "doesn't match any request in the inbox, or the request has expired",
        hint: "run renclave inbox")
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
        case .stale where isWithdrawn:
            throw RequestError(.requestClosed, message: "The caller has withdrawn this request.")
        case .stale:
            throw RequestError(
                .requestClosed,
                message: "This request can no longer be approved: the rules have changed, its enclave run isn't "
                    + "responding or has lost the budget grant, or another request has replaced it.",
                hint: "a running signer asks again by itself, but any other caller must retry; then approve the "
                    + "request that renclave inbox lists")
        }
    }
}
