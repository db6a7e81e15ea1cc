// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
import NodeCache
import Protocol
package import TextFormats

// Why a payment that a person has rejected is never paid without new approvals, if the gateway is honest.
//
// 1. The gateway keeps a rejection for three days. Until then, it reports the rejection with every
//    dry run and every signature for that ID. The engine discards a signature that comes with a new rejection.
// 2. The journal records that approvers may see a payment before the request leaves. If the inbox no longer has that
//    request, a rejection may have expired unseen, and the payment requires approvals from then on.
// 3. The journal keeps each rejection for good, and a recovery imports them from the audit log.
// 4. A rejected note is never requested again. Any other note gives approvers a new text to sign, and is requested
//    with `require_approvals`, so no budget can sign it.
//
// Why no budget pays a payment that has asked people: a dry run precedes each later request, and holds the payment
// unless the inbox shows that only a passing condition made it wait. A held payment always has `require_approvals`.
//
// Why no budget pays the rest of a rejected list: the gateway reports that rejection with every dry run and every
// signature for a row of the list, and the journal keeps it. Earlier rows are rejected, and later ones are held.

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

    /// What happens to a sent payment if another ID takes its slot for good.
    package enum AfterLostSlot: String, Sendable {
        case signAgain = "sign_again"
        /// People may have paid it under another ID, because its outcome was unknown or its journal went back.
        case awaitRepeat = "await_repeat"
        /// Someone has asked to cancel it, whatever became of that, or the audit log has its ID with other terms.
        case end
    }

    /// For how long the gateway certainly keeps a rejection, allowing an hour for clocks that differ.
    static let retention = Duration.milliseconds(Limits.approvalMilliseconds) - .seconds(3600)

    package var exposure = Exposure.unseen
    /// The oldest first.
    package var rejections: [Rejection] = []
    /// Whether its sender has asked for approvals.
    package var isHeldBySender = false
    /// Whether it was submitted again after a rejection of this payment alone.
    package var isSentAgain = false
    /// The last rejection of its list before it was submitted.
    package var sentAfter: ListRejection?
    /// Set until the gateway has confirmed that its requests have left the inbox.
    package var withdrawingSince: Moment?
    package var afterLostSlot = AfterLostSlot.signAgain
    /// Its own, and those that the audit log has shown. The oldest is first.
    package var stops: [StoredStop] = []
    /// Why the last try to log them has failed.
    package var logObstacle: String?
    /// For approvers: what it paid before its last correction.
    package var earlierTerms: String?
    /// For approvers: why its recipient is in doubt.
    package var doubt: String?
    /// The other addresses for which the same caller has had its ID signed.
    package var signedFrom: [String] = []

    package init(exposure: Exposure = .unseen, rejections: [Rejection] = []) {
        self.exposure = exposure
        self.rejections = rejections
    }

    package var requiresApprovals: Bool { isHeldBySender || doubt != nil || isHeldByStop || concernsPeople }

    var isHeldOnlyBySender: Bool { (isHeldBySender || isHeldByStop) && !concernsPeople }

    /// Whether its order or its list holds it, so that the audit log shows nothing until it enters the inbox.
    var isHeldOnArrival: Bool { isHeldBySender || isSentAfterRejection }

    private var isSentAfterRejection: Bool { sentAfter != nil }

    private var concernsPeople: Bool { exposure == .held || !rejections.isEmpty || isSentAfterRejection }

    /// Whether a person has rejected this very payment, rather than its whole list.
    package var wasRejectedAlone: Bool { rejections.contains { $0.listTime == nil } }

    /// For the start of its note. A rejected text stays rejected, so each rejection of a list gives another one.
    var mark: String? {
        if isSentAgain { return "Sent again after a rejection." }
        return sentAfter.map { "Sent again after the list was rejected at \($0.time.rfc3339)." }
    }

    /// Whether the payment was submitted when the journal already had this rejection.
    func wasSent(after rejection: ListRejection) -> Bool { sentAfter?.time.hasReached(rejection.time) ?? false }

    /// Whether a dry run must show the inbox before the payment is requested again.
    var needsInbox: Bool { exposure != .unseen && rejections.isEmpty }

    /// The newest rejection with this note, except those of a list that it was sent again after. A missing note equals
    /// an empty one.
    package func rejection(ofNote note: String?) -> Rejection? {
        rejections.last { $0.note ?? "" == note ?? "" && $0.ofList.map(wasSent(after:)) != true && applies($0) }
    }

    /// For an order whose payment is already under way.
    mutating func accept(repeat terms: ReviewTerms) {
        if let recovered = terms.recovered { merge(recovered: recovered) }
        if terms.requiresApprovals { isHeldBySender = true }
        if doubt == nil { doubt = terms.doubt }
    }

    /// For an order whose payment is new, or has stopped.
    mutating func accept(submission terms: ReviewTerms, keepsWish: Bool) {
        if !keepsWish {
            isHeldBySender = false
            doubt = nil
        }
        accept(repeat: terms)
        isSentAgain = wasRejectedAlone
        sentAfter = Self.last(of: [lastListRejection, terms.listRejection])
    }

    /// The last one that has concerned the payment.
    package var lastListRejection: ListRejection? { Self.last(of: [sentAfter] + rejections.map(\.ofList)) }

    private static func last(of rejections: [ListRejection?]) -> ListRejection? {
        rejections.compactMap(\.self).max { $0.time.milliseconds < $1.time.milliseconds }
    }

    /// What stops it as a row of a file, whatever its note is, because a file's notes can change with every export.
    package func rejectionOfRow(sendsAgain: Bool) -> Rejection? {
        let standing = rejections.filter(applies)
        if let own = standing.last(where: { $0.listTime == nil }) { return own }
        return sendsAgain ? nil : standing.last { $0.ofList.map(wasSent(after:)) == false }
    }

    /// Nothing ends a hold: no budget that refills, no change of rules, no restart and no repeat.
    mutating func hold() { exposure = Exposure.held }

    mutating func requireRepeatAfterLostSlot() {
        if afterLostSlot == .signAgain { afterLostSlot = .awaitRepeat }
    }

    /// Must be in the journal before a signature is requested.
    mutating func beginRequest(at now: Moment) {
        if exposure == .unseen { exposure = .possible(since: now) }
        withdrawingSince = nil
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
        for each in reported {
            let isKnown = rejections.contains { $0.note ?? "" == each.note ?? "" && $0.listTime == each.listTime }
            if !isKnown { rejections.append(each) }
        }
        return rejections.count > count ? rejections.last : nil
    }

    /// Adds what a recovery has found in the audit log.
    package mutating func merge(recovered: Review) {
        merge(stopsOf: recovered)
        // The audit log doesn't tell a list's rejection from that of one row.
        let ofLists = rejections.filter { $0.listTime != nil }
        add(recovered.rejections.filter { logged in !ofLists.contains { $0.note ?? "" == logged.note ?? "" } })
        if case .inInbox = exposure { return }
        if recovered.exposure == .held { exposure = .held }
    }

    mutating func merge(stopsOf recovered: Review) {
        merge(stops: recovered.stops)
        let known = signedFrom
        signedFrom += recovered.signedFrom.filter { !known.contains($0) }
    }
}

/// What an order, and the journal's other tables, add to its payment's ``Review``.
package struct ReviewTerms: Sendable {
    /// The sender's wish.
    package var requiresApprovals = false
    /// Whether a payment that was rejected with its whole list asks again.
    package var sendsAgain = false
    /// Whether its sender means to change the terms of a payment that was never signed.
    package var corrects = false
    /// Why its recipient is in doubt, as a sentence for approvers.
    package var doubt: String?
    /// What a recovery has found for its ID.
    package var recovered: Review?
    /// The last rejection of its list.
    package var listRejection: ListRejection?

    package init(requiresApprovals: Bool = false, sendsAgain: Bool = false) {
        self.requiresApprovals = requiresApprovals
        self.sendsAgain = sendsAgain
    }

    /// Whether the order itself requires approvals.
    package var holds: Bool { requiresApprovals || doubt != nil }
}
