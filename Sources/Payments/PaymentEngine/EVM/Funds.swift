// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent
import NodeCache
import SignerAPI
import TextFormats

// A pool accepts a transaction or a raise only if the balance covers the amounts and the highest fees of all of the
// sender's pending transactions together (geth's core/txpool/validation.go). They cost less once they're mined, which
// frees coins for the rest. So the lowest nonce gets all that the others leave, and the others wait for it.

/// The coins that an address has for its transaction with one nonce. First prices and replacements all come from here.
struct Funds {
    let balance: Amount
    /// The transactions that weren't mined yet in the block of the balance, the lowest nonce first.
    let earlier: [EVMTransaction]
    private let later: [EVMTransaction]
    /// What a rollup now charges beside gas, for all of them and the new one.
    private let rollupFees: Amount
    fileprivate let isOfDeposit: Bool

    /// nil if the balance wasn't read, or is from after the nonce was used.
    init?(at nonce: Slot, _ quote: EVMQuote, _ book: Book<EVMFamily>) {
        guard let balance = quote.reading.balances[nil], nonce >= quote.reading.minedCount else { return nil }
        let earlier = quote.finalSinceReading + book.newestTransactions(in: quote.reading.minedCount..<nonce)
        // A pool doesn't count the transactions behind a gap.
        let behind: [Slot] = book.unmined.contains(nonce) ? book.unmined.filter { $0 > nonce } : []
        let later = behind.compactMap { book.newestTransaction(in: $0) }
        self.balance = balance
        self.earlier = earlier
        self.later = later
        isOfDeposit = quote.isDeposit
        rollupFees = quote.rollupFee.times(UInt64(earlier.count + later.count + 1))
    }

    /// Whether no other transaction of the journal is mined before this one.
    var isNext: Bool { earlier.isEmpty }

    /// What the other transactions may use.
    var held: Amount { (earlier + later).reduce(Amount.zero) { $0 + $1.unsigned.value + $1.highestFee } }

    /// Lowers the prices of the next transaction to what the others leave, but not below a floor.
    func fitting(_ transaction: EthereumTransaction, atLeast floor: Prices) -> EthereumTransaction {
        guard isNext else { return transaction }
        // A rollup's fee gets room to double, like the base fee.
        let coins = balance.reduced(by: transaction.value + held + rollupFees.times(2))
        return transaction.fitted(to: coins, atLeast: floor)
    }

    /// How many more coins a transaction needs.
    ///
    /// - Parameter allowsRaises: whether enough must remain to raise the earlier ones to its price. Otherwise, it could
    ///   keep them from being mined, and so itself too.
    func shortfall(of transaction: EthereumTransaction, allowsRaises: Bool = true) -> Amount {
        let raises = allowsRaises ? costOfRaises(to: transaction.price) : .zero
        return (transaction.value + transaction.highestFee + held + rollupFees + raises).reduced(by: balance)
    }

    /// Whether a pool accepts the transaction, and still accepts raises of the earlier ones.
    func covers(_ transaction: EthereumTransaction) -> Bool { shortfall(of: transaction) == .zero }

    /// Whether the balance would do if the other transactions cost no fees. They cost less than their highest.
    func mayCoverLater(_ transaction: EthereumTransaction) -> Bool {
        let amounts = (earlier + later).reduce(transaction.value) { $0 + $1.unsigned.value }
        return balance >= amounts + transaction.highestFee + rollupFees
    }

    /// What it adds if each earlier transaction gets the highest price of any behind it.
    private func costOfRaises(to price: Amount) -> Amount {
        var highest = later.reduce(price) { max($0, $1.unsigned.price) }
        var cost = Amount.zero
        for each in earlier.reversed() {
            guard each.unsigned.price < highest else {
                highest = each.unsigned.price
                continue
            }
            let raised = max(highest, Prices(outbidding: [each.unsigned]).most)
            cost = cost + raised.times(each.unsigned.gas.low).reduced(by: each.highestFee)
        }
        return cost
    }
}

// MARK: - Shortages

extension EVMFamily {
    /// Covers the time for which quotes share a reading, and the lag of a node that the signer still pays through.
    private static let oldestReading = Duration.seconds(60)

    /// Where finality takes only seconds, a transaction can leave the book before the next reading of the balances.
    mutating func rememberFinal(among findings: [Finding], in book: Book<Self>, at now: Moment) {
        recentlyFinal.removeAll { now.hasReached($0.seen.adding(Self.oldestReading)) }
        for finding in findings {
            guard case .final = finding.status, let transaction = book.newestTransaction(in: finding.slot) else {
                continue
            }
            let before = recentlyFinal.lastIndex { $0.slot < finding.slot }
            let entry = (slot: finding.slot, transaction: transaction, seen: now)
            recentlyFinal.insert(entry, at: before.map { $0 + 1 } ?? 0)
        }
    }

    func addingFinalTransactions(to quote: EVMQuote) -> EVMQuote {
        let older = recentlyFinal.lastIndex { $0.slot < quote.reading.minedCount }
        var completed = quote
        completed.finalSinceReading = recentlyFinal.dropFirst(older.map { $0 + 1 } ?? 0).map { $0.transaction }
        return completed
    }

    /// Counts the payments that were not mined yet in the block of the balances.
    ///
    /// - Parameter lowest: the lowest prices, if the signer may choose others once the earlier payments are mined.
    func requireFunds(
        for transaction: EVMTransaction, at nonce: Slot, lowest: Prices? = nil, _ quote: EVMQuote, _ book: Book<Self>
    ) throws(SignerError) {
        guard let funds = Funds(at: nonce, quote, book) else { return }
        if let transfer = transaction.tokenTransfer, let balance = quote.reading.balances[transfer.token] {
            var inFlight = Amount.zero
            for each in funds.earlier {
                if let other = each.tokenTransfer, other.token == transfer.token { inFlight = inFlight + other.amount }
            }
            guard balance >= inFlight + transfer.amount else {
                throw shortage(
                    "\(balance) units of the token \(transfer.token)",
                    needs: transfer.amount.description.withThousands, inFlight: inFlight, mayPass: false)
            }
        }
        let unsigned = transaction.unsigned
        guard funds.shortfall(of: unsigned, allowsRaises: lowest != nil) != .zero else { return }
        let cost = unsigned.value + unsigned.highestFee + quote.rollupFee
        let cheapest = lowest.map { unsigned.with($0) } ?? unsigned
        throw shortage(
            "\(funds.balance) wei", needs: "up to \(cost.description.withThousands) wei including the fee",
            inFlight: funds.held, mayPass: funds.held != .zero && funds.mayCoverLater(cheapest))
    }

    private func shortage(_ balance: String, needs: String, inFlight: Amount, mayPass: Bool) -> SignerError {
        let pending = inFlight.description.withThousands
        let earlier = inFlight == .zero ? "" : " Payments that haven't been mined yet may use \(pending) of that."
        // Libraries know this error by its first words.
        return SignerError(
            .insufficientFunds,
            "insufficient funds: \(address) has \(balance.withThousands), but this payment needs \(needs).\(earlier)",
            hint: "fund that address, then send the payment again with the same ID", mayPass: mayPass)
    }

    /// For a replacement that the funds don't cover. Only the next transaction's shortage needs a person.
    ///
    /// - Parameter figures: a sentence with the transaction's price and the node's.
    func shortage(raisingTo replacement: EthereumTransaction, _ funds: Funds, after figures: String) -> SignerError {
        guard funds.isNext else {
            return .lowPrice("\(figures) The balance doesn't cover a higher price until earlier payments are mined.")
        }
        // A sweep of coins leaves only its fee. Its move stays in the pool, so the sweep waits.
        if funds.isOfDeposit, replacement.data.isEmpty {
            return .lowPrice("\(figures) The balance doesn't cover a higher price, so it waits for fees to drop.")
        }
        let missing = funds.shortfall(of: replacement).description.withThousands
        return SignerError(
            .insufficientFunds,
            "\(figures) To raise it, \(address) needs at least \(missing) wei more. Fund that address, or wait for "
                + "fees to drop."
        ).marked(as: .lowPrice)
    }
}
