// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
package import Quorum
package import TextFormats

/// Whether a manifest is approved, by two rules: QuorumOS's own, which refuses all approvals if one is invalid and does
/// not compare thresholds with the sizes of sets, and renclave's.
package struct ManifestVerdict: Sendable {
    package let manifest: Manifest
    package let approvals: [ApprovalVerdict]
    /// nil if QuorumOS would accept the envelope.
    package let quorumOSRefusal: QuorumError?
    /// What is wrong with the sets or the quorum key; nil if they are valid.
    package let flaw: ManifestFlaw?

    package init(_ envelope: ManifestEnvelope) {
        manifest = envelope.manifest
        approvals = ApprovalVerdict.judge(envelope.manifestSetApprovals, of: envelope.manifest)
        do {
            try envelope.checkApprovals()
            quorumOSRefusal = nil
        } catch {
            quorumOSRefusal = error
        }
        do {
            _ = try CheckedManifest(envelope.manifest)
            flaw = nil
        } catch {
            flaw = error
        }
    }

    /// The number of members with a valid approval.
    package var validCount: Int { approvals.count { $0.flaw == nil } }

    /// Whether the sets are valid and enough members approve.
    package var isApproved: Bool { flaw == nil && validCount >= manifest.manifestSet.threshold }

    /// QuorumOS's name for its result.
    var quorumOSOutcome: String { quorumOSRefusal?.quorumOSName ?? "ok" }

    /// For a script.
    package var json: JSONValue {
        .fields([
            "manifest_hash": JSONValue.hex(manifest.hash()),
            "approved": .bool(isApproved),
            "valid_approvals": .number(validCount),
            "threshold": .number(manifest.manifestSet.threshold),
            "approvals": .array(approvals.map(\.json)),
            "flaw": flaw.map { .string($0.name) } ?? .null,
            "quorum_os": .string(quorumOSOutcome),
        ])
    }
}

extension QuorumError {
    /// QuorumOS's name for the same error, for errors of approvals.
    package var quorumOSName: String {
        switch self {
        case .duplicateMember: "DuplicateQuorumMember"
        case .badApproval: "InvalidManifestApproval"
        case .notAMember: "NotManifestSetMember"
        case .duplicateApproval: "DuplicateApproval"
        case .notEnoughApprovals: "NotEnoughApprovals"
        default: "P256Error"
        }
    }
}

/// Whether one approval of a manifest is valid on its own.
///
/// QuorumOS refuses all approvals if one is invalid; a verdict for each shows which one.
package struct ApprovalVerdict: Sendable {
    /// Why an approval is invalid; the raw values are for scripts.
    package enum Flaw: String, Sendable {
        case badKey = "bad_key"
        case malformedSignature = "malformed_signature"
        case wrongSignature = "wrong_signature"
        case notAMember = "not_a_member"
        case duplicate = "duplicate"

        /// For a person.
        package var words: String {
            switch self {
            case .badKey: "its key is invalid"
            case .malformedSignature: "its signature is malformed"
            case .wrongSignature:
                "it is for a different manifest or signed with a different key; ask this member to approve "
                    + "again, or remove the old approval from manifestSetApprovals"
            case .notAMember: "no member of the manifest set has this alias and key"
            case .duplicate: "this member already approved"
            }
        }
    }

    package let approval: Approval
    /// nil if the approval is valid.
    package let flaw: Flaw?

    /// Checks approvals in their order.
    package static func judge(_ approvals: [Approval], of manifest: Manifest) -> [ApprovalVerdict] {
        let hash = manifest.hash()
        var seen: Set<QuorumMember> = []
        return approvals.map { approval in
            var flaw = flaw(of: approval, hash)
            if flaw == nil, !manifest.manifestSet.members.contains(approval.member) { flaw = .notAMember }
            if flaw == nil, !seen.insert(approval.member).inserted { flaw = .duplicate }
            return ApprovalVerdict(approval: approval, flaw: flaw)
        }
    }

    private static func flaw(of approval: Approval, _ hash: [UInt8]) -> Flaw? {
        guard let key = try? QuorumPublicKey(approval.member.publicKey) else { return .badKey }
        do {
            try key.verify(approval.signature, of: hash)
            return nil
        } catch .malformedSignature {
            return .malformedSignature
        } catch {
            return .wrongSignature
        }
    }

    /// For a script.
    package var json: JSONValue {
        .fields([
            "alias": .string(approval.member.alias),
            "fingerprint": .hex(SHA256.digest(approval.member.publicKey)),
            "valid": .bool(flaw == nil),
            "reason": flaw.map { .string($0.rawValue) },
        ])
    }
}
