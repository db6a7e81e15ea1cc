// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
import Protocol
import TextFormats

/// Rules that wait for members, in the form that clients, peers and the gateway's file share. Members sign only
/// ``document``; all else is reported by the gateway, or by the proposer.
package struct RulesProposal: Equatable, Sendable {
    /// How far it is.
    package enum State: String, CaseIterable, Sendable {
        case waiting
        /// It is or was in force.
        case loaded
        case dropped
        /// The enclave takes only higher versions, or other rules were loaded after it was proposed.
        case outdated
    }

    /// One change in the proposer's words, for the console and for notices.
    package struct Change: Equatable, Sendable {
        package let text: String
        package let permitsMore: Bool

        package init(_ text: String, permitsMore: Bool) {
            self.text = text
            self.permitsMore = permitsMore
        }
    }

    /// One member's approval.
    package struct Approval: Equatable, Sendable {
        package let given: RulesApproval
        /// Milliseconds since 1970, like all times here.
        package let time: Int64

        package init(_ given: RulesApproval, at time: Int64) {
            self.given = given
            self.time = time
        }
    }

    /// Who has closed it, and why.
    package struct Drop: Equatable, Sendable {
        package let name: String
        package let reason: String
        package let time: Int64
    }

    /// The most changes in a proposal.
    package static let mostChanges = 48
    /// The most bytes in the text of one.
    package static let changeBytes = 400
    /// The most approvals of the rules, and of the grant.
    package static let mostApprovals = Limits.members

    /// The first 16 bytes of the SHA-256 of the document.
    package let identifier: [UInt8]
    package let version: Int64
    package let document: String
    package let proposer: String
    package let proposedAt: Int64
    package let note: String?
    package let changes: [Change]
    package let needed: Int
    package var approvals: [Approval] = []
    /// Members' approvals of the grant for its budgets.
    package var grants: [SignedText] = []
    package var drop: Drop?
    package var loadedAt: Int64?
    /// Of the rules that were active when it was proposed; nil if none were, and from an earlier release.
    package var baseVersion: Int64?
    /// Not stored: the gateway finds it out each time.
    package var isOutdated = false

    /// Reads the body of `POST /proposals`.
    package init(_ body: JSONBody, identifier: [UInt8], version: Int64, at time: Int64) throws(RequestError) {
        let keys = Keys.keys
        self.identifier = identifier
        self.version = version
        document = try body[keys.document]
        proposer = try body[keys.proposer]
        proposedAt = time
        note = try body[keys.note]
        changes = try body[keys.changes].map { body throws(RequestError) in
            try Change(body[Change.Keys.keys.text], permitsMore: body[Change.Keys.keys.permitsMore])
        }
        needed = try body[keys.needed]
    }

    /// The id in hexadecimal digits.
    package var name: String { Hex.encode(identifier) }

    /// Proposes its change on the active rules.
    package var commandToRepeat: String { "renclave rules propose --again \(name)" }

    /// A dropped proposal can still be loaded, because its approvals stay valid.
    package var state: State {
        if loadedAt != nil { return .loaded }
        if drop != nil { return .dropped }
        return isOutdated ? .outdated : .waiting
    }
}

// MARK: As JSON

extension RulesProposal {
    /// Its fields.
    package struct Keys: FieldSet {
        /// The fields.
        package static let keys = Keys()

        package let identifier = Field(
            "proposal", Digits(16),
            "The proposal's ID in the inbox: the first 16 bytes of the SHA-256 of its `document`.")
        let version = Field("version", Whole<Int64>(1...1 << 53), "The version in the document.")
        let state = Field("state", Choice<State>(), "The proposal's current state.")
        package let document = RulesCalls.document
        package let proposer = Field(
            "proposed_by", Text(Limits.aliasBytes, isVisible: true), "Who proposed it (unverified).")
        let proposedAt = Field(
            "proposed_ms", Whole<Int64>(ApprovalText.times), "When it was proposed, in milliseconds since 1970.")
        package let note = Field("note", Text(1...256, isVisible: true).optional, "The proposer's note.")
        package let changes = Field(
            "changes", List(Object(Change.Keys.keys), 0...RulesProposal.mostChanges),
            """
            The changes as the proposer describes them (unverified). Each member's tool works out the changes \
            independently.
            """)
        package let needed = Field(
            "approvals_needed", Whole<Int>(1...Limits.members), "How many members must approve (unverified).")
        let approvals = Field(
            "approvals", List(Object(RulesProposal.approvalFields), 0...RulesProposal.mostApprovals),
            "The approvals so far. While a version is void, only approvals that name that version are listed.")
        let grants = Field(
            "grants", List(Object(SignedText.Keys.keys), 0...RulesProposal.mostApprovals),
            "Members' approvals of the budget grant (unverified).")
        let drop = Field("dropped", Object(Drop.Keys.keys).optional, "Who has dropped it, and why.")
        let loadedAt = Field(
            "loaded_ms", Whole<Int64>(ApprovalText.times).optional,
            "When a gateway first saw these rules become active.")
        let baseVersion = Field(
            "base_version", Whole<Int64>(1...1 << 53).optional, "The version that was active when it was proposed.")
    }

    /// All fields.
    package static let fields = Fields(Keys.keys)

    fileprivate static let time = Field("time_ms", Whole<Int64>(ApprovalText.times), "When the gateway received it.")
    private static let approvalFields = Fields(
        Fields(SealedSeed.Approval.keys).all + RulesApproval.proposalFields + [time])

    package init(_ body: JSONBody) throws(RequestError) {
        let keys = Keys.keys
        try self.init(body, identifier: body[keys.identifier], version: body[keys.version], at: body[keys.proposedAt])
        approvals = try body[keys.approvals].map { body throws(RequestError) in
            try Approval(RulesApproval(body), at: body[Self.time])
        }
        grants = try body.texts(keys.grants)
        drop = try body[keys.drop].map { body throws(RequestError) in try Drop(body, at: body[Self.time]) }
        loadedAt = try body[keys.loadedAt]
        baseVersion = try body[keys.baseVersion]
        isOutdated = try body[keys.state] == .outdated
    }

    /// Writes its fields.
    package func write(to object: inout JSONObject) {
        let keys = Keys.keys
        object.write(keys.identifier, identifier)
        object.write(keys.version, version)
        object.write(keys.state, state)
        object.write(keys.document, document)
        object.write(keys.proposer, proposer)
        object.write(keys.proposedAt, proposedAt)
        object.write(keys.note, note)
        object.write(keys.changes, changes) { $1.write(to: &$0) }
        object.write(keys.needed, needed)
        object.write(keys.approvals, approvals) { object, approval in
            approval.given.write(to: &object)
            object.write(Self.time, approval.time)
        }
        object.write(keys.grants, texts: grants)
        if let drop {
            object.write(keys.drop) { object in
                object.write(Drop.Keys.keys.name, drop.name)
                object.write(Drop.Keys.keys.reason, drop.reason)
                object.write(Self.time, drop.time)
            }
        }
        object.write(keys.loadedAt, loadedAt)
        object.write(keys.baseVersion, baseVersion)
    }

    /// As an object.
    package var json: [UInt8] {
        var object = JSONObject(capacity: 2 * document.utf8.count + 4096)
        write(to: &object)
        return object.finished()
    }
}

extension RulesProposal.Change {
    fileprivate struct Keys: FieldSet {
        static let keys = Keys()

        let text = Field(
            "text", Text(1...RulesProposal.changeBytes, isVisible: true), "A one-line description of the change.")
        let permitsMore = Field("permits_more", Truth(), "Whether it may permit more than before.")
    }

    /// Writes its fields.
    package func write(to object: inout JSONObject) {
        object.write(Keys.keys.text, text)
        object.write(Keys.keys.permitsMore, permitsMore)
    }
}

extension RulesProposal.Drop {
    /// Its fields.
    package struct Keys: FieldSet {
        /// The fields.
        package static let keys = Keys()

        package let name = Field(
            "name", Text(Limits.aliasBytes, isVisible: true), "Who dropped the proposal (unverified).")
        let reason = InboxCalls.reason
        let time = RulesProposal.time
    }

    package init(_ body: JSONBody, at time: Int64) throws(RequestError) {
        try self.init(name: body[Keys.keys.name], reason: body[Keys.keys.reason], time: time)
    }
}
