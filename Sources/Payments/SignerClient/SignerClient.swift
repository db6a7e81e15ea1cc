// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import NodeAccess
import NodeCache
package import PaymentLists
package import Session
package import SignerAPI
package import TextFormats
import Timing

/// What holds for all rows that a command sends.
package struct ListTerms: Equatable, Sendable {
    /// Under which approvers see them together.
    package var name: String?
    package var requiresApprovals: Bool
    /// Whether rows that were rejected with their whole list ask again.
    package var sendsAgain: Bool
    /// The IDs of the rows that may replace the terms of an unsigned payment.
    package var corrections: Set<String> = []
    /// In the terms of a single payment: what the journal should remember of its row.
    package var row: String?

    package init(name: String? = nil, requiresApprovals: Bool = false, sendsAgain: Bool = false) {
        self.name = name
        self.requiresApprovals = requiresApprovals
        self.sendsAgain = sendsAgain
    }
}

/// How a command pays: through a running signer, or one in its own process.
///
/// Each call throws a ``SignerRefusal``, or a ``CommandFailure`` if there is no answer.
package struct SignerClient: Sendable {
    /// The most payments that one call lists.
    package static let longestPage = Int(PaymentSelection.limits.upperBound)

    /// Each call is repeated while the signer reports that its node is rate limiting it.
    package let patience: NodePatience
    private let signer: any PaymentService
    private let start: (@Sendable (Set<String>) -> Void)?

    /// - Parameter start: for a signer inside this process, which works on no open payment before that.
    package init(
        _ signer: any PaymentService, patience: NodePatience, start: (@Sendable (Set<String>) -> Void)? = nil
    ) {
        self.signer = signer
        self.patience = patience
        self.start = start
    }

    /// The waiting payments that a signer inside this process signs only if it's given them. A running signer has none.
    package func paymentsAtRest() async throws -> [ReportedPayment] {
        guard start != nil else { return [] }
        return try await list(PaymentSelection(state: .waiting, limit: PaymentSelection.limits.upperBound))
            .filter(\.goesOn)
    }

    /// Lets a signer inside this process resend what is signed, and continue these payments and those that it's asked
    /// for.
    package func carryOn(with ids: Set<String>) { start?(ids) }

    /// Checks a list, and pays nothing.
    ///
    /// - Parameter searchingRows: whether to look for the IDs in the rows that the journal remembers, too.
    package func check(
        _ rows: [PaymentList.Row], from sender: String?, under terms: ListTerms = ListTerms(),
        searchingRows: Bool = false
    ) async throws -> CheckedRows {
        let list = ListToCheck {
            $0.from = sender
            $0.payments = rows.map { .success($0.terms(under: terms)) }
            $0.searchesRows = searchingRows
        }
        return try CheckedRows(await patience.retrying { try await signer.check(list) }, count: rows.count)
    }

    /// Asks the node about each row, in pages that grow while the signer responds quickly.
    ///
    /// - Parameter progress: gets how many rows are checked.
    /// - Returns: the reasons of those that it would refuse, by their IDs.
    package func refusals(
        of rows: [PaymentList.Row], from sender: String?, under terms: ListTerms, progress: (Int) -> Void
    ) async throws -> [String: String] {
        var refusals: [String: String] = [:]
        var (rest, size) = (rows[...], Self.pageSizes.lowerBound)
        while !rest.isEmpty {
            progress(rows.count - rest.count)
            let start = patience.clock.instant
            var page = rest.prefix(size)
            let checked = try await patience.retrying { () async throws -> CheckedList in
                let list = ListToCheck {
                    $0.from = sender
                    $0.payments = page.map { .success($0.terms(under: terms)) }
                    $0.asksNode = true
                }
                do {
                    return try await signer.check(list)
                } catch {
                    // A long page may never fit into what a provider allows between two pauses.
                    page = page.prefix(Self.pageSizes.lowerBound)
                    throw error
                }
            }
            for (row, each) in zip(page, checked.payments) where each.forecast == SignerError.Cause.nodeRefused.rawValue
            {
                refusals[row.id] = each.explanation
            }
            rest = rest.dropFirst(page.count)
            let pace = Self.timeForPage / max(patience.clock.instant - start, .milliseconds(1))
            size = min(max(Int(pace * Double(page.count)), Self.pageSizes.lowerBound), Self.pageSizes.upperBound)
        }
        progress(rows.count)
        return refusals
    }

    /// Each page reads the fees and the balances again, so small ones waste calls.
    private static var pageSizes: ClosedRange<Int> { 50...400 }
    private static var timeForPage: Duration { .seconds(20) }

    /// Asks for a payment. A repeat gets what became of the first.
    package func pay(
        _ row: PaymentList.Row, from sender: String, under terms: ListTerms = ListTerms()
    ) async throws -> ReportedPayment {
        let order = PaymentOrder {
            $0.terms = row.terms(under: terms)
            $0.row = terms.row
            $0.from = sender
        }
        return try await pay(order)
    }

    /// The same for any order.
    package func pay(_ order: PaymentOrder) async throws -> ReportedPayment {
        try await patience.retrying { try await signer.pay(order) }
    }

    /// Starts a job that sweeps deposits.
    package func sweep(_ order: SweepOrder) async throws -> SweepProgress {
        try await patience.retrying { try await signer.sweep(order) }
    }

    /// - Parameter count: how many of the job's results the command already has.
    package func progress(ofSweep id: String, after count: Int) async throws -> SweepProgress {
        try await signer.progress(ofSweep: id, SweepSelection(skipped: count))
    }

    /// nil if the journal doesn't have the id.
    package func find(_ identifier: String) async throws -> ReportedPayment? {
        do {
            return try await show(identifier)
        } catch let refusal as SignerRefusal {
            guard refusal.reason == SignerError.Cause.unknownPayment.rawValue else { throw refusal }
            return nil
        }
    }

    /// The response of `GET balances`, which reports a rate limit for each balance instead of failing.
    package func balances() async throws -> BalanceList {
        do {
            return try await patience.retrying {
                let answer = try await signer.balances()
                if let delayed = DelayedBalances(answer) { throw delayed }
                return answer
            }
        } catch let delayed as DelayedBalances {
            return delayed.answer
        }
    }

    /// The newest first.
    package func list(_ selection: PaymentSelection) async throws -> [ReportedPayment] {
        try await patience.retrying { try await signer.list(selection).payments }
    }

    /// The unsigned rows of a list that can still be paid, the oldest first.
    package func waitingPayments(ofList name: String) async throws -> [ReportedPayment] {
        var found: [ReportedPayment] = []
        while true {
            let selection = PaymentSelection(
                state: .waiting, list: name, before: found.last?.number, limit: PaymentSelection.limits.upperBound)
            let page = try await list(selection)
            found += page
            guard page.count < Self.longestPage else { continue }
            return found.reversed().filter { !$0.isCancelling && !$0.isRejectedByPerson }
        }
    }

    /// Tells approvers which rows are still to come.
    package func announce(_ rows: [AnnouncedRow], ofList name: String) async throws {
        let list = AnnouncedList {
            $0.list = name
            $0.payments = rows
        }
        _ = try await signer.announce(list)
    }

    /// Holds rows that their file no longer has.
    package func remove(_ ids: [String], fromList name: String) async throws {
        for start in stride(from: 0, to: ids.count, by: ListToCheck.mostRows) {
            let rows = RemovedRows {
                $0.list = name
                $0.ids = Array(ids[start...].prefix(ListToCheck.mostRows))
            }
            _ = try await patience.retrying { try await signer.remove(rows) }
        }
    }

    /// Cancels these rows, and the others of a list, unless they're signed.
    ///
    /// - Returns: a result for each row, and then for the list's other unpaid rows.
    package func cancel(
        _ rows: [PaymentList.Row], from sender: String?, andList name: String?, isDryRun: Bool
    ) async throws -> [CancelledRow] {
        let list = ListToCancel {
            $0.list = name
            $0.from = sender
            $0.payments = rows.map { .success($0.terms(under: ListTerms())) }
            $0.isDryRun = isDryRun
        }
        let results = try await patience.retrying { try await signer.cancel(list).payments }
        guard results.count >= rows.count else { throw CommandFailure.unexpectedAnswer }
        return results
    }

    /// The payment with an id or a transaction's hash.
    package func show(_ identifier: String) async throws -> ReportedPayment {
        try await patience.retrying { try await signer.show(identifier) }
    }

    /// Cancels a payment, or begins to.
    package func cancel(_ identifier: String) async throws -> ReportedPayment {
        try await patience.retrying { try await signer.cancel(identifier) }
    }

    /// Lets the signer take new ids again.
    ///
    /// - Parameter refusals: earlier ones, if the operator accepts the gaps or the access that they name.
    package func confirm(
        lacking: LackingTransactions?, accepting refusals: [SignerRefusal]
    ) async throws -> ConfirmedAddresses {
        let order = ConfirmationOrder {
            $0.lacking = lacking
            $0.accept = refusals.isEmpty ? nil : refusals.map(\.sentence).joined(separator: " ")
        }
        return try await patience.retrying { try await signer.confirm(order) }
    }

    /// One call of `POST payments/recover`.
    package func recover(_ step: RecoveryStep) async throws -> RecoveryProgress {
        try await patience.retrying { try await signer.recover(step) }
    }
}

extension PaymentList.Row {
    fileprivate func terms(under list: ListTerms) -> OrderTerms {
        OrderTerms {
            $0.id = id
            $0.to = to
            $0.amount = amount
            $0.note = note
            $0.chain = network
            $0.list = list.name
            $0.requiresApprovals = list.requiresApprovals
            $0.sendsAgain = list.sendsAgain
            $0.corrects = list.corrections.contains(id)
        }
    }
}

/// A response of `GET balances` that is incomplete because of a rate limit.
private struct DelayedBalances: NodeDelay {
    let answer: BalanceList
    let sentence: String
    let nodePause: Duration?

    init?(_ answer: BalanceList) {
        guard let last = answer.balances.last(where: { $0.retryAfter != nil }) else { return nil }
        self.answer = answer
        sentence = last.error ?? ""
        nodePause = last.retryAfter.map { .milliseconds(max($0, 1000)) }
    }
}

extension SignerRefusal: NodeDelay {
    /// When the call may be repeated, if a node's rate limit has stopped it.
    package var nodePause: Duration? { slowDown?.pause }

    /// What to do next, for a person who does not see its fields.
    package func hint(at now: Moment) -> String? {
        guard let wait = fields.retryAfter else { return fields.hint }
        return "run this again after \(now.adding(.milliseconds(min(wait, 1 << 40))).text)"
    }

    /// For the terminal.
    package func failure(at now: Moment) -> CommandFailure { .failed(sentence, hint: hint(at: now)) }
}
