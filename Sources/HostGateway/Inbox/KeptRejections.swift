// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import Protocol
import TextFormats

/// A caller's `payment_id`. It stays the same when budgets, rules or releases change the text of the request.
struct CallersPayment: Hashable, Sendable {
    let caller: String
    let identifier: String
    /// The address that pays; nil if there is no single one, or an earlier release has stored a rejection.
    let payer: String?
    let chainID: String?

    /// nil without a `payment_id`.
    init?(caller: String?, identifier: String?, payer: String? = nil, chainID: String? = nil) {
        guard let caller, let identifier else { return nil }
        self.caller = caller
        self.identifier = identifier
        self.payer = payer
        self.chainID = chainID
    }

    /// An ID is the same payment if its caller or its paying address is the same.
    func isSame(as other: CallersPayment?) -> Bool {
        guard let other, other.identifier == identifier else { return false }
        let hasSameAddress = payer != nil && other.payer == payer
        return other.caller == caller || hasSameAddress
    }

    /// Whether a stop of this payment counts for the other one. The rules can let a caller pay on only one chain of an
    /// address, such as a testnet, so it stops other callers' payments only there.
    func stops(_ other: CallersPayment?) -> Bool {
        isSame(as: other) && (other?.caller == caller || other?.chainID == chainID)
    }

    /// A request for this payment, as it's reported to this caller.
    func reported(_ request: PaymentRequest, madeBy maker: String) -> PaymentRequest {
        var request = request
        if maker != caller { request.otherCaller = maker }
        return request
    }
}

/// A caller's name for a list.
struct CallersList: Hashable, Sendable {
    let caller: String
    let name: String

    /// nil without a name.
    init?(caller: String?, name: String?) {
        guard let caller, let name else { return nil }
        self.caller = caller
        self.name = name
    }
}

extension InboxEntry.Rejection {
    var reported: PaymentRequest.Rejection {
        PaymentRequest.Rejection(name: name, reason: reason, listTime: isOfList ? time : nil)
    }
}

extension InboxEntry {
    var callersList: CallersList? { CallersList(caller: text.caller, name: list) }

    var callersPayment: CallersPayment? {
        let payer = text.payer
        return CallersPayment(
            caller: text.caller, identifier: text.paymentID, payer: payer?.address, chainID: payer?.chainID)
    }

    /// Whether it asks for a transaction that cancels an earlier one.
    var cancelsTransaction: Bool { text.summary.contains { $0.label == SummaryLabel.cancel.rawValue } }

    var paymentRequest: PaymentRequest {
        PaymentRequest(
            identifier, note: text.note, rejection: rejection?.reported,
            isPassing: rejection == nil && because?.isPassing == true)
    }
}

extension WalletResult {
    var callersPayment: CallersPayment? {
        CallersPayment(caller: decision?.caller, identifier: paymentID, payer: payer, chainID: chainID)
    }
}

/// The rejection of a payment, which is kept for three days, even if the entry leaves a full inbox.
struct KeptRejection: Equatable, Sendable {
    private enum Keys {
        static let caller = Field("caller", Text(), "The caller that made the request.")
        static let paymentID = WalletCalls.request.paymentID
        static let validUntil = Field("valid_until_ms", Whole<Int64>(ApprovalText.times), "When the request expires.")
        static let list = WalletCalls.request.list
        static let releasedSlot = Field("released_slot", Digits(8).optional, "Of the payment's last signature.")
        static let payer = Field("from", Text().optional, "The address that pays.")
        static let fields = Fields(
            PaymentRequest.fields.all + [caller, paymentID, payer, validUntil, list, releasedSlot])
    }

    let payment: CallersPayment
    let request: PaymentRequest
    let validUntil: Int64
    /// Set if its whole list was rejected.
    let list: CallersList?
    var releasedSlot: ReleasedSlots.Slot?

    /// nil unless the entry is a rejected payment.
    init?(_ entry: InboxEntry) {
        guard let rejection = entry.rejection, let payment = entry.callersPayment else { return nil }
        self.payment = payment
        request = entry.paymentRequest
        list = rejection.isOfList ? entry.callersList : nil
        // The caller can choose a short life for its request, and a list's other rows can be younger.
        validUntil = max(entry.text.validUntil, rejection.time + Limits.approvalMilliseconds)
    }

    init(json: [UInt8]) throws {
        let body = try JSONBody(answer: json, Keys.fields)
        let named = try CallersPayment(
            caller: body[Keys.caller], identifier: body[Keys.paymentID], payer: body[Keys.payer])
        guard let payment = named else { throw RequestError.missingField(Keys.paymentID.name) }
        self.payment = payment
        request = try PaymentRequest(body)
        validUntil = try body[Keys.validUntil]
        list = CallersList(caller: payment.caller, name: try body[Keys.list])
        releasedSlot = try body[Keys.releasedSlot].map(ReleasedSlots.Slot.init)
    }

    var json: [UInt8] {
        var object = JSONObject()
        object.write(Keys.caller, payment.caller)
        object.write(Keys.paymentID, payment.identifier)
        object.write(Keys.payer, payment.payer)
        object.write(Keys.validUntil, validUntil)
        object.write(Keys.list, list?.name)
        object.write(Keys.releasedSlot, releasedSlot?.bytes)
        request.write(to: &object)
        return object.finished()
    }
}

/// The rejections of payments from the last three days.
struct KeptRejections: Sendable {
    /// Of their JSON, which is about 100,000 usual ones. Only people can fill it.
    static let mostBytes = 24 << 20

    /// Like an ID, a list's name means the same list if its caller or its paying address is the same.
    private enum ListKey: Hashable, Sendable {
        case ofCaller(CallersList)
        case ofAddress(String, name: String)

        static func all(of list: CallersList, from payer: String?) -> [ListKey] {
            guard let payer else { return [.ofCaller(list)] }
            return [.ofCaller(list), .ofAddress(payer, name: list.name)]
        }
    }

    private let capacity: Int
    /// By their payment IDs, the oldest first.
    private var byPayment: [String: [KeptRejection]] = [:]
    private var byList: [ListKey: (rejection: ListRejection, validUntil: Int64)] = [:]
    private var nextExpiry = Int64.max
    private(set) var bytes = 0

    init(capacity: Int = mostBytes) { self.capacity = capacity }

    /// Those that expire first come first.
    func all(at now: Int64) -> [KeptRejection] {
        byPayment.values.joined().filter { $0.validUntil > now }.sorted { $0.validUntil < $1.validUntil }
    }

    mutating func usedShare(at now: Int64) -> Double {
        if nextExpiry <= now { keepOnly(all(at: now)) }
        return Double(bytes) / Double(capacity)
    }

    func kept(for payment: CallersPayment, at now: Int64) -> [KeptRejection] {
        byPayment[payment.identifier, default: []].filter { $0.validUntil > now && payment.isSame(as: $0.payment) }
    }

    func requests(for payment: CallersPayment, at now: Int64) -> [PaymentRequest] {
        kept(for: payment, at: now).map { payment.reported($0.request, madeBy: $0.payment.caller) }
    }

    /// The last one.
    func rejection(of list: CallersList, from payer: String?, at now: Int64) -> ListRejection? {
        let known = ListKey.all(of: list, from: payer).compactMap { byList[$0] }.filter { $0.validUntil > now }
        return known.map(\.rejection).max { $0.time.milliseconds < $1.time.milliseconds }
    }

    /// It's never refused. If there's no room, the oldest rejections of the caller with the most give way. A signer
    /// has them in its journal, and holds a payment whose request has vanished.
    ///
    /// - Returns: whether anything has changed.
    @discardableResult
    mutating func add(_ new: KeptRejection, at now: Int64) -> Bool {
        guard new.validUntil > now else { return false }
        let known = byPayment[new.payment.identifier] ?? []
        if let place = known.firstIndex(where: { $0.request.identifier == new.request.identifier }) {
            guard let slot = new.releasedSlot, slot != known[place].releasedSlot else { return false }
            byPayment[new.payment.identifier]?[place].releasedSlot = slot
            return true
        }
        if bytes >= capacity { keepOnly(Self.withRoom(all(at: now), below: capacity - capacity / 8)) }
        insert(new)
        return true
    }

    private mutating func insert(_ new: KeptRejection) {
        byPayment[new.payment.identifier, default: []].append(new)
        bytes += new.json.count
        nextExpiry = min(nextExpiry, new.validUntil)
        guard let list = new.list, let given = new.request.rejection, let time = given.listTime else { return }
        let rejection = ListRejection(name: given.name, reason: given.reason, at: Moment(milliseconds: time))
        for key in ListKey.all(of: list, from: new.payment.payer) {
            if time >= byList[key]?.rejection.time.milliseconds ?? 0 { byList[key] = (rejection, new.validUntil) }
        }
    }

    private mutating func keepOnly(_ rejections: [KeptRejection]) {
        self = KeptRejections(capacity: capacity)
        for each in rejections { insert(each) }
    }

    private static func withRoom(_ all: [KeptRejection], below limit: Int) -> [KeptRejection] {
        var byCaller = Dictionary(grouping: all, by: \.payment.caller).mapValues { $0[...] }
        var sizes = byCaller.mapValues { $0.reduce(0) { $0 + $1.json.count } }
        while sizes.values.reduce(0, +) > limit, let caller = sizes.max(by: { $0.value < $1.value })?.key,
            let oldest = byCaller[caller]?.popFirst()
        {
            sizes[caller, default: 0] -= oldest.json.count
        }
        return Array(byCaller.values.joined())
    }
}
