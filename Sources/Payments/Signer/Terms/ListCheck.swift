// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
import GatewayAccess
import Intent
import Networks
import NodeAccess
import PaymentEngine
import PaymentJournal
import PaymentLists
import QuotedText
import Rules
import Session
import SignerAPI
import TextFormats
import Timing

/// Compares a list of payments with the journal, the rules, the balances and the budgets. A node is asked for fees
/// and balances once for each asset, however long the list is, and about each row only on request.
struct ListCheck: Sendable {
    /// A row whose chain, recipient and asset are known.
    struct Payable: Sendable {
        let place: Int
        let named: NamedTransfer
        let resolved: any ResolvedTransfer
        let payer: Payer
        /// About its recipient.
        var doubt: String?
    }

    /// What the sender should know about a row, beside its forecast.
    private struct Background {
        let corrects: Bool
        let isListHeld: Bool
        let isHeldByLog: Bool
    }

    /// What the journal knows of a row.
    private indirect enum Row {
        case invalid(SignerError)
        /// With its payment, if it was requested before.
        case toPay(Payable, earlier: PaymentReport?, Review, Background)
        /// It was cancelled before the journal had a payment for it.
        case cancelled(Payable)
        /// A person has rejected it, and the row doesn't ask again.
        case rejected(Payable, earlier: PaymentReport?, Rejection)
        /// It is signed or cancelled, so a request changes nothing.
        case settled(PaymentSummary, PaymentReport)
    }

    /// How many rows one round trip to the journal looks up.
    static let rowsPerRoundTrip = 250
    /// Half of a dry run's first page.
    private static let rowsAskedAtOnce = 25

    let terms: PaymentTerms
    let rules: SigningRules
    let choice: ChainChoice
    /// The field `from`.
    let sender: JSONNode?

    private var payments: Payments { terms.payments }

    func answer(
        for written: [Result<WrittenPayment, SignerError>], askingNode: Bool, searchingRows: Bool
    ) async throws -> CheckedList {
        var parts: [Int: ChainPart] = [:]
        let rows = try await rows(written, resolved: addingDoubts(to: resolve(written, into: &parts)))
        if parts.isEmpty {
            let chosen = try choice.defaultChoice(from: sender)
            parts[chosen.place] = ChainPart(payments.chains[chosen.place], chosen)
        }
        for case .toPay(let payable, let earlier, _, _) in rows {
            try await parts[payable.place]?.add(payable, isNew: earlier == nil)
        }
        let holder = rules.budgets.isEmpty ? nil : try await terms.rules.runs().holder
        var forecast = RulesForecast(rules, holder: holder)
        var list = CheckedList()
        list.rulesVersion = Int64(clamping: rules.version)
        list.payments = zip(rows, try outcomes(of: rows, parts, &forecast)).map { checked($0, $1, parts) }
        try await noteHeldLists(in: &list.payments, written)
        let names = Set(rules.names.addresses.map { $0.name.lowercased() })
        for place in rows.indices where list.payments[place].error?.fields.field == "to" {
            let text = try? written[place].get().to.string()
            list.payments[place].isUnknownName = text.map { !names.contains($0.lowercased()) } ?? true
        }
        let unread = parts.values.sorted { $0.firstRow < $1.firstRow }
        async let obstacle = Self.firstObstacle(among: unread)
        for place in parts.keys.sorted() { try await parts[place]?.readBalances() }
        for (place, objection) in askingNode ? try await objections(to: rows, parts) : [:] {
            list.payments[place].forecast = SignerError.Cause.nodeRefused.rawValue
            list.payments[place].explanation = objection.sentence + (objection.hint.map { " Hint: \($0)." } ?? "")
        }
        list.budgets = forecast.budgets
        list.obstacle = try await obstacle
        for part in parts.values.sorted(by: { $0.firstRow < $1.firstRow }) {
            list.totals += try part.totals()
            list.chains.append(try part.summary())
        }
        list.chain = list.chains[0].chain
        list.chainID = list.chains[0].chainID
        list.from = list.chains[0].from
        list.fees = list.chains[0].fees
        guard searchingRows else { return list }
        var effects: [Int: [UInt8]] = [:]
        for case (let row, .toPay(let payable, .none, _, _)) in rows.enumerated() {
            effects[row] = payable.resolved.effect
        }
        try await payments.searchRows(for: written.map { try? $0.get().id }, effects: effects, in: &list.payments)
        return list
    }

    private static func firstObstacle(among parts: [ChainPart]) async throws -> SignerRefusal? {
        for part in parts {
            if let obstacle = try await part.obstacle() { return SignerRefusal(obstacle) }
        }
        return nil
    }

    /// Why the node would refuse rows, by their places.
    private func objections(to rows: [Row], _ parts: [Int: ChainPart]) async throws -> [Int: SignerError] {
        var due: [(row: Int, payable: Payable)] = []
        for case (let row, .toPay(let payable, _, _, _)) in rows.enumerated() { due.append((row, payable)) }
        let found = try await due.concurrentMap(width: Self.rowsAskedAtOnce) {
            try await parts[$0.payable.place]?.objection(to: $0.payable)
        }
        var objections: [Int: SignerError] = [:]
        for (each, objection) in zip(due, found) { objections[each.row] = objection }
        return objections
    }

    /// Each chain resolves all of its rows together.
    private func resolve(
        _ written: [Result<WrittenPayment, SignerError>], into parts: inout [Int: ChainPart]
    ) async throws -> [Result<Payable, SignerError>] {
        var results = [Result<Payable, SignerError>](repeating: .failure(.tooLate), count: written.count)
        var named: [Int: [(row: Int, transfer: NamedTransfer)]] = [:]
        for (row, each) in written.enumerated() {
            do {
                let payment = try each.get()
                let chosen = try choice.choose(for: payment, from: sender)
                if parts[chosen.place] == nil {
                    parts[chosen.place] = ChainPart(payments.chains[chosen.place], chosen, firstRow: row)
                }
                named[chosen.place, default: []].append(
                    (row, try chosen.names.transfer(to: payment.to, amount: payment.amount)))
            } catch {
                let error = SignerError(error)
                // These are no faults of the row.
                guard !error.isOf(.nodeUnavailable), !error.isOf(.unknownAccount) else { throw error }
                results[row] = .failure(error)
            }
        }
        for (place, rows) in named {
            guard let part = parts[place] else { continue }
            for (each, result) in zip(rows, try await part.resolve(rows.map(\.transfer))) {
                results[each.row] = result.map {
                    Payable(place: place, named: each.transfer, resolved: $0, payer: part.payer)
                }
            }
        }
        return results
    }

    private func addingDoubts(to rows: [Result<Payable, SignerError>]) async throws -> [Result<Payable, SignerError>] {
        let named = rows.compactMap { try? $0.get().named }
        var doubts = try await terms.doubts.doubts(about: named.map { ($0.recipient, $0.chain) }, under: rules)[...]
        return rows.map { row in
            row.map { payable in
                var payable = payable
                payable.doubt = doubts.removeFirst()
                return payable
            }
        }
    }

    // MARK: The journal

    private func rows(
        _ written: [Result<WrittenPayment, SignerError>], resolved: [Result<Payable, SignerError>]
    ) async throws -> [Row] {
        let isList = written.count > 1
        let listed = Set(written.compactMap { try? $0.get().id.text })
        let (journal, caller) = (payments.journal, payments.caller)
        // With a file, a lookup costs too little to save.
        let keepsUnused = isList && journal.mark != nil
        return try await journal.read { records in
            var (rows, seen) = ([Row](), Set<String>())
            var similar: [[UInt8]: SimilarIDs] = [:]
            func others(_ effect: [UInt8]) throws -> SimilarIDs {
                if let known = similar[effect] { return known }
                let others = SimilarIDs(try records.idsOfPayments(withEffect: effect).filter { !listed.contains($0) })
                // A list can have as many effects as rows, and most have no earlier payment.
                if !others.isEmpty { similar[effect] = others }
                return others
            }
            for page in Array(written.indices).pages(of: Self.rowsPerRoundTrip) {
                let lookups = page.compactMap { try? written[$0].get() }
                    .map { IDLookup(of: $0.id, inList: $0.list, caller: caller) }
                let effects = page.compactMap { try? resolved[$0].get().resolved.effect }
                try records.prefetch(lookups, effects: effects.filter { similar[$0] == nil })
                if keepsUnused { journal.unusedIDs.add(try lookups.filter(records.isUnused)) }
                for place in page {
                    do {
                        let payment = try written[place].get()
                        guard seen.insert(payment.id.text).inserted else {
                            throw RequestError(.duplicateKey, "id", "is already used by an earlier payment in the list")
                        }
                        rows.append(try row(payment, resolved[place], isList: isList, in: records, others: others))
                    } catch let fault as JournalFault {
                        throw fault
                    } catch {
                        rows.append(.invalid(SignerError(error)))
                    }
                }
            }
            return rows
        }
    }

    /// Where the journal doesn't know a row's list, the audit log may show that it was in a held one.
    private func noteHeldLists(
        in rows: inout [CheckedRow], _ written: [Result<WrittenPayment, SignerError>]
    ) async throws {
        let marks = try await payments.journal.read { try $0.listMarks() }
        guard !marks.isEmpty else { return }
        for place in rows.indices where rows[place].error == nil && rows[place].payment?.list == nil {
            guard case .success(let row) = written[place], marks.contains(ListMark.id(ofRow: row.id)) else { continue }
            rows[place].isListHeld = true
        }
    }

    /// The id is looked up first, so that a paid row stays paid whatever has become of its name.
    private func row(
        _ written: WrittenPayment, _ resolved: Result<Payable, SignerError>, isList: Bool, in records: Records,
        others: ([UInt8]) throws -> SimilarIDs
    ) throws -> Row {
        guard let report = try records.report(withID: written.id, caller: payments.caller) else {
            let payable = try resolved.get()
            try records.requireUnsigned(written.id)
            guard let earlier = try others(payable.resolved.effect).first(like: written.id.text) else {
                return try unsignedRow(written, payable, after: nil, isList: isList, in: records)
            }
            throw SignerError.similarID(earlier)
        }
        do {
            let payable = try resolved.get()
            let (payer, chain) = (payable.payer, payable.named.chain)
            if let conflict = report.conflict(withEffect: payable.resolved.effect, from: payer, on: chain) {
                guard written.review.corrects, report.isFrom(payer, on: chain), report.payment.canBeCorrected else {
                    throw conflict
                }
                return try unsignedRow(written, payable, after: report, isList: isList, in: records)
            }
            // A payment with an unknown outcome is never signed again, so it must not count against the balance.
            let isSettled = report.isSettled || report.payment.state.name == .outcomeUnknown
            return isSettled
                ? .settled(payable.named.summary, report)
                : try unsignedRow(written, payable, after: report, isList: isList, in: records)
        } catch {
            guard written.repeats(report, from: sender, among: payments) else { throw error }
            return .settled(report.payment.summary, report)
        }
    }

    private func unsignedRow(
        _ written: WrittenPayment, _ payable: Payable, after report: PaymentReport?, isList: Bool, in records: Records
    ) throws -> Row {
        let (effect, caller) = (payable.resolved.effect, payments.caller)
        var terms = try records.completing(
            written.review, of: written.id, inList: written.list, caller: caller,
            payer: AccountName(chain: payable.named.chain, address: payable.payer.address).payer)
        terms.doubt = payable.doubt
        if report == nil, terms.recovered?.cancels(effect) == true { return .cancelled(payable) }
        let order = Order<UnreadChain>(
            note: written.note, transfer: [], effect: effect, summary: payable.named.summary, continues: true,
            review: terms)
        let now = payments.clock.now
        var payment =
            report?.payment
            ?? Payment(
                key: 0, id: nil, effect: effect, created: now, summary: order.summary,
                phase: .waiting(nil, continues: false), since: now)
        if let recovered = terms.recovered { payment.review.merge(recovered: recovered) }
        let corrects = report == nil ? terms.correctsLoggedPayment(to: effect) : payment.takesTerms(of: order)
        // The payment can have a newer correction than the journal has read back from the audit log.
        terms.recovered = payment.review
        if !corrects, let conflict = terms.conflict(withEffect: effect) { throw conflict }
        let background = Background(
            corrects: corrects,
            isListHeld: try written.list.map { try records.isHeld(list: $0, caller: caller) } == true && report == nil,
            isHeldByLog: report == nil && payment.review.requiresApprovals)
        guard !corrects else {
            return .toPay(payable, earlier: report, payment.corrected(by: order).review, background)
        }
        let rejection =
            isList ? payment.review.rejectionOfRow(sendsAgain: terms.sendsAgain) : payment.rejection(repeatedBy: order)
        guard let rejection, !payment.continues(as: payments.caller) else {
            return .toPay(payable, earlier: report, payment.accepting(order).review, background)
        }
        return .rejected(payable, earlier: report, rejection)
    }

    // MARK: The rules

    /// People approve only after the rows that need no approval have been paid.
    private func outcomes(
        of rows: [Row], _ parts: [Int: ChainPart], _ forecast: inout RulesForecast
    ) throws -> [RulesForecast.Outcome?] {
        let submitted = try rows.map { row -> RulesForecast.Outcome? in
            guard case .toPay(let payable, _, let review, _) = row, let part = parts[payable.place] else { return nil }
            return forecast.submit(try part.use(of: payable), by: payments.caller, after: review)
        }
        return submitted.map { $0.map { forecast.approve($0) } }
    }

    private func checked(_ row: Row, _ outcome: RulesForecast.Outcome?, _ parts: [Int: ChainPart]) -> CheckedRow {
        var checked = CheckedRow()
        switch row {
        case .invalid(let error): checked.error = SignerRefusal(error)
        case .settled(let summary, let report):
            checked.describe(summary, on: report.account.chain, from: report.account.sender)
            checked.add(earlier: report)
        case .rejected(let payable, let earlier, let rejection):
            checked.describe(payable.named.summary, on: payable.named.chain, from: parts[payable.place]?.payer.address)
            checked.wasRejected = true
            checked.rejectedBy = rejection.name
            checked.listRejected = rejection.listTime?.milliseconds
            checked.explanation = rejection.sentence
            checked.loggedStop = earlier == nil ? CheckedRow.held : nil
            checked.add(earlier: earlier)
        case .cancelled(let payable):
            checked.describe(payable.named.summary, on: payable.named.chain, from: payable.payer.address)
            checked.loggedStop = CheckedRow.cancelled
        case .toPay(let payable, let earlier, let review, let background):
            let (named, part) = (payable.named, parts[payable.place])
            checked.describe(named.summary, on: named.chain, from: part?.payer.address)
            checked.wasRejected = review.rejectionOfRow(sendsAgain: true) != nil
            checked.rejectedBy = review.rejections.last?.name ?? review.sentAfter?.name
            checked.listRejected = review.wasRejectedAlone ? nil : review.sentAfter?.time.milliseconds
            checked.token = named.asset.contract?.description
            checked.forecast = outcome?.word ?? CheckedRow.permitted
            checked.waitsForBudget = outcome?.waitsForBudget == true
            checked.exceedsLimit = outcome?.exceedsLimit == true
            checked.explanation = outcome?.explanation
            checked.add(earlier: earlier)
            checked.warning = review.doubt
            checked.corrects = background.corrects
            checked.isListHeld = background.isListHeld
            checked.loggedStop = background.isHeldByLog ? CheckedRow.held : nil
        }
        return checked
    }
}

extension SignerError {
    /// For a new ID that resembles the ID of the same payment.
    static func similarID(_ earlier: String) -> SignerError {
        SignerError(
            .idConflict,
            "The journal already has the same payment under the similar ID \(earlier.quoted). A "
                + "spreadsheet may have changed the ID.",
            hint: "delete the row, or restore the original ID and format its column as text; if this is a "
                + "different payment, give it a clearly different ID")
    }
}

extension CheckedRow {
    fileprivate mutating func add(earlier report: PaymentReport?) {
        payment = report?.reported
        row = report?.payment.summary.sourceRow
    }

    fileprivate mutating func describe(_ summary: PaymentSummary, on name: ChainName, from sender: Address?) {
        to = summary.recipient
        recipientName = summary.name
        amount = summary.amount
        chain = name.word
        from = sender?.description
    }
}
