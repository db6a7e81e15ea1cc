// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainTransfers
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
    ///
    /// - Parameter opening: leaves out what is at or before each holding's position in it.
    static func all(
        in executions: some Sequence<Execution>, of addresses: Set<String>, after opening: ChainState? = nil
    ) -> [Holding: Turnover] {
        var all: [Holding: Turnover] = [:]
        for execution in executions {
            func add(
                _ amount: Amount, to part: WritableKeyPath<Turnover, Amount>, of address: String?, _ asset: String
            ) {
                guard let address, addresses.contains(address) else { return }
                let holding = Holding(address: address, asset: asset)
                if let opening, execution.block <= opening.position(of: holding).number { return }
                let sum = all[holding, default: Turnover()][keyPath: part] + amount
                all[holding, default: Turnover()][keyPath: part] = sum
            }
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
        /// One of the two balances is not known, or transactions may be missing.
        case unknown
    }

    let holding: Holding
    let opening: Amount?
    let closing: Amount?
    private(set) var turnover: Turnover
    private(set) var difference = Difference.unknown
    /// The part of what was received that only the balances show.
    private(set) var unlisted = Amount.zero

    /// - Parameters:
    ///   - derivesIncoming: whether a surplus is money that others have sent.
    ///   - isComplete: whether all its transactions were read.
    init(
        _ holding: Holding, opening: Amount?, _ turnover: Turnover, closing: Amount?, derivesIncoming: Bool,
        isComplete: Bool = true
    ) {
        self.holding = holding
        self.opening = opening
        self.closing = closing
        self.turnover = turnover
        guard isComplete, let opening, let closing else { return }
        let (credit, debit) = (opening + turnover.incoming, closing + turnover.outgoing)
        if credit > debit {
            difference = .missing(credit.reduced(by: debit))
        } else if credit < debit, !derivesIncoming {
            difference = .surplus(debit.reduced(by: credit))
        } else {
            unlisted = debit.reduced(by: credit)
            self.turnover.received = turnover.received + unlisted
            difference = .none
        }
    }

    var isEmpty: Bool { difference == .none && closing == .zero && turnover == Turnover() }
}
