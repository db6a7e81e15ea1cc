// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
package import Protocol
import TextFormats

/// The part of an entry's JSON that does not depend on its place in the log. It is written before the log is locked.
package struct EntryFields: Sendable {
    /// Each member follows a comma.
    fileprivate var json: [UInt8] = []
    /// As its event has it.
    package fileprivate(set) var repeatKey: [UInt8]?

    /// At least as many bytes as the whole line has.
    package var lineBytes: Int { json.count + 400 }

    private mutating func key(_ name: StaticString) {
        json.append(atMost: name.utf8CodeUnitCount + 4) { output in
            output.append(literal: ",\"")
            output.append(literal: name)
            output.append(literal: "\":")
        }
    }

    fileprivate mutating func add(_ name: StaticString, text: String?) {
        guard let text else { return }
        key(name)
        JSONString.append(text, to: &json)
    }

    fileprivate mutating func add(_ name: StaticString, hex bytes: [UInt8]?) {
        guard let bytes else { return }
        key(name)
        json.append(atMost: 2 * bytes.count + 2) { $0.append(quotedHex: bytes) }
    }

    fileprivate mutating func add(_ name: StaticString, value: JSONValue?) {
        guard let value else { return }
        key(name)
        value.append(to: &json)
    }
}

extension AuditEvent {
    /// What its entry says, in the order of the format.
    package var fields: EntryFields {
        var fields = EntryFields()
        fields.add("time_ms", value: .number(time))
        fields.add("kind", text: kind.rawValue)
        fields.add("caller", text: decision.caller)
        fields.add("rule", text: decision.rule)
        fields.add("operation", hex: decision.operation)
        fields.add("text", text: text)
        fields.add("wallet_id", hex: facts.wallet)
        fields.add("wallet_name", text: facts.walletName)
        fields.add("imported", value: facts.isImported ? .bool(true) : nil)
        fields.add("transaction_id", text: facts.transaction)
        fields.add("replacement_key", hex: facts.replacementKey)
        fields.add("intent", value: facts.intent)
        fields.add("to_wallet", value: facts.toWallet)
        fields.add("charged", value: facts.charged)
        fields.add("request_key", hex: facts.requestKey)
        fields.add("because", value: facts.because)
        fields.add("approved_by", value: facts.approvedBy.map { .array($0.map(JSONValue.string)) })
        fields.add("rejected_by", text: facts.rejectedBy)
        fields.add("rejection_reason", text: facts.rejectionReason)
        fields.add("payer", value: facts.payer)
        fields.add("stops", value: facts.stops)
        fields.add("note", text: facts.note)
        fields.add("payment_id", text: facts.paymentID)
        fields.add("document", text: document.map { Base64.encode($0) })
        fields.repeatKey = repeatKey
        return fields
    }
}

/// Entries that follow each other, under one signature: that of the last, whose hash covers the earlier ones.
package struct EntryLines: Sendable {
    /// The lines so far. The last one ends after its hash.
    private var bytes: [UInt8] = []
    /// Of the last entry, without a signature.
    package private(set) var last: Receipt

    /// Begins with one entry.
    ///
    /// - Parameters:
    ///   - previous: the hash of the entry before it.
    ///   - capacity: bytes to reserve for all lines.
    package init(_ first: EntryFields, run: [UInt8], number: UInt64, previous: [UInt8], capacity: Int = 0) {
        last = Receipt(run: run, number: number, hash: previous, signature: [])
        bytes.reserveCapacity(capacity)
        write(first, number: number)
    }

    /// The length of the lines so far.
    package var byteCount: Int { bytes.count }

    /// Adds an entry, and leaves the one before it without a signature.
    package mutating func append(_ fields: EntryFields) {
        bytes.append(atMost: 2) { $0.append(literal: "}\n") }
        write(fields, number: last.number + 1)
    }

    /// All lines, each with its line feed.
    ///
    /// - Parameter signature: of ``last``; if it is empty, no line has one.
    package func text(signature: [UInt8]) -> [UInt8] {
        var text: [UInt8] = []
        append(to: &text, signature: signature)
        return text
    }

    /// Appends what ``text(signature:)`` gives.
    package func append(to text: inout [UInt8], signature: [UInt8]) {
        text.append(atMost: bytes.count + 2 * signature.count + 17) { output in
            output.append(bytes: bytes.span)
            if !signature.isEmpty {
                output.append(literal: #","signature":"#)
                output.append(quotedHex: signature)
            }
            output.append(literal: "}\n")
        }
    }

    /// An entry's hash is that of its JSON without `hash` and `signature`.
    private mutating func write(_ fields: EntryFields, number: UInt64) {
        let (start, run, previous) = (bytes.count, last.run, last.hash)
        bytes.append(atMost: fields.json.count + 2 * (run.count + previous.count) + 64) { output in
            output.append(literal: #"{"run":"#)
            output.append(quotedHex: run)
            output.append(literal: #","number":"#)
            output.append(digitsOf: number)
            output.append(bytes: fields.json.span)
            output.append(literal: #","previous":"#)
            output.append(quotedHex: previous)
            output.append(literal: "}")
        }
        let hash = SHA256.digest(bytes.span.extracting(droppingFirst: start))
        bytes.removeLast()
        bytes.append(atMost: 2 * hash.count + 10) { output in
            output.append(literal: #","hash":"#)
            output.append(quotedHex: hash)
        }
        last = Receipt(run: run, number: number, hash: hash, signature: [])
    }
}

extension OutputRawSpan {
    fileprivate mutating func append(quotedHex bytes: [UInt8]) {
        append(literal: "\"")
        Hex.append(bytes.span, to: &self)
        append(literal: "\"")
    }
}
