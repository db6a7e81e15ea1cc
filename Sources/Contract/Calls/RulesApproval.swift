// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import TextFormats

/// A member's approval of rules.
///
/// The approvals of a proposal lie with the gateway, which could keep them back and end a later freeze with them. So
/// they name the freeze that the member knows of. Those in files stay with the members, and name none.
package struct RulesApproval: Equatable, Sendable {
    /// Marks the approval of a proposal.
    package static let liftsFreeze = Field(
        "lifts_freeze", Whole<Int64>(0...(1 << 53)).optional,
        "For a proposal: the highest version that the member knows to be frozen or replaced.")

    package let signed: OperationApproval
    /// nil unless it approves a proposal.
    package let liftsFreeze: UInt64?

    package init(_ signed: OperationApproval, liftsFreeze: UInt64?) {
        self.signed = signed
        self.liftsFreeze = liftsFreeze
    }

    package init(_ body: JSONBody) throws(RequestError) {
        try self.init(OperationApproval(body), liftsFreeze: body[Self.liftsFreeze].map { UInt64($0) })
    }

    package var memberAlias: String { signed.memberAlias }

    /// Whether it counts in an enclave that is frozen at this version.
    package func lifts(freezeOf version: UInt64) -> Bool {
        guard let liftsFreeze else { return true }
        return liftsFreeze >= version
    }

    /// As an element of `approvals`.
    package var json: JSONValue {
        guard let liftsFreeze, case .object(let members) = signed.json else { return signed.json }
        return .object(members + [JSONMember(name: Self.liftsFreeze.name, value: .number(liftsFreeze))])
    }

    /// Writes the element's fields.
    package func write(to object: inout JSONObject) {
        signed.write(to: &object)
        object.write(Self.liftsFreeze, liftsFreeze.map { Int64(clamping: $0) })
    }
}
