// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
import Intent
import PaymentEngine
import PaymentJournal
import PaymentLists
import QuotedText
import Rules
import SignerAPI
import TextFormats

/// Cancels a list, or holds the rows that have left it.
///
/// A payment that the journal has is found by its own words, so a locked enclave or a node that is down keeps no one
/// from cancelling it. Any other row needs the rules, which turn its words into the terms that are closed.
struct ListStops: Sendable {
    /// A row of the request, or one that was announced.
    private struct Row: Sendable {
        let id: String?
        var written: Result<WrittenPayment, SignerError>
        let sender: JSONNode?
        var report: PaymentReport?
        var transfer: Transfer?
        /// Set if the journal has the cancellation of an ID that it hasn't received.
        var closure: CancelledRow.Outcome?
        /// See ``MeantPayments``.
        var meantID: String?

        mutating func refuse(_ error: any Error) { written = .failure(SignerError(error)) }
    }

    private struct Transfer: Sendable {
        let place: Int
        let payer: Payer
        let named: NamedTransfer
        let effect: [UInt8]

        var account: AccountName { AccountName(chain: named.chain, address: payer.address) }
    }

    let terms: PaymentTerms

    private var payments: Payments { terms.payments }

    /// Answers `POST lists/remove`.
    func remove(_ rows: RemovedRows) async throws -> ListedPayments {
        let caller = payments.caller
        let reports = try await payments.journal.read { records in
            try Set(rows.ids).sorted().map { id in
                guard let report = try records.report(withID: PaymentID(id), caller: caller),
                    report.payment.summary.list == rows.list
                else {
                    throw SignerError(
                        .unknownPayment,
                        "The list has no payment \(id.cut(toScalars: 128).quoted). Nothing was changed.")
                }
                return report
            }
        }
        let held = try await payments.stop(reports, as: .holdAsLost).map(\.reported)
        return ListedPayments { $0.payments = held.sorted { $0.number > $1.number } }
    }

    /// Answers `POST lists/cancel`.
    func cancel(_ request: ListToCancel) async throws -> CancelledList {
        guard request.list != nil || request.payments != nil else {
            throw RequestError(.missingField, "list", "is required, unless the request has payments")
        }
        try payments.journal.requireDurable()
        var rows = try await lookUp(try await self.rows(of: request))
        await resolve(&rows, ofList: request.list)
        rows = Self.withoutRepeats(rows, after: request.payments?.count ?? 0)
        rows = try await judge(rows, ofList: request.list)
        if !request.isDryRun {
            // These come first, because each of them can arrive at any moment.
            let failures = await closeUnreceived(among: rows)
            rows = try await judge(try await lookUp(rows), ofList: request.list)
            for place in rows.indices where rows[place].report == nil && rows[place].closure == nil {
                guard case .success = rows[place].written, let account = rows[place].transfer?.account else { continue }
                rows[place].refuse(failures[account] ?? SignerError.tooLate)
            }
        }
        var others = try await self.others(ofList: request.list, beside: rows)
        if !request.isDryRun {
            let all = rows.filter { (try? $0.written.get()) != nil }.compactMap(\.report) + others
            let open = all.filter { [.unsigned, .awaitsLog].contains(CancelledRow.Outcome(of: $0.reported)) }
            var seen = Set<Int64>()
            _ = try await payments.stop(open.filter { seen.insert($0.reported.number).inserted }, as: .cancel)
            rows = try await lookUp(rows)
            others = try await self.others(ofList: request.list, beside: rows)
            if let list = request.list { try await withdrawAnnouncement(of: rows, inList: list) }
        }
        return CancelledList { $0.payments = rows.map(Self.result) + others.map { CancelledRow($0.reported) } }
    }

    // MARK: Finding the rows

    private func rows(of request: ListToCancel) async throws -> [Row] {
        let (sender, caller) = (try WrittenPayment.sender(request.from), payments.caller)
        let given = (request.payments ?? []).map { terms in
            Row(
                id: try? terms.get().id, written: Result { try WrittenPayment(terms.get()) }.mapError(SignerError.init),
                sender: sender)
        }
        guard let list = request.list else { return given }
        let announced = try await payments.journal.read { records in
            try records.announcedRows(ofList: list, caller: caller).filter {
                try records.report(withID: PaymentID($0.id), caller: caller) == nil
            }
        }
        return try given
            + announced.map { row in
                let written = Result { try WrittenPayment(row) }.mapError(SignerError.init)
                return Row(id: row.id, written: written, sender: try WrittenPayment.sender(row.from))
            }
    }

    /// An announced row counts beside the request's row with its ID only if it has other terms.
    ///
    /// - Parameter count: how many rows are the request's.
    private static func withoutRepeats(_ rows: [Row], after count: Int) -> [Row] {
        let given = Dictionary(grouping: rows.prefix(count)) { PaymentID($0.id ?? "").text }
        let announced = rows.dropFirst(count).filter { row in
            guard let twins = given[PaymentID(row.id ?? "").text] else { return true }
            guard let effect = row.transfer?.effect else { return false }
            return !twins.contains { $0.transfer?.effect == effect }
        }
        return Array(rows.prefix(count)) + announced
    }

    private func lookUp(_ rows: [Row]) async throws -> [Row] {
        let caller = payments.caller
        return try await payments.journal.read { records in
            try rows.pages(of: ListCheck.rowsPerRoundTrip).flatMap { page in
                let ids = page.compactMap { try? $0.written.get().id }
                try records.prefetch(ids.map { IDLookup(of: $0, inList: nil, caller: caller) })
                return try page.map { row in
                    guard case .success(let written) = row.written else { return row }
                    var row = row
                    row.report = try records.report(withID: written.id, caller: caller)
                    return row
                }
            }
        }
    }

    private func others(ofList list: String?, beside rows: [Row]) async throws -> [PaymentReport] {
        guard let list else { return [] }
        let caller = payments.caller
        let known = Set(rows.filter { (try? $0.written.get()) != nil }.compactMap { $0.report?.reported.number })
        return try await payments.journal.read { try $0.unpaidReports(ofList: list, caller: caller) }
            .filter { !known.contains($0.reported.number) }
    }

    /// A payment of the list is cancelled with it anyway, even if the row has been edited since.
    private func isPlainMatch(_ row: Row, ofList list: String?) -> Bool {
        guard let report = row.report, case .success(let written) = row.written else { return false }
        return list != nil && report.payment.summary.list == list && report.payment.caller == payments.caller
            || written.hasWords(of: report, from: row.sender, among: payments)
    }

    /// Each chain resolves all of its rows together. A failure stays with the rows that it concerns.
    private func resolve(_ rows: inout [Row], ofList list: String?) async {
        let open = rows.indices.filter { !isPlainMatch(rows[$0], ofList: list) }
            .compactMap { place in (try? rows[place].written.get()).map { (place: place, written: $0) } }
        guard !open.isEmpty else { return }
        let choice: ChainChoice
        do {
            choice = await terms.choice(under: try await terms.rules.recentOrLast(), needing: open.map(\.written))
        } catch {
            for each in open { rows[each.place].refuse(error) }
            return
        }
        var groups: [AccountName: [(row: Int, chosen: ChainChoice.Chosen, named: NamedTransfer)]] = [:]
        for (place, written) in open {
            do {
                let chosen = try choice.choose(for: written, from: rows[place].sender)
                let named = try chosen.names.transfer(to: written.to, amount: written.amount)
                let account = AccountName(chain: named.chain, address: chosen.payer.address)
                groups[account, default: []].append((place, chosen, named))
            } catch {
                rows[place].refuse(error)
            }
        }
        for group in groups.values {
            let (place, payer, _) = group[0].chosen
            for (each, result) in zip(group, await effects(of: group.map(\.named), from: payer, on: place)) {
                switch result {
                case .success(let effect):
                    rows[each.row].transfer = Transfer(place: place, payer: payer, named: each.named, effect: effect)
                case .failure(let error): rows[each.row].refuse(error)
                }
            }
        }
    }

    private func effects(
        of transfers: [NamedTransfer], from payer: Payer, on place: Int
    ) async -> [Result<[UInt8], SignerError>] {
        do {
            return try await payments.chains[place].resolve(transfers, from: payer).map { $0.map(\.effect) }
        } catch {
            return transfers.map { _ in .failure(SignerError(error)) }
        }
    }

    /// Refuses each row that doesn't mean what the journal has under its ID, or under a similar one.
    private func judge(_ rows: [Row], ofList list: String?) async throws -> [Row] {
        let caller = payments.caller
        let listed = Set(rows.compactMap { try? $0.written.get().id.text })
        return try await payments.journal.read { records in
            let hasUnreceived = rows.contains { $0.report == nil && $0.transfer != nil }
            let meant =
                hasUnreceived ? try MeantPayments(beside: listed, andList: list, caller: caller, in: records) : nil
            return try rows.map { row in
                guard case .success(let written) = row.written, let transfer = row.transfer,
                    !isPlainMatch(row, ofList: list)
                else { return row }
                var row = row
                if let report = row.report {
                    let conflict = report.conflict(
                        withEffect: transfer.effect, from: transfer.payer, on: transfer.named.chain)
                    if let conflict { row.refuse(conflict) }
                    return row
                }
                do {
                    try records.requireUnsigned(written.id)
                    let others = try records.idsOfPayments(withEffect: transfer.effect).filter { !listed.contains($0) }
                    if let other = SimilarIDs(others).first(like: written.id.text) {
                        throw SignerError.similarID(other)
                    }
                    let known = try records.completing(
                        ReviewTerms(), of: written.id, inList: nil, caller: caller, payer: transfer.account.payer)
                    if let conflict = known.conflict(withEffect: transfer.effect) { throw conflict }
                    if let review = known.recovered, review.cancels(transfer.effect) {
                        row.closure = review.awaitsLog ? .awaitsLog : .cancelled
                    }
                    if known.recovered == nil {
                        row.meantID = try meant?.id(
                            insteadOf: written.id, of: transfer.named.summary.amount,
                            to: transfer.named.recipient.description, effect: transfer.effect)
                    }
                } catch let error as SignerError {
                    row.refuse(error)
                }
                return row
            }
        }
    }

    // MARK: Cancelling

    /// - Returns: what has gone wrong for each address. The journal can have the cancellations all the same.
    private func closeUnreceived(among rows: [Row]) async -> [AccountName: SignerError] {
        let unreceived = rows.compactMap { row -> (id: PaymentID, transfer: Transfer)? in
            guard row.report == nil, row.closure != .cancelled, let transfer = row.transfer else { return nil }
            return (try? row.written.get()).map { ($0.id, transfer) }
        }
        var failures: [AccountName: SignerError] = [:]
        for (account, group) in Dictionary(grouping: unreceived, by: { $0.transfer.account }) {
            let (first, subject) = (group[0].transfer, account.payer)
            let stops = group.map { row in
                PaymentStop(
                    .cancelTerms, of: row.id.text, terms: StoredStop(.cancelTerms, of: row.transfer.effect).terms)
            }
            do {
                // First, so that it also counts for another process that sends from this journal.
                payments.journal.unusedIDs.remove(group.map { $0.id })
                try await payments.journal.write { try $0.add(wishes: stops, of: subject) }
                try await payments.chains[first.place].log(wishes: stops, of: first.payer)
            } catch {
                failures[account] = SignerError(error)
            }
        }
        return failures
    }

    /// Approvers no longer wait for the rows that are closed.
    private func withdrawAnnouncement(of rows: [Row], inList list: String) async throws {
        let closed = Set(rows.filter { $0.closure != nil }.compactMap { try? $0.written.get().id.text })
        guard !closed.isEmpty else { return }
        let caller = payments.caller
        try await payments.journal.write { records in
            var rest = AnnouncedList()
            rest.list = list
            rest.payments = try records.announcedRows(ofList: list, caller: caller)
                .filter { !closed.contains(PaymentID($0.id).text) }
            try records.announce(rest, caller: caller)
        }
    }

    private static func result(of row: Row) -> CancelledRow {
        var result = CancelledRow()
        result.id = row.id
        if case .failure(let error) = row.written {
            result.error = SignerRefusal(error)
        } else if let report = row.report {
            result = CancelledRow(report.reported)
        } else if let transfer = row.transfer {
            result.outcome = row.closure ?? .unsigned
            result.meantID = row.meantID
            result.amount = transfer.named.summary.amount
            result.chain = transfer.named.chain.word
            result.from = transfer.payer.address.description
        }
        return result
    }
}

extension CancelledRow {
    init(_ payment: ReportedPayment) {
        self.init()
        id = payment.id
        outcome = Outcome(of: payment)
        amount = payment.amount
        chain = payment.chainWord
        from = payment.from
        self.payment = payment
    }
}

extension WrittenPayment {
    fileprivate init(_ row: AnnouncedRow) throws {
        guard let to = row.to else {
            throw SignerError(
                .unknownPayment, "This row was announced without its recipient, and hasn't been submitted.",
                hint: "cancel it with its full terms, in payments")
        }
        try self.init(
            OrderTerms {
                $0.id = row.id
                $0.to = to
                $0.amount = row.amount
                $0.chain = row.chain
            })
    }
}
