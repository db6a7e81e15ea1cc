// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import NodeAccess
import QuotedText

/// A payment ID of one caller. It names the same payment for every address and chain.
struct CallersID: Hashable, Sendable {
    let caller: String
    let id: String

    /// nil for a transaction that pays no ID, and for a sweep, whose money stays the quorum's.
    init?(_ transaction: LoggedTransaction) {
        guard let caller = transaction.caller, let key = PaidIDs.Key(transaction), !key.id.hasPrefix("sweep:") else {
            return nil
        }
        self.caller = caller
        id = key.id
    }
}

/// A logged transaction, with the place of its chain's books.
private struct PlacedTransaction {
    let place: Int
    let logged: LoggedTransaction

    func hasSamePayer(as other: PlacedTransaction) -> Bool {
        place == other.place && logged.payer == other.logged.payer
    }

    func precedes(_ other: PlacedTransaction) -> Bool {
        (logged.time, logged.id ?? "") < (other.logged.time, other.logged.id ?? "")
    }
}

/// What else has paid the ID of a payment.
private enum OtherPayment {
    case paid(String)
    case unknown(String, ChainReader.Failure)
}

extension [ChainBooks] {
    /// Reports the IDs that one caller has paid from two addresses, or on two chains.
    ///
    /// A program that signs at the gateway itself may number each wallet's payments, so only a person can tell.
    mutating func reportIDsPaidFromSeveralAddresses() async {
        var payments: [PlacedTransaction] = []
        for (place, books) in enumerated() {
            guard let history = books.history else { continue }
            payments += books.payments(in: history).map { PlacedTransaction(place: place, logged: $0.logged) }
        }
        let mined = Set(payments.compactMap(\.logged.id))
        let attempts = self.attempts(for: Set(payments.compactMap { CallersID($0.logged) }))
        for payment in payments {
            guard let key = CallersID(payment.logged) else { continue }
            let others = attempts[key, default: []].filter { !$0.hasSamePayer(as: payment) }
            guard let other = await otherPayment(beside: payment, among: others, mined: mined) else { continue }
            let fact = "The caller \(key.caller.quoted) has paid the ID \(key.id.quoted) in \(payment.logged.id ?? "")"
            let (kind, sentence) = Self.finding(of: other)
            self[payment.place].report(kind, "\(fact), \(sentence)", transaction: payment.logged.id)
        }
    }

    private static func finding(of other: OtherPayment) -> (Finding.Kind, String) {
        switch other {
        case .paid(let text):
            return (.doubtful, "and also in \(text). Unless those are different payments, it was paid twice.")
        case .unknown(let text, let failure):
            let kind: Finding.Kind = failure.lacksState ? .uncheckable : .interrupted
            return (kind, "and the node can't tell whether \(text) has paid it too. \(failure.sentence)")
        }
    }

    private func attempts(for keys: Set<CallersID>) -> [CallersID: [PlacedTransaction]] {
        var attempts: [CallersID: [PlacedTransaction]] = [:]
        for (place, books) in enumerated() {
            for logged in books.log.transactions where logged.id != nil {
                guard let key = CallersID(logged), keys.contains(key) else { continue }
                attempts[key, default: []].append(PlacedTransaction(place: place, logged: logged))
            }
        }
        return attempts
    }

    /// - Parameter mined: the IDs of the period's transactions. Of two such payments, the later one is reported.
    private func otherPayment(
        beside payment: PlacedTransaction, among others: [PlacedTransaction], mined: Set<String>
    ) async -> OtherPayment? {
        var doubt: OtherPayment?
        for other in others {
            let (books, id) = (self[other.place], other.logged.id ?? "")
            let text = "\(id) from \(books.name(of: other.logged.payer)) on \(books.chain)"
            if mined.contains(id) {
                if other.precedes(payment) { return .paid(text) }
                continue
            }
            if books.paid.contains(other.logged) { return .paid(text) }
            switch await books.hasPaid(other.logged) {
            case .success(let hasPaid): if hasPaid { return .paid(text) }
            case .failure(let failure): doubt = .unknown(text, failure)
            }
        }
        // The address's own books report its own repeats.
        guard !self[payment.place].paid.isRepeated(by: payment.logged),
            contains(where: { $0.paid.isRepeatedForCaller(by: payment.logged) })
        else { return doubt }
        return .paid("a transaction that an earlier run has seen")
    }
}
