// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import Protocol

/// A caller's `payment_id`. It stays the same when budgets, rules or releases change the text of the request.
struct CallersPayment: Hashable, Sendable {
    let caller: String
    let identifier: String

    /// nil without a `payment_id`.
    init?(caller: String?, identifier: String?) {
        guard let caller, let identifier else { return nil }
        self.caller = caller
        self.identifier = identifier
    }
}

extension InboxEntry {
    var callersPayment: CallersPayment? { CallersPayment(caller: text.caller, identifier: text.paymentID) }

    var paymentRequest: PaymentRequest {
        PaymentRequest(
            identifier, note: text.note,
            rejection: rejection.map { PaymentRequest.Rejection(name: $0.name, reason: $0.reason) },
            isPassing: rejection == nil && because?.isPassing == true)
    }
}

extension WalletResult {
    var callersPayment: CallersPayment? { CallersPayment(caller: decision?.caller, identifier: paymentID) }
}

/// The rejection of a payment, which is kept until its request expires, even if the entry leaves a full inbox.
struct KeptRejection: Equatable, Sendable {
    private enum Keys {
        static let caller = Field("caller", Text(), "The caller that made the request.")
        static let paymentID = WalletCalls.request.paymentID
        static let validUntil = Field("valid_until_ms", Whole<Int64>(ApprovalText.times), "When the request expires.")
        static let fields = Fields(PaymentRequest.fields.all + [caller, paymentID, validUntil])
    }

    /// Of its JSON, if every character of its texts is escaped.
    static let mostBytes = 5 << 10

    let payment: CallersPayment
    let request: PaymentRequest
    let validUntil: Int64

    /// nil unless the entry is a rejected payment.
    init?(_ entry: InboxEntry) {
        guard entry.rejection != nil, let payment = entry.callersPayment else { return nil }
        self.payment = payment
        request = entry.paymentRequest
        validUntil = entry.text.validUntil
    }

    init(json: [UInt8]) throws {
        let body = try JSONBody(answer: json, Keys.fields)
        guard let payment = try CallersPayment(caller: body[Keys.caller], identifier: body[Keys.paymentID]) else {
            throw RequestError.missingField(Keys.paymentID.name)
        }
        self.payment = payment
        request = try PaymentRequest(body)
        validUntil = try body[Keys.validUntil]
    }

    var json: [UInt8] {
        var object = JSONObject()
        object.write(Keys.caller, payment.caller)
        object.write(Keys.paymentID, payment.identifier)
        object.write(Keys.validUntil, validUntil)
        request.write(to: &object)
        return object.finished()
    }
}

/// All rejections of payments whose requests haven't expired. None is ever removed to make room.
struct KeptRejections: Sendable {
    /// Only people can fill it. A gateway then refuses further rejections, and tells the approver.
    static let mostAccepted = 4096
    /// Leaves room for the rejections that peers have accepted at the same time.
    static let capacity = mostAccepted + 1024

    /// The oldest first.
    private var list: [KeptRejection] = []
    private var byPayment: [CallersPayment: [KeptRejection]] = [:]

    func all(at now: Int64) -> [KeptRejection] { list.filter { $0.validUntil > now } }

    func usedShare(at now: Int64) -> Double { Double(all(at: now).count) / Double(Self.mostAccepted) }

    func requests(for payment: CallersPayment, at now: Int64) -> [PaymentRequest] {
        byPayment[payment, default: []].filter { $0.validUntil > now }.map(\.request)
    }

    /// - Returns: whether it is new.
    @discardableResult
    mutating func add(_ new: KeptRejection, at now: Int64) -> Bool {
        let isKnown = requests(for: new.payment, at: now).contains { $0.identifier == new.request.identifier }
        guard !isKnown, new.validUntil > now else { return false }
        if list.count >= Self.mostAccepted {
            list = all(at: now)
            byPayment = Dictionary(grouping: list, by: \.payment)
        }
        guard list.count < Self.capacity else { return false }
        list.append(new)
        byPayment[new.payment, default: []].append(new)
        return true
    }
}
