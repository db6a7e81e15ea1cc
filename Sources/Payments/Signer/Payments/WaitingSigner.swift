// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
import Intent
import Logging
import Networks
import PaymentEngine
import PaymentJournal
import SignerAPI
import TextFormats
import Timing

/// Stands in for a signer that can't start, because its enclave is locked or out of reach. It only shows and cancels
/// what the journal has. It has no gateway, no node and no engine, so it can't sign, broadcast or accept a payment.
struct WaitingSigner: PaymentService {
    static let refusal = SignerError(
        .gatewayUnavailable,
        "The signer is waiting for its enclave. Until then, it only shows and cancels the payments in its journal.",
        hint: "to see who must act, run renclave status; then try again", mayPass: true)

    let journal: Journal
    private let caller: String
    private let clock: any SignerClock
    private let logger: Logger

    init(_ options: SignerOptions, logger: Logger) async {
        journal = await Journal(at: options.sending.state, clock: options.clock, logger: logger)
        journal.record(reachesGateway: false)
        caller = options.caller ?? ""
        clock = options.clock
        self.logger = logger
    }

    /// Leaves the journal to the next signer.
    func finish() async {
        await journal.finish()
        journal.releaseAll()
    }

    func list(_ selection: PaymentSelection) async throws -> ListedPayments {
        try await journal.read { [caller] in try $0.list(selection, caller: caller) }
    }

    func show(_ name: String) async throws -> ReportedPayment { try await report(on: name).reported }

    private func report(on name: String) async throws -> PaymentReport {
        try await journal.read { [caller] in try $0.report(on: name, caller: caller) }
    }

    /// No enclave has proven the signer's addresses yet, so the caller tells which payments are its own.
    private func isOwn(_ report: PaymentReport) -> Bool {
        guard let sender = report.payment.caller else { return true }
        return sender == caller
    }

    // MARK: Cancelling

    func cancel(_ name: String) async throws -> ReportedPayment {
        let found = try await report(on: name)
        guard isOwn(found) else { throw Self.refusal }
        try await storeCancellations(of: [name], from: found.account, includingSigned: true)
        let payment = try await show(name)
        guard payment.isCancelling || payment.state == .cancelled else {
            throw SignerError.cannotCancel(inState: payment.state)
        }
        return payment
    }

    /// As in ``ListStops``, a row that the journal doesn't have in these words needs the rules, so it's refused.
    func cancel(_ request: ListToCancel) async throws -> CancelledList {
        guard request.list != nil || request.payments != nil else {
            throw RequestError(.missingField, "list", "is required, unless the request has payments")
        }
        var rows = try await self.rows(of: request)
        if !request.isDryRun {
            let unsigned = rows.compactMap { try? $0.found.get() }.filter {
                CancelledRow.Outcome(of: $0.reported) == .unsigned
            }
            for group in Dictionary(grouping: unsigned, by: { $0.account.number }).values {
                let ids = group.compactMap { $0.payment.id }
                try await storeCancellations(of: ids, from: group[0].account, includingSigned: false)
            }
            rows = try await self.rows(of: request)
        }
        return CancelledList { $0.payments = rows.map(\.result) }
    }

    private struct Row: Sendable {
        let id: String?
        let found: Result<PaymentReport, SignerError>

        var result: CancelledRow {
            switch found {
            case .success(let report): return CancelledRow(report.reported)
            case .failure(let error):
                var row = CancelledRow()
                row.id = id
                row.error = SignerRefusal(error)
                return row
            }
        }
    }

    /// Those of the request, and then the list's others.
    private func rows(of request: ListToCancel) async throws -> [Row] {
        let sender = try WrittenPayment.sender(request.from)
        return try await journal.read { [self] records in
            let given: [Row] = try (request.payments ?? []).map { terms in
                let written: WrittenPayment
                do { written = try WrittenPayment(terms.get()) } catch {
                    return Row(id: try? terms.get().id, found: .failure(SignerError(error)))
                }
                let unclear = Row(id: try? terms.get().id, found: .failure(Self.refusal))
                guard let report = try records.report(withID: written.id, caller: caller), isOwn(report) else {
                    return unclear
                }
                let isInList = request.list != nil && report.payment.summary.list == request.list
                guard isInList || written.hasWords(of: report, fromAnyOr: sender) else { return unclear }
                return Row(id: report.payment.id, found: .success(report))
            }
            guard let list = request.list else { return given }
            let named = Set(given.compactMap { $0.id.map { PaymentID($0).text } })
            let unreceived = try records.announcedRows(ofList: list, caller: caller).filter { row in
                let id = PaymentID(row.id)
                return try !named.contains(id.text) && records.report(withID: id, caller: caller) == nil
            }
            let known = Set(given.compactMap { try? $0.found.get().reported.number })
            let others = try records.unpaidReports(ofList: list, caller: caller)
                .filter { !known.contains($0.reported.number) }
            let refused = unreceived.map { Row(id: $0.id, found: .failure(Self.refusal)) }
            return given + refused + others.map { Row(id: $0.payment.id, found: .success($0)) }
        }
    }

    /// The claim rules out an engine that has these payments in its memory.
    private func storeCancellations(of names: [String], from account: AccountRow, includingSigned: Bool) async throws {
        let (term, now) = (try journal.claim(account.sender, on: account.chain), clock.now)
        try await journal.write(in: term) { records in
            func store<Family: ChainFamily & StoredChain>(_: Family.Type) throws where Family.Stored: ColumnValue {
                let all = try names.map { (try records.entry(knownAs: $0) as JournalEntry<Family>).payment }
                let step = Step(cancelling: all.filter { includingSigned || $0.firstTransaction == nil }, at: now)
                let numbers = try AccountWriter(account: account.number).write(step, in: records)
                try records.addEvents(for: step.payments, numbers: numbers, of: account, at: now)
            }
            switch account.chain.network.family {
            case .solana: try store(ExpiringFamily<SolanaChain>.self)
            case .tron: try store(ExpiringFamily<TronChain>.self)
            default: try store(EVMFamily.self)
            }
        }
        logger.info("asked to cancel", metadata: ["from": "\(account.sender)", "payments": "\(names.count)"])
    }

    // MARK: The calls that need the enclave

    func pay(_ order: PaymentOrder) async throws -> ReportedPayment { throw Self.refusal }
    func check(_ list: ListToCheck) async throws -> CheckedList { throw Self.refusal }
    func announce(_ list: AnnouncedList) async throws -> StoredAnnouncement { throw Self.refusal }
    func remove(_ rows: RemovedRows) async throws -> ListedPayments { throw Self.refusal }
    func sweep(_ order: SweepOrder) async throws -> SweepProgress { throw Self.refusal }
    func progress(ofSweep id: String, _ selection: SweepSelection) async throws -> SweepProgress { throw Self.refusal }
    func confirm(_ order: ConfirmationOrder) async throws -> ConfirmedAddresses { throw Self.refusal }
    func recover(_ step: RecoveryStep) async throws -> RecoveryProgress { throw Self.refusal }
    func balances() async throws -> BalanceList { throw Self.refusal }
}
