// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
import GatewayAccess
import Intent
import Networks
import PaymentEngine
import PaymentJournal
import PaymentLists
import QuotedText
import Rules
import Session
import SignerAPI
import TextFormats

/// Compares a list of payments with the journal, the rules, the balances and the budgets. A node is asked for fees
/// and balances once for each asset, however long the list is.
struct ListCheck: Sendable {
    /// A row whose chain, recipient and asset are known.
    struct Payable: Sendable {
        let place: Int
        let named: NamedTransfer
        let resolved: ResolvedTransfer
    }

    /// What the journal knows of a row. Only written JSON is kept of its payment, because a list can be long.
    private enum Row {
        case invalid(SignerError)
        /// With its payment, if it was requested before.
        case toPay(Payable, earlier: WrittenJSON?, Review)
        /// A person has rejected it, and the row doesn't ask again.
        case rejected(Payable, earlier: WrittenJSON?, Rejection)
        /// It is signed or cancelled, so a request changes nothing.
        case settled(PaymentSummary, AccountRow, WrittenJSON)
    }

    let terms: PaymentTerms
    let rules: SigningRules
    let choice: ChainChoice
    /// The field `from`.
    let sender: JSONNode?

    private var payments: Payments { terms.payments }

    func answer(for written: [Result<WrittenPayment, SignerError>]) async throws -> WrittenJSON {
        var parts: [Int: ChainPart] = [:]
        let rows = try await rows(written, resolved: resolve(written, into: &parts))
        if parts.isEmpty {
            let chosen = try choice.defaultChoice(from: sender)
            parts[chosen.place] = ChainPart(payments.chains[chosen.place], chosen)
        }
        for case .toPay(let payable, let earlier, _) in rows {
            try await parts[payable.place]?.add(payable, isNew: earlier == nil)
        }
        let holder = rules.budgets.isEmpty ? nil : try await terms.rules.runs().holder
        var forecast = RulesForecast(rules, holder: holder)
        let entries = try rows.map { try json($0, parts, &forecast) }
        var (chains, totals): ([WrittenJSON.Members], [WrittenJSON]) = ([], [])
        var obstacle: SignerError?
        for part in parts.values.sorted(by: { $0.firstRow < $1.firstRow }) {
            if obstacle == nil { obstacle = try await part.obstacle() }
            totals += try await part.totals()
            chains.append(part.identity + [("fees", try await part.fees())])
        }
        return .object(
            chains[0] + [
                ("rules_version", WrittenJSON(.number(rules.version))), ("payments", .list(entries)),
                ("totals", .list(totals)), ("chains", .list(chains.map(WrittenJSON.object))),
                ("budgets", forecast.budgets), ("obstacle", obstacle?.body),
            ])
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
                results[each.row] = result.map { Payable(place: place, named: each.transfer, resolved: $0) }
            }
        }
        return results
    }

    // MARK: The journal

    private func rows(
        _ written: [Result<WrittenPayment, SignerError>], resolved: [Result<Payable, SignerError>]
    ) async throws -> [Row] {
        let isList = written.count > 1
        let listed = Set(written.compactMap { try? $0.get().id.text })
        return try await payments.journal.read { records in
            var seen: Set<String> = []
            var similar: [[UInt8]: SimilarIDs] = [:]
            return try zip(written, resolved).map { written, resolved in
                do {
                    guard try seen.insert(written.get().id.text).inserted else {
                        throw RequestError(.duplicateKey, "id", "is already used by an earlier payment in the list")
                    }
                    return try row(written.get(), resolved, isList: isList, in: records) { effect in
                        if let known = similar[effect] { return known }
                        let others = SimilarIDs(
                            try records.idsOfPayments(withEffect: effect).filter { !listed.contains($0) })
                        // A list can have as many effects as rows, and most have no earlier payment.
                        if !others.isEmpty { similar[effect] = others }
                        return others
                    }
                } catch let fault as JournalFault {
                    throw fault
                } catch {
                    return .invalid(SignerError(error))
                }
            }
        }
    }

    /// The id is looked up first, so that a paid row stays paid whatever has become of its name.
    private func row(
        _ written: WrittenPayment, _ resolved: Result<Payable, SignerError>, isList: Bool, in records: Records,
        others: ([UInt8]) throws -> SimilarIDs
    ) throws -> Row {
        /// Only a single payment can ask again, because a list's notes can change with every export.
        func unsigned(_ payable: Payable, after report: PaymentReport?) throws -> Row {
            var review = report?.payment.review ?? Review()
            review.merge(recovered: try records.recoveredReview(of: written.id, caller: payments.caller) ?? Review())
            let rejection = isList ? review.rejections.last : review.rejection(ofNote: written.note)
            guard let rejection, report?.payment.continues(as: payments.caller) != true else {
                return .toPay(payable, earlier: report?.json, review)
            }
            return .rejected(payable, earlier: report?.json, rejection)
        }
        guard let report = try records.report(withID: written.id, caller: payments.caller) else {
            let payable = try resolved.get()
            try records.requireUnsigned(written.id)
            guard let earlier = try others(payable.resolved.effect).first(like: written.id.text) else {
                return try unsigned(payable, after: nil)
            }
            throw SignerError(
                .idConflict,
                "The journal already has the same payment under the similar ID \(earlier.quoted). A "
                    + "spreadsheet may have changed the ID.",
                hint: "delete the row, or restore the original ID and format its column as text; if this is a "
                    + "different payment, give it a clearly different ID")
        }
        do {
            let (payable, payer) = (try resolved.get(), try choice.choose(for: written, from: sender).payer)
            if let conflict = report.conflict(withEffect: payable.resolved.effect, from: payer, on: payable.named.chain)
            {
                throw conflict
            }
            // A payment with an unknown outcome is never signed again, so it must not count against the balance.
            let isSettled = report.isSettled || report.payment.state.name == .outcomeUnknown
            return isSettled
                ? .settled(payable.named.summary, report.account, report.json) : try unsigned(payable, after: report)
        } catch {
            guard written.repeats(report, from: sender, among: payments) else { throw error }
            return .settled(report.payment.summary, report.account, report.json)
        }
    }

    private func json(_ row: Row, _ parts: [Int: ChainPart], _ forecast: inout RulesForecast) throws -> WrittenJSON {
        func understood(_ summary: PaymentSummary, _ chain: ChainName, _ sender: Address?) -> WrittenJSON.Members {
            [
                ("to", summary.recipient.map(WrittenJSON.text)), ("name", summary.name.map(WrittenJSON.text)),
                ("amount", summary.amount.map(WrittenJSON.text)), ("chain", .text(chain.word)),
                ("from", sender.map { .text($0.description) }),
            ]
        }
        func members(of rejection: Rejection?) -> WrittenJSON.Members {
            guard let rejection else { return [] }
            return [("rejected", WrittenJSON(.bool(true))), ("rejected_by", rejection.name.map(WrittenJSON.text))]
        }
        switch row {
        case .invalid(let error): return .object([("error", error.body)])
        case .settled(let summary, let account, let payment):
            return .object(understood(summary, account.chain, account.sender) + [("payment", payment)])
        case .rejected(let payable, let earlier, let rejection):
            let payment = understood(payable.named.summary, payable.named.chain, parts[payable.place]?.payer.address)
            return .object(
                payment + members(of: rejection) + [("explanation", .text(rejection.sentence)), ("payment", earlier)])
        case .toPay(let payable, let earlier, let review):
            let (named, part) = (payable.named, parts[payable.place])
            let outcome = try part.map {
                forecast.add(try $0.use(of: payable), by: payments.caller, requiringApprovals: review.requiresApprovals)
            }
            return .object(
                understood(named.summary, named.chain, part?.payer.address) + members(of: review.rejections.last) + [
                    ("token", named.asset.contract.map { .text($0.description) }),
                    ("forecast", .text(outcome?.reason?.rawValue ?? "permitted")),
                    ("explanation", outcome?.explanation.map(WrittenJSON.text)), ("payment", earlier),
                    ("warning", named.warning.map(WrittenJSON.text)),
                ])
        }
    }
}
