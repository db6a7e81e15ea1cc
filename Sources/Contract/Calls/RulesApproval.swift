// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import TextFormats

/// A member's approval of rules.
///
/// The approvals of a proposal lie with the gateway, which could keep them back. So they name the rules against which
/// the member was shown the changes. Those in files stay with the members, and name none.
package struct RulesApproval: Equatable, Sendable {
    /// Keeps a proposal from ending a later freeze in the released form.
    package static let liftsFreeze = Field(
        "lifts_freeze", Whole<Int64>(0...(1 << 53)).optional,
        "For a proposal: the highest version that the member knows has been voided or replaced.")
    /// Keeps a proposal from undoing rules that its approvers never saw.
    package static let base = Field(
        "base", Object(RulesMark.Keys.keys).optional,
        "For a proposal: the rules that the member's list of changes was based on.")
    /// What the approval of a proposal has beyond that of a file.
    package static let proposalFields: [any DeclaredField] = [liftsFreeze, base]

    package let signed: OperationApproval
    /// nil unless it approves a proposal.
    package let liftsFreeze: UInt64?
    /// nil unless it approves a proposal, and from an earlier release.
    package let base: RulesMark?

    package init(_ signed: OperationApproval, liftsFreeze: UInt64? = nil, base: RulesMark? = nil) {
        self.signed = signed
        self.liftsFreeze = liftsFreeze
        self.base = base
    }

    package init(_ body: JSONBody) throws(RequestError) {
        try self.init(
            OperationApproval(body), liftsFreeze: body[Self.liftsFreeze].map { UInt64($0) },
            base: body[Self.base].map(RulesMark.init))
    }

    package var memberAlias: String { signed.memberAlias }

    /// Whether it counts in an enclave in which a freeze in the released form has voided this version.
    package func lifts(freezeOf version: UInt64) -> Bool {
        guard let liftsFreeze else { return true }
        return liftsFreeze >= version
    }

    /// Whether other rules than its document have been active since its base.
    package func isOutdated(for document: RulesMark, lastActive: RulesMark) -> Bool {
        guard let base else { return false }
        return !base.isAtLeast(lastActive) && !document.matches(lastActive)
    }

    /// As an element of `approvals`.
    package var json: JSONValue {
        guard case .object(var members) = signed.json else { return signed.json }
        if let liftsFreeze { members.append(JSONMember(name: Self.liftsFreeze.name, value: .number(liftsFreeze))) }
        if let base {
            let mark = JSONValue.fields(["version": .number(base.version), "hash": base.hash.map { .hex($0) }])
            members.append(JSONMember(name: Self.base.name, value: mark))
        }
        return .object(members)
    }

    /// Writes the element's fields.
    package func write(to object: inout JSONObject) {
        signed.write(to: &object)
        object.write(Self.liftsFreeze, liftsFreeze.map { Int64(clamping: $0) })
        if let base { object.write(Self.base) { base.write(to: &$0) } }
    }
}

extension [RulesApproval] {
    /// The approvals that add up, because they have the same base, with one for each member. If several bases have
    /// enough, the newest counts. No base counts as the newest, since it is never outdated.
    ///
    /// - Returns: each member's first approval with that base, in the order of this list.
    package func addingUp(toward threshold: Int) -> [RulesApproval] {
        func rank(_ group: [RulesApproval]) -> (Int, UInt64) {
            (Swift.min(group.count, threshold), group.first?.base?.version ?? .max)
        }
        let groups = map { candidate in
            var members: Set<String> = []
            return filter { $0.base == candidate.base && members.insert($0.memberAlias).inserted }
        }
        return groups.max { rank($0) < rank($1) } ?? []
    }
}
