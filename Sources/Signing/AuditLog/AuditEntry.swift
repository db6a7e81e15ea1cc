// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
package import Protocol
package import Quorum
package import TextFormats

/// What an entry tells of a request, for programs.
package struct AuditFacts: Equatable, Sendable {
    /// A signature with more actions has further entries before its own.
    package static let mostActions = 16
    /// A line is short, so a signature with more approvers has no ``approvedBy``. Each has an entry before it.
    package static let mostApprovers = 16
    /// For an entry about anything else.
    package static let none = AuditFacts(wallet: nil, intent: nil, note: nil)

    /// The wallet's id.
    package let wallet: [UInt8]?
    /// Its name in the rules.
    package var walletName: String?
    /// Whether the wallet is an imported key.
    package var isImported = false
    package let intent: JSONValue?
    /// The caller's own text.
    package let note: String?
    /// The caller's name for the payment.
    package var paymentID: String?
    /// The own wallet that the transaction pays.
    package var toWallet: JSONValue?
    /// The id on the chain.
    package var transaction: String?
    /// Equal for signed transactions of which the chain executes at most one.
    package var replacementKey: [UInt8]?
    /// What a signature took of each budget.
    package var charged: JSONValue?
    /// The `key` of the request in the inbox. It joins a wait with its rejection or its signature.
    package var requestKey: [UInt8]?
    /// Why a request waits.
    package var because: JSONValue?
    /// Whose approvals a signature or an export had.
    package var approvedBy: [String]?
    package var rejectedBy: String?
    /// That person's own text.
    package var rejectionReason: String?
    /// The chain and the address of a rejection or of stops, which have no intent.
    package var payer: JSONValue?
    /// A list of payment IDs, and what has happened to each.
    package var stops: JSONValue?

    package init(wallet: [UInt8]?, intent: JSONValue?, note: String?, transaction: String? = nil) {
        self.wallet = wallet
        self.intent = intent
        self.note = note
        self.transaction = transaction
    }
}

/// Something that the audit log tells. It contains no secret, and its `text` has nothing that a caller chose.
package struct AuditEvent: Equatable, Sendable {
    /// What happened.
    package enum Kind: String, Sendable {
        /// Begins a run, or its part in a new file, with the attestation document of its live key.
        case start
        case state, rules, grant, freeze, approval, signature, export, refusal
        /// A request lacks approvals.
        case wait
        /// A person has rejected a request.
        case rejection
        /// A caller has cancelled, corrected, held or rejected payments.
        case stop
        /// The first actions of the signature that follows.
        case actions
        /// The number of calls that have no entries of their own.
        case count
    }

    package let kind: Kind
    /// Milliseconds since 1970, UTC.
    package let time: Int64
    package let text: String
    /// Its caller, rule and operation are in the entry.
    package let decision: Decision
    package let facts: AuditFacts
    package let document: [UInt8]?
    /// Set if a repeated call would tell the same again. Of events with one key, only the first is entered. It is not
    /// in the entry.
    package var repeatKey: [UInt8]?

    package init(
        _ kind: Kind, at time: Int64, _ text: String, _ decision: Decision = Decision(), facts: AuditFacts = .none,
        document: [UInt8]? = nil
    ) {
        self.kind = kind
        self.time = time
        self.text = text
        self.decision = decision
        self.facts = facts
        self.document = document
    }
}

/// One line of the audit log.
package struct AuditEntry: Sendable {
    package let event: AuditEvent
    /// The hash of the entry before it.
    package let previous: [UInt8]
    package let receipt: Receipt
    /// Without its line feed.
    package let line: [UInt8]
    /// The parsed line, so that a report doesn't parse it again.
    package let json: JSONValue

    /// False for an entry of a batch that only a later entry's signature covers. Its receipt has an empty signature.
    package var hasSignature: Bool { !receipt.signature.isEmpty }

    /// Reads a line; nil unless it has exactly the bytes that an enclave writes. The signature is not verified.
    package init?(line: [UInt8]) {
        guard let value = try? JSONValue(parsing: line), let receipt = Receipt(ofEntry: value) else { return nil }
        let text = value.text(_:)
        guard let kind = text("kind").flatMap(AuditEvent.Kind.init),
            case .integer(let time) = value.member("time_ms"),
            let previous = text("previous").flatMap(Hex.decode)
        else { return nil }
        var decision = Decision()
        (decision.caller, decision.rule, decision.operation) = (
            text("caller"), text("rule"), text("operation").flatMap(Hex.decode)
        )
        let digits = Array((text("document") ?? "").utf8)
        var facts = AuditFacts(
            wallet: text("wallet_id").flatMap(Hex.decode), intent: value.member("intent"), note: text("note"),
            transaction: text("transaction_id"))
        facts.walletName = text("wallet_name")
        facts.isImported = value.member("imported") == .bool(true)
        facts.paymentID = text("payment_id")
        facts.replacementKey = text("replacement_key").flatMap(Hex.decode)
        facts.toWallet = value.member("to_wallet")
        facts.charged = value.member("charged")
        facts.requestKey = text("request_key").flatMap(Hex.decode)
        facts.because = value.member("because")
        if case .array(let names) = value.member("approved_by") {
            facts.approvedBy = names.compactMap { if case .string(let name) = $0 { name } else { nil } }
        }
        facts.rejectedBy = text("rejected_by")
        facts.rejectionReason = text("rejection_reason")
        facts.payer = value.member("payer")
        facts.stops = value.member("stops")
        let event = AuditEvent(
            kind, at: Int64(clamping: time.magnitude), text("text") ?? "", decision, facts: facts,
            document: digits.isEmpty ? nil : Base64.decode(digits.span))
        let written = EntryLines(event.fields, run: receipt.run, number: receipt.number, previous: previous)
        guard written.text(signature: receipt.signature).dropLast() == line[...] else { return nil }
        self.event = event
        self.previous = previous
        self.receipt = receipt
        self.line = line
        json = value
    }

    /// The entry in one line for people.
    package var words: String {
        let (caller, rule) = (event.decision.caller.map { "\($0): " }, event.decision.rule.map { " (rule \"\($0)\")" })
        return "\(Moment(milliseconds: event.time).text)  \(receipt.name)  \(caller ?? "")\(event.text)\(rule ?? "")"
    }
}

extension Receipt {
    /// The same receipt with the signature of its run's live key; with a nonce, a head.
    package func signed(by key: QuorumKeyPair, nonce: [UInt8]? = nil) throws -> Receipt {
        let unsigned = Receipt(run: run, number: number, hash: hash, signature: [], nonce: nonce)
        return Receipt(run: run, number: number, hash: hash, signature: try key.sign(unsigned.message), nonce: nonce)
    }

    fileprivate var message: [UInt8] {
        var message = Array((nonce == nil ? "renclave/audit/v1\0" : "renclave/audit-head/v1\0").utf8)
        for part in [run, number.littleEndianBytes, hash, nonce ?? []] { message += part }
        return message
    }

    /// Whether the enclave with this live key has signed it.
    package func isSigned(by key: QuorumPublicKey) -> Bool { RunKey(key).hasSigned(self) }

    /// The start of the run, and the number.
    package var name: String { "\(Hex.encode(run).prefix(8))/\(number)" }
}

/// The live key of a run, read once for all its signatures.
package struct RunKey: Sendable {
    package let publicKey: QuorumPublicKey
    private let run: [UInt8]
    /// nil if libcrypto has failed. Then no signature is valid.
    private let point: P256.VerifyingKey?

    package init(_ key: QuorumPublicKey) {
        publicKey = key
        run = key.run
        point = try? P256.VerifyingKey(point: key.signingPoint)
    }

    /// Whether the receipt is of this run, and has its signature.
    package func hasSigned(_ receipt: Receipt) -> Bool {
        guard receipt.run == run, let point else { return false }
        return (try? point.verify(receipt.signature, digest: SHA256.digest(receipt.message))) == .valid
    }
}

extension QuorumPublicKey {
    /// The name of the run that has this live key.
    package var run: [UInt8] { Array(fingerprint.prefix(16)) }
}
