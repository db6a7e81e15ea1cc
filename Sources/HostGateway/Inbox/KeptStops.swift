// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import Protocol

/// A caller's last stop of a payment, which this gateway enforces for three days.
struct KeptStop: Equatable, Sendable {
    private enum Keys {
        static let caller = Field("caller", Text(), "The caller that stopped the payment.")
        static let payer = Field("from", Text().optional, "The address that pays.")
        static let chainID = StopCall.chainID
        static let validUntil = Field("valid_until_ms", Whole<Int64>(ApprovalText.times), "When it's forgotten.")
        static let releasedSlot = Field("released_slot", Digits(8).optional, "Of the payment's last signature.")
        static let fields = Fields(PaymentStop.fields.all + [caller, payer, chainID, validUntil, releasedSlot])
    }

    let payment: CallersPayment
    let stop: PaymentStop
    let validUntil: Int64
    var releasedSlot: ReleasedSlots.Slot?

    /// nil for a stop that closes only its own terms, because only a signer can tell a transaction's terms.
    init?(_ stop: PaymentStop, by caller: String, from payer: String?, on chainID: String?, until validUntil: Int64) {
        guard stop.kind != .cancelTerms,
            let payment = CallersPayment(caller: caller, identifier: stop.paymentID, payer: payer, chainID: chainID)
        else { return nil }
        self.payment = payment
        self.stop = stop
        self.validUntil = validUntil
    }

    init?(json: [UInt8]) throws {
        let body = try JSONBody(answer: json, Keys.fields)
        try self.init(
            PaymentStop(body), by: body[Keys.caller], from: body[Keys.payer], on: body[Keys.chainID],
            until: body[Keys.validUntil])
        releasedSlot = try body[Keys.releasedSlot].map(ReleasedSlots.Slot.init)
    }

    var json: [UInt8] {
        var object = JSONObject()
        object.write(Keys.caller, payment.caller)
        object.write(Keys.payer, payment.payer)
        object.write(Keys.chainID, payment.chainID)
        object.write(Keys.validUntil, validUntil)
        object.write(Keys.releasedSlot, releasedSlot?.bytes)
        stop.write(to: &object)
        return object.finished()
    }

    /// Whether the payment's open requests are for something that is no longer wanted. A hold waits for their
    /// approvals.
    var endsRequests: Bool { stop.kind != .hold }

    /// A sender can repeat a payment that screening or a node has rejected. A journal that has read that stop knows
    /// whether its sender has done so, and then screens the payment again.
    var isLeftToJournals: Bool { stop.kind == .reject }

    /// A stop never replaces one that is enforced for more requests.
    fileprivate func replaces(_ other: KeptStop) -> Bool {
        payment == other.payment && isLeftToJournals == other.isLeftToJournals
    }
}

/// The stops from the last three days. A caller's stops only ever push out its own, and the audit log has those too.
struct KeptStops: Sendable {
    /// One caller's stops.
    private struct Share: Sendable {
        /// By their payment IDs.
        var byID: [String: [KeptStop]] = [:]
        /// Of their JSON.
        var bytes = 0

        var oldestFirst: [KeptStop] { byID.values.joined().sorted { $0.validUntil < $1.validUntil } }

        mutating func put(_ new: KeptStop) {
            let identifier = new.payment.identifier
            if let place = byID[identifier]?.firstIndex(where: new.replaces) {
                bytes -= byID[identifier]?.remove(at: place).json.count ?? 0
            }
            byID[identifier, default: []].append(new)
            bytes += new.json.count
        }

        /// The newest stops that haven't expired, and that fit.
        func trimmed(to limit: Int, at now: Int64) -> Share {
            var kept = Share()
            for stop in oldestFirst.reversed() {
                guard stop.validUntil > now, kept.bytes < limit else { break }
                kept.put(stop)
            }
            return kept
        }
    }

    /// Of their JSON. A caller can use a quarter, which is about 30,000 usual ones.
    private static let usualCapacity = 24 << 20
    /// The part of the capacity that each caller has, even if others have filled it.
    private static let reservedPart = 1024
    /// The rules have at most 256 callers, so their reserved parts are far less than the capacity.
    static let mostBytes = 2 * usualCapacity

    private let capacity: Int
    private var byCaller: [String: Share] = [:]
    private var nextCleaning = Int64.min

    init(capacity: Int = usualCapacity) { self.capacity = capacity }

    var bytes: Int { byCaller.values.reduce(0) { $0 + $1.bytes } }

    func all(at now: Int64) -> [KeptStop] { byCaller.values.flatMap(\.oldestFirst).filter { $0.validUntil > now } }

    /// Those by its caller, or from its address on its chain, the oldest first.
    ///
    /// - Parameter hasReadLog: whether to leave out those that are left to journals.
    func kept(for payment: CallersPayment, hasReadLog: Bool = false, at now: Int64) -> [KeptStop] {
        let all = byCaller.values.flatMap { $0.byID[payment.identifier] ?? [] }
        let current = all.filter { $0.validUntil > now && $0.payment.stops(payment) }
        return current.filter { !(hasReadLog && $0.isLeftToJournals) }.sorted { $0.validUntil < $1.validUntil }
    }

    /// Replaces the caller's earlier stop of that payment. It's never refused.
    mutating func add(_ new: KeptStop, at now: Int64) {
        guard new.validUntil > now else { return }
        removeExpired(at: now)
        let caller = new.payment.caller
        let own = byCaller[caller]?.bytes ?? 0
        let room = min(capacity / 4, max(capacity - (bytes - own), capacity / Self.reservedPart))
        if own >= room { byCaller[caller] = byCaller[caller]?.trimmed(to: room - room / 8, at: now) }
        byCaller[caller, default: Share()].put(new)
    }

    /// At most once an hour, because it reads them all.
    private mutating func removeExpired(at now: Int64) {
        guard now >= nextCleaning else { return }
        nextCleaning = now + 3_600_000
        byCaller = byCaller.mapValues { $0.trimmed(to: .max, at: now) }.filter { $0.value.bytes > 0 }
    }
}

extension [KeptStop] {
    /// Whether a signature for their payment ID may leave the gateway, as for rejections. Requests from before a stop
    /// that ends them are withdrawn, so any approved one counts.
    func permit(_ slot: ReleasedSlots.Slot, isApproved: Bool, requests: [InboxEntry]) -> Bool {
        isApproved || contains { $0.releasedSlot == slot } || requests.contains { $0.state == .approved }
    }
}

extension InboxEntry {
    /// A request to cancel a transaction is still wanted.
    func isEnded(byStopOf payment: CallersPayment) -> Bool { payment.stops(callersPayment) && !cancelsTransaction }
}
