// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
import Intent
import NodeAccess
import PaymentEngine
import PaymentJournal
import SignerAPI
import TextFormats

/// A signature from the audit log, with its chain and addresses parsed.
struct ImportedSignature: Sendable {
    let chain: ChainName
    let sender: Address
    let id: String?
    let note: String?
    let time: Moment
    /// nil on a chain without nonces.
    let nonce: Slot?
    let transaction: TransactionID
    let isCancellation: Bool
    /// nil unless it is a plain payment.
    let transfer: LoggedTransfer?
    let summary: PaymentSummary

    init(_ logged: RecoveredSignature) throws {
        guard let chain = ChainName(logged.chainID) else {
            throw RequestError(.outOfRange, "chain_id", "is not a valid chain")
        }
        guard let transaction = ChainName.transactionID(in: logged.transaction) else {
            throw RequestError(.badEncoding, "transaction_id", "is not a valid transaction ID")
        }
        func address(_ text: String?, _ field: String) throws -> Address {
            guard let text else { throw RequestError(.missingField, field, "is required") }
            return try chain.network.address(in: JSONNode(text: text, named: field))
        }
        guard logged.time < 1 << 48 else { throw RequestError(.outOfRange, "time_ms", "is too large") }
        if chain.evmID != nil, logged.slot == nil {
            throw RequestError(
                logged.nonce == nil ? .missingField : .outOfRange, "nonce", "must be a number below 2^61")
        }
        self.chain = chain
        self.transaction = transaction
        sender = try address(logged.from, "from")
        id = logged.id
        note = try logged.note.map { try JSONNode(text: $0, named: "note").note() }
        time = Moment(milliseconds: logged.time)
        nonce = chain.evmID == nil ? nil : logged.slot
        isCancellation = logged.isCancellation
        summary = PaymentSummary(recipient: logged.to, name: logged.recipientName, amount: logged.amount)
        transfer = try logged.units.map { units in
            try LoggedTransfer(
                recipient: address(logged.credited ?? logged.to, "to"), amount: units,
                token: logged.token.map { try address($0, "token") })
        }
    }
}

extension RecoveredSignature {
    /// nil without a nonce, and for one that is too large for the journal.
    var slot: Slot? { nonce.flatMap { $0 < Amount(1 << 61) ? Slot($0.low) : nil } }
}

/// A request for approvals, or its rejection, as the journal stores it.
struct ImportedRequest: Sendable {
    let id: PaymentID
    let caller: String
    let review: Review

    init(_ logged: RecoveredRequest) throws {
        id = PaymentID(logged.id)
        caller = logged.caller ?? ""
        if let name = logged.rejectedBy {
            let note = try logged.note.map { try JSONNode(text: $0, named: "note").note() }
            review = Review(rejections: [Rejection(note: note, name: name, reason: logged.rejectionReason)])
        } else {
            // The log doesn't name the inbox request, so the signer can't follow it.
            review = Review(exposure: .held)
        }
    }
}

/// Answers `POST payments/recover`. `renclave payments recover` verifies the audit log, and sends its signatures here
/// in pages. A client of the signer can already confirm the journal, so this trusts it with nothing new.
struct Recovery: Sendable {
    let payments: Payments
    /// Set while the signer catches up by itself. It then leaves the other addresses alone.
    var only: (chain: any PayingChain, payers: [Payer], term: Term)?

    private var accounts: [(chain: any PayingChain, payer: Payer)] {
        guard let only else { return payments.accounts }
        return only.payers.map { (only.chain, $0) }
    }

    func answer(_ step: RecoveryStep) async throws -> RecoveryProgress {
        try payments.journal.requireDurable()
        let requests = try (step.requests ?? []).map(ImportedRequest.init)
        let signatures = try await signatures(in: step)
        let isComplete = step.isComplete
        let bookmark = try step.bookmark.map { written in
            guard let read = Bookmark(written) else {
                throw RequestError(.outOfRange, "bookmark", "is not a valid bookmark")
            }
            return read
        }
        var (claimed, obstacles) = try await claim()
        let term = try payments.journal.requireTerm(only?.term ?? step.term.map { Term($0) ?? -1 })
        let (key, hasAll, isManual) = (try await payments.bookmarkKey(), obstacles.isEmpty, only == nil)
        let start = try await payments.journal.write(in: term) { records in
            if isManual { try records.markAsRecovered() }
            for each in requests { try records.addRecovered(each.review, of: each.id, caller: each.caller) }
            if let bookmark, hasAll {
                try records.updateBookmarks(key) { $0.advance(to: bookmark, isBeyondGap: !isComplete) }
            }
            return try records.bookmarks(key).complete
        }
        var (conflicts, surveys) = ([String](), [Reply]())
        for (chain, payer) in exchange(&claimed, with: []) {
            let name = try await chain.context.nodes.chain()
            do {
                let own = signatures.filter { $0.chain == name && $0.sender == payer.address }
                conflicts += try await chain.recover(own, of: payer, mayStop: isManual)
                surveys.append(try await chain.survey(payer))
                claimed.append((chain, payer))
            } catch let error as SignerError where error.isOf(.needsConfirmation) && isComplete {
                obstacles.append(error)
            }
        }
        // All accounts or none, because the next call would make a confirmed one wait again.
        if isComplete {
            obstacles += surveys.contains(.awaitsExpiry) ? [.awaitsExpiry] : try await confirm(claimed, in: term)
        }
        let named = try await Payments.named(accounts)
        return RecoveryProgress { progress in
            progress.accounts = named
            progress.awaitsExpiry = surveys.contains(.awaitsExpiry)
            progress.isUpToDate = surveys.allSatisfy { $0 == .surveyed(isUpToDate: true) }
            progress.conflicts = conflicts
            progress.obstacles = obstacles.map(SignerRefusal.init)
            progress.term = "\(term)"
            progress.bookmark = WrittenJSON(start.json)
        }
    }

    private func signatures(in step: RecoveryStep) async throws -> [ImportedSignature] {
        let signatures = try (step.signatures ?? []).map(ImportedSignature.init)
        for signature in signatures {
            guard let chain = try await payments.chain(named: signature.chain) else {
                throw RequestError(
                    .outOfRange, "signatures", "contains a signature for a chain that the signer has no node for")
            }
            _ = try chain.context.payer(signature.sender)
        }
        return signatures
    }

    /// Takes every lock before the first address is stopped. Other signers may send for some of them.
    private func claim() async throws -> (claimed: [(any PayingChain, Payer)], obstacles: [SignerError]) {
        var (claimed, obstacles) = ([(any PayingChain, Payer)](), [SignerError]())
        for (chain, payer) in accounts {
            do throws(SignerError) {
                try payments.journal.claim(payer.address, on: await chain.context.nodes.chain())
                claimed.append((chain, payer))
            } catch {
                guard error.isOf(.addressInUse) else { throw error }
                obstacles.append(error)
            }
        }
        return (claimed, obstacles)
    }

    /// - Returns: the obstacles.
    private func confirm(_ accounts: [(any PayingChain, Payer)], in term: Term) async throws -> [SignerError] {
        var obstacles: [SignerError] = []
        for (chain, payer) in accounts {
            do {
                _ = try await chain.confirm(payer, .byAuditLog(), in: term)
            } catch let error as SignerError where error.isOf(.needsConfirmation) {
                obstacles.append(error)
            }
        }
        return obstacles
    }
}

extension Payments {
    /// As a ``PaymentLog`` names them.
    static func named(_ accounts: [(chain: any PayingChain, payer: Payer)]) async throws -> [RecoveredAccount] {
        var named: [RecoveredAccount] = []
        for (chain, payer) in accounts {
            let name = try await chain.context.nodes.name()
            named.append(
                RecoveredAccount {
                    $0.chainID = name.id
                    $0.address = payer.address.description
                })
        }
        return named
    }

    func bookmarkKey() async throws -> Int64 { Bookmarks.key(caller: caller, accounts: try await Self.named(accounts)) }
}
