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

/// A signature that `POST payments/recover` has received.
struct ImportedSignature: Sendable {
    private static let fields = [
        "chain_id", "from", "id", "note", "time_ms", "nonce", "transaction_id", "cancels", "to", "name", "amount",
        "credited", "token", "units",
    ]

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

    init(_ node: JSONNode) throws {
        let fields = try node.object(Self.fields)
        let (chainID, hash) = (try fields.required("chain_id"), try fields.required("transaction_id"))
        guard let chain = ChainName(try chainID.string()) else {
            throw chainID.refusal(.outOfRange, "is not a valid chain")
        }
        guard let transaction = ChainName.transactionID(in: try hash.string()) else {
            throw hash.refusal(.badEncoding, "is not a valid transaction ID")
        }
        self.chain = chain
        self.transaction = transaction
        sender = try chain.network.address(in: fields.required("from"))
        id = try fields["id"]?.string()
        note = try fields["note"]?.note()
        time = Moment(milliseconds: Int64(try fields.required("time_ms").amount(bits: 48).low))
        nonce = chain.evmID == nil ? nil : Int64(try fields.required("nonce").amount(bits: 61).low)
        isCancellation = try fields["cancels"]?.truth() == true
        summary = try PaymentSummary(
            recipient: fields["to"]?.string(), name: fields["name"]?.string(), amount: fields["amount"]?.string())
        transfer = try fields["units"].map { units in
            try LoggedTransfer(
                recipient: chain.network.address(in: fields["credited"] ?? fields.required("to")),
                amount: units.amount(), token: fields["token"].map(chain.network.address))
        }
    }
}

/// A request for approvals, or its rejection, that `POST payments/recover` has received.
struct ImportedRequest: Sendable {
    static let fields = ["id", "caller", "note", "rejected_by", "rejection_reason"]

    let id: PaymentID
    let caller: String
    let review: Review

    init(_ node: JSONNode) throws {
        let fields = try node.object(Self.fields + ["time_ms"])
        id = PaymentID(try fields.required("id").string())
        caller = try fields["caller"]?.string() ?? ""
        if let name = try fields["rejected_by"]?.string() {
            let reason = try fields["rejection_reason"]?.string()
            review = Review(rejections: [Rejection(note: try fields["note"]?.note(), name: name, reason: reason)])
        } else {
            // The log doesn't name the inbox request, so the signer can't follow it.
            review = Review(exposure: .unknown)
        }
    }
}

/// Answers `POST payments/recover`. `renclave payments recover` verifies the audit log, and sends its signatures here
/// in pages. A client of the signer can already confirm the journal, so this trusts it with nothing new.
struct Recovery: Sendable {
    /// The most signatures in one call, unless one nonce has more.
    static let pageSize = 1000

    let payments: Payments
    /// Set while the signer catches up by itself. It then leaves the other addresses alone.
    var only: (chain: any PayingChain, payers: [Payer], term: Term)?

    private var accounts: [(chain: any PayingChain, payer: Payer)] {
        guard let only else { return payments.accounts }
        return only.payers.map { (only.chain, $0) }
    }

    func answer(_ body: [UInt8]) async throws -> WrittenJSON {
        try payments.journal.requireDurable()
        let object = try JSONNode(body: body).object(["signatures", "requests", "complete", "term", "bookmark"])
        let requests = try (object["requests"]?.elements(atMost: Self.pageSize) ?? []).map(ImportedRequest.init)
        let signatures = try await signatures(in: object)
        let isComplete = try object["complete"]?.truth() == true
        let bookmark = try object["bookmark"].map { node in
            guard let read = Bookmark(try JSONValue(parsing: WrittenJSON(node).bytes)) else {
                throw node.refusal(.outOfRange, "is not a valid bookmark")
            }
            return read
        }
        var (claimed, obstacles) = try await claim()
        let term = try payments.journal.requireTerm(only?.term ?? object["term"].map { Term(try $0.string()) ?? -1 })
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
        return .object([
            ("accounts", WrittenJSON(.array(try await Payments.named(accounts)))),
            ("awaits_expiry", WrittenJSON(.bool(surveys.contains(.awaitsExpiry)))),
            ("up_to_date", WrittenJSON(.bool(surveys.allSatisfy { $0 == .surveyed(isUpToDate: true) }))),
            ("conflicts", .list(conflicts.map(WrittenJSON.text))), ("obstacles", .list(obstacles.map(\.body))),
            ("term", .text("\(term)")), ("bookmark", WrittenJSON(start.json)),
        ])
    }

    private func signatures(in object: JSONBody) async throws -> [ImportedSignature] {
        let signatures = try (object["signatures"]?.elements(atMost: 20 * Self.pageSize) ?? []).map(
            ImportedSignature.init)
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
    static func named(_ accounts: [(chain: any PayingChain, payer: Payer)]) async throws -> [JSONValue] {
        var named: [JSONValue] = []
        for (chain, payer) in accounts {
            let name = try await chain.context.nodes.name()
            named.append(.fields(["chain_id": .string(name.id), "address": .string(payer.address.description)]))
        }
        return named
    }

    func bookmarkKey() async throws -> Int64 { Bookmarks.key(caller: caller, accounts: try await Self.named(accounts)) }
}
