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
    typealias Request = (LogClaim?) async throws -> WalletClient.Exchange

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
            return try await attempt(transaction, from: nil, in: journal, term) { try await request(nil) }
        }
        return try await context.turns.withTurn(of: payer.address, in: term) { standing in
            let chain = try await context.nodes.name()
            let account = AccountName(chain: chain, address: payer.address)
            var report = await context.readings.report(.known, for: account, in: term)
            for _ in 0...LogStanding.mostReadings {
                let isRestored = try await journal.read { try $0.isRestored(payer.address.bytes, on: chain.id) }
                if let obstacle = report.obstacle(isRestored: isRestored) { throw obstacle }
                let claim = LogClaim(of: payer, on: chain, positions: standing.positions)
                do {
                    let exchange = try await attempt(transaction, from: account, in: journal, term) {
                        try await request(claim)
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
        _ request: () async throws -> WalletClient.Exchange
    ) async throws -> WalletClient.Exchange {
        let id = transaction.id
        let admission = try await journal.read { try $0.admission(of: transaction, from: account) }
        // Only a first signature changes what a reading makes of the ID.
        let marks = admission == .first ? payments?.readings.signingMarks : nil
        marks?.begin(id)
        defer { marks?.end(id) }
        let exchange = try await request()
        journal.unusedIDs.remove([id])
        try await journal.write(in: term) { try $0.record(transaction, from: account) }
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

extension Records {
    /// - Parameter account: nil unless the signer has a node for the transaction's address.
    func admission(
        of transaction: IdentifiedTransaction, from account: AccountName?
    ) throws -> IdentifiedTransaction.Admission {
        let rows = try database.run("SELECT claim FROM signed_ids WHERE id = ?", [transaction.id.text])
        let claims: [[UInt8]] = try rows.map { try $0["claim"] }
        let earlier = try report(withID: transaction.id, caller: nil)
        return try transaction.admission(
            after: claims, earlier?.payment, isOfSameAccount: earlier.map { AccountName($0.account) } == account)
    }

    /// Call it once the transaction is signed, and before the client gets it. It throws if the client must not.
    func record(_ transaction: IdentifiedTransaction, from account: AccountName?) throws {
        switch try admission(of: transaction, from: account) {
        case .first: try recordSignature(of: transaction.id, claim: transaction.claim)
        case .replacesExpired:
            try database.run("UPDATE signed_ids SET claim = ? WHERE id = ?", [transaction.claim, transaction.id.text])
        case .sameClaim, .joinsLoggedPayment: break
        }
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
