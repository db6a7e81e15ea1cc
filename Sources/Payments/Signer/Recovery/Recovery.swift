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
import Timing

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
    let isOfSignCall: Bool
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
        isOfSignCall = logged.isOfSignCall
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

/// A request for approvals, its rejection, a stop or a signature of another address, as the journal stores it.
struct ImportedRequest: Sendable {
    let id: PaymentID
    /// By the caller or the payer that each applies to.
    private(set) var reviews: [(subject: String, review: Review)] = []

    init(_ logged: RecoveredRequest) throws {
        id = PaymentID(logged.id)
        // The log doesn't name the inbox request, so the signer can't follow it.
        var (ofCaller, ofPayer): (Review, Review?) = (Review(exposure: .held), Review(exposure: .held))
        if logged.kind == RecoveredRequest.signatureKind {
            ofCaller = Review()
            ofCaller.signedFrom = [logged.payer ?? "unknown"]
            ofPayer = nil
        } else if let stop = try StoredStop(logged) {
            ofCaller = Review()
            ofCaller.add(stop: stop)
            ofPayer = ofCaller
        } else if let name = logged.rejectedBy {
            // For another caller, the payment returns to the approvers.
            let note = try logged.note.map { try JSONNode(text: $0, named: "note").note() }
            ofCaller = Review(rejections: [Rejection(note: note, name: name, reason: logged.rejectionReason)])
        }
        if logged.caller != nil || logged.payer == nil { reviews.append((logged.caller ?? "", ofCaller)) }
        if let payer = logged.payer, let ofPayer { reviews.append((payer, ofPayer)) }
    }
}

extension StoredStop {
    /// nil unless the entry is a stop.
    init?(_ logged: RecoveredRequest) throws {
        guard let word = logged.kind, word != RecoveredRequest.signatureKind else { return nil }
        guard let kind = PaymentStop.Kind(rawValue: word) else { throw RequestError(.outOfRange, "kind", "is unknown") }
        guard let terms = logged.terms.flatMap({ Hex.decode($0) }), terms.count == PaymentStop.termsBytes else {
            throw RequestError(.badEncoding, "terms", "must be \(PaymentStop.termsBytes) bytes in hex")
        }
        self.init(kind: kind, terms: terms, status: .logged)
    }
}

/// Answers `POST payments/recover`. `renclave payments recover` can read files and archives that the signer can't, and
/// sends their entries here in pages. A client that may repair can already confirm the journal, so this trusts it with
/// nothing new.
struct Recovery: Sendable {
    let payments: Payments

    func answer(_ step: RecoveryStep) async throws -> RecoveryProgress {
        try payments.journal.requireDurable()
        let extract = try await entries(in: step)
        let term = try payments.journal.requireTerm(step.term.map { Term($0) ?? -1 })
        for chain in payments.chains { _ = try await chain.context.nodes.chain() }
        _ = await payments.readings.firstReport(in: term)
        if extract.count > 0, let failure = await payments.readings.ask(.add(extract)).overall.failure {
            throw SignerError(.journalUnavailable, failure, hint: "run renclave payments recover again")
        }
        var (isUpToDate, obstacles) = (true, [SignerError]())
        for (chain, payer) in payments.accounts {
            do {
                if try await !chain.lookUpMore(for: payer) { isUpToDate = false }
                if step.isComplete { try await chain.compareWithChain(payer) }
            } catch let error as SignerError
                where error.isOf(.addressInUse) || error.isOf(.needsConfirmation) && step.isComplete
            {
                obstacles.append(error)
            }
        }
        // An unexplained nonce shows that the tool's logs are incomplete, also for the chains without nonces.
        if step.isComplete, obstacles.isEmpty {
            _ = await payments.readings.ask(.read(after: payments.clock.instant, .everything))
        }
        let bookmark = try await payments.commonBookmark()
        return RecoveryProgress { progress in
            progress.accounts = payments.knownAccounts.map(\.name.reported)
            progress.caller = payments.caller.isEmpty ? nil : payments.caller
            progress.isUpToDate = isUpToDate
            progress.conflicts = payments.readings.status.conflicts.sorted()
            progress.obstacles = obstacles.map(SignerRefusal.init)
            progress.term = "\(term)"
            progress.bookmark = WrittenJSON(bookmark.json)
        }
    }

    /// With each chain and sender in its usual spelling.
    private func entries(in step: RecoveryStep) async throws -> LogExtract {
        var extract = LogExtract(requests: step.requests ?? [])
        _ = try extract.requests.map(ImportedRequest.init)
        for var given in step.signatures ?? [] {
            let signature = try ImportedSignature(given)
            guard let chain = try await payments.chain(named: signature.chain) else {
                throw RequestError(
                    .outOfRange, "signatures", "contains a signature for a chain that the signer has no node for")
            }
            given.chainID = signature.chain.id
            given.from = try chain.context.payer(signature.sender).address.description
            extract.signatures.append(given)
        }
        return extract
    }
}

/// One of the signer's addresses, on a chain whose name is known.
struct KnownAccount: Sendable {
    let chain: any PayingChain
    let payer: Payer
    let name: AccountName
}

extension AccountName {
    var reported: RecoveredAccount {
        RecoveredAccount {
            $0.chainID = chain.id
            $0.address = address.description
        }
    }
}

extension Payments {
    /// Without a chain whose node has never responded, so that it holds up no other.
    var knownAccounts: [KnownAccount] {
        accounts.compactMap { chain, payer in
            chain.context.nodes.expectedChain.map {
                KnownAccount(chain: chain, payer: payer, name: AccountName(chain: $0, address: payer.address))
            }
        }
    }

    /// Changes with those addresses.
    var accountsKey: Int64 { Bookmark.key(caller: caller, accounts: knownAccounts.map(\.name)) }

    /// From where a reading serves all of them.
    func commonBookmark() async throws -> Bookmark {
        let accounts = knownAccounts.map(\.name)
        let stored = try await journal.read { try $0.bookmarks(of: accounts, caller: caller) }
        return Bookmark(covering: stored.map(\.bookmark))
    }
}
