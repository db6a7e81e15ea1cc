// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Chains
package import Intent

/// What a transaction offers for each unit of gas. Types 0 and 1 have one price, which nodes take for both.
package struct Prices: Equatable, Sendable {
    package let most: Amount
    let tip: Amount

    package init(most: Amount, tip: Amount) {
        self.most = most
        self.tip = tip
    }

    func raised(to other: Prices) -> Prices { Prices(most: max(most, other.most), tip: max(tip, other.tip)) }

    func covers(_ other: Prices) -> Bool { most >= other.most && tip >= other.tip }

    /// What each unit of gas would cost in the next block, at most.
    func effective(in market: FeeMarket) -> Amount { market.baseFee.map { min(most, $0 + tip) } ?? most }

    /// Lowered until this much gas costs at most the fee.
    func capped(at fee: Amount, for gas: Amount) -> Prices {
        let limit = UInt32(exactly: gas.low).map { fee.divided(by: max($0, 1)).quotient } ?? .zero
        return Prices(most: min(most, limit), tip: min(tip, limit))
    }
}

extension Prices {
    init(_ transaction: EthereumTransaction) {
        self.init(most: transaction.price, tip: transaction.type >= 2 ? transaction.priorityFee : transaction.price)
    }

    /// The lowest with which a pool replaces each of these: more than a tenth above both prices.
    init(outbidding transactions: [EthereumTransaction]) {
        let highest = transactions.reduce(Prices(most: .zero, tip: .zero)) { $0.raised(to: Prices($1)) }
        func outbid(_ price: Amount) -> Amount { price + price.divided(by: 10).quotient + Amount(1) }
        self.init(most: outbid(highest.most), tip: outbid(highest.tip))
    }
}

/// What gas costs now, by the node's word. A node that lies about it is held by the rules' `max_fee`.
package struct FeeMarket: Sendable {
    /// nil on a chain without EIP-1559.
    var baseFee: Amount?
    var tip = Amount.zero
    /// For types 0 and 1; nil if no one has asked for it.
    var gasPrice: Amount?
    var blobFee: Amount?

    /// The prices for a transaction of this type.
    package func prices(forType type: UInt8) -> Prices {
        guard type >= 2, let baseFee else { return Prices(most: gasPrice ?? .zero, tip: gasPrice ?? .zero) }
        // Twice the base fee outlasts six full blocks.
        return Prices(most: baseFee.times(2) + tip, tip: tip)
    }

    /// The lowest prices that the node expects to be mined now.
    package func currentPrices(forType type: UInt8) -> Prices {
        guard type >= 2, let baseFee else { return prices(forType: type) }
        return Prices(most: baseFee + tip, tip: tip)
    }

    /// The lowest prices that are still enough after one full block.
    package func leastPrices(forType type: UInt8) -> Prices {
        guard type >= 2, let baseFee else { return prices(forType: type) }
        return Prices(most: baseFee + baseFee.divided(by: 8).quotient + tip, tip: tip)
    }
}

/// How much gas a transaction gets and needs.
package enum Gas {
    /// For ether that goes to an account without code.
    package static let ofPlainTransfer = Amount(21_000)
    /// EIP-7825.
    static let most = Amount(1 << 24)
    /// What a token transfer needed beyond its estimate before Amsterdam, if the recipient's balance dropped to zero.
    private static let forNewHolder = Amount(17_100)

    /// What a node expects a transaction to need.
    package struct Estimate: Sendable {
        package let own: Amount
        /// The same payment to an unused address; nil if the node wasn't asked, or couldn't tell.
        package var toNewAccount: Amount?

        package init(_ own: Amount, toNewAccount: Amount? = nil) {
            self.own = own
            self.toNewAccount = toNewAccount
        }

        /// A contract may need more than its estimate once the transactions before this one have run. A token's
        /// recipient may have emptied its address by then.
        package func limit(for transaction: EthereumTransaction) -> Amount {
            let isToken = transaction.tokenTransfer != nil
            let needed = isToken ? max(own, toNewAccount ?? .zero) : own
            guard needed != ofPlainTransfer, needed < most else { return needed }
            let margin = needed.divided(by: 5).quotient + (isToken && toNewAccount == nil ? forNewHolder : .zero)
            return min(needed + margin, most)
        }
    }

    /// The least that a node accepts before Amsterdam: the intrinsic gas, or the floor of EIP-7623 if that is higher.
    static func least(for transaction: EthereumTransaction) -> Amount {
        let tokens = transaction.data.reduce(0) { $0 + ($1 == 0 ? 1 : 4) }
        var intrinsic = 4 * tokens + transaction.accessList.reduce(0) { $0 + 2400 + 1900 * $1.keys.count }
        if transaction.to == nil { intrinsic += 32_000 + 2 * ((transaction.data.count + 31) / 32) }
        if case .authorizations(let list) = transaction.extra { intrinsic += 25_000 * list.count }
        return Amount(UInt64(21_000 + max(intrinsic, 10 * tokens)))
    }
}

extension EthereumTransaction {
    /// The same transaction with other fees.
    package func with(_ prices: Prices) -> EthereumTransaction {
        var priced = self
        priced.price = prices.most
        priced.priorityFee = type >= 2 ? prices.tip : .zero
        return priced
    }

    /// With prices at which its gas costs at most these coins, but not below a floor.
    package func fitted(to coins: Amount, atLeast floor: Prices) -> EthereumTransaction {
        guard highestFee > coins else { return self }
        return with(Prices(self).capped(at: coins, for: gas).raised(to: floor))
    }

    /// The most that its gas can cost, without blobs and a rollup's data fee.
    package var highestFee: Amount { price.times(gas.low) }
}
