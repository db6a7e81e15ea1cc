// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
import GatewayAPI
import GatewayAccess
import Intent
import Networks
import NodeAccess
import PaymentEngine
import PaymentJournal
import Protocol
import Session
import SignerAPI
import TextFormats
import Timing
import Wallets

/// Keeps the `sign` call from returning two transactions with one ID that could both be mined.
///
/// The journal records each transaction before its client gets it. For an address that the signer has a node for, the
/// request also names a position, so the journal has what others have signed (`LogStanding.swift`).
struct SignedIDs: Sendable {
    /// Sends the request with this header, and verifies the signature.
    typealias Request = (LogClaim?, _ requiresApprovals: Bool) async throws -> WalletClient.Exchange

    /// A signer without a node opens its journal only for these.
    let journal: @Sendable () async -> Journal
    /// nil without a node.
    let payments: Payments?

    func signature(of transaction: IdentifiedTransaction, by request: Request) async throws -> WalletClient.Exchange {
        let journal = await journal()
        try journal.requireDurable()
        // Without a node, no timer does that.
        if payments == nil { await journal.recheck() }
        let term = try journal.requireTerm()
        guard let (context, payer) = try account(of: transaction) else {
            if let obstacle = await payments?.readings.firstReport(in: term).obstacle(isRestored: false) {
                throw obstacle
            }
            return try await attempt(transaction, from: nil, in: journal, term) { try await request(nil, $0) }
        }
        return try await context.turns.withTurnOfCall(for: payer.address, in: term, on: context.clock) { standing in
            let chain = try await context.nodes.name()
            let account = AccountName(chain: chain, address: payer.address)
            var report = await context.readings.report(.known, for: account, in: term)
            for _ in 0...LogStanding.mostReadings {
                let isRestored = try await journal.read { try $0.isRestored(payer.address.bytes, on: chain.id) }
                if let obstacle = report.obstacle(isRestored: isRestored) { throw obstacle }
                let claim = LogClaim(of: payer, on: chain, positions: standing.positions)
                do {
                    let exchange = try await attempt(transaction, from: account, in: journal, term) {
                        try await request(claim, $0)
                    }
                    let position = try exchange[WalletCalls.answer.position]
                    if let position { standing.advance(to: position) }
                    context.record(isUnfenced: position == nil)
                    return exchange
                } catch let error as SignerError where error.reason == Reason.logUnread.rawValue {
                    standing.requireFreshReading(offering: error.refusal?.position)
                }
                report = await context.readings.report(standing.beginReading() ?? .fresh, for: account, in: term)
                guard standing.endReading(failed: report.failure != nil, at: context.clock.now) else {
                    throw SignerError.unreadableLog(report.failure ?? "")
                }
            }
            throw SignerError.overtaken
        }
    }

    /// nil unless the signer has a node for the address. The call serves only the first EVM chain.
    private func account(of transaction: IdentifiedTransaction) throws -> (ChainContext, Payer)? {
        let chain = payments?.chains.first { $0.context.nodes.network == transaction.network }
        guard let context = chain?.context else { return nil }
        let wallet = try WalletIdentity(WrittenJSON.object(transaction.source).bytes)
        for payer in context.payers where payer.path == nil || payer.path == transaction.path {
            if try WalletIdentity(payer.body { _ in }) == wallet { return (context, payer) }
        }
        return nil
    }

    /// The first check spares the budget a signature that would be withheld. The second one decides, because it shares
    /// a transaction of the journal with the record.
    private func attempt(
        _ transaction: IdentifiedTransaction, from account: AccountName?, in journal: Journal, _ term: Term,
        _ request: (_ requiresApprovals: Bool) async throws -> WalletClient.Exchange
    ) async throws -> WalletClient.Exchange {
        let id = transaction.id
        let isHeld = try await journal.read { [caller = payments?.caller ?? ""] records in
            let admission = try records.admission(of: transaction, from: account)
            let hasAskedPeople = try records.hasAskedPeople(about: id, caller: caller, from: account)
            // Any other transaction competes with one that is released already.
            return hasAskedPeople && [.first, .replacesExpired].contains(admission)
        }
        let marks = payments?.readings.signingMarks
        marks?.begin(id)
        defer { marks?.end(id) }
        let exchange = try await request(isHeld)
        journal.unusedIDs.remove([id])
        let signed = try exchange[WalletCalls.answer.transactionID].flatMap { ChainName.transactionID(in: $0) }
        try await journal.write(in: term) { try $0.record(transaction, as: signed, from: account) }
        return exchange
    }
}

/// Equal for two requests that name the same wallet, whether the signer or its client has written those fields.
private struct WalletIdentity: Equatable {
    private let sealed: String?
    private let origin: WalletOrigin?
    private let language: SeedLanguage
    private let passphrase: String

    init(_ request: [UInt8]) throws {
        let (fields, keys) = (try JSONBody(request, WalletCalls.sign.request), WalletCalls.source)
        sealed = try fields[keys.wallet] ?? fields[keys.otherName]
        origin = try WalletSource(
            seedType: fields[keys.seedType.name]?.string(), seedData: fields[keys.seedData.name]?.string(),
            strength: fields[keys.strength]
        ).origin
        language = try fields[keys.language] ?? .english
        passphrase = try fields[keys.passphrase.name]?.string() ?? ""
    }
}

/// Beside its claims, which have at most 32 bytes, an ID has a longer row for each transaction that can expire.
extension [UInt8] {
    fileprivate static func row(for transaction: TransactionID) -> [UInt8] { [1] + transaction }

    fileprivate var isTransactionRow: Bool { count > 32 }
}

extension Records {
    /// - Parameter account: nil unless the signer has a node for the transaction's address.
    func admission(
        of transaction: IdentifiedTransaction, from account: AccountName?
    ) throws -> IdentifiedTransaction.Admission {
        let claims = try signedRows(of: transaction.id).filter { !$0.isTransactionRow }
        let earlier = try report(withID: transaction.id, caller: nil)
        return try transaction.admission(
            after: claims, earlier?.payment, isOfSameAccount: earlier.map { AccountName($0.account) } == account)
    }

    /// By the audit log.
    ///
    /// - Throws: if the ID has a stop, which only a payment can have.
    fileprivate func hasAskedPeople(about id: PaymentID, caller: String, from account: AccountName?) throws -> Bool {
        guard let logged = try recoveredReview(of: id, caller: caller, payer: account?.payer ?? "") else {
            return false
        }
        // Without a node for the address, that signature may be this call's own, whose response was lost.
        let isSignedElsewhere = account != nil && !logged.signedFrom.isEmpty
        guard logged.stops.isEmpty, !isSignedElsewhere else { throw SignerError.idOfPayment }
        return logged.requiresApprovals
    }

    /// Call it once the transaction is signed, and before the client gets it. It throws if the client must not.
    func record(_ transaction: IdentifiedTransaction, as signed: TransactionID?, from account: AccountName?) throws {
        let id = transaction.id
        switch try admission(of: transaction, from: account) {
        case .first: try recordSignature(of: id, claim: transaction.claim)
        case .replacesExpired:
            let sql = "UPDATE signed_ids SET claim = ? WHERE id = ? AND length(claim) <= 32"
            try database.run(sql, [transaction.claim, id.text])
        case .sameClaim: break
        case .joinsLoggedPayment: return
        }
        if let signed, transaction.network != .ethereum { try recordSignature(of: id, claim: .row(for: signed)) }
    }

    /// Whether the `sign` call has returned transactions for the ID, but not this one. Another journal, or a later
    /// state of this one, has then rebuilt it, so the last one here is no longer the last.
    func hasSignedOnlyOthers(than transaction: TransactionID, for id: PaymentID) throws -> Bool {
        let returned = try signedRows(of: id).filter(\.isTransactionRow)
        return !returned.isEmpty && !returned.contains(.row(for: transaction))
    }

    private func signedRows(of id: PaymentID) throws -> [[UInt8]] {
        try database.run("SELECT claim FROM signed_ids WHERE id = ?", [id.text]).map { try $0["claim"] }
    }

    /// For a signature that is no attempt of a payment in the journal.
    func recordSignature(of id: PaymentID, claim: [UInt8]) throws {
        try database.run("INSERT INTO signed_ids VALUES (?, ?) ON CONFLICT DO NOTHING", [id.text, claim])
    }

    /// Refuses a new payment whose id the `sign` call has signed.
    func requireUnsigned(_ id: PaymentID) throws {
        guard try hasSigned(id) else { return }
        throw SignerError(
            .idConflict,
            """
            A transaction with this ID has already been signed through the signer's sign call, or for another \
            payment, so it may have been paid.
            """,
            hint: "look up that transaction; if it can never be mined, pay with a new ID")
    }
}
