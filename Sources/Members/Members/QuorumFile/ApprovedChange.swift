// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Protocol
package import Quorum
package import Session
package import TextFormats

/// A change of members that waits for approvals.
package struct ApprovedChange: Equatable, Sendable {
    package let change: MemberChange
    /// By present members, at most one for each role of each member.
    package private(set) var approvals: [ChangeMembersRequest.Approval] = []

    package init(_ change: MemberChange) {
        self.change = change
    }

    /// Adds the approvals that are valid and not there yet.
    ///
    /// - Parameter present: the manifest before the change.
    package mutating func add(_ others: [ChangeMembersRequest.Approval], _ present: CheckedManifest) {
        for other in others {
            guard let role = CheckedMembers.Role(number: other.role),
                !approvals.contains(where: { $0.role == other.role && $0.memberAlias == other.memberAlias }),
                let place = present.members(as: role).index(ofAlias: other.memberAlias),
                (try? present.members(as: role).keys[place].verify(other.signature, of: change.message(as: role)))
                    != nil
            else { continue }
            approvals.append(other)
        }
    }

    /// The approvals that a member can give, in each of their roles.
    package func approve(
        as member: OwnKey, _ present: CheckedManifest
    ) throws(CommandFailure) -> [ChangeMembersRequest.Approval] {
        let roles = [CheckedMembers.Role.manifestSet, .shareSet].filter {
            present.members(as: $0).keys.contains(member.pair.publicKey)
        }
        return try roles.map { (role) throws(CommandFailure) in
            let signature = try member.pair.sign(change.message(as: role))
            return ChangeMembersRequest.Approval(role: role.number, memberAlias: member.alias, signature: signature)
        }
    }

    /// Checks that enclaves accept approvals of this change now. One for a later time would be valid when its giver has
    /// forgotten it.
    package func demandTime(at now: Moment) throws(CommandFailure) {
        let rest = Int64(clamping: change.validUntil) - now.milliseconds
        guard (1...Limits.longestApprovalMilliseconds).contains(rest) else {
            throw .failed(
                """
                The deadline for approving this change of members \
                \(rest < 1 ? "has passed" : "is more than a week away").
                """,
                hint: "Check your clock. If it's correct, prepare the change again with renclave ceremony members.")
        }
    }

    /// Whether enough present members approve in both roles.
    package func isComplete(_ present: CheckedManifest) -> Bool {
        [CheckedMembers.Role.manifestSet, .shareSet].allSatisfy { role in
            approvals.count { $0.role == role.number } >= present.members(as: role).threshold
        }
    }
}

// MARK: - JSON

extension ApprovedChange {
    package var json: JSONValue {
        .fields([
            "before": .hex(change.before), "after": .hex(change.after),
            "valid_until_ms": .number(change.validUntil), "approvals": .array(approvals.map(\.json)),
        ])
    }

    /// - Returns: the change without approvals, and the unchecked approvals.
    package static func read(
        _ json: JSONValue
    ) throws(QuorumError) -> (change: ApprovedChange, approvals: [ChangeMembersRequest.Approval]) {
        let change = MemberChange(
            before: try json.required("before").hexBytes(count: 32),
            after: try json.required("after").hexBytes(count: 32),
            validUntil: try json.required("valid_until_ms").unsigned(max: UInt64(Int64.max)))
        let approvals = try json.required("approvals").elements().map { (approval) throws(QuorumError) in
            try ChangeMembersRequest.Approval(approval)
        }
        return (ApprovedChange(change), approvals)
    }
}

extension ChangeMembersRequest.Approval {
    package var json: JSONValue {
        .fields([
            "role": .number(role), "member_alias": .string(memberAlias), "signature": .hex(signature),
        ])
    }

    init(_ json: JSONValue) throws(QuorumError) {
        self.init(
            role: UInt8(clamping: try json.required("role").unsigned(max: 255)),
            memberAlias: try json.required("member_alias").text(),
            signature: try json.required("signature").hexBytes(count: 64))
    }
}
