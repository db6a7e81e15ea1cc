// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Quorum
import Rules

@testable import EnclaveCore
@testable import Members

/// Three members with their records, and the approvals that they have signed, as a host combines them.
struct GrantMembers {
    /// Approvals that the enclave's real `ApprovedGrant` has accepted as enough.
    struct Combination {
        let members: Set<Int>
        let approved: ApprovedGrant
    }

    private struct Signature {
        let member: Int
        let terms: GrantTerms
        let text: SignedText
    }

    private(set) var records: [GrantMemory.Record?] = [nil, nil, nil]
    private(set) var combinations: [Combination] = []
    private var signatures: [Signature] = []
    private let keys: [QuorumKeyPair]
    private let manifest: CheckedManifest

    init() throws {
        func key(_ byte: UInt8) throws -> QuorumKeyPair {
            let seed = [UInt8](repeating: byte, count: 32)
            return try QuorumKeyPair(seed: seed.span)
        }
        keys = try [key(1), key(2), key(3)]
        let members = keys.enumerated().map { QuorumMember(alias: "member\($0)", publicKey: $1.publicKey.bytes) }
        let set = MemberSet(threshold: 2, members: members)
        let register = [UInt8](repeating: 1, count: 48)
        let enclave = NitroConfig(
            pcr0: register, pcr1: register, pcr2: register, pcr3: register, awsRootCertificate: [1], qosCommit: "")
        manifest = try CheckedManifest(
            Manifest(
                version: .v2, namespace: Namespace(name: "model", nonce: 1, quorumKey: key(4).publicKey.bytes),
                pivot: Pivot(hash: [UInt8](repeating: 9, count: 32), restart: .never), manifestSet: set, shareSet: set,
                enclave: enclave, patchSet: nil))
    }

    /// The decision of a command that a member begins now.
    func decision(of member: Int, untilTick end: Int, in fleet: GrantFleet) -> GrantDecision {
        GrantDecision(
            record: records[member], rulesVersion: 1, end: GrantFleet.time(ofTick: end),
            members: manifest.manifestSet.identity, machines: fleet.machines)
    }

    /// Writes the record and signs, as `GrantApprover` does.
    mutating func carryOut(_ verdict: GrantDecision.Verdict, of member: Int, at now: Int64) throws {
        records[member] = verdict.record ?? records[member]
        guard case .sign(let terms, _) = verdict, terms.validUntil > now,
            !signatures.contains(where: { $0.member == member && $0.terms == terms })
        else { return }
        if terms.kind != .renewal { dropApproval(of: terms, by: member) }
        let text = try TextPurpose.grant.sign(
            terms.text, as: "member\(member)", with: keys[member], for: manifest.quorumKey)
        signatures.append(Signature(member: member, terms: terms, text: text))
        // The loop also pairs the approval with itself, which must not be enough.
        for other in signatures where other.terms.agrees(with: terms) {
            guard let approved = try? ApprovedGrant([other.text, text], under: manifest) else { continue }
            combinations.append(Combination(members: [other.member, member], approved: approved))
        }
    }

    /// In a simulation, the model's host keeps only a member's latest approval of a ticket.
    private mutating func dropApproval(of terms: GrantTerms, by member: Int) {
        signatures.removeAll { $0.member == member && $0.terms.agrees(with: terms) }
        combinations.removeAll {
            $0.members.contains(member) && !$0.approved.isRenewal && $0.approved.identifier == terms.grant
        }
    }
}
