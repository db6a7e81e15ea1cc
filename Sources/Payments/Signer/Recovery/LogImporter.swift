// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Logging
import PaymentEngine
import PaymentJournal
import SignerAPI
import TextFormats

/// Adds to the journal what the audit log has and it lacks, by the steps of an ``ImportPlan``. Each account's entries
/// go through its engine.
struct LogImporter: Sendable {
    let payments: Payments
    let term: Term
    let now: Moment

    /// Leaves out what the journal has.
    func unknown(in page: LogExtract) async throws -> LogExtract {
        guard page.count > 0 else { return page }
        await payments.readings.signingMarks.awaitCalls(withIDs: page.ids.map { PaymentID($0) })
        return try await payments.journal.read { try $0.unknown(in: page) }
    }

    /// - Parameters:
    ///   - meaning: what it shows if the journal lacks an ID.
    ///   - checksAll: whether old signatures are looked up too.
    func add(_ extract: LogExtract, meaning: ImportFinding, checksAll: Bool) async throws -> ImportOutcome {
        guard extract.count > 0 else { return ImportOutcome() }
        payments.journal.unusedIDs.remove(extract.ids.map { PaymentID($0) })
        let finding = try await lacksID(in: extract) ? meaning : ImportFinding.nothing
        let accounts = payments.knownAccounts
        let plan = ImportPlan(
            for: extract, showing: finding, accounts: accounts.map(\.name), caller: payments.caller,
            checksAll: checksAll)
        var outcome = plan.outcome
        for step in plan.steps {
            switch step {
            case .markLoss:
                payments.readings.update { $0.reports = nil }
                try await payments.journal.write(in: term) { try $0.markAsGoneBack() }
            case .tellEngines(let report): try await tellEngines { _, row in row == nil ? nil : report }
            case .reportOtherJournal: reportOtherJournal()
            case .addRequests(let page):
                let requests = try page.map(ImportedRequest.init)
                try await payments.journal.write(in: term) { try $0.add(requests) }
                if page.contains(where: { $0.id.hasPrefix(ListMark.prefix) }) { payments.journal.unusedIDs.removeAll() }
            case .applyDecisions(let ids, let name):
                try await withAccount(name, among: accounts, &outcome) {
                    try await $0.chain.takeDecisions(on: ids, for: $0.payer, in: term)
                }
            case .addSignatures(let pages, let name, let lastOld):
                try await withAccount(name, among: accounts, &outcome) { account in
                    for page in pages { try await add(page, to: account, oldUntil: lastOld) }
                }
            }
        }
        return outcome
    }

    /// Skips an account that another process sends for.
    private func withAccount(
        _ name: AccountName, among accounts: [KnownAccount], _ outcome: inout ImportOutcome,
        _ work: (KnownAccount) async throws -> Void
    ) async throws {
        do {
            for account in accounts where account.name == name { try await work(account) }
        } catch let error as SignerError where error.isOf(.addressInUse) {
            outcome.skipped.insert(name)
        }
    }

    /// - Parameter news: what an address's engine must hear, if anything, by its row in the journal.
    func tellEngines(_ news: (AccountName, AccountRow?) -> LogReport?) async throws {
        let all = try await payments.journal.read { try $0.accounts(at: payments.accounts.map(\.payer.address)) }
        let rows = Dictionary(all.map { (AccountName($0), $0) }) { first, _ in first }
        for account in payments.knownAccounts {
            guard let report = news(account.name, rows[account.name]) else { continue }
            do {
                try await account.chain.take(report, for: account.payer, in: term)
            } catch let error as SignerError where error.isOf(.addressInUse) {
                // The signer that sends for it reads the log too.
            }
        }
    }

    /// A page at a time, so that other work can use the journal in between.
    private func lacksID(in extract: LogExtract) async throws -> Bool {
        for page in extract.signatures.pages(of: RecoveryStep.pageSize) {
            if try await payments.journal.read({ try $0.lacksID(among: page) }) { return true }
        }
        return false
    }

    private func reportOtherJournal() {
        payments.readings.update { $0.lastForeignPayment = now }
        payments.monitor.logger.warning(
            "another journal is paying from this signer's addresses",
            metadata: ["hint": "this is safe but slow; send all payments through one signer"])
    }

    private func add(_ page: [RecoveredSignature], to account: KnownAccount, oldUntil lastOld: Moment?) async throws {
        let conflicts = try await account.chain.recover(
            page.map(ImportedSignature.init), of: account.payer, oldUntil: lastOld, in: term)
        guard !conflicts.isEmpty else { return }
        try await payments.journal.write(in: term) { try $0.bar(conflicts) }
        payments.readings.update { $0.conflicts.formUnion(conflicts) }
        payments.monitor.logger.warning(
            "the audit log has other payments with IDs of the journal, so these IDs won't be signed again",
            metadata: ["ids": "\(conflicts.prefix(10).joined(separator: " "))"])
    }
}
