// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent

/// What a transaction offers for each unit of gas. Types 0 and 1 have one price, which nodes take for both.
struct Prices: Equatable {
    let most: Amount
    let tip: Amount

    private init(most: Amount, tip: Amount) {
        self.most = most
        self.tip = tip
    }

    init(_ transaction: EthereumTransaction) {
        self.init(most: transaction.price, tip: transaction.type >= 2 ? transaction.priorityFee : transaction.price)
    }

    /// The lowest with which a pool replaces each of these: more than a tenth above both prices.
    init(outbidding transactions: [StoredTransaction]) {
        let highest = transactions.reduce(Prices(most: .zero, tip: .zero)) { $0.raised(to: Prices($1.unsigned)) }
        func outbid(_ price: Amount) -> Amount { price + price.divided(by: 10).quotient + Amount(1) }
        self.init(most: outbid(highest.most), tip: outbid(highest.tip))
    }

    func raised(to other: Prices) -> Prices { Prices(most: max(most, other.most), tip: max(tip, other.tip)) }

    func covers(_ other: Prices) -> Bool { most >= other.most && tip >= other.tip }

    /// Lowered until this much gas costs at most the fee.
    func capped(at fee: Amount, for gas: Amount) -> Prices {
        let limit = UInt32(exactly: gas.low).map { fee.divided(by: max($0, 1)).quotient } ?? .zero
        return Prices(most: min(most, limit), tip: min(tip, limit))
    }
}

extension EthereumTransaction {
    /// All its fields but the prices of gas.
    var withoutPrices: WrittenJSON.Members {
        call(dataAs: "data") + [
            ("type", .quantity(Amount(UInt64(type)))), ("chainId", .quantity(chainID)), ("nonce", .quantity(nonce)),
            ("gas", .quantity(gas)),
        ]
    }

    func with(_ prices: Prices) throws -> EthereumTransaction {
        let written: WrittenJSON.Members =
            type >= 2
            ? [("maxFeePerGas", .quantity(prices.most)), ("maxPriorityFeePerGas", .quantity(prices.tip))]
            : [("gasPrice", .quantity(prices.most))]
        return try TransactionFields(withoutPrices + written).transaction()
    }
}
