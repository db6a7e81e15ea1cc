// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol
import Quorum

/// Decides whether members of the manifest set have approved rules, or one operation. Nothing is stored:
/// each request brings all approvals.
struct MemberApprovals {
    let manifest: CheckedManifest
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

    /// The different members who signed the message.
    func approvers(_ approvals: [OperationApproval], of message: [UInt8]) throws(EnclaveError) -> [String] {
        var members: Set<Int> = []
        for (index, approval) in approvals.enumerated() {
            guard let member = manifest.manifestSet.index(ofAlias: approval.memberAlias) else {
                throw EnclaveError(.unknownApprover, field: "approvals", index: index, "member_alias")
            }
            do {
                try manifest.manifestSet.keys[member].verify(approval.signature, of: message)
            } catch {
                if error.isOfTheMachine { throw EnclaveError(lower: error) }
                throw EnclaveError(.badApproval, field: "approvals", index: index, "signature")
            }
            members.insert(member)
        }
        return manifest.manifestSet.aliases(at: members)
    }
}

extension CheckedMembers {
    /// The names of the members at these positions, in the order of the set.
    func aliases(at places: some Sequence<Int>) -> [String] { places.sorted().map { set.members[$0].alias } }
}
