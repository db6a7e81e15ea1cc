// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import NIOCore
import Protocol

// The way of requests that lack approvals: with enough in the inbox they go to the enclave again, otherwise they wait.
// A dry run goes to the enclave again too, but it never waits, and changes no entry.

extension WalletPassage {
    /// A request for which the inbox has enough approvals.
    struct Approved: Sendable {
        let place: Int
        /// nil for a dry run.
        let call: WaitingCall?
        let entry: InboxEntry
        /// The peer whose run must sign it; nil if this instance can.
        let peer: PeerEndpoint?
    }

    /// The results of the first round, with the requests that lacked approvals in it.
    struct Sorted: Sendable {
        var results: CallResults
        var approved: [Approved] = []
        var waiting: [(place: Int, call: WaitingCall)] = []
    }

    func stepToInbox(_ results: CallResults) async -> Step {
        let sorted = await sort(results)
        return sorted.approved.isEmpty ? await lastStep(sorted) : await stepToRepeat(sorted)
    }

    /// The keys of the entries that peers may know more about: those of the requests that lack approvals, and the
    /// earlier requests for the payment of a dry run.
    func inboxKeys(of results: CallResults) -> Set<[UInt8]> {
        var keys = Set(results.waitingKeys)
        for case .answered(let result) in results.parts where !result.isSignature {
            guard let payment = result.callersPayment else { continue }
            keys.formUnion(services.inbox.own.entries(of: payment).map(\.key))
        }
        return keys
    }

    /// Tells callers what people have decided about their payment IDs and lists. A signature reports a rejection too,
    /// because that can arrive after the caller's last dry run.
    func addingPaymentRequests(to results: CallResults) -> CallResults {
        var reported = results
        let inbox = services.inbox.own
        for case (let place, .answered(let result)) in results.parts.enumerated() {
            guard let payment = result.callersPayment else { continue }
            let list = CallersList(caller: payment.caller, name: result.list)
            let ofList = list.flatMap { inbox.rejection(ofList: $0, from: payment.payer) }
            if result.isSignature, ofList == nil, inbox.rejectedRequests(for: payment).isEmpty { continue }
            var added = JSONObject()
            added.write(PaymentRequest.list.required(), inbox.requests(for: payment)) { $1.write(to: &$0) }
            if let ofList { added.write(ListRejection.field) { ofList.write(to: &$0) } }
            let stop = result.isSignature ? nil : inbox.lastStop(of: payment, hasReadLog: claim != nil)
            added.write(StopCall.stopped, stop)
            reported.parts[place] = .answered(result.adding(added))
        }
        return reported
    }

    /// Looks into the fleet's inbox, and claims the approvals that are enough.
    func sort(_ results: CallResults) async -> Sorted {
        let view = await services.inbox.view(
            keys: inboxKeys(of: results), requestIdentifier: received.requestIdentifier)
        var sorted = Sorted(results: results)
        for case (let place, .waits(let request, let refusal)) in results.parts.enumerated() {
            let call = WaitingCall(refusal, request, in: services.inbox, as: view)
            if let entry = call.claimApproved() {
                sorted.approved.append(Approved(place: place, call: call, entry: entry, peer: view.peer(for: entry)))
            } else {
                sorted.waiting.append((place, call))
            }
        }
        for case (let place, .answered(let result)) in results.parts.enumerated() {
            guard let query = result.rehearsed else { continue }
            if let entry = services.inbox.approved(for: query, in: view) {
                sorted.approved.append(Approved(place: place, call: nil, entry: entry, peer: view.peer(for: entry)))
            } else if let entry = services.inbox.waiting(for: query, in: view) {
                sorted.results.parts[place] = .answered(result.naming(entry, given: entry.count(with: query.inBody)))
            }
        }
        sorted.approved.sort { $0.place < $1.place }
        return sorted
    }

    /// Repeats the approved requests: here, or for a single call at the peer whose run its approvals name.
    func stepToRepeat(_ first: Sorted) async -> Step {
        var rest = first
        for request in first.approved {
            guard let peer = request.peer else { continue }
            if case .single = kind {
                let answer = await services.holder?.answer(of: peer, to: received, kind.declaration)
                return answer.map(Step.answer) ?? .refusing(RequestError.silentRun)
            }
            rest.approved.removeAll { $0.place == request.place }
            rest.results.parts[request.place] = .refused(Refusal(RequestError.forAnotherRun))
        }
        let sorted = rest
        guard !sorted.approved.isEmpty else { return await lastStep(sorted) }
        let repeats = sorted.approved.map { request in
            let (text, signatures) = (request.entry.text, request.entry.signatures)
            return BatchRequest.Repeat(
                place: UInt16(request.place),
                approvals: InboxApprovals(validUntil: text.validUntil, signatures: signatures))
        }
        do {
            return try ask(repeats: repeats) { round in
                do {
                    let merged = try merge(round.get(), into: sorted)
                    return .continued { await lastStep(merged) }
                } catch {
                    return .continued { await step(afterFailedRepeat: error, sorted) }
                }
            }
        } catch {
            return await step(afterFailedRepeat: error, sorted)
        }
    }

    /// Puts the results of the second round in their places.
    private func merge(_ round: Round, into first: Sorted) throws -> Sorted {
        let second: CallResults
        switch round {
        case .judged(let results): second = results
        case .needsFloor(let refusal): throw refusal
        case .needsGrant: throw EnclaveError(.internalFailure)
        }
        guard second.parts.count == first.approved.count else { throw EnclaveError(.internalFailure) }
        var sorted = first
        for (request, part) in zip(first.approved, second.parts) {
            if let call = request.call, case .waits(let lack, let refusal) = part {
                call.learn(from: lack, of: request.entry)
                sorted.waiting.append((request.place, call.following(refusal.decision?.receipt)))
            } else {
                sorted.results.parts[request.place] = release(part, entry: request.entry.identifier)
            }
        }
        sorted.results.follow(with: second)
        return sorted
    }

    /// The signatures of a batch's first round stand, whatever becomes of the second.
    private func step(afterFailedRepeat error: any Error, _ first: Sorted) async -> Step {
        guard case .batch = kind else { return .refusing(error) }
        var (sorted, refusal) = (first, Refusal(error))
        refusal.decision?.receipt = nil
        for request in sorted.approved { sorted.results.parts[request.place] = .refused(refusal) }
        return await lastStep(sorted)
    }

    /// Enters the waiting requests in the inbox, and answers.
    private func lastStep(_ sorted: Sorted) async -> Step {
        var (results, changed) = (sorted.results, [InboxEntry]())
        for (place, call) in sorted.waiting { results.parts[place] = .refused(call.enter(adding: &changed)) }
        await services.inbox.publish(changed)
        return .outcome(Result { [results] in try answer(results) })
    }
}

extension WalletResult {
    fileprivate var isSignature: Bool { decision?.operation != nil }

    /// The response of a dry run, with its entry in the inbox. So a caller can poll without risking a signature.
    fileprivate func naming(_ entry: InboxEntry, given: Int) -> WalletResult {
        var added = JSONObject()
        added.write(WalletCalls.answer.inboxRequest, entry.identifier)
        added.write(WalletCalls.answer.progress, entry.progress(given: given))
        return adding(added)
    }

    func adding(position: String) -> WalletResult {
        var added = JSONObject()
        added.write(WalletCalls.answer.position, position)
        return adding(added)
    }

    fileprivate func adding(_ added: consuming JSONObject) -> WalletResult {
        let members = answer.dropLast() + [UInt8(ascii: ",")] + added.finished().dropFirst()
        var result = WalletResult(answer: Array(members), usesKey: usesKey, decision)
        result.paymentID = paymentID
        result.list = list
        result.payer = payer
        result.chainID = chainID
        return result
    }
}

extension RequestError {
    fileprivate static let silentRun = RequestError(
        .busy, message: "The enclave run that must sign this request is not responding.", hint: "try again")
    fileprivate static let forAnotherRun = RequestError(
        .busy,
        message: "This request was approved for a different instance, so it can't be signed as part of this batch.",
        hint: "send the request on its own to POST /sign")
}
