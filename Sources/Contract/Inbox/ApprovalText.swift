// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol

/// What an approver sees and signs. The enclave makes it from the transaction each time, so a screen needs no decoder:
/// the approval of any other text fits nothing.
package struct ApprovalText: Equatable, Sendable {
    /// One line for a person. Without a label, it continues the line above.
    package struct Line: Equatable, Sendable {
        package let label: String
        package let text: String

        package init(label: String, text: String) {
            self.label = label
            self.text = text
        }
    }

    /// Present if the order and the fee are left open.
    package struct Flexible: Equatable, Sendable {
        /// The caller's name for the payment.
        package let identifier: String
        /// The only run that signs it.
        package var run: [UInt8]

        package init(identifier: String, run: [UInt8]) {
            self.identifier = identifier
            self.run = run
        }
    }

    /// Milliseconds up to the year 6429, with which no sum overflows.
    package static let times: ClosedRange<Int64> = 0...1 << 47

    /// The fingerprint of the quorum key.
    package var quorumKey: [UInt8] = []
    package var caller = ""
    package var rule = ""
    package var needed = 0
    /// How many of the approvals may come from passkeys.
    package var mostPasskeys = 0
    /// Whether only the keys of members count.
    package var isForMembers = false
    /// Milliseconds since 1970, UTC.
    package var validUntil: Int64 = 0
    package var flexible: Flexible?
    /// Covers the wallet, the path, and all bytes that are not left open.
    package var hash: [UInt8] = []
    /// The caller's own words.
    package var note: String?
    /// The caller's name for the payment.
    package var paymentID: String?
    /// What moves nothing, or cannot be read. A caller can choose its labels.
    package var details: [Line] = []
    /// Receivers, amounts, warnings and the fee.
    package var summary: [Line] = []

    package init() {}

    /// Such as `1 approval`.
    package static func words(forApprovals count: Int) -> String { count == 1 ? "1 approval" : "\(count) approvals" }

    /// What the approver of a text signs.
    package static func approval(of text: [UInt8]) -> [UInt8] { Array("renclave/approval/v1\0".utf8) + text }

    /// What a person signs to reject a text. No text has a zero byte.
    package static func rejection(of text: [UInt8], reason: String) -> [UInt8] {
        Array("renclave/rejection/v1\0".utf8) + text + [0] + Array(reason.utf8)
    }
}

// MARK: As JSON

extension ApprovalText {
    private struct Keys: FieldSet {
        static let keys = Keys()
        static let fields = Fields(keys)

        let quorumKey = Field("quorum_key", Digits(32), "The quorum key's fingerprint.")
        let caller = Field("caller", Text(isVisible: true), "The caller that made the request.")
        let rule = Field("rule", Text(isVisible: true), "The rule that requires approvals.")
        let needed = Field("approvals_needed", Whole<Int>(1...Limits.members), "The number of approvals required.")
        let mostPasskeys = Field(
            "passkeys", Whole<Int>(0...Limits.members), "How many of the approvals can come from passkeys.")
        let isForMembers = Field("members_only", Truth(), "Whether only members' keys can approve.")
        let validUntil = Field("valid_until_ms", Whole<Int64>(ApprovalText.times), "When the approvals expire.")
        let flexible = Field(
            "flexible", Object(FlexibleKeys.keys).optional,
            "Present if the nonce or blockhash and the fee are left open.")
        let hash = Field("hash", Digits(32), "The hash of the bytes that can't change.")
        let note = WalletCalls.request.note
        let paymentID = WalletCalls.request.paymentID
        let details = Field("details", List(Object(LineKeys.keys)), "Everything that isn't in the summary.")
        let summary = Field("summary", List(Object(LineKeys.keys)), "What the operation does.")
    }

    private struct FlexibleKeys: FieldSet {
        static let keys = FlexibleKeys()

        let identifier = WalletCalls.Flexible.keys.identifier
        let run = Field("run", Digits(16), "The only run that can sign the request.")
    }

    /// The fields of a line.
    package struct LineKeys: FieldSet {
        /// The fields.
        package static let keys = LineKeys()

        let label = Field("label", Text(), "The line's label. Empty if the line continues the previous one.")
        let text = Field("text", Text(), "The line's text.")
    }

    /// Reads a text. It refuses one that an enclave would write in another way, so that nothing in it stays unseen.
    package init(_ bytes: [UInt8]) throws(RequestError) {
        let (body, keys) = (try JSONBody(bytes, Keys.fields), Keys.keys)
        func line(_ body: JSONBody) throws(RequestError) -> Line {
            try Line(label: body[LineKeys.keys.label], text: body[LineKeys.keys.text])
        }
        quorumKey = try body[keys.quorumKey]
        caller = try body[keys.caller]
        rule = try body[keys.rule]
        needed = try body[keys.needed]
        mostPasskeys = try body[keys.mostPasskeys]
        isForMembers = try body[keys.isForMembers]
        validUntil = try body[keys.validUntil]
        flexible = try body[keys.flexible].map { body throws(RequestError) in
            try Flexible(identifier: body[FlexibleKeys.keys.identifier], run: body[FlexibleKeys.keys.run])
        }
        hash = try body[keys.hash]
        note = try body[keys.note]
        paymentID = try body[keys.paymentID]
        details = try body[keys.details].map(line)
        summary = try body[keys.summary].map(line)
        guard self.bytes == bytes else {
            throw RequestError(.badEncoding, "text", "isn't in the exact format that an enclave writes")
        }
    }

    /// The exact bytes that are signed.
    package var bytes: [UInt8] {
        let keys = Keys.keys
        var object = JSONObject(capacity: 2048)
        object.write(keys.quorumKey, quorumKey)
        object.write(keys.caller, caller)
        object.write(keys.rule, rule)
        object.write(keys.needed, needed)
        object.write(keys.mostPasskeys, mostPasskeys)
        object.write(keys.isForMembers, isForMembers)
        object.write(keys.validUntil, validUntil)
        if let flexible {
            object.write(keys.flexible) { object in
                object.write(FlexibleKeys.keys.identifier, flexible.identifier)
                object.write(FlexibleKeys.keys.run, flexible.run)
            }
        }
        object.write(keys.hash, hash)
        object.write(keys.note, note)
        object.write(keys.paymentID, paymentID)
        object.write(keys.details, lines: details)
        object.write(keys.summary, lines: summary)
        return object.finished()
    }
}

extension JSONObject {
    /// Writes lines for people.
    package mutating func write(_ field: Field<List<Object>>, lines: [ApprovalText.Line]) {
        write(field, lines) { object, line in
            object.write(ApprovalText.LineKeys.keys.label, line.label)
            object.write(ApprovalText.LineKeys.keys.text, line.text)
        }
    }
}
