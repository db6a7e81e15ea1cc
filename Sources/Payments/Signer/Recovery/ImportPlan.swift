// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Intent
import PaymentEngine
import PaymentJournal
import SignerAPI
import TextFormats

/// What entries of the audit log show about the journal. An ID without any attempt was signed for another journal, or
/// for a later state of this one.
enum ImportFinding: Sendable {
    case nothing
    case otherJournal
    case loss
}

/// What an import has found.
struct ImportOutcome {
    /// Whether the journal lacked an ID at its start. It then has its mark.
    var hasFoundLoss = false
    /// The accounts that another process sends for, from the same journal.
    var skipped: Set<AccountName> = []
}

/// How the entries that a journal lacks get into it. It does no I/O: the ``LogImporter`` takes its steps.
struct ImportPlan {
    enum Step {
        /// Withdraws the last report, and gives the journal its mark.
        case markLoss
        case tellEngines(LogReport)
        case reportOtherJournal
        case addRequests([RecoveredRequest])
        /// Through the account's engine, so that they reach its waiting payments and the calls that are under way.
        case applyDecisions(ids: [PaymentID], to: AccountName)
        /// Through the account's engine. Signatures up to that time are looked up only when someone asks.
        case addSignatures(pages: [[RecoveredSignature]], to: AccountName, oldUntil: Moment?)
    }

    /// So many of an account's last signatures are looked up at once.
    private static let mostChecked = 1000

    private(set) var steps: [Step]
    /// If no account is skipped.
    let outcome: ImportOutcome

    /// - Parameter checksAll: whether old signatures are looked up too.
    init(
        for extract: LogExtract, showing finding: ImportFinding, accounts: [AccountName], caller: String,
        checksAll: Bool
    ) {
        outcome = ImportOutcome(hasFoundLoss: finding == .loss)
        // The mark comes first, because nothing shows the loss once its entries are imported.
        steps = Self.steps(for: finding)
        steps += Self.steps(for: extract.corrections, accounts, caller: caller)
        let byAccount = Dictionary(grouping: extract.signatures) { [$0.chainID, $0.from] }
        for account in accounts {
            guard let own = byAccount[[account.chain.id, account.address.description]] else { continue }
            let oldTimes = checksAll ? [] : own.map(\.time).sorted().dropLast(Self.mostChecked)
            steps.append(
                .addSignatures(
                    pages: LogExtract(signatures: own).signaturePages(of: RecoveryStep.pageSize), to: account,
                    oldUntil: oldTimes.last.map { Moment(milliseconds: $0) }))
        }
        steps += Self.steps(for: extract.otherDecisions, accounts, caller: caller)
    }

    private static func steps(for requests: [RecoveredRequest], _ accounts: [AccountName], caller: String) -> [Step] {
        var steps = requests.pages(of: RecoveryStep.pageSize).map(Step.addRequests)
        for account in accounts {
            let payer = account.payer
            let own = requests.filter {
                $0.payer == payer || $0.caller == caller || $0.payer == nil && $0.caller == nil
            }
            steps += Set(own.map(\.id)).sorted().pages(of: RecoveryStep.pageSize).map { page in
                Step.applyDecisions(ids: page.map { PaymentID($0) }, to: account)
            }
        }
        return steps
    }

    private static func steps(for finding: ImportFinding) -> [Step] {
        switch finding {
        case .nothing: return []
        case .otherJournal: return [.reportOtherJournal]
        case .loss:
            // An engine that is running would otherwise overwrite its mark.
            var report = LogReport(failure: "It is importing them.")
            report.hasGoneBack = true
            return [.markLoss, .tellEngines(report)]
        }
    }
}

// MARK: Comparing entries with the journal

extension Records {
    /// Leaves out what the journal has. A signature of the `sign` call only explains its nonce.
    func unknown(in page: LogExtract) throws -> LogExtract {
        let known = try KnownPayments(of: page, in: self)
        var rest = LogExtract()
        for var signature in page.signatures where !known.matches(signature) {
            if let id = signature.id.map({ PaymentID($0) }), try isOfSignCall(signature, with: id) {
                guard signature.nonce != nil else { continue }
                signature.id = nil
                // A payment with the same ID must not take this transaction for another ID's.
                signature.isOfSignCall = !known.has(id.text)
            }
            rest.signatures.append(signature)
        }
        // Those of every caller, because a signer with another one continues from the same bookmark.
        rest.requests = try page.requests.filter { try !has($0, among: known) }
        return rest
    }

    /// A request counts at any age, because only people release a payment that has asked them.
    private func has(_ request: RecoveredRequest, among known: KnownPayments) throws -> Bool {
        let id = request.id
        if known.isPaid(id) { return true }
        if request.kind == RecoveredRequest.signatureKind { return try known.isSigned(id) || hasSigned(PaymentID(id)) }
        if let stop = try StoredStop(request) { return try known.has(stop, for: id) || hasWithoutPayment(stop, of: id) }
        return request.rejectedBy == nil ? known.wasInInbox(id) : known.hasRejection(ofNote: request.note, for: id)
    }

    /// Otherwise it becomes a payment, and the `sign` call refuses that ID from then on.
    private func isOfSignCall(_ signature: RecoveredSignature, with id: PaymentID) throws -> Bool {
        guard try hasSigned(id) else { return false }
        guard signature.nonce == nil, let transaction = ChainName.transactionID(in: signature.transaction) else {
            return true
        }
        return try !hasSignedOnlyOthers(than: transaction, for: id)
    }

    /// Whether one of them is for an ID without any attempt.
    func lacksID(among signatures: [RecoveredSignature]) throws -> Bool {
        let known = try KnownPayments(of: LogExtract(signatures: signatures), in: self)
        return signatures.contains { $0.id.map(known.hasAttempt) == false }
    }

    func add(_ requests: [ImportedRequest]) throws {
        for each in requests {
            for (subject, review) in each.reviews { try addRecovered(review, of: each.id, under: subject) }
        }
    }

    /// The log and the journal give these IDs to different payments, so they are never signed again.
    func bar(_ conflicts: [String]) throws {
        for id in conflicts { try recordSignature(of: PaymentID(id), claim: [0]) }
    }
}

extension KnownPayments {
    fileprivate init(of extract: LogExtract, in records: Records) throws {
        try self.init(
            ids: extract.ids,
            transactions: extract.signatures.filter { $0.id == nil }.compactMap {
                ChainName.transactionID(in: $0.transaction)
            }, in: records)
    }

    fileprivate func matches(_ signature: RecoveredSignature) -> Bool {
        ChainName.transactionID(in: signature.transaction).map { matches($0, for: signature.id, nonce: signature.slot) }
            ?? false
    }
}
