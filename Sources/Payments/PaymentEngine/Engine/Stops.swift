// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
import Primitives
package import SignerAPI
package import TextFormats

// Why what a person stops stays stopped, whatever happens to the journal. `Models/holds.pml` is a model of this.
//
// 1. The journal stores a stop first, as a wish. From then on, only a cancelling transaction is signed or broadcast
//    for a cancelled payment, and any other stopped payment requires approvals or a new request.
// 2. The payment is `cancelled` or `rejected` only once the audit log has the stop. For `cancelled`, the
//    signer must also have been able to read the log.
// 3. A gateway admits a stop like a signature (`LogStanding.swift`). So this journal has every earlier signature of the
//    address by then, and no other journal gets a later one before it has imported the stop.

/// A stop as the journal keeps it.
package struct StoredStop: Equatable, Sendable {
    /// How far it has come.
    package enum Status: String, Sendable {
        /// Clients don't see its result until the audit log has it.
        case wished
        /// An earlier release has reported it, but not logged it.
        case reported
        /// The audit log has it, or doesn't need it.
        case logged
    }

    package let kind: PaymentStop.Kind
    /// For a cancellation or a correction, the digest of an effect. For the others, it also covers their time, so that
    /// a journal can tell a new one from one that it knows.
    package let terms: [UInt8]
    package var status: Status

    package init(kind: PaymentStop.Kind, terms: [UInt8], status: Status) {
        self.kind = kind
        self.terms = terms
        self.status = status
    }

    /// A cancellation or a correction.
    package init(_ kind: PaymentStop.Kind, of effect: [UInt8], status: Status = .wished) {
        self.init(kind: kind, terms: Self.digest(of: effect), status: status)
    }

    /// A hold or a rejection.
    package init(_ kind: PaymentStop.Kind, of effect: [UInt8], at time: Moment, status: Status = .wished) {
        self.init(kind, of: effect + Array(" at \(time.milliseconds)".utf8), status: status)
    }

    /// The audit log keeps it, so its formula never changes.
    static func digest(of effect: [UInt8]) -> [UInt8] {
        Array(SHA256.digest(Array("renclave stop ".utf8) + effect).prefix(PaymentStop.termsBytes))
    }

    func isSame(as other: StoredStop) -> Bool { kind == other.kind && terms == other.terms }
}

/// Tells the audit log that a list's later rows need approvals. Its stops have only payment IDs, so this is a hold of
/// IDs that no payment has. The log keeps them, so their formulas never change.
package enum ListMark {
    /// Each begins with this.
    package static let prefix = "held-list:"
    /// So many rows get one each. An edited file has another name, and a new journal recognizes it by any of them.
    private static let markedRows = 8

    /// For the list with this name.
    package static func id(ofList name: String, caller: String) -> String { id(of: "list \(caller)\0\(name)") }

    /// For any list with this row.
    package static func id(ofRow row: PaymentID) -> String { id(of: "row \(row.text)") }

    /// - Parameter rows: IDs of the list, of which the first few count.
    package static func stops(holding name: String, caller: String, rows: [String]) -> [PaymentStop] {
        let ids = [id(ofList: name, caller: caller)] + rows.prefix(markedRows).map { id(ofRow: PaymentID($0)) }
        return Set(ids).sorted().map { PaymentStop(.hold, of: $0, terms: StoredStop.digest(of: Array($0.utf8))) }
    }

    private static func id(of subject: String) -> String {
        prefix + Hex.encode(StoredStop.digest(of: Array(subject.utf8)))
    }
}

extension Review {
    /// Whether it has a stop whose result clients don't see yet.
    package var awaitsLog: Bool { stops.contains { $0.status == .wished } }

    var hasUnloggedStops: Bool { stops.contains { $0.status != .logged } }

    /// A cancellation counts too. If it's for other terms, these aren't burnt, but nor are they paid unseen.
    var isHeldByStop: Bool { stops.contains { [.hold, .correct, .cancel].contains($0.kind) } }

    /// Whether it has the stop, logged or not.
    package func has(_ stop: StoredStop) -> Bool { stops.contains(where: stop.isSame) }

    /// Whether a payment with this ID and this effect is cancelled.
    package func cancels(_ effect: [UInt8]) -> Bool {
        stops.contains { stop in
            switch stop.kind {
            case .cancel:
                effect.isEmpty || stop.terms == StoredStop.digest(of: effect)
            case .cancelTerms: stop.terms == StoredStop.digest(of: effect)
            case .correct, .hold, .reject: false
            }
        }
    }

    /// Makes it the last one.
    package mutating func add(stop: StoredStop) {
        stops.removeAll(where: stop.isSame)
        stops.append(stop)
    }

    /// Adds those of the audit log. A journal also reads its own there, and these change nothing.
    mutating func merge(stops others: [StoredStop]) {
        guard !others.isEmpty else { return }
        let hasNewCorrection = others.contains { $0.kind == .correct && !has($0) }
        for other in others {
            let own = stops.first(where: other.isSame)
            let isNewlyLogged = other.kind == .cancelTerms && other.status == .logged && own?.status == .wished
            let isReordered = other.kind == .correct && hasNewCorrection && own?.status == .logged
            if own == nil || isNewlyLogged || isReordered { add(stop: other) }
        }
        // The log will get these last.
        stops = stops.filter { $0.status == .logged } + stops.filter { $0.status != .logged }
    }

    /// For clients; nil unless a stop awaits the log.
    package var wordsOnLog: String? {
        guard awaitsLog else { return nil }
        let words = "The audit log doesn't have this decision yet, and the signer keeps trying to record it."
        return logObstacle.map { "\(words) \($0)" } ?? words
    }
}

extension Payment {
    /// Whether a person has cancelled it. Nothing is signed or broadcast for it then, except to cancel it.
    package var isStopped: Bool {
        if case .cancelled = phase { return true }
        return review.cancels(effect)
    }

    /// Whether it has a stop whose result clients don't see yet.
    package var awaitsLog: Bool { review.awaitsLog }

    /// Whether it waits because its file no longer has it.
    package var isLostRow: Bool {
        if case .waiting(let refusal?, _) = phase { refusal.reason == Refusal.lostRow.reason } else { false }
    }

    /// For approvers; nil unless its ID was cancelled with other terms.
    var markOfCancellation: String? {
        review.stops.contains { $0.kind == .cancel } && !isStopped ? "A payment with this ID was cancelled." : nil
    }

    /// The slot of a stopped payment whose last sent transaction can still pay it.
    var slotToCancel: Slot? {
        guard !review.stops.isEmpty, case .sending = phase, let last = attempts.last(where: \.isSent),
            last.status == .open, !last.isCancellation, isStopped
        else { return nil }
        return last.slot
    }

    /// The book does this with every change, so that nothing makes a cancelled payment wait again.
    mutating func closeIfCancelled() {
        guard review.cancels(effect) else { return }
        let expires = attempts.contains { $0.expires }
        switch phase {
        case .cancelled: return
        // Only another transaction with its nonce can end it.
        case .sending where !expires: return
        case .sending, .waiting, .rejected: phase = .cancelled(explanation: Self.wordsOnCancellation(expires: expires))
        }
    }

    static func wordsOnCancellation(expires: Bool) -> String {
        expires ? "No transaction was mined for this payment." : "The signer has not sent this payment."
    }

    /// Backends refund after a rejection, so the log must get it if an older journal would continue the payment.
    mutating func reject(_ refusal: Refusal, at now: Moment) {
        defer { phase = .rejected(refusal) }
        let isByPerson = refusal.reason == Reason.rejected.rawValue
        switch phase {
        case .waiting(let earlier, _) where isByPerson:
            // The log has the rejections of the inbox, but not the other rows of a rejected list.
            if earlier?.request == nil, review.rejections.last?.listTime != nil { addHold(at: now) }
        case .waiting(_, continues: true), .sending:
            if !isByPerson { review.add(stop: StoredStop(.reject, of: effect, at: now)) }
        case .waiting, .rejected, .cancelled: break
        }
    }

    /// Does nothing if a stop holds it already.
    mutating func addHold(at now: Moment) {
        if !review.isHeldByStop { review.add(stop: StoredStop(.hold, of: effect, at: now)) }
    }

    /// What a release that logged no stops has reported about it; nil if the audit log needs nothing.
    package var stopOfEarlierRelease: StoredStop? {
        guard let id, SweepID(id) == nil || summary.fromWallet == nil, review.stops.isEmpty else { return nil }
        let hold = StoredStop(.hold, of: effect, at: since, status: .reported)
        switch phase {
        case .cancelled: return StoredStop(.cancel, of: effect, status: .reported)
        case .rejected(let refusal) where refusal.reason == Reason.rejected.rawValue:
            return review.wasRejectedAlone ? nil : hold
        case .rejected: return caller == nil ? nil : StoredStop(.reject, of: effect, at: since, status: .reported)
        case .waiting(let refusal, _): return review.isHeldOnArrival && refusal?.request == nil ? hold : nil
        case .sending: return nil
        }
    }
}

extension Book where Chain: ChainFamily {
    /// - Returns: false for a payment that is stopped, mined or has ended, which stays as it is.
    @discardableResult
    mutating func storeCancellation(of key: PaymentKey, at now: Moment) -> Bool {
        guard let payment = self[key], !payment.isStopped, !payment.isFinal,
            !payment.attempts.contains(where: { $0.receipt != nil })
        else { return false }
        withdrawRequests(of: key, at: now)
        update(key) { payment in
            if Chain.transactionsExpire {
                payment.phase = .cancelled(explanation: Payment<Chain>.wordsOnCancellation(expires: true))
            }
            // The log knows a payment only by its ID.
            let status: StoredStop.Status = payment.id == nil ? .logged : .wished
            payment.review.add(stop: StoredStop(.cancel, of: payment.effect, status: status))
            if payment.isOutdated, let terms = payment.review.corrections.last {
                payment.review.add(stop: StoredStop(kind: .cancel, terms: terms, status: status))
            }
        }
        return true
    }
}

extension Step {
    /// Only stores the cancellations, for an account that has no engine. The next one finishes them, as after a crash.
    package init(cancelling payments: [Payment<Family>], at now: Moment) {
        var book = Book<Family>(payments, nextKey: 0)
        for payment in payments { book.storeCancellation(of: payment.key, at: now) }
        self.init(account: nil, payments: book.takeChanges { _ in false }, rejectedLists: [], actions: [])
    }
}

extension Refusal {
    /// Marks a row that its file no longer has.
    package static let lostRow = Refusal(
        reason: "row_missing",
        explanation: "Its file no longer has this row. Cancel it, or send it again to ask the approvers.")
}
