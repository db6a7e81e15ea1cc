// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import Protocol
import TextFormats

/// What tells one payment from others, whatever its note, its `payment_id`, its rule and its order.
struct Payment: Hashable, Sendable {
    let caller: String?
    /// Of its fixed bytes.
    let hash: [UInt8]?
    /// The id in `flexible`.
    let identifier: String?

    var isFlexible: Bool { identifier != nil }
}

extension Payment {
    init(_ decision: Decision) {
        self.init(
            caller: decision.caller, hash: decision.fixedHash ?? decision.operation, identifier: decision.flexibleID)
    }
}

extension InboxEntry {
    var payment: Payment { Payment(caller: text.caller, hash: text.hash, identifier: text.flexible?.identifier) }

    /// The request that may have been signed can have made room since, so this entry may be the only trace of it.
    var warnsOfSilentRun: Bool { signedAt == nil && warning == PaymentWarning.silentRun }

    /// Whether it can still lead to its first signature.
    var isOpen: Bool { state == .waiting || state == .approved }

    /// Whether it is neither signed nor rejected. A stale entry can open again.
    var isUndecided: Bool { signedAt == nil && rejection == nil }

    /// Whether the enclave is to be asked with its approvals.
    ///
    /// - Parameter inBody: whose approvals in the call's body were valid.
    func hasEnoughApprovals(with inBody: [String]) -> Bool {
        !isStale && !isWithdrawn && rejection == nil && !signatures.isEmpty && count(with: inBody) >= text.needed
    }

    /// How many approvals it has, as a sentence; nil while it has none.
    func progress(given: Int) -> String? {
        guard !signatures.isEmpty else { return nil }
        return "Needs \(ApprovalText.words(forApprovals: text.needed)) (\(given) so far). "
            + "This is required by the rule \"\(text.rule)\"."
    }

    /// Whether people no longer see it.
    var hasLeftInbox: Bool { isWithdrawn && isUndecided }

    /// Records the first signature of its payment.
    mutating func noteSignature(at time: Int64, transaction identifier: String?) {
        signedAt = signedAt ?? time
        transaction = transaction ?? identifier
    }

    mutating func voidApprovals() {
        for place in approvals.indices { approvals[place].isVoid = true }
    }

    /// Takes the stamp of newer rules that write the same text.
    mutating func renew(_ stamp: RulesStamp?) {
        guard let stamp, rules.map({ $0.version < stamp.version }) ?? true else { return }
        rules = stamp
    }

    /// Takes what the enclave says about a repeat of its request, beside the text. It stays in its first list.
    mutating func refresh(from request: InboxRequest) {
        guard key == request.key else { return }
        approvers = request.approvers
        // A request with a warning may have been taken out of its list.
        if warning == nil { list = list ?? request.list }
        guard acceptsPasskeyLists != (request.acceptsPasskeyLists == true) else { return }
        acceptsPasskeyLists.toggle()
        // Between copies, the newer stamp decides.
        renew(request.rules)
    }

    /// Keeps the first cause, unless it is a passing one. A short budget replaces any, because approvers must know.
    mutating func learn(_ cause: WaitingCause?) {
        guard let cause else { return }
        guard let known = because else { return because = cause }
        if cause.isOverBudget, !known.isOverBudget { because = cause }
        if known.isPassing, !cause.isPassing { because = cause }
    }

    func precedes(_ other: InboxEntry) -> Bool {
        askedAt == other.askedAt ? identifier.lexicographicallyPrecedes(other.identifier) : askedAt < other.askedAt
    }

    /// Takes a person's approval in place of their earlier one.
    mutating func add(_ approval: Approval) {
        guard let place = approvals.firstIndex(where: { $0.signature.name == approval.signature.name }) else {
            approvals = (approvals + [approval]).sorted { $0.signature.name < $1.signature.name }
            return
        }
        let earlier = approvals[place]
        if earlier.time == approval.time, earlier.signature == approval.signature {
            approvals[place].isVoid = earlier.isVoid || approval.isVoid
        } else if approval.time > earlier.time {
            approvals[place] = approval
        }
    }

    func merged(with other: InboxEntry) -> InboxEntry {
        var merged = self
        for approval in other.approvals { merged.add(approval) }
        merged.rejection = [rejection, other.rejection].compactMap(\.self).min { $0.time < $1.time }
        merged.signedAt = [signedAt, other.signedAt].compactMap(\.self).min()
        merged.transaction = transaction ?? other.transaction
        merged.warning = warning ?? other.warning
        merged.hasLostGrant = hasLostGrant || other.hasLostGrant
        merged.isWithdrawn = isWithdrawn || other.isWithdrawn
        merged.learn(other.because)
        merged.renew(other.rules)
        merged.list = [list, other.list].compactMap(\.self).min()
        let version = merged.rules?.version
        merged.acceptsPasskeyLists = [self, other].contains { $0.acceptsPasskeyLists && $0.rules?.version == version }
        return merged
    }
}

extension [InboxEntry] {
    /// Marks the entries that cannot lead to a signature, or need not. Two gateways can each make an entry for one
    /// request at the same moment; then the older one counts.
    ///
    /// - Parameter runs: those that answer.
    func markingStale(runs: Set<[UInt8]>, rules: RulesInForce = .unknown) -> [InboxEntry] {
        var decidedAt: [[UInt8]: Int64] = [:]
        for entry in self {
            guard let time = entry.signedAt ?? entry.rejection?.time else { continue }
            decidedAt[entry.key] = Swift.max(time, decidedAt[entry.key, default: time])
        }
        var taken: Set<[UInt8]> = []
        return map { entry in
            var entry = entry
            let hasRun = entry.text.flexible.map { runs.contains($0.run) } ?? true
            let isDecided = entry.isUndecided && decidedAt[entry.key, default: .min] > entry.askedAt
            let isReplaced = entry.signedAt == nil && (isDecided || taken.contains(entry.key))
            entry.isStale = !hasRun || entry.hasLostGrant || isReplaced || rules.outdate(entry)
            if entry.isOpen { taken.insert(entry.key) }
            return entry
        }
    }

    /// The newest entry whose approvals are enough. One under the rule that decides now goes before those under later
    /// rules. A rejection under one of these rules holds for all.
    func approved(for query: InboxQuery) -> InboxEntry? {
        let approved = filter { entry in
            let isRejectedElsewhere = contains { $0.state == .rejected && $0.key != entry.key }
            return entry.hasEnoughApprovals(with: query.inBody) && !(entry.isUndecided && isRejectedElsewhere)
        }
        return approved.last { $0.key == query.key } ?? approved.last
    }

    /// What the approvers of an entry must know of the other entries of its payment. Without `flexible`, all give the
    /// same transaction.
    func warning(for entry: InboxEntry, runs: Set<[UInt8]>, rules: RulesInForce = .unknown) -> String? {
        guard entry.isUndecided, entry.text.flexible != nil else { return nil }
        let twins = filter { $0.payment == entry.payment && $0.identifier != entry.identifier }
        if let signed = twins.last(where: { $0.signedAt != nil }) {
            return PaymentWarning.signed(as: signed.transaction)
        }
        let approved = twins.filter { $0.count() >= $0.text.needed }
        guard runs.isSuperset(of: approved.compactMap(\.text.flexible?.run)) else { return PaymentWarning.silentRun }
        if let twin = approved.last { return PaymentWarning.twin(twin, "was already approved") }
        // The entry that caused a predecessor's warning may have expired or made room since.
        let predecessor = twins.last { twin in
            let hasEnded = twin.text.flexible.map { !runs.contains($0.run) } ?? false
            return twin.warning != nil && twin.precedes(entry)
                && (twin.isUndecided ? twin.key == entry.key || hasEnded : twin.warnsOfSilentRun)
        }
        if let predecessor { return predecessor.warning }
        // A stale entry can open again, but never beside another one of the same request. One that the rules have
        // outdated can't be approved, and gets the warning itself if it opens again.
        return twins.last { $0.isUndecided && $0.key != entry.key && !$0.isWithdrawn && !rules.outdate($0) }.map {
            PaymentWarning.twin($0, "is already waiting")
        }
    }
}

/// The words for an entry that may pay a second time.
enum PaymentWarning {
    private static let risk =
        "Approving it will pay again, unless the first transaction and all its replacements can never be mined."

    static let silentRun =
        "This payment was already approved for an enclave run that isn't responding and may have signed it. \(risk)"

    static let rejectedBefore = "An earlier request with this payment ID was rejected."

    static let signedWithSameID =
        "Another transaction with this payment ID was already signed. Rejecting this request can't stop that one."

    static func signed(as transaction: String?) -> String {
        "This payment was already signed\(transaction.map { " as \($0)" } ?? ""). \(risk)"
    }

    fileprivate static func twin(_ twin: InboxEntry, _ progress: String) -> String {
        "This payment \(progress) as request \(Hex.encode(twin.identifier)). Approving both could pay twice."
    }
}
