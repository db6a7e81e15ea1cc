// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import NodeCache
import Protocol
import QuotedText
import SignerAPI
package import TextFormats

// Why a payment that a person has rejected is never paid without new approvals, if the gateway is honest.
//
// 1. The gateway keeps a rejection until its request would have expired. Until then, it reports the rejection with
//    every dry run and every signature for that ID. The engine discards a signature that comes with a new rejection.
// 2. The journal records that approvers may see a payment before the request leaves. If the inbox no longer has that
//    request, a rejection may have expired unseen, and the payment requires approvals from then on.
// 3. The journal keeps each rejection for good, and a recovery imports them from the audit log.
// 4. A rejected note is never requested again. Any other note gives approvers a new text to sign, and is requested
//    with `require_approvals`, so no budget can sign it.
//
// Why no budget pays a payment that has asked people: a dry run precedes each later request, and holds the payment
// unless the inbox shows that only a passing condition made it wait. A held payment always has `require_approvals`.

/// What the signer knows about people's decisions on a payment with an ID.
package struct Review: Equatable, Sendable {
    /// Whether people have been asked about the payment.
    package enum Exposure: Equatable, Sendable {
        /// No request for it has entered the inbox.
        case unseen
        /// A request may have entered the inbox, but the signer has no response that names it.
        case possible(since: Moment)
        /// Its oldest request, which expires before any other. As far as the signer knows, only a passing condition,
        /// such as a high fee, has put it there.
        case inInbox(request: String)
        /// Only people can release it: it has asked them, or the inbox can no longer tell what they decided.
        case held
    }

    /// For how long the gateway certainly keeps a rejection, allowing an hour for clocks that differ.
    static let retention = Duration.milliseconds(Limits.approvalMilliseconds) - .seconds(3600)

    package var exposure = Exposure.unseen
    /// The oldest first.
    package var rejections: [Rejection] = []

    package init(exposure: Exposure = .unseen, rejections: [Rejection] = []) {
        self.exposure = exposure
        self.rejections = rejections
    }

    package var requiresApprovals: Bool { exposure == .held || !rejections.isEmpty }

    /// Whether a dry run must show the inbox before the payment is requested again.
    var needsInbox: Bool { exposure != .unseen && rejections.isEmpty }

    /// The newest rejection with this note. A missing note equals an empty one.
    package func rejection(ofNote note: String?) -> Rejection? { rejections.last { $0.note ?? "" == note ?? "" } }

    /// Nothing ends a hold: no budget that refills, no change of rules, no restart and no repeat.
    mutating func hold() { exposure = Exposure.held }

    /// Must be in the journal before a signature is requested.
    mutating func beginRequest(at now: Moment) {
        if exposure == .unseen { exposure = .possible(since: now) }
    }

    /// Records the gateway's response to the request that began at `start`.
    ///
    /// - Parameter request: the inbox request that the response names.
    mutating func endRequest(begunAt start: Moment, waitingAs request: String?) {
        guard case .possible(let since) = exposure else { return }
        if let request {
            exposure = .inInbox(request: request)
        } else if since == start {
            // Otherwise, an earlier request whose response was lost may be in the inbox.
            exposure = .unseen
        }
    }

    /// Compares the exposure with the result of a dry run.
    ///
    /// - Parameter requests: the oldest first; nil if the gateway doesn't report them.
    mutating func compare(withInbox requests: [PaymentRequest]?, at now: Moment) {
        let listed = requests ?? []
        guard listed.allSatisfy(\.isPassing) else { return hold() }
        let present = listed.map { Hex.encode($0.identifier) }
        switch exposure {
        case .inInbox(let request): if !present.contains(request) { exposure = .held }
        case .possible(let since) where now.hasReached(since.adding(Self.retention)): exposure = .held
        case .unseen, .possible: if requests != nil { exposure = present.first.map(Exposure.inInbox) ?? .unseen }
        case .held: break
        }
    }

    /// - Returns: the last of those that are new.
    @discardableResult
    package mutating func add(_ reported: [Rejection]) -> Rejection? {
        let count = rejections.count
        for each in reported where rejection(ofNote: each.note) == nil { rejections.append(each) }
        return rejections.count > count ? rejections.last : nil
    }

    /// Adds what a recovery has found in the audit log.
    package mutating func merge(recovered: Review) {
        add(recovered.rejections)
        if case .inInbox = exposure { return }
        if recovered.exposure == .held { exposure = .held }
    }
}

/// A person's rejection of a payment.
package struct Rejection: Equatable, Sendable {
    /// The note that the request had.
    package let note: String?
    /// Both are nil if an earlier release recorded the rejection.
    package var name: String?
    package var reason: String?
    /// Its ID in the inbox, if that is known.
    package var request: String?

    package init(note: String?, name: String? = nil, reason: String? = nil, request: String? = nil) {
        self.note = note
        self.name = name
        self.reason = reason
        self.request = request
    }

    package var sentence: String {
        "\(name?.quoted ?? "An approver") rejected this request\(reason.map { ": \($0.quoted)" } ?? "")."
    }
}

extension [PaymentRequest] {
    package var rejections: [Rejection] {
        compactMap { request in
            request.rejection.map {
                Rejection(note: request.note, name: $0.name, reason: $0.reason, request: Hex.encode(request.identifier))
            }
        }
    }
}

extension Payment {
    /// The rejection that a repeat with this note gets; nil if the repeat asks again, or continues an open request.
    func rejection(ofRepeatWithNote note: String?) -> Rejection? {
        if case .waiting(let refusal, _) = phase, refusal?.request != nil {
            return review.rejection(ofNote: marked(self.note))
        }
        return review.rejection(ofNote: marked(note)) ?? review.rejection(ofNote: note)
    }

    /// Set while a person's rejection is the reason why it isn't paid.
    package var standingRejection: Rejection? {
        guard case .rejected(let refusal) = phase, refusal.reason == Reason.rejected.rawValue, firstTransaction == nil
        else { return nil }
        return review.rejections.last
    }
}

extension SignerError {
    /// A rejection from the journal or a dry run, with the fields that the gateway gives it.
    package init(_ rejection: Rejection) {
        self.init(
            .failed, status: Reason.rejected.status, reason: Reason.rejected.rawValue, rejection.sentence,
            [
                ("hint", .text("to request approval again, change the note")),
                ("request", rejection.request.map(WrittenJSON.text)),
                ("rejected_by", rejection.name.map(WrittenJSON.text)),
                ("rejection_reason", rejection.reason.map(WrittenJSON.text)),
            ])
    }
}
