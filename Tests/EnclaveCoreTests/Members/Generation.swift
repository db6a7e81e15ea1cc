// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol
import Quorum
import SecretMemory
import Testing
import TextFormats

@testable import EnclaveCore

/// The members who guard the known quorum key for a while, with their plain shares. They are in both sets.
struct Generation: Sendable {
    let draft: ManifestDraft
    let members: [Member]
    /// In the order of the members.
    let shares: [[UInt8]]
    let commitments: CommitmentsText

    var threshold: Int { Int(draft.shareSet.threshold) }

    /// The first members, two of three.
    static func first() throws -> Generation {
        let quorum = try KnownQuorum()
        let known = try quorum.changed { draft in draft.manifestSet = draft.shareSet }
        return Generation(
            draft: known.draft, members: quorum.holders, shares: quorum.shares, commitments: try known.commitments())
    }

    /// The manifest with the approvals of some members.
    func envelope(approvedBy approvers: [Member]? = nil) throws -> [UInt8] {
        let manifest = try draft.manifest
        let hash = manifest.hash()
        return ManifestEnvelope(
            manifest: manifest,
            manifestSetApprovals: try (approvers ?? members).map { try $0.approval(of: hash) }
        ).encoded()
    }

    /// Boots an enclave that then waits for the shares.
    func boot(_ enclave: TestEnclave) throws -> Scene {
        let result = try enclave.enclave.bootStandard(news)
        return Scene(
            enclave: enclave, members: members, shares: shares, setupKey: try QuorumPublicKey(result.ephemeralKey),
            manifestHash: result.manifestHash, namespace: .init(name: draft.namespaceName, nonce: draft.namespaceNonce))
    }

    /// An enclave to which enough members gave their shares.
    func unlocked(_ policy: EnclavePolicy = .development) throws -> TestEnclave {
        let module = RecordingModule(draft.enclave.registers, root: draft.enclave.awsRootCertificate, signing: true)
        let scene = try boot(TestEnclave(policy, module: module))
        try scene.expectReady(try (0..<threshold).map { try scene.approved($0) }, of: UInt32(threshold))
        return scene.enclave
    }

    /// What tells an enclave of the change to these members.
    var news: BootStandardRequest {
        get throws { BootStandardRequest(manifestEnvelope: try envelope(), commitments: commitments) }
    }

    /// A request for the key, by an enclave with these members.
    func export(to receiver: Member, succession: CommitmentsText? = nil) throws -> ExportKeyRequest {
        var document = DocumentDraft(registers: DocumentDraft.registers(draft.enclave.registers))
        document.bind(try draft.manifest.hash(), to: receiver.key.publicKey.bytes)
        return ExportKeyRequest(
            manifestEnvelope: try envelope(), document: try document.signed(), succession: succession)
    }

    /// What follows this generation, from the enclave's answer.
    func next(_ change: ChangeDraft, _ result: ChangeMembersResult) throws -> Generation {
        Generation(
            draft: change.next, members: change.members,
            shares: try zip(change.members, result.encryptedShares).map { try $0.open($1.ciphertext) },
            commitments: result.commitments)
    }
}

extension TestEnclave {
    /// Whether it accepts this member's approval of the export of a phrase.
    func counts(_ member: Member) throws -> Bool {
        let (recipient, end) = (member.key.publicKey, DocumentDraft.moment + 3_600_000)
        let message = OperationMessage.bytes(
            quorumKey: enclave.info().quorum?.fingerprint ?? [], kind: "export", seed: ("a", "1", 256), walletID: nil,
            chain: "", path: "", payload: recipient.bytes, validUntil: UInt64(end))
        let approval = OperationApproval(memberAlias: member.alias, signature: try member.key.sign(message))
        let body = JSONValue.fields([
            "seed_type": "a", "seed_data": "1", "recipient": .hex(recipient.bytes), "approvals": [approval.json],
            "valid_until_ms": .number(end),
        ])
        do {
            return try ask(body.compact()).phrase != nil
        } catch {
            #expect(error.code == .unknownApprover)
            return false
        }
    }
}

/// A request for a change of members; valid unless a test changes it.
struct ChangeDraft: Sendable {
    let present: Generation
    /// The members afterwards.
    var members: [Member]
    var next: ManifestDraft
    /// Who approves the new manifest; by default all of its members.
    var approvers: [Member]
    /// Present members who approve in each role.
    var deciding: [Member]
    var sharing: [Member]
    var validUntil = DocumentDraft.moment + 3_600_000

    init(from present: Generation, to members: [Member], threshold: Int = 2) throws {
        self.present = present
        self.members = members
        approvers = members
        deciding = Array(present.members.prefix(present.threshold))
        sharing = deciding
        next = present.draft
        next.namespaceNonce += 1
        next.shareSet = MemberSet(threshold: UInt32(threshold), members: members.map(\.member))
        next.manifestSet = next.shareSet
    }

    var request: ChangeMembersRequest {
        get throws {
            let generation = Generation(draft: next, members: members, shares: [], commitments: present.commitments)
            let change = MemberChange(
                before: try present.draft.manifest.hash(), after: try next.manifest.hash(),
                validUntil: UInt64(clamping: validUntil))
            let approvals = try [(CheckedMembers.Role.manifestSet, deciding), (.shareSet, sharing)].flatMap {
                role, members in
                try members.map {
                    ChangeMembersRequest.Approval(
                        role: role.number, memberAlias: $0.alias, signature: try $0.key.sign(change.message(as: role)))
                }
            }
            return ChangeMembersRequest(
                manifestEnvelope: try generation.envelope(approvedBy: approvers), approvals: approvals,
                validUntil: validUntil, commitments: present.commitments)
        }
    }
}
