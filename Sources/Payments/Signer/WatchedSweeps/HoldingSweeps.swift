// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import DepositBook
import GatewayAccess
import Intent
import NodeAccess
import PaymentEngine
import PaymentJournal
import SignerAPI
import TextFormats
import Timing

// Finds the sweeps of a holding in the journal and the audit log, and their outcomes on the chain.

extension PayingChain {
    /// For the watcher. It throws until the audit log has been read in this term. After that, an outage of the gateway
    /// delays no deposit: a book goes back for an `OtherTransaction` that is read late.
    ///
    /// - Parameter time: one after the final block was learned. All calls with that time share one reading.
    func sweeps(of holding: TokenHolding, wallet: WalletSource, readAfter time: Instant) async throws -> [LoggedSweep] {
        do {
            try await context.sweepLog.read(after: time)
        } catch {
            guard await context.sweepLog.hasRead else { throw error }
        }
        let record = try await record(of: holding)
        guard record.isUnsettled else { return record.sweeps() }
        let payer = context.payer(of: wallet, at: holding.address, under: try await context.rules.recentOrLast())
        return try await settledRecord(of: holding, from: payer).sweeps()
    }

    /// Imports the sweeps that the ``SweepLog`` has found, and looks up the outcomes of all that are open.
    func settledRecord(of holding: TokenHolding, from payer: Payer) async throws -> HoldingRecord {
        let first = try await record(of: holding)
        guard first.isUnsettled else { return first }
        try await hold(payer)
        defer { release(payer) }
        do {
            if !first.unimported.isEmpty { try await add(first.unimported, to: payer) }
            try await lookUp(for: payer) { true }
        } catch let error as SignerError where error.isOf(.addressInUse) {
            // That signer is following them.
        }
        let surveyed = try await record(of: holding)
        let unknown = surveyed.payments.filter { if case .unknown(_, by: nil) = $0.fate { true } else { false } }
        guard !unknown.isEmpty else { return surveyed }
        let head = try await probeHead()
        try await context.journal.write { records in
            let seen = try records.account(of: holding)?.head ?? 0
            for payment in unknown { try records.noteEnd(ofSweep: payment.id, by: max(head, seen)) }
        }
        return try await record(of: holding)
    }

    /// Surveys a few times, until every outcome is as the node shows it.
    func lookUp(for payer: Payer, while isNeeded: () async throws -> Bool) async throws {
        for _ in 0..<8 {
            guard try await isNeeded(), try await !lookUpMore(for: payer) else { return }
        }
    }

    private func add(_ signatures: [RecoveredSignature], to payer: Payer) async throws {
        let term = try context.journal.requireTerm()
        context.journal.unusedIDs.remove(signatures.compactMap { $0.id.map { PaymentID($0) } })
        for page in LogExtract(signatures: signatures).signaturePages(of: RecoveryStep.pageSize) {
            let conflicts = try await recover(page.map(ImportedSignature.init), of: payer, oldUntil: nil, in: term)
            // Two journals can give one ID to different amounts, and the other's outcome is needed all the same.
            var others = page.filter { conflicts.contains($0.id ?? "") }
            for place in others.indices { others[place].id?.append(HoldingRecord.otherMark) }
            if !others.isEmpty {
                _ = try await recover(others.map(ImportedSignature.init), of: payer, oldUntil: nil, in: term)
            }
            try await context.journal.write(in: term) { try $0.markAsImported(page) }
        }
    }
}

extension ChainService {
    /// An address can have had a sweep every few minutes for years, and the book needs only the last ones.
    private static var mostPayments: Int64 { 256 }

    /// As the journal has it.
    func record(of holding: TokenHolding) async throws -> HoldingRecord {
        try await context.journal.read { records in
            let payments = try Self.payments(of: holding, in: records)
            let text = { (id: TransactionID) in holding.chain.text(of: id) }
            let pending = try records.otherTransactions(of: [holding]).filter { $0.missingAt == nil }
            let others = Set(pending.map { text($0.id) })
            let withoutAmount = payments.filter { $0.transfer == nil }.flatMap { $0.attempts.compactMap { $0.id } }
            let logged = try records.loggedSweeps(
                from: holding.address, on: holding.chain, including: others.union(withoutAmount.map(text)))
            var record = HoldingRecord(book: try records.book(of: holding))
            record.unimported = logged.filter { !$0.isImported }.map(\.signature)
            // An engine learns the fate of a sweep's transactions sooner.
            record.hasOtherTransaction = !others.isSubset(of: logged.map(\.signature.transaction))
            record.payments = try payments.compactMap { try Self.payment($0, of: holding, logged: logged, in: records) }
            return record
        }
    }

    /// The recent ones and the open ones of its address, the oldest first.
    private static func payments(of holding: TokenHolding, in records: Records) throws -> [Payment<Family>] {
        guard let account = try records.account(of: holding) else { return [] }
        let recent: [Payment<Family>] = try records.latestPayments(of: account.number, limit: mostPayments)
        let open: [Payment<Family>] = try records.openPayments(of: account.number)
        return open.filter { $0.key < recent.first?.key ?? 0 } + recent
    }

    /// nil unless it moves the holding's token.
    private static func payment(
        _ payment: Payment<Family>, of holding: TokenHolding, logged: [StoredSweep], in records: Records
    ) throws -> HoldingPayment? {
        guard let id = payment.id, let amount = amount(of: payment, in: holding, logged: logged) else { return nil }
        var fate = HoldingPayment.Fate(payment, unknownBy: nil)
        if case .unknown = fate { fate = HoldingPayment.Fate(payment, unknownBy: try records.endOfSweep(id)) }
        return HoldingPayment(
            id: id, amount: amount, fate: fate, isUnderWay: [.sent, .mined].contains(payment.state.name),
            isOfCredited: payment.note.flatMap(SweepNote.watchedWord(in:)) != nil,
            canBeResumed: payment.caller != nil || !Family.transactionsExpire, since: payment.since,
            explanation: payment.state.explanation)
    }

    /// A payment that was imported on Solana has no transfer.
    private static func amount(of payment: Payment<Family>, in holding: TokenHolding, logged: [StoredSweep]) -> Amount?
    {
        if let transfer = payment.transfer {
            let (token, units) = money(of: transfer)
            return token == holding.token.bytes ? units : nil
        }
        let transactions = payment.attempts.compactMap(\.id).map(holding.chain.text(of:))
        return logged.lazy.map(\.signature).first {
            $0.token == holding.token.description && transactions.contains($0.transaction)
        }?.units
    }
}
