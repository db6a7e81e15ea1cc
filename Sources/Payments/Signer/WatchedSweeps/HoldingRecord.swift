// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
import DepositBook
import Intent
import PaymentEngine
import SignerAPI
import TextFormats

/// A payment of a holding's token from its address, as the journal has it.
struct HoldingPayment: Equatable, Sendable {
    /// What it has done to the balance, or may still do.
    enum Fate: Equatable, Sendable {
        /// It moves nothing unless it gets a new signature, for which the book is asked again.
        case unsigned
        /// It can be mined, or is mined in a block that isn't final.
        case open([TransactionID])
        case mined(TransactionID, block: Int64)
        /// It can't be mined any more, but the node doesn't tell whether it was, as after pruning.
        ///
        /// - Parameter by: the newest block when that was first seen; nil until the journal has that.
        case unknown([TransactionID], by: Int64?)
        /// It has moved nothing, and a later sweep has another ID.
        case ended
    }

    let id: String
    let amount: Amount
    let fate: Fate
    /// Whether it only needs blocks.
    var isUnderWay = false
    /// False if it was made without asking a book, as with `--uncredited`.
    var isOfCredited = true
    /// False for an imported transaction that expires: it's mined or over before anything could replace it.
    var canBeResumed = true
    /// When it was last broadcast, or began to wait.
    let since: Moment
    var explanation: String?
}

extension HoldingPayment.Fate {
    init<Chain>(_ payment: Payment<Chain>, unknownBy block: Int64?) {
        // A transaction that expires has a slot of its own, so even a requested one can take effect.
        let attempts = payment.attempts.filter {
            !$0.isCancellation && ($0.id != nil || $0.expires || $0.status == .abandoned)
        }
        let transactions = attempts.compactMap(\.id)
        var (isOpen, isUnknown) = (false, false)
        for attempt in attempts {
            switch attempt.status {
            case .open, .mined: isOpen = true
            case .unexplained, .unprovable, .abandoned, .unchecked: isUnknown = true
            case .expired: break
            case .final(let receipt):
                guard receipt.transaction == attempt.id else { continue }
                if receipt.result == .unverified { isUnknown = true }
                guard receipt.result == .paid else { continue }
                self = .mined(receipt.transaction, block: receipt.block)
                return
            }
        }
        if isOpen {
            self = .open(transactions)
        } else if isUnknown {
            self = .unknown(transactions, by: block)
        } else {
            self = Self.canContinue(payment) ? .unsigned : .ended
        }
    }

    /// A person's rejection stays with its ID, so no new sweep may replace that one. The log has an imported one only
    /// as a transaction.
    private static func canContinue<Chain>(_ payment: Payment<Chain>) -> Bool {
        guard payment.caller != nil, !payment.isCancelRequested else { return false }
        return switch payment.state {
        case .waiting, .sent: true
        case .rejected(let refusal): refusal.reason == Reason.rejected.rawValue
        case .mined, .failed, .replaced, .cancelled, .withdrawn, .outcomeUnknown: false
        }
    }
}

/// How much a sweep may move from a watched address.
struct SweepCap: Equatable, Sendable {
    /// Why any other money stays.
    enum Cause: String, Sendable {
        case uncredited, unexplained
        case earlierSweep = "earlier_sweep"

        /// The same for each address, so that a result can add them up.
        var sentence: String {
            switch self {
            case .uncredited:
                "Only deposits that the backend has credited are swept, oldest first, and only from wallets that have "
                    + "a number or are in --deposits-file. To see them, run: renclave deposits"
            case .unexplained:
                "The address's transfers don't add up to its balance yet. To see why, run: renclave deposits"
            case .earlierSweep: "The signer that watches deposits hasn't seen the end of an earlier sweep yet."
            }
        }
    }

    let amount: Amount
    let cause: Cause
}

/// A holding's book, beside what the journal and the audit log say has left it. It has no I/O.
struct HoldingRecord: Sendable {
    /// Ends the ID of an imported sweep if this journal has given the same one to another amount.
    static let otherMark = ":other"

    let book: HoldingBook
    /// nil where the watcher's settings aren't known.
    var terms: BookTerms?
    /// The oldest first.
    var payments: [HoldingPayment] = []
    /// The log's signatures of this address, for any token, that its engine doesn't have yet.
    var unimported: [RecoveredSignature] = []
    /// Whether an ``OtherTransaction`` may have replaced the book's money with an equal deposit.
    var hasOtherTransaction = false

    /// For the book. A sweep with an unknown outcome is open until the book's balance covers it.
    func sweeps(besides id: String? = nil) -> [LoggedSweep] {
        // Even with the same ID, because the engine can't keep that from being paid twice.
        let logged = unimported.filter { $0.token == book.holding.token.description }.map {
            LoggedSweep(paymentID: $0.id, amount: $0.units ?? .zero, outcome: .open(transactions: []))
        }
        return logged
            + payments.filter { $0.id != id }.compactMap { payment in
                outcome(of: payment).map {
                    LoggedSweep(paymentID: payment.isOfCredited ? payment.id : nil, amount: payment.amount, outcome: $0)
                }
            }
    }

    private func outcome(of payment: HoldingPayment) -> LoggedSweep.Outcome? {
        switch payment.fate {
        case .unsigned, .ended: return nil
        case .open(let transactions): return .open(transactions: transactions)
        case .mined(let transaction, let block): return .mined(transaction: transaction, block: block)
        case .unknown(let transactions, let last):
            // An unexplained balance counts too, or no operator could accept its remainder.
            let compared = book.status.trouble?.balance ?? book.status.verified
            guard let last, let compared, compared.block >= last else { return .open(transactions: transactions) }
            let id = payment.id.hasSuffix(Self.otherMark) ? payment.id.dropLast(Self.otherMark.count) : payment.id[...]
            return .unknown(transactions: transactions, after: SweepID(String(id))?.number ?? 0)
        }
    }

    /// Whether an engine has something to import or to look up.
    var isUnsettled: Bool {
        !unimported.isEmpty || sweeps().contains { if case .open = $0.outcome { true } else { false } }
    }

    /// - Parameters:
    ///   - id: the sweep that asks, if it has one.
    ///   - balance: the newest one, if it's known. Money that has left before its block is final isn't in the book.
    func cap(for id: String? = nil, balance: Amount? = nil) -> SweepCap {
        switch book.sweepable(sweeps: sweeps(besides: id), terms: terms) {
        case .nothing, .uncredited: return SweepCap(amount: .zero, cause: .uncredited)
        case .unexplained: return SweepCap(amount: .zero, cause: .unexplained)
        case .awaitingSweep: return SweepCap(amount: .zero, cause: .earlierSweep)
        case .amount(let amount):
            if hasOtherTransaction { return SweepCap(amount: .zero, cause: .earlierSweep) }
            if let balance, let verified = book.status.verified, balance < verified.amount {
                return SweepCap(amount: .zero, cause: .earlierSweep)
            }
            return SweepCap(amount: amount, cause: .uncredited)
        }
    }

    /// The move that a sweep must finish before it begins another.
    var unfinished: HoldingPayment? {
        if let open = payments.last(where: { if case .open = $0.fate { true } else { false } }) {
            return open.canBeResumed ? open : nil
        }
        guard let last = payments.last, last.fate == .unsigned, last.amount <= cap(for: last.id).amount else {
            return nil
        }
        return last
    }

    /// What may be swept once no other sweep is open, deposit by deposit, the oldest first.
    var credited: [Amount] { book.sweepable(sweeps: [], terms: terms).amount > .zero ? book.sweepableParts : [] }
}
