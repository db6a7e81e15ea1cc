// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent
import TextFormats

/// The request of `POST payments/recover`.
package struct RecoveryStep: APIObject {
    package static var name: String? { "Signatures" }

    package var signatures: [RecoveredSignature]?
    package var requests: [RecoveredRequest]?
    package var isComplete = false
    package var term: String?
    package var bookmark: WrittenJSON?

    package static let members: [Member<Self>] = [
        Member(
            \.signatures, "signatures", List(Nested<RecoveredSignature>(), 0...20 * pageSize).optional,
            "Signatures from the verified audit log."),
        Member(
            \.requests, "requests", List(Nested<RecoveredRequest>(), 0...pageSize).optional,
            "Requests for approvals and rejections from that log."),
        Member(\.isComplete, "complete", TrueOrAbsent(), "Whether all signatures have now been imported."),
        Member(
            \.term, "term", Text().optional,
            "From an earlier response. The call fails if the signer has reconnected since."),
        Member(
            \.bookmark, "bookmark", Forms.written("an object", ["type": "object"]).optional,
            "Ignored. The signer keeps its own place in the log."),
    ]

    package init() {}

    /// The most signatures in one call, unless one nonce has more.
    package static let pageSize = 1000
}

/// The response of `POST payments/recover`.
package struct RecoveryProgress: APIObject {
    package static var name: String? { "Recovery" }

    package var accounts: [RecoveredAccount] = []
    package var awaitsExpiry = false
    package var isUpToDate = false
    package var conflicts: [String] = []
    package var obstacles: [SignerRefusal] = []
    package var term = ""
    package var bookmark = WrittenJSON.null
    package var caller: String?

    package static let members: [Member<Self>] = [
        Member(\.accounts, "accounts", List(Nested<RecoveredAccount>()), "One entry for each address on each chain."),
        Member(
            \.awaitsExpiry, "awaits_expiry", Truth(),
            "Always false."
        ),
        Member(\.isUpToDate, "up_to_date", Truth(), "False while the signer is still looking up transactions."),
        Member(\.conflicts, "conflicts", List(Text()), "The IDs that the journal already uses for different payments."),
        Member(
            \.obstacles, "obstacles", List(SignerRefusal.form), "Errors that explain why an address is still blocked."),
        Member(\.term, "term", Text(), "Identifies the signer's connection to its journal."),
        Member(
            \.bookmark, "bookmark", Forms.written("an object", ["type": "object"]),
            "The journal's place in the audit log, from which a recovery reads."),
        Member(\.caller, "caller", Text().optional, "The signer's caller."),
    ]

    package init() {}
}

/// One address on one chain.
package struct RecoveredAccount: APIObject {
    package var chainID = ""
    package var address = ""

    package static let members: [Member<Self>] = [
        Member(\.chainID, "chain_id", Text(), "The chain ID for an EVM chain, or the name for any other chain."),
        Member(\.address, "address", Text(), "One of the signer's addresses."),
    ]

    package init() {}
}

/// A signature as the audit log shows it. A bookmark stores it in this form too.
package struct RecoveredSignature: APIObject, Equatable {
    package var chainID = ""
    package var from = ""
    package var id: String?
    package var note: String?
    package var time: Int64 = 0
    package var nonce: Amount?
    package var transaction = ""
    package var isCancellation = false
    package var to: String?
    package var credited: String?
    package var recipientName: String?
    package var amount: String?
    package var units: Amount?
    package var token: String?
    /// Set by the signer when it removes an ID that its `sign` call keeps. It's neither sent nor stored.
    package var isOfSignCall = false

    package static let members: [Member<Self>] = [
        Member(\.chainID, "chain_id", Text(), "The chain ID for an EVM chain, or the name for any other chain."),
        Member(\.from, "from", Text(), "The sender's address."),
        Member(\.id, "id", Text().optional, "The payment ID."),
        Member(\.note, "note", Text().optional, "The client's note."),
        Member(\.time, "time_ms", Forms.count, "When it was signed, in milliseconds since 1970."),
        Member(\.nonce, "nonce", Forms.digits.optional, "The transaction's nonce. Required on EVM chains."),
        Member(\.transaction, "transaction_id", Text(), "The transaction's ID."),
        Member(\.isCancellation, "cancels", TrueOrAbsent(), "True if it cancels a payment."),
        Member(\.to, "to", Text().optional, "The recipient's address."),
        Member(
            \.credited, "credited", Text().optional,
            "The account that a plain payment credits, such as a token account. Defaults to `to`."),
        Member(\.recipientName, "name", Text().optional, "The recipient's name in the rules."),
        Member(\.amount, "amount", Text().optional, "The amount, with its symbol."),
        Member(\.units, "units", Forms.digits.optional, "The amount of a plain payment, in the asset's smallest unit."),
        Member(\.token, "token", Text().optional, "The token's contract or mint address."),
    ]

    package init() {}
}

/// A request for approvals, or its rejection, as the audit log shows it. A bookmark stores it in this form too.
package struct RecoveredRequest: APIObject, Equatable {
    package var id = ""
    package var caller: String?
    package var note: String?
    package var rejectedBy: String?
    package var rejectionReason: String?
    package var time: Int64?
    package var payer: String?
    package var kind: String?
    package var terms: String?

    package static let members: [Member<Self>] = [
        Member(\.id, "id", Text(), "The payment ID."),
        Member(\.caller, "caller", Text().optional, "The caller that made the request."),
        Member(\.note, "note", Text().optional, "The client's note."),
        Member(\.rejectedBy, "rejected_by", Text().optional, "Who rejected it, if a person did."),
        Member(\.rejectionReason, "rejection_reason", Text().optional, "The reason that they gave."),
        Member(\.time, "time_ms", Forms.count.optional, "When it was logged, in milliseconds since 1970."),
        Member(\.payer, "payer", Text().optional, "The paying account: its network, any chain ID, and its address."),
        Member(
            \.kind, "kind", Text().optional,
            "The kind of a stop, or `signature` if the caller had the ID signed for another address."),
        Member(\.terms, "terms", Text().optional, "The digest of a stop's terms, in hexadecimal."),
    ]

    package init() {}
}
