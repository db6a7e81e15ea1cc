// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol
import Quorum
import SecretMemory

extension Enclave {
    /// Splits the quorum key among the members of another manifest, who are the only ones that count from then on. The
    /// key and this enclave's own manifest stay the same. A second request for the same members returns the same
    /// shares, also with other approvals: two members may bring the last approval at the same time.
    ///
    /// - Throws: what ``MemberChangeChecks`` throws; ``EnclaveError/Code/badCommitments`` if neither the enclave nor
    ///   the request has the commitments to the present shares; or a failure of the machine. Nothing has changed then.
    func changeMembers(_ request: ChangeMembersRequest) throws(EnclaveError) -> ChangeMembersResult {
        let envelope = try ManifestAdmission.read(request.manifestEnvelope)
        let hash = envelope.manifest.hash()
        let result = try change(
            for: .changeMembers,
            again: { $0.holdings.memberChange?.manifestHash == hash ? $0.holdings.memberChange : nil }
        ) { state throws(EnclaveError) in
            guard let held = state.holdings.members, let key = state.holdings.key else {
                throw EnclaveError(.internalFailure)
            }
            let checks = MemberChangeChecks(held: held.checked, now: try trustedMilliseconds())
            let next = try checks.check(request, envelope)
            let present = try commitments(of: held, request)
            do throws(QuorumError) {
                let step = try Succession(
                    from: held.checked, to: next, epoch: UInt32(present.successions.count + 1), by: key.pair)
                let split = try SplitKey(key.pair, among: next.shareSet, entropy: entropy, memory: .arena(arena))
                let commitments = try ShareCommitments(
                    to: split.shares.map(\.shareHash), of: next, key: key.pair, after: present.successions + [step])
                let result = ChangeMembersResult(next, split, commitments)
                let successor = AdoptedManifest(
                    next, approvals: next.valid(envelope.manifestSetApprovals), commitments: commitments)
                note("split the quorum key among other members")
                return Change(value: result) { state, _ in
                    state.holdings.memberChange = result
                    state.holdings.successor = successor
                }
            } catch {
                throw EnclaveError(lower: error)
            }
        }
        try storeHoldings()
        return try signed(result)
    }

    /// The signature isn't stored, so shares that an earlier release has stored get one too.
    private func signed(_ result: ChangeMembersResult) throws(EnclaveError) -> ChangeMembersResult {
        guard let key = try read({ $0.holdings.key }) else { throw EnclaveError(.internalFailure) }
        let shares = result.encryptedShares.map(\.ciphertext)
        let message = try result.commitments.decoded().message(withEncryptedShares: shares)
        var signed = result
        do throws(QuorumError) {
            signed.signature = try key.pair.sign(message)
        } catch {
            throw EnclaveError(lower: error)
        }
        return signed
    }

    /// The manifest of the members whose approvals count.
    func presentMembers() throws(EnclaveError) -> HeldManifest {
        guard let members = try read({ $0.holdings.members }) else { throw EnclaveError(.noManifest) }
        return members.message
    }

    /// Takes note of a change of members that another enclave has made. The quorum key's signatures prove it, so anyone
    /// may bring it. The present members again change nothing.
    ///
    /// - Throws: ``EnclaveError/Code/badManifest``, ``EnclaveError/Code/manifestMismatch``,
    ///   ``EnclaveError/Code/otherQuorumKey``, ``EnclaveError/Code/otherNamespace``,
    ///   ``EnclaveError/Code/lowerNonce``, ``EnclaveError/Code/badCommitments``.
    func learnMembers(_ request: BootStandardRequest) throws(EnclaveError) -> HeldManifest {
        let envelope = try ManifestAdmission.read(request.manifestEnvelope)
        let next = try ManifestAdmission.check(envelope.manifest)
        try Self.expect(request.expectedManifest, of: next)
        let members = try change(
            for: .learnMembers,
            again: { $0.holdings.successor?.checked.hash == next.hash ? $0.holdings.successor?.message : nil }
        ) { state throws(EnclaveError) in
            guard let held = state.holdings.members else { throw EnclaveError(.internalFailure) }
            try next.demandKey(of: held.checked)
            if next.hash != held.checked.hash { try next.demandHigherNonce(than: held.checked) }
            let successor = AdoptedManifest(
                next, approvals: next.valid(envelope.manifestSetApprovals),
                commitments: try request.commitments?.decoded())
            guard successor.provesChangeOfMembers(after: held) else {
                throw EnclaveError(.badCommitments, field: "share_commitments")
            }
            // A server boots from it after a restart.
            if store != nil, !successor.isApproved {
                throw EnclaveError(.badManifest, field: "manifest_envelope.manifestSetApprovals")
            }
            return Change(value: successor.message) { state, _ in state.holdings.successor = successor }
        }
        try storeHoldings()
        return members
    }

    /// The commitments to the present shares, which say how often the members have changed before.
    private func commitments(
        of held: AdoptedManifest, _ request: ChangeMembersRequest
    ) throws(EnclaveError) -> ShareCommitments {
        if let known = held.commitments { return known }
        guard let given = try request.commitments?.decoded(), (try? given.check(against: held.checked)) != nil else {
            throw EnclaveError(.badCommitments, field: "share_commitments")
        }
        return given
    }
}

extension ChangeMembersResult {
    fileprivate init(_ manifest: CheckedManifest, _ split: SplitKey, _ commitments: ShareCommitments) {
        self.init(
            manifestHash: manifest.hash, encryptedShares: split.shares.map { GenesisAnswer.EncryptedShare($0) },
            commitments: CommitmentsText(commitments))
    }
}

extension GenesisAnswer.EncryptedShare {
    /// Prepares a member's share for a message.
    init(_ share: GenesisMemberOutput) {
        self.init(member: MemberRecord(share.member), ciphertext: share.encryptedShare, shareHash: share.shareHash)
    }
}
