// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
package import Protocol
package import Quorum
package import TextFormats

/// What an entry tells of a signature, an export or a refusal, for programs.
package struct AuditFacts: Equatable, Sendable {
    /// A signature with more actions has further entries before its own.
    package static let mostActions = 16
    /// For an entry about anything else.
    package static let none = AuditFacts(wallet: nil, intent: nil, note: nil)

    /// The wallet's id.
    package let wallet: [UInt8]?
    package let intent: JSONValue?
    /// The caller's own text.
    package let note: String?
    /// The id on the chain.
    package var transaction: String?
    /// What a signature took of each budget.
    package var charged: JSONValue?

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
        /// Begins a run, with the attestation document of its live key.
        case start
        case state, rules, grant, freeze, approval, signature, export, refusal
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

    /// The JSON whose SHA-256 is the entry's hash.
    fileprivate func json(run: [UInt8], number: UInt64, previous: [UInt8]) -> [UInt8] {
        JSONValue.fields([
            "run": .hex(run), "number": .number(number), "time_ms": .number(time), "kind": .string(kind.rawValue),
            "caller": decision.caller.map(JSONValue.string), "rule": decision.rule.map(JSONValue.string),
            "operation": decision.operation.map(JSONValue.hex), "text": .string(text),
            "wallet_id": facts.wallet.map(JSONValue.hex), "transaction_id": facts.transaction.map(JSONValue.string),
            "intent": facts.intent, "charged": facts.charged, "note": facts.note.map(JSONValue.string),
            "document": document.map { .string(Base64.encode($0)) }, "previous": .hex(previous),
        ]).compact()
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

    /// Makes and signs an entry.
    package init(_ event: AuditEvent, number: UInt64, previous: [UInt8], key: QuorumKeyPair) throws {
        let json = event.json(run: key.publicKey.run, number: number, previous: previous)
        self.init(event, previous, json, try Receipt(number: number, hash: SHA256.digest(json), key: key))
    }

    private init(_ event: AuditEvent, _ previous: [UInt8], _ json: [UInt8], _ receipt: Receipt) {
        (self.event, self.previous, self.receipt) = (event, previous, receipt)
        line =
            Array(json[..<(json.count - 1)])
            + Array(#","hash":"\#(Hex.encode(receipt.hash))","signature":"\#(Hex.encode(receipt.signature))"}"#.utf8)
    }

    /// Reads a line; nil unless it has exactly the bytes that an enclave writes. The signature is not verified.
    package init?(line: [UInt8]) {
        guard let value = try? JSONValue(parsing: line), let receipt = Receipt(value) else { return nil }
        func text(_ name: String) -> String? {
            if case .string(let text) = value.member(name) { text } else { nil }
        }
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
        facts.charged = value.member("charged")
        let event = AuditEvent(
            kind, at: Int64(clamping: time.magnitude), text("text") ?? "", decision, facts: facts,
            document: digits.isEmpty ? nil : Base64.decode(digits.span))
        let json = event.json(run: receipt.run, number: receipt.number, previous: previous)
        self.init(event, previous, json, receipt)
        guard self.line == line, SHA256.digest(json) == receipt.hash else { return nil }
    }

    /// The entry in one line for people.
    package var words: String {
        let (caller, rule) = (event.decision.caller.map { "\($0): " }, event.decision.rule.map { " (rule \"\($0)\")" })
        return "\(Moment(milliseconds: event.time).text)  \(receipt.name)  \(caller ?? "")\(event.text)\(rule ?? "")"
    }
}

extension Receipt {
    /// Signs a receipt, or with a nonce a head.
    package init(number: UInt64, hash: [UInt8], nonce: [UInt8]? = nil, key: QuorumKeyPair) throws {
        let unsigned = Receipt(run: key.publicKey.run, number: number, hash: hash, signature: [], nonce: nonce)
        self.init(
            run: unsigned.run, number: number, hash: hash, signature: try key.sign(unsigned.message), nonce: nonce)
    }

    private var message: [UInt8] {
        let purpose = Array((nonce == nil ? "renclave/audit/v1\0" : "renclave/audit-head/v1\0").utf8)
        return [purpose, run, number.littleEndianBytes, hash, nonce ?? []].flatMap(\.self)
    }

    /// Whether the enclave with this live key has signed it.
    package func isSigned(by key: QuorumPublicKey) -> Bool {
        run == key.run && (try? key.verify(signature, of: message)) != nil
    }

    /// The start of the run, and the number.
    package var name: String { "\(Hex.encode(run).prefix(8))/\(number)" }
}

extension QuorumPublicKey {
    /// The name of the run that has this live key.
    package var run: [UInt8] { Array(fingerprint.prefix(16)) }
}
