// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Chains
package import Contract
import Intent
import Protocol
package import Quorum
import Rules
package import Session
package import TextFormats
import Wallets

/// An operation that members are asked to approve: the gateway's answer with `approval_required`, or the file that
/// `renclave seed derive` makes of it.
package struct OfferedOperation: Equatable, Sendable {
    package let operation: WalletOperation
    /// The fingerprint of the quorum key.
    package let quorumKey: [UInt8]
    /// How many members must approve.
    package let needed: UInt32
    /// The approvals are valid until then.
    package let end: Moment

    /// Reads the answer or the file.
    package init(_ bytes: [UInt8]) throws(CommandFailure) {
        do {
            let answer = try JSONNode(parsing: bytes).object()
            let node = try answer.required("operation")
            operation = try WalletOperation(node)
            guard try node.object().required("kind").string() == operation.kind else {
                throw RequestError(
                    .outOfRange, message: "This version of renclave doesn't support this kind of operation.")
            }
            quorumKey = try node.object().required("quorum_key_fingerprint").hex(count: 32)
            needed = UInt32(try answer.required("approvals_needed").number(in: 0...Limits.members))
            end = Moment(milliseconds: Int64(try answer.required("valid_until_ms").number(in: 0...Int.max)))
        } catch {
            throw .failed(
                "This is not an operation to approve: \((error as? RequestError)?.message ?? "It is not JSON.")",
                hint: "Use the file that renclave seed derive created, or the gateway's complete "
                    + "approval_required response.")
        }
    }

    /// The file for the members.
    package var json: [UInt8] {
        let rest = #","approvals_needed":\#(needed),"valid_until_ms":\#(end.milliseconds)}"#
        return Array(#"{"operation":"#.utf8) + operation.json(quorumKey: quorumKey) + Array("\(rest)\n".utf8)
    }

    /// What a member signs.
    package var message: [UInt8] {
        operation.message(quorumKey: quorumKey, validUntil: end.milliseconds)
    }

    /// Equal if members sign the same, and as many must do so.
    package static func == (one: Self, other: Self) -> Bool {
        one.message == other.message && one.needed == other.needed
    }

    /// The key that gets a phrase; nil for a signature.
    package var recipientFingerprint: [UInt8]? {
        if case .export(_, let fingerprint) = operation.use.act { fingerprint } else { nil }
    }

    /// Whether members can still approve.
    package func isCurrent(at now: Moment) -> Bool { end.milliseconds > now.milliseconds }

    /// Refuses an operation whose approval the enclave would refuse.
    package func demandCurrent(at now: Moment) throws(CommandFailure) {
        try end.requireSoundEndOfApprovals(at: now)
    }

    /// Signs the operation.
    package func approve(as alias: String, with pair: MemberKey) throws(CommandFailure) -> OperationApproval {
        try OwnKey(alias: alias, pair: pair).approval(of: message)
    }

    /// The position of the member in the manifest set whose valid approval this is; nil if it is not valid.
    package func approver(_ approval: OperationApproval, in manifest: CheckedManifest) -> Int? {
        guard let index = manifest.manifestSet.index(ofAlias: approval.memberAlias) else { return nil }
        do {
            try manifest.manifestSet.keys[index].verify(approval.signature, of: message)
            return index
        } catch {
            return nil
        }
    }
}

extension Moment {
    /// Refuses an end of approvals that the enclave would refuse.
    func requireSoundEndOfApprovals(at now: Moment) throws(CommandFailure) {
        let left = milliseconds - now.milliseconds
        guard left > 0 else {
            throw .failed(
                "The deadline for approvals passed at \(text).",
                hint: "Ask the requester to submit the request again.")
        }
        guard left <= Limits.longestApprovalMilliseconds + Limits.clockSkewMilliseconds else {
            throw .failed(
                """
                The approvals would be valid for more than 7 days, which no enclave accepts. Check your clock, or ask \
                the requester to submit the request again.
                """)
        }
    }
}

extension OperationApproval {
    /// An element of `approvals`, as a file.
    package var file: [UInt8] {
        json.compact()
    }
}
