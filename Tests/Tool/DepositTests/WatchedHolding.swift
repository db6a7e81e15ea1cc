// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import DepositBook
import Intent

/// One holding's chain and audit log, which no fault changes.
struct HoldingChain {
    static let chain = ChainName(evm: Amount(8453))
    static let holding = TokenHolding(chain: chain, address: address(1), token: address(2))
    static let customer = address(3)

    private(set) var events: [HoldingTransfer] = []
    var sweeps: [LoggedSweep] = []
    /// The final block.
    var head: Int64 = 0
    private var transactions: UInt32 = 0

    static func address(_ byte: UInt8) -> Address { Address(bytes: Array(repeating: byte, count: 20), text: "\(byte)") }
    static func time(of block: Int64) -> Int64 { 1000 * block }

    var balance: BlockBalance { balance(at: head) }

    func balance(at block: Int64) -> BlockBalance {
        let signed = events.filter { $0.block <= block }.map { $0.direction == .incoming ? $0.units : -$0.units }
        return BlockBalance(block: block, amount: Amount(UInt64(signed.reduce(0, +))))
    }

    /// Their order by bytes is not that of their creation.
    mutating func newTransaction() -> [UInt8] {
        transactions += 1
        return (0..<4).map { UInt8(truncatingIfNeeded: (transactions &* 2_654_435_761) >> (24 - 8 * $0)) }
    }

    /// Adds a transaction to the next block. A negative amount leaves the address.
    @discardableResult
    mutating func add(_ amounts: [Int], as given: [UInt8]? = nil) -> [HoldingTransfer] {
        let transaction = given ?? newTransaction()
        let added = amounts.enumerated().map { position, amount in
            HoldingTransfer(
                holding: Self.holding, transaction: transaction, block: head + 1, position: Int64(position), time: nil,
                direction: amount < 0 ? .outgoing : .incoming, counterparties: [Self.customer],
                amount: Amount(UInt64(abs(amount))))
        }
        events += added
        return added
    }

    /// Mines one transaction in its own block.
    @discardableResult
    mutating func mine(_ amounts: Int..., as transaction: [UInt8]? = nil) -> [HoldingTransfer] {
        defer { head += 1 }
        return add(amounts, as: transaction)
    }

    /// Mines a sweep, and logs it as open or with its outcome.
    @discardableResult
    mutating func sweep(_ amount: Int, isOpen: Bool = false) -> [HoldingTransfer] {
        let mined = mine(-amount)
        let transaction = mined[0].transaction
        sweeps.append(
            LoggedSweep(
                paymentID: "sweep \(sweeps.count + 1)", amount: mined[0].amount,
                outcome: isOpen ? .open(transactions: [transaction]) : .mined(transaction: transaction, block: head)))
        return mined
    }

    /// Gives each open sweep that is in a final block its outcome.
    mutating func learnOutcomes() {
        sweeps = sweeps.map { sweep in
            guard case .open(let signed) = sweep.outcome,
                let mined = events.first(where: { signed.contains($0.transaction) && $0.block <= head })
            else { return sweep }
            let outcome = LoggedSweep.Outcome.mined(transaction: mined.transaction, block: mined.block)
            return LoggedSweep(paymentID: sweep.paymentID, amount: sweep.amount, outcome: outcome)
        }
    }
}

/// What a journal has of the holding.
struct HoldingJournal {
    var status = HoldingStatus()
    var rows: [DepositID: BookedDeposit] = [:]

    var book: HoldingBook { HoldingBook(holding: HoldingChain.holding, status: status, deposits: Array(rows.values)) }

    var offered: [BookedDeposit] {
        status.trouble == nil ? listed.filter { $0.state == .received } : []
    }

    var listed: [BookedDeposit] {
        rows.values.sorted { ($0.block, $0.id.description) < ($1.block, $1.id.description) }
    }

    @discardableResult
    mutating func change<Result>(_ body: (inout HoldingBook) -> Result) -> Result {
        var changed = book
        defer { status = changed.status }
        return body(&changed)
    }

    @discardableResult
    mutating func apply(_ explanation: Explanation, now: Int64) -> BookChanges {
        let stored = explanation.earlierIDs.compactMap { rows[$0] }
        let changes = change { $0.apply(explanation, stored: stored, now: now) }
        for change in changes.deposits { rows[change.deposit.id] = change.deposit }
        for id in changes.removed { rows[id] = nil }
        return changes
    }

    mutating func request(_ request: BookedDeposit.Request, _ id: DepositID) {
        if let changed = rows[id]?.after(request) { rows[id] = changed }
    }
}

extension Explanation {
    /// Serves one step from a node that has these events.
    mutating func serve(from events: [HoldingTransfer], blocks: Int64, prunedThrough pruned: Int64) {
        switch step {
        case .history(let last, _, _) where last <= pruned:
            endHistory()
        case .history(let last, let floor, _):
            let first = max(last - blocks, floor, pruned)
            add(HistoryPage(transfers: events.filter { $0.block > first && $0.block <= last }, after: first))
        case .times(let blocks):
            add(times: Dictionary(uniqueKeysWithValues: blocks.map { ($0, HoldingChain.time(of: $0)) }))
        case .finished: break
        }
    }
}

extension HoldingTransfer {
    var units: Int { Int(amount.low) }
    var id: DepositID { DepositID(holding: holding, transaction: transaction) }

    /// As a receipt shows it.
    var dated: HoldingTransfer {
        HoldingTransfer(
            holding: holding, transaction: transaction, block: block, position: position,
            time: HoldingChain.time(of: block), direction: direction, counterparties: counterparties, amount: amount)
    }
}
