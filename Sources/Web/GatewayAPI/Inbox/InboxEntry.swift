// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import Protocol

/// An operation in the inbox, in the form that clients, peers and the gateway's file share. Only ``text`` is signed;
/// all else is the gateway's unchecked word.
package struct InboxEntry: Equatable, Sendable {
    /// How far it is.
    package enum State: String, CaseIterable, Sendable {
        case waiting
        /// The caller gets its signature when it asks again.
        case approved
        case rejected
        case signed
        /// Its run does not answer or has lost the grant, its rules have changed, its caller has withdrawn it, or
        /// another entry has taken its place.
        case stale
    }

    /// One person's approval.
    package struct Approval: Equatable, Sendable {
        package let signature: ApproverSignature
        /// Milliseconds since 1970, like all times here.
        package let time: Int64
        /// Set when the enclave no longer counts it.
        package var isVoid = false

        package init(_ signature: ApproverSignature, at time: Int64) {
            self.signature = signature
            self.time = time
        }
    }

    /// Who has said no, and why.
    package struct Rejection: Equatable, Sendable {
        package let name: String
        package let reason: String
        /// For a whole list, all of its rows have the same.
        package let time: Int64
        package var isOfList: Bool

        package init(name: String, reason: String, at time: Int64, isOfList: Bool = false) {
            self.name = name
            self.reason = reason
            self.time = time
            self.isOfList = isOfList
        }
    }

    /// The first 16 bytes of the SHA-256 of the text.
    package let identifier: [UInt8]
    /// The same for all entries of one request.
    package let key: [UInt8]
    package let text: ApprovalText
    package let askedAt: Int64
    /// Whose approvals count.
    package var approvers: [String]
    package var approvals: [Approval] = []
    package var rejection: Rejection?
    package var signedAt: Int64?
    /// The id on the chain.
    package var transaction: String?
    /// Set if approving may pay a second time.
    package var warning: String?
    /// Why it needs approvals.
    package var because: WaitingCause?
    /// nil if an earlier release has made it.
    package var rules: RulesStamp?
    /// Set if budgets count it, and its run has given their grant away.
    package var hasLostGrant = false
    /// Set once its caller has taken it back. It can still be rejected.
    package var isWithdrawn = false
    /// The caller's name for the list that it belongs to.
    package var list: String?
    /// Whether its rule has `passkey_lists`.
    package var acceptsPasskeyLists: Bool
    /// Not stored: the gateway finds it out each time.
    package var isStale = false
    /// Not stored either.
    package var recipientHistory: RecipientHistory?
    /// Not stored either.
    package var approvalLoss: ApprovalLoss?

    package init(_ request: InboxRequest, at time: Int64) throws(RequestError) {
        identifier = request.identifier
        key = request.key
        text = try ApprovalText(request.text)
        askedAt = time
        approvers = request.approvers
        rules = request.rules
        list = request.list
        acceptsPasskeyLists = request.acceptsPasskeyLists == true
    }

    /// The approvals that are not void.
    package var signatures: [ApproverSignature] { approvals.filter { !$0.isVoid }.map(\.signature) }

    /// How many people count.
    ///
    /// - Parameter others: those who have approved with files.
    package func count(with others: [String] = []) -> Int {
        let byKey = Set(signatures.filter { $0.assertion == nil }.map(\.name) + others)
        return byKey.count + min(signatures.count { !byKey.contains($0.name) }, text.mostPasskeys)
    }

    package var state: State {
        if signedAt != nil { return .signed }
        if rejection != nil { return .rejected }
        if isStale || isWithdrawn { return .stale }
        return count() >= text.needed ? .approved : .waiting
    }
}

// MARK: As JSON

extension InboxEntry {
    /// Its fields.
    package struct Keys: FieldSet {
        /// The fields.
        package static let keys = Keys()

        let identifier = InboxCalls.request
        let key = Field("key", Digits(32), "The same for all entries that belong to one caller's request.")
        let text = InboxCalls.text
        let state = Field("state", Choice<State>(), "The request's current state.")
        let askedAt = Field(
            "asked_ms", Whole<Int64>(ApprovalText.times),
            "When the caller first sent the request, in milliseconds since 1970.")
        let approvers = Field(
            "approvers", List(Text(Limits.aliasBytes), 0...2 * Limits.members), "The people whose approvals count.")
        let approvals = Field(
            "approvals", List(Object(ApprovalKeys.fields), 0...2 * Limits.members), "The approvals so far.")
        let rejection = Field("rejection", Object(RejectionKeys.keys).optional, "Who has rejected it, and why.")
        let signedAt = Field("signed_ms", Whole<Int64>(ApprovalText.times).optional, "When it was first signed.")
        let transaction = Field("transaction_id", Text(1...128).optional, "The on-chain transaction ID.")
        let warning = Field("warning", Text(1...512).optional, "Present if approving it may pay a second time.")
        let because = WaitingCause.field
        let list = WalletCalls.request.list
        let acceptsPasskeyLists = Field(
            "passkey_lists", Truth().optional, "Present if a passkey can decide on it as part of a list.")
        let rules = Field(
            "rules", Object(StampKeys.keys).optional, "The rules that were active when the request's text was created.")
        let hasLostGrant = Field(
            "grant_moved", Truth().optional,
            """
            Present if the request counts against a budget and the enclave that has the request has handed over \
            the budget grant.
            """)
        let isWithdrawn = Field("withdrawn", Truth().optional, "Present if its caller has withdrawn it.")
        let recipientHistory = Field(
            "recipient_history", Choice<RecipientHistory>().optional,
            "For a waiting plain payment: present unless the audit log has an earlier payment to its recipient.")
        let approvalLoss = Field(
            "approval_loss", Choice<ApprovalLoss>().optional,
            "Why the approvals of an earlier request for this payment no longer count.")
    }

    private struct StampKeys: FieldSet {
        static let keys = StampKeys()

        let version = Field("version", Whole<Int64>(1...1 << 53), "The rules version.")
        let digest = Field("digest", Digits(16), "A digest of the parts of the rules that apply to this caller.")
    }

    private enum ApprovalKeys {
        static let time = Field("time_ms", Whole<Int64>(ApprovalText.times), "When the gateway received the approval.")
        static let isVoid = Field("void", Truth().optional, "Present if the enclave no longer counts this approval.")
        static let fields = Fields(Fields(ApproverSignature.Keys.keys).all + [time, isVoid])
    }

    private struct RejectionKeys: FieldSet {
        static let keys = RejectionKeys()

        let name = ApproverSignature.Keys.keys.name
        let reason = InboxCalls.reason
        let time = ApprovalKeys.time
        let isOfList = Field("whole_list", Truth().optional, "Present if the person has rejected its whole list.")
    }

    /// All fields.
    package static let fields = Fields(Keys.keys)

    package init(_ body: JSONBody) throws(RequestError) {
        let keys = Keys.keys
        identifier = try body[keys.identifier]
        key = try body[keys.key]
        text = try ApprovalText(Array(body[keys.text].utf8))
        isStale = try body[keys.state] == .stale
        askedAt = try body[keys.askedAt]
        approvers = try body[keys.approvers]
        approvals = try body[keys.approvals].map { body throws(RequestError) in
            var approval = try Approval(ApproverSignature(body), at: body[ApprovalKeys.time])
            approval.isVoid = try body[ApprovalKeys.isVoid] ?? false
            return approval
        }
        rejection = try body[keys.rejection].map { body throws(RequestError) in
            let keys = RejectionKeys.keys
            return try Rejection(
                name: body[keys.name], reason: body[keys.reason], at: body[keys.time],
                isOfList: body[keys.isOfList] ?? false)
        }
        signedAt = try body[keys.signedAt]
        transaction = try body[keys.transaction]
        warning = try body[keys.warning]
        list = try body[keys.list]
        acceptsPasskeyLists = try body[keys.acceptsPasskeyLists] ?? false
        hasLostGrant = try body[keys.hasLostGrant] ?? false
        isWithdrawn = try body[keys.isWithdrawn] ?? false
        recipientHistory = try body[keys.recipientHistory]
        approvalLoss = try body[keys.approvalLoss]
        because = try body[keys.because].map { body throws(RequestError) in try WaitingCause(body) }
        rules = try body[keys.rules].map { body throws(RequestError) in
            try RulesStamp(version: UInt64(body[StampKeys.keys.version]), digest: body[StampKeys.keys.digest])
        }
    }

    /// Writes its fields.
    package func write(to object: inout JSONObject) {
        let keys = Keys.keys
        object.write(keys.identifier, identifier)
        object.write(keys.key, key)
        object.write(keys.text, String(decoding: text.bytes, as: UTF8.self))
        object.write(keys.state, state)
        object.write(keys.askedAt, askedAt)
        object.write(keys.approvers, approvers)
        object.write(keys.approvals, approvals) { object, approval in
            approval.signature.write(to: &object)
            object.write(ApprovalKeys.time, approval.time)
            object.write(ApprovalKeys.isVoid, approval.isVoid ? true : nil)
        }
        if let rejection {
            object.write(keys.rejection) { object in
                object.write(RejectionKeys.keys.name, rejection.name)
                object.write(RejectionKeys.keys.reason, rejection.reason)
                object.write(RejectionKeys.keys.time, rejection.time)
                object.write(RejectionKeys.keys.isOfList, rejection.isOfList ? true : nil)
            }
        }
        object.write(keys.signedAt, signedAt)
        object.write(keys.transaction, transaction)
        object.write(keys.warning, warning)
        object.write(keys.hasLostGrant, hasLostGrant ? true : nil)
        object.write(keys.isWithdrawn, isWithdrawn ? true : nil)
        object.write(keys.recipientHistory, recipientHistory)
        object.write(keys.approvalLoss, approvalLoss)
        object.write(because: because)
        object.write(keys.list, list)
        object.write(keys.acceptsPasskeyLists, acceptsPasskeyLists ? true : nil)
        if let rules {
            object.write(keys.rules) { object in
                object.write(StampKeys.keys.version, Int64(clamping: rules.version))
                object.write(StampKeys.keys.digest, rules.digest)
            }
        }
    }

    /// As an object.
    package var json: [UInt8] {
        var object = JSONObject(capacity: 4096)
        write(to: &object)
        return object.finished()
    }
}
