// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol
import Quorum
import SecretMemory

extension Enclave {
    /// Splits the quorum key among the members of another manifest. The key and this enclave's manifest stay the same.
    /// A second request for the same members returns the same shares, also with other approvals: two members may bring
    /// the last approval at the same time.
    ///
    /// - Throws: what ``MemberChangeChecks`` throws; ``EnclaveError/Reason/badCommitments`` if neither the enclave nor
    ///   the request has the commitments to the present shares; or a failure of the machine. Nothing has changed then.
    func changeMembers(_ request: ChangeMembersRequest) throws(EnclaveError) -> ChangeMembersResult {
        try change(
            for: .changeMembers,
            again: { state throws(EnclaveError) in try state.holdings.memberChange?.answer(to: request) }
        ) { state throws(EnclaveError) in
            guard let held = state.holdings.manifest, let key = state.holdings.key else {
                throw EnclaveError(.internalFailure)
            }
            let next = try MemberChangeChecks(held: held.checked, now: try trustedMilliseconds()).check(request)
            let present = try commitments(of: held, request)
            do throws(QuorumError) {
                let step = try Succession(
                    from: held.checked, to: next, epoch: UInt32(present.successions.count + 1), by: key.pair)
                let split = try SplitKey(key.pair, among: next.shareSet, entropy: entropy, memory: .arena(arena))
                let commitments = try ShareCommitments(
                    to: split.shares.map(\.shareHash), of: next, key: key.pair, after: present.successions + [step])
                let result = ChangeMembersResult(next, split, commitments)
                note("split the quorum key among other members")
                return Change(value: result) { state, _ in
                    state.holdings.memberChange = AnsweredMemberChange(result: result, succession: step)
                }
            } catch {
                throw EnclaveError(lower: error)
            }
        }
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

/// A change of members and its answer. The enclave keeps its own manifest for life, and accepts this one as its
/// successor.
struct AnsweredMemberChange: Sendable {
    let result: ChangeMembersResult
    let succession: Succession

    /// The answer, if the request is for the same manifest. It has no secret.
    func answer(to request: ChangeMembersRequest) throws(EnclaveError) -> ChangeMembersResult? {
        let manifest = try ManifestAdmission.read(request.manifestEnvelope).manifest
        return manifest.hash() == result.manifestHash ? result : nil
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
