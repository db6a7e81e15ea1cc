// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Intent
import Logging
import PaymentEngine
import PaymentJournal
import SignerAPI
import TextFormats

/// Adds to the journal what the audit log has and it lacks. Each account's entries go through its engine.
struct LogImporter: Sendable {
    /// What an import has found.
    struct Outcome {
        /// Whether the journal lacked an ID at its start. It then has its mark.
        var hasFoundLoss = false
        /// The accounts that another process sends for, from the same journal.
        var skipped: Set<AccountName> = []
    }

    /// So many of an account's last signatures are looked up at once. Older ones wait until someone asks.
    private static let mostChecked = 1000

    let payments: Payments
    let term: Term
    /// Since when the journal is known to have lost nothing; nil until its first reading has ended.
    let intactSince: Moment?

    /// Leaves out what the journal has. A signature of the `sign` call only explains its nonce.
    func unknown(in page: LogExtract) async throws -> LogExtract {
        guard page.count > 0 else { return page }
        return try await payments.journal.read { [readings = payments.readings, caller = payments.caller] records in
            let known = try KnownPayments(of: page, in: records)
            var rest = LogExtract()
            for var signature in page.signatures where !known.matches(signature) {
                if let id = signature.id.map({ PaymentID($0) }), try readings.isSigning(id) || records.hasSigned(id) {
                    guard signature.nonce != nil else { continue }
                    signature.id = nil
                }
                rest.signatures.append(signature)
            }
            let waits = page.waits(at: .now).filter {
                $0.caller ?? caller == caller && !known.wasInInbox($0.id) && !known.isPaid($0.id)
            }
            rest.requests = page.rejections + waits
            return rest
        }
    }

    /// - Parameter checksAll: whether old signatures are looked up too.
    func add(_ extract: LogExtract, checksAll: Bool) async throws -> Outcome {
        guard extract.count > 0 else { return Outcome() }
        let ids = extract.requests.map(\.id) + extract.signatures.compactMap(\.id)
        payments.journal.unusedIDs.remove(ids.map { PaymentID($0) })
        var outcome = Outcome(hasFoundLoss: try await recordLoss(in: extract))
        for page in extract.requests.pages(of: RecoveryStep.pageSize) {
            let requests = try page.map(ImportedRequest.init)
            try await payments.journal.write(in: term) { records in
                for each in requests { try records.addRecovered(each.review, of: each.id, caller: each.caller) }
            }
        }
        let byAccount = Dictionary(grouping: extract.signatures) { [$0.chainID, $0.from] }
        for account in payments.knownAccounts {
            guard let own = byAccount[[account.name.chain.id, account.name.address.description]] else { continue }
            do {
                try await add(own, to: account, checksAll: checksAll)
            } catch let error as SignerError where error.isOf(.addressInUse) {
                outcome.skipped.insert(account.name)
            }
        }
        return outcome
    }

    /// Only the engines of restored accounts need a report that they haven't asked for.
    func tell(_ accounts: [KnownAccount], _ report: LogReport) async throws {
        let rows = try await payments.journal.read { try $0.accounts() }.filter { report.hasGoneBack || $0.isRestored }
        let names = Set(rows.map { AccountName(chain: $0.chain, address: $0.sender) })
        for account in accounts where names.contains(account.name) {
            do {
                try await account.chain.take(report, for: account.payer, in: term)
            } catch let error as SignerError where error.isOf(.addressInUse) {
                // The signer that sends for it reads the log too.
            }
        }
    }

    /// An ID without any attempt was signed for another journal, or for a later state of this one.
    ///
    /// - Returns: whether it's the latter.
    private func recordLoss(in extract: LogExtract) async throws -> Bool {
        var (isLoss, isForeign) = (false, false)
        for page in extract.signatures.pages(of: RecoveryStep.pageSize) where !isLoss {
            let known = try await payments.journal.read { try KnownPayments(of: LogExtract(signatures: page), in: $0) }
            for signature in page where signature.id.map(known.hasAttempt) == false {
                isForeign = true
                if signature.time < intactSince?.milliseconds ?? .max { isLoss = true }
            }
        }
        if isLoss {
            payments.readings.update { $0.report = nil }
            try await payments.journal.write(in: term) { try $0.markAsGoneBack() }
            // An engine that is running would otherwise overwrite its mark.
            var report = LogReport(failure: "It is importing them.")
            report.hasGoneBack = true
            try await tell(payments.knownAccounts, report)
        } else if isForeign {
            payments.readings.update { $0.lastForeignPayment = .now }
            payments.monitor.logger.warning(
                "another journal is paying from this signer's addresses",
                metadata: ["hint": "this is safe but slow; send all payments through one signer"])
        }
        return isLoss
    }

    private func add(_ signatures: [RecoveredSignature], to account: KnownAccount, checksAll: Bool) async throws {
        let times = checksAll ? [] : signatures.map(\.time).sorted().dropLast(Self.mostChecked)
        let lastOld = times.last.map { Moment(milliseconds: $0) }
        for page in LogExtract(signatures: signatures).signaturePages(of: RecoveryStep.pageSize) {
            let conflicts = try await account.chain.recover(
                page.map(ImportedSignature.init), of: account.payer, oldUntil: lastOld, in: term)
            guard !conflicts.isEmpty else { continue }
            try await payments.journal.write(in: term) { records in
                for id in conflicts { try records.recordSignature(of: PaymentID(id), claim: [0]) }
            }
            payments.readings.update { $0.conflicts.formUnion(conflicts) }
            payments.monitor.logger.warning(
                "the audit log has other payments with IDs of the journal, so these IDs won't be signed again",
                metadata: ["ids": "\(conflicts.prefix(10).joined(separator: " "))"])
        }
    }
}

extension KnownPayments {
    fileprivate init(of extract: LogExtract, in records: Records) throws {
        try self.init(
            ids: extract.signatures.compactMap(\.id) + extract.requests.map(\.id),
            transactions: extract.signatures.filter { $0.id == nil }.compactMap {
                ChainName.transactionID(in: $0.transaction)
            }, in: records)
    }

    fileprivate func matches(_ signature: RecoveredSignature) -> Bool {
        ChainName.transactionID(in: signature.transaction).map { matches($0, for: signature.id, nonce: signature.slot) }
            ?? false
    }
}
