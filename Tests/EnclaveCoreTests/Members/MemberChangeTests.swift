// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol
import Quorum
import SecretMemory
import Testing

@testable import EnclaveCore

@Suite("changes of the members of a quorum key")
struct MemberChangeTests {
    private let present: Generation
    private let enclave: TestEnclave
    private let newcomer: Member

    init() throws {
        present = try Generation.first()
        enclave = try present.unlocked()
        newcomer = try Member("newcomer")
    }

    /// The third member leaves, and another one comes.
    private func draft() throws -> ChangeDraft {
        try ChangeDraft(from: present, to: [present.members[0], present.members[1], newcomer])
    }

    @Test("the new members restore the same key, and the enclave that split it keeps its manifest")
    func change() throws {
        let before = enclave.appearance
        let draft = try draft()
        let result = try enclave.enclave.changeMembers(draft.request)
        #expect(enclave.appearance.manifest == before.manifest && enclave.appearance.keys == before.keys)
        #expect(enclave.appearance.info.memberChanges == 1)
        #expect(enclave.arena.slotsLent == 0)
        let next = try present.next(draft, result)
        #expect(try next.unlocked(.production).phase == .applicationReady)
        let other = try next.unlocked()
        #expect(other.enclave.info().quorum?.keyCheck == enclave.enclave.info().quorum?.keyCheck)
        #expect(try other.derived() == enclave.derived())
    }

    @Test("the same request gets the same shares again")
    func again() throws {
        let request = try draft().request
        #expect(try enclave.enclave.changeMembers(request) == enclave.enclave.changeMembers(request))
    }

    @Test("shares of different generations are never accepted together")
    func mixture() throws {
        let draft = try draft()
        let next = try present.next(draft, try enclave.enclave.changeMembers(draft.request))
        let scene = try next.boot(TestEnclave())
        try scene.expect([try scene.approved(present.shares[0], by: 0)], [.badShare], held: 0)
        try scene.expect([try scene.approved(1)], [nil], held: 1)
        try scene.expect([try scene.approved(present.shares[0], by: 0)], [.badShare], held: 1)
        let old = try present.boot(TestEnclave())
        try old.expect([try old.approved(next.shares[0], by: 0)], [.badShare], held: 0)
    }

    @Test("an enclave with the members after two changes gets the key from one before both")
    func chain() throws {
        let draft = try draft()
        let next = try present.next(draft, try enclave.enclave.changeMembers(draft.request))
        let further = try ChangeDraft(from: next, to: [next.members[0], newcomer, try Member("another")])
        let last = try next.next(further, try next.unlocked().enclave.changeMembers(further.request))
        let receiver = try Member("receiver")
        let request = try last.export(to: receiver, succession: last.commitments)
        #expect(try receiver.open(enclave.enclave.exportKey(request).ciphertext) == Samples.hex(KnownQuorum.seedText))
        // The first step alone does not lead to the last members.
        let refusal = EnclaveError(.otherManifestSet, field: "manifest_envelope.manifest.manifestSet")
        let peer = try present.unlocked()
        let short = try last.export(to: receiver, succession: next.commitments)
        peer.expect(refusal) { try peer.enclave.exportKey(short) }
    }

    @Test("an enclave with the new members gets the key from the one with the old ones")
    func forwarding() throws {
        let draft = try draft()
        let next = try present.next(draft, try enclave.enclave.changeMembers(draft.request))
        let receiver = try Member("receiver")
        let plain = try next.export(to: receiver)
        #expect(try receiver.open(enclave.enclave.exportKey(plain).ciphertext) == Samples.hex(KnownQuorum.seedText))
        // Another enclave of the fleet did not split the key. It needs the quorum key's word.
        let peer = try present.unlocked()
        let refusal = EnclaveError(.otherManifestSet, field: "manifest_envelope.manifest.manifestSet")
        peer.expect(refusal) { try peer.enclave.exportKey(plain) }
        let told = try next.export(to: receiver, succession: next.commitments)
        #expect(try receiver.open(peer.enclave.exportKey(told).ciphertext) == Samples.hex(KnownQuorum.seedText))
    }

    @Test("another enclave believes a change only with the quorum key's word for exactly these members")
    func learning() throws {
        let draft = try draft()
        let next = try present.next(draft, try enclave.enclave.changeMembers(draft.request))
        let peer = try present.unlocked()
        let unproven = EnclaveError(.badCommitments, field: "share_commitments")
        var taken = next.draft
        taken.manifestSet = MemberSet(threshold: 1, members: [newcomer.member])
        for (draft, commitments) in [(taken, next.commitments), (next.draft, present.commitments)] {
            let news = try Generation(draft: draft, members: [newcomer], shares: [], commitments: commitments).news
            peer.expect(unproven) { try peer.enclave.learnMembers(news) }
        }
        #expect(try peer.counts(present.members[2]))
        #expect(try peer.enclave.learnMembers(next.news) == enclave.enclave.presentMembers())
        #expect(try !peer.counts(present.members[2]) && peer.counts(newcomer))
        peer.expect(EnclaveError(.lowerNonce, field: "manifest_envelope.manifest.namespace.nonce")) {
            try peer.enclave.learnMembers(present.news)
        }
    }

    @Test("a change that former members made on an enclave that was cut off does not replace the present members")
    func fork() throws {
        _ = try enclave.enclave.changeMembers(draft().request)
        var theirs = try ChangeDraft(from: present, to: [present.members[0], present.members[2]])
        theirs.next.namespaceNonce += 5
        let news = try present.next(theirs, try present.unlocked().enclave.changeMembers(theirs.request)).news
        enclave.expect(EnclaveError(.badCommitments, field: "share_commitments")) {
            try enclave.enclave.learnMembers(news)
        }
    }

    private static let refusals: [(String, EnclaveError, @Sendable (inout ChangeDraft) throws -> Void)] = [
        ("too few decide", EnclaveError(.notEnoughApprovals, field: "approvals"), { $0.deciding.removeLast() }),
        ("too few give shares", EnclaveError(.notEnoughApprovals, field: "approvals"), { $0.sharing.removeLast() }),
        (
            "one member counts once", EnclaveError(.notEnoughApprovals, field: "approvals"),
            { $0.deciding = [$0.deciding[0], $0.deciding[0]] }
        ),
        (
            "a stranger approves", EnclaveError(.unknownApprover, field: "approvals", index: 2, "member_alias"),
            { $0.sharing = [try Member("stranger")] }
        ),
        (
            "a wrong key", EnclaveError(.badApproval, field: "approvals", index: 0, "signature"),
            { $0.deciding = [try Member($0.deciding[0].alias, 1)] }
        ),
        (
            "the newcomer does not approve",
            EnclaveError(.notEnoughApprovals, field: "manifest_envelope.manifestSetApprovals"),
            { $0.approvers.removeLast() }
        ),
        ("it is too late", EnclaveError(.badApprovalTime, field: "valid_until_ms"), { $0.validUntil = 1 }),
        (
            "the time is too far away", EnclaveError(.badApprovalTime, field: "valid_until_ms"),
            { $0.validUntil = DocumentDraft.moment + Limits.longestApprovalMilliseconds + 1 }
        ),
        (
            "the nonce is not higher", EnclaveError(.lowerNonce, field: "manifest_envelope.manifest.namespace.nonce"),
            { $0.next.namespaceNonce = 7 }
        ),
        (
            "the program changes too",
            EnclaveError(.measurementMismatch, field: "manifest_envelope.manifest.enclave"),
            { $0.next.enclave.pcr0 = [UInt8](repeating: 0xEE, count: 48) }
        ),
        (
            "another name", EnclaveError(.otherNamespace, field: "manifest_envelope.manifest.namespace.name"),
            { $0.next.namespaceName = "other" }
        ),
    ]

    @Test("a change without all approvals is refused, and changes nothing", arguments: refusals.indices)
    func refused(index: Int) throws {
        let (name, error, spoil) = Self.refusals[index]
        var draft = try draft()
        try spoil(&draft)
        let request = try draft.request
        enclave.expect(error, "\(name)") { try enclave.enclave.changeMembers(request) }
    }
}
