// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol
import Quorum
import Rules

/// Verifies the approvals in a call's body: of rules, or of one operation. Nothing is stored: each call brings all.
struct MemberApprovals {
    let roster: Roster
    /// Milliseconds since 1970, UTC.
    let now: Int64

    /// Until when approvals are valid: as the request says, or from now on.
    func end(_ requested: Int64?) throws(EnclaveError) -> Int64 {
        let end = requested ?? now + Limits.approvalMilliseconds
        guard end > now, end - now <= Limits.longestApprovalMilliseconds else {
            throw EnclaveError(.badApprovalTime, field: "valid_until_ms")
        }
        return end
    }

    /// The different people who signed the message, in the order of the roster.
    func approvers(_ approvals: [OperationApproval], of message: [UInt8]) throws(EnclaveError) -> [String] {
        try signers(of: approvals.map { ($0, message) })
    }

    /// The same for the rules with this SHA-256.
    func approvers(_ approvals: [RulesApproval], ofRules hash: [UInt8]) throws(EnclaveError) -> [String] {
        try signers(of: approvals.map { ($0.signed, $0.message(forHash: hash)) })
    }

    private func signers(of approvals: [(OperationApproval, [UInt8])]) throws(EnclaveError) -> [String] {
        var places: Set<Int> = []
        for (index, (approval, message)) in approvals.enumerated() {
            guard let place = roster.people.firstIndex(where: { $0.isNamed(approval.memberAlias) }),
                let key = roster.people[place].key
            else { throw EnclaveError(.unknownApprover, field: "approvals", index: index, "member_alias") }
            do {
                try key.verify(approval.signature, of: message)
            } catch {
                if error.isOfTheMachine { throw EnclaveError(lower: error) }
                throw EnclaveError(.badApproval, field: "approvals", index: index, "signature")
            }
            places.insert(place)
        }
        return places.sorted().map { roster.people[$0].name }
    }
}

extension CheckedMembers {
    /// The names of the members at these positions, in the order of the set.
    func aliases(at places: some Sequence<Int>) -> [String] { places.sorted().map { set.members[$0].alias } }
}
