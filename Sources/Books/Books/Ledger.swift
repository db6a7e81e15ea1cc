// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent

/// What has entered and left one holding.
struct Turnover: Equatable, Sendable {
    var received = Amount.zero
    var fromOwnWallets = Amount.zero
    var paid = Amount.zero
    var toOwnWallets = Amount.zero
    var fees = Amount.zero

    var incoming: Amount { received + fromOwnWallets }
    var outgoing: Amount { paid + toOwnWallets + fees }

    /// Of every holding of these addresses that a transaction touches.
    static func all(in executions: some Sequence<Execution>, of addresses: Set<String>) -> [Holding: Turnover] {
        var all: [Holding: Turnover] = [:]
        func add(_ amount: Amount, to part: WritableKeyPath<Turnover, Amount>, of address: String?, _ asset: String) {
            guard let address, addresses.contains(address) else { return }
            let holding = Holding(address: address, asset: asset)
            let sum = all[holding, default: Turnover()][keyPath: part] + amount
            all[holding, default: Turnover()][keyPath: part] = sum
        }
        for execution in executions {
            add(execution.fee, to: \.fees, of: execution.signer, Flow.coin)
            for flow in execution.flows {
                let isInternal = [flow.from, flow.to].allSatisfy { $0.map(addresses.contains) == true }
                add(flow.amount, to: isInternal ? \.toOwnWallets : \.paid, of: flow.from, flow.asset)
                add(flow.amount, to: isInternal ? \.fromOwnWallets : \.received, of: flow.to, flow.asset)
            }
        }
        return all
    }
}

extension Turnover {
    init(of holding: Holding, in executions: [Execution]) {
        self = Self.all(in: executions, of: [holding.address])[holding] ?? Turnover()
    }
}

/// The account of one holding over a period.
struct LedgerLine: Sendable {
    /// How the closing balance compares with the sum of all else.
    enum Difference: Equatable, Sendable {
        case none
        case missing(Amount)
        case surplus(Amount)
        /// One of the two balances is not known.
        case unknown
    }

    let holding: Holding
    let opening: Amount?
    let closing: Amount?
    private(set) var turnover: Turnover
    private(set) var difference = Difference.unknown

    /// - Parameter derivesIncoming: whether a surplus is money that others have sent.
    init(_ holding: Holding, opening: Amount?, _ turnover: Turnover, closing: Amount?, derivesIncoming: Bool) {
        self.holding = holding
        self.opening = opening
        self.closing = closing
        self.turnover = turnover
        guard let opening, let closing else { return }
        let (credit, debit) = (opening + turnover.incoming, closing + turnover.outgoing)
        if credit > debit {
            difference = .missing(credit.reduced(by: debit))
        } else if credit < debit, !derivesIncoming {
            difference = .surplus(debit.reduced(by: credit))
        } else {
            self.turnover.received = turnover.received + debit.reduced(by: credit)
            difference = .none
        }
    }

    var isEmpty: Bool { difference == .none && closing == .zero && turnover == Turnover() }
}
