// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Intent
import Networks

/// One movement of a transaction, or a transaction that moves nothing.
struct StatementRow: Sendable {
    /// Where the money went.
    enum Kind: String, Sendable {
        case payment
        case ownTransfer = "own_transfer"
        case incoming
        /// It left without a signature in the log.
        case unlogged
    }

    /// What became of it by the end of the period.
    enum Outcome: String, CaseIterable, Sendable {
        case paid
        /// It is mined, and has cost only its fee.
        case failed
        /// Another transaction has used its nonce.
        case replaced
        /// It is a mined cancellation, or a cancellation has used its nonce.
        case cancelled
        case notMined = "not_mined"
        case notChecked = "not_checked"
    }

    /// Of its block. If it has none, of its signature.
    let time: Int64
    let kind: Kind
    let outcome: Outcome
    var flow: Flow
    /// Only in the first row of a transaction that the quorum has paid for.
    let fee: Amount?
    let transaction: String?
    let block: Int64?
    let logged: LoggedTransaction?
    let entry: String?
    /// For money from a stranger whose address has the ends of a recipient or a named wallet: that address.
    var imitated: String?
}

extension ChainBooks {
    /// The mined transactions in the chain's order, then those that were signed in the period and aren't among them.
    func forEachRow(signedIn period: Range<Int64>, _ take: (StatementRow) throws -> Void) rethrows {
        var isMined = [Bool](repeating: false, count: log.transactions.count)
        // What each mined nonce means for the other transactions that have it.
        var usedNonces: [String: [Int64: StatementRow.Outcome]] = [:]
        let originals = originalsByEnds
        for (execution, cause) in zip(history?.executions ?? [], causes) {
            var ofOthers = StatementRow.Outcome.replaced
            if case .logged(let place) = cause {
                isMined[place] = true
                if log.transactions[place].isCancellation { ofOthers = .cancelled }
            }
            if let signer = execution.signer, let nonce = execution.nonce {
                usedNonces[signer, default: [:]][nonce] = ofOthers
            }
            for var row in rows(of: execution, cause) {
                if row.kind == .incoming, let sender = row.flow.from, log.recipients[sender] == nil {
                    row.imitated = originals[AddressEnds(sender)].flatMap { $0 == sender ? nil : $0 }
                }
                try take(row)
            }
        }
        for (transaction, isMined) in zip(log.transactions, isMined) where !isMined && period.contains(transaction.time)
        {
            let displaced = transaction.nonce.flatMap { usedNonces[transaction.payer]?[$0] }
            let isRead = history?.gaps.lacksTransactions(of: transaction.payer) == false
            let outcome: StatementRow.Outcome = displaced ?? (isRead ? .notMined : .notChecked)
            for flow in Self.orNothing(transaction.flows, from: transaction.payer) {
                try take(
                    StatementRow(
                        time: transaction.time, kind: isOwn(flow.to) ? .ownTransfer : .payment, outcome: outcome,
                        flow: flow, fee: nil, transaction: transaction.id, block: nil, logged: transaction,
                        entry: transaction.entry))
            }
        }
    }

    /// Of two recipients with the same ends, the first is the original.
    private var originalsByEnds: [AddressEnds: String] {
        var originals: [AddressEnds: String] = [:]
        func add(_ address: String) {
            if originals[AddressEnds(address)] == nil { originals[AddressEnds(address)] = address }
        }
        for address in wallets.keys.filter({ role(of: $0) == .named }).sorted() { add(address) }
        for address in log.recipients.keys.sorted() { add(address) }
        for transaction in log.transactions {
            for case let address? in transaction.flows.map(\.to) where !isOwn(address) { add(address) }
        }
        return originals
    }

    private static func orNothing(_ flows: [Flow], from payer: String?) -> [Flow] {
        flows.isEmpty ? [Flow(asset: Flow.coin, from: payer, to: nil, amount: .zero)] : flows
    }

    private func rows(of execution: Execution, _ cause: Cause) -> [StatementRow] {
        var (logged, entry): (LoggedTransaction?, String?) = (nil, nil)
        switch cause {
        case .logged(let place): (logged, entry) = (log.transactions[place], log.transactions[place].entry)
        case .authorized(let name): entry = name
        // Anyone can name an address in a transaction that moves nothing.
        case .incoming: if execution.flows.isEmpty { return [] }
        case .unlogged: break
        }
        // A failed payment shows what it was meant to move.
        var flows = execution.succeeded ? execution.flows : logged?.flows ?? []
        // The fee goes with the first row, which must be from its payer.
        if execution.fee != .zero, flows.first?.from != execution.signer {
            flows = Self.orNothing([], from: execution.signer) + flows
        }
        var outcome = execution.succeeded ? StatementRow.Outcome.paid : .failed
        if logged?.isCancellation == true, execution.flows.isEmpty { outcome = .cancelled }
        return Self.orNothing(flows, from: execution.signer).enumerated().map { place, flow in
            var kind = isOwn(flow.to) ? StatementRow.Kind.ownTransfer : .payment
            if !isOwn(flow.from) { kind = .incoming } else if cause == .unlogged { kind = .unlogged }
            return StatementRow(
                time: execution.time ?? 0, kind: kind, outcome: outcome, flow: flow,
                fee: place == 0 && execution.signer != nil ? execution.fee : nil, transaction: execution.id,
                block: execution.block, logged: logged, entry: entry)
        }
    }

    /// The label of one of the quorum's addresses, or a recipient's name in the rules.
    func label(of address: String?) -> String? {
        address.flatMap { address in wallets[address].flatMap { $0.isEmpty ? nil : $0 } ?? log.recipients[address] }
    }

    /// Thieves send dust from a look-alike, so that someone copies its address from a statement.
    func label(ofSenderIn row: StatementRow) -> String? {
        row.imitated.map { "LOOK-ALIKE of \(label(of: $0) ?? $0)" } ?? label(of: row.flow.from)
    }

    /// The deposit that a row is part of, as a signer names it. Its sender can be another of the quorum's wallets.
    ///
    /// An unnamed address can be a deposit wallet that only the state file remembers.
    func deposit(in row: StatementRow) -> (id: DepositID, number: Int64?)? {
        let flow = row.flow
        guard row.outcome == .paid, flow.asset != Flow.coin, let recipient = flow.to, recipient != flow.from,
            let label = wallets[recipient], role(of: recipient) != .named,
            let address = chain.address(written: recipient), let token = chain.address(written: flow.asset),
            let transaction = row.transaction.flatMap(ChainName.transactionID(in:))
        else { return nil }
        let id = DepositID(
            holding: TokenHolding(chain: chain, address: address, token: token), transaction: transaction)
        return (id, CustomerNumber.of(seedData: String(label.drop { $0 != " " }.dropFirst())))
    }

    /// In whole units.
    func number(_ amount: Amount, of asset: String) -> String { amount.text(decimals: unit(of: asset).decimals) }

    /// The figures of a line in the order of ``LedgerLine/headings``; nil for one that is unknown.
    func figures(of line: LedgerLine) -> [String?] {
        let (turnover, asset) = (line.turnover, line.holding.asset)
        let difference: String? =
            switch line.difference {
            case .none: "0"
            case .missing(let amount): "-" + number(amount, of: asset)
            case .surplus(let amount): number(amount, of: asset)
            case .unknown: nil
            }
        let amounts = [
            line.opening, turnover.received, turnover.fromOwnWallets, turnover.paid, turnover.toOwnWallets,
            turnover.fees,
            line.closing,
        ]
        return amounts.map { $0.map { number($0, of: asset) } } + [difference]
    }
}

extension LedgerLine {
    /// For programs, and for people.
    static let headings = [
        ("opening", "Opening"), ("received", "Received"), ("own_in", "Internal in"), ("paid", "Paid"),
        ("own_out", "Internal out"),
        ("fees", "Fees"), ("closing", "Closing"), ("difference", "Difference"),
    ]
}
