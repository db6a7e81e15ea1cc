// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import NIOCore
import Protocol
import TextFormats

/// A caller's request that lacks approvals, with what the fleet's inbox knows of it.
///
/// The gateway does not read bodies. So the enclave gets each call first without approvals, and tells which request it
/// is.
struct WaitingCall: Sendable {
    /// Milliseconds. A caller that chooses an early end must not get past the limits of the inbox.
    private static let shortestLife: Int64 = 600_000

    private var refusal: Refusal
    private let request: InboxRequest
    private let view: SharedInbox.View
    private let inbox: SharedInbox

    /// - Parameter view: has at least the entries of this request.
    init(_ refusal: Refusal, _ request: InboxRequest, in inbox: SharedInbox, as view: SharedInbox.View) {
        var view = view.narrowed(to: InboxQuery(request))
        inbox.noteLostGrants(among: view.entries)
        view.entries = inbox.renew(view.entries, by: request, runs: view.runs)
        self.refusal = refusal
        self.request = request
        self.view = view
        self.inbox = inbox
    }

    /// The newest entry whose approvals are enough. If this instance is to sign it, no other entry of its payment can
    /// be signed beside it.
    func claimApproved() -> InboxEntry? {
        let approved = view.entries.approved(for: InboxQuery(request))
        guard let approved, view.peer(for: approved) == nil else { return approved }
        guard let others = inbox.own.claimPayment(for: approved) else { return nil }
        for other in others { inbox.publishLater(other) }
        return approved
    }

    /// Takes note of why the enclave has not signed with the approvals of an entry.
    func learn(from second: InboxRequest, of entry: InboxEntry) {
        let refused = entry.signatures.filter { !second.fromInbox.contains($0.name) }
        let changed = inbox.own.change(entry.identifier) { entry in
            guard second.key == entry.key else {
                // Either a later rule has refused its approvals, or a budget has run short since the first round.
                if entry.key != request.key, entry.isUndecided { entry.voidApprovals() }
                return
            }
            if second.wasUsed, entry.signedAt == nil { entry.signedAt = inbox.own.time }
            entry.approvers = second.approvers
            for place in entry.approvals.indices where refused.contains(entry.approvals[place].signature) {
                entry.approvals[place].isVoid = true
            }
        }
        if let changed, changed.before != changed.after { inbox.publishLater(changed.after) }
    }

    /// The same call, if a second round has made an entry in the audit log.
    func following(_ receipt: Receipt?) -> WaitingCall {
        var call = self
        if let receipt { call.refusal.decision?.receipt = receipt }
        return call
    }

    /// The answer for the caller. The request enters the inbox, unless it is there or that is full.
    ///
    /// - Parameter unpublished: receives an entry that the disk and the peers must get.
    func enter(adding unpublished: inout [InboxEntry]) -> Refusal {
        if let rejected = view.entries.last(where: { $0.state == .rejected }), let rejection = rejected.rejection {
            return Refusal(rejection.reported, of: rejected.identifier, refusal.decision)
        }
        // Clocks of gateways differ, and an entry that seems older than its signed twin would be stale.
        let time = max(inbox.own.time, inbox.own.entries(with: .key(request.key)).compactMap(\.signedAt).max() ?? 0)
        guard var new = try? InboxEntry(request, at: time), new.text.validUntil - time >= Self.shortestLife else {
            return refusal
        }
        let cause = naming(rejectionOf: new, in: refusal.wanted?.because)
        new.because = cause
        let runs = view.runs.union([new.text.flexible?.run].compactMap(\.self))
        guard let (entry, isNew) = inbox.own.enter(inbox.warningOfRecentSignature(new), runs: runs) else {
            inbox.notices?.announceFullInbox(for: new.text.caller)
            return refusal.inFullInbox
        }
        guard entry.signedAt == nil, !entry.isWithdrawn else { return refusal.repeatingClosed(entry) }
        if isNew {
            inbox.notices?.announce(.waiting, entry)
            unpublished.append(entry)
        } else {
            let changed = inbox.own.change(entry.identifier) { entry in
                entry.refresh(from: request)
                entry.learn(cause)
            }
            if let changed, changed.before != changed.after { unpublished.append(changed.after) }
        }
        let shown = inbox.own.addingWarning(to: entry, runs: view.runs)
        return refusal.waiting(in: shown, given: entry.count(with: request.inBody))
    }

    /// A sender who asks again argues in the note, so approvers must also see the objection.
    private func naming(rejectionOf entry: InboxEntry, in cause: WaitingCause?) -> WaitingCause? {
        guard let payment = entry.callersPayment,
            let rejection = inbox.own.rejectedRequests(for: payment).last?.rejection
        else { return cause }
        let subject = rejection.listTime == nil ? "it" : "its list"
        let objection = "\(rejection.name) rejected \(subject) before: \(rejection.reason.readableQuote)."
        guard let cause, cause.reason != Reason.approvalRequired.rawValue else {
            return WaitingCause(.rejected, rule: entry.text.rule, objection)
        }
        var named = WaitingCause(.rejected, rule: cause.rule, "\(objection) \(cause.brief)")
        named.budget = cause.budget
        named.left = cause.left
        named.condition = cause.condition
        return named
    }
}

extension Refusal {
    fileprivate func waiting(in entry: InboxEntry, given: Int) -> Refusal {
        var refusal = self
        let identifier = Hex.encode(entry.identifier)
        refusal.inboxRequest = entry.identifier
        refusal.message = entry.progress(given: given) ?? message
        if let warning = entry.warning { refusal.message += " \(warning)" }
        refusal.hint = "ask approvers to run renclave inbox approve \(identifier); then send the same request again"
        return refusal
    }

    fileprivate var inFullInbox: Refusal {
        var refusal = self
        refusal.message =
            "The inbox is full, so approvers can't see this request yet. They must first approve or reject "
            + "the requests that are waiting."
        refusal.hint =
            "ask approvers to run renclave inbox, then send the same request again; or approve it using files: "
            + "renclave approve-operation"
        return refusal
    }

    /// The body's own end makes the very text again that is used up.
    fileprivate func repeatingClosed(_ entry: InboxEntry) -> Refusal {
        var refusal = self
        guard entry.signedAt != nil else {
            refusal.message = "This request was withdrawn."
            refusal.hint = #"to ask again, omit "valid_until_ms""#
            return refusal
        }
        refusal.message = "This request was already signed, and its approvals can't be used again."
        refusal.hint = #"to request a second payment, omit "approvals" and "valid_until_ms""#
        return refusal
    }

    init(_ rejection: PaymentRequest.Rejection, of request: [UInt8], _ decision: Decision?) {
        let subject = rejection.listTime == nil ? "this request" : "the whole list"
        self.init(
            RequestError(
                .rejected, message: "\(rejection.name) rejected \(subject): \"\(rejection.reason)\".",
                hint: "to request approval again, change the note"))
        inboxRequest = request
        self.rejection = rejection
        self.decision = decision
    }
}
