// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol
import Quorum
import SecretMemory

extension Enclave {
    /// Loads an existing manifest so that its members can submit their shares, or adds approvals to the current one.
    ///
    /// - Throws: what ``ManifestAdmission/admit(_:commitments:)`` throws; ``EnclaveError/Code/manifestMismatch`` if
    ///   another hash was expected; ``EnclaveError/Code/notEnoughApprovals`` and
    ///   ``EnclaveError/Code/badCommitments`` if the rules require them; ``EnclaveError/Code/sharesHeld``,
    ///   ``EnclaveError/Code/manifestFixed``. Nothing has changed then.
    func bootStandard(_ request: BootStandardRequest) throws(EnclaveError) -> BootStandardResult {
        // Refuse by state before the costly part.
        try read { state throws(EnclaveError) in
            try state.machine.admit(.bootStandard)
            try Self.expectNoShares(state)
        }
        let brought = try ManifestAdmission(identity: identity)
            .admit(request.manifestEnvelope, commitments: request.commitments)
        try Self.expect(request.expectedManifest, of: brought.checked)
        return try change(for: .bootStandard) { state throws(EnclaveError) in
            try Self.expectNoShares(state)
            return try taking(brought, awaiting: .waitingForQuorumShards, in: state) { BootStandardResult($0, $1) }
        }
    }

    /// Loads an existing manifest so that another enclave can forward the quorum key, or adds approvals to the current
    /// one.
    ///
    /// - Throws: what ``ManifestAdmission/admit(_:commitments:)`` throws; ``EnclaveError/Code/otherQuorumKey`` and
    ///   ``EnclaveError/Code/manifestMismatch`` if another key or hash was expected;
    ///   ``EnclaveError/Code/notEnoughApprovals`` if the rules require them; ``EnclaveError/Code/manifestFixed``.
    ///   Nothing has changed then.
    func shareManifest(_ request: ShareManifestRequest) throws(EnclaveError) -> ShareManifestResult {
        let brought = try ManifestAdmission(identity: identity)
            .admit(request.manifestEnvelope, commitments: request.commitments)
        guard request.expectedKey.map({ $0 == brought.checked.quorumKey.fingerprint }) ?? true else {
            throw EnclaveError(.otherQuorumKey, field: "manifest_envelope.manifest.namespace.quorumKey")
        }
        try Self.expect(request.expectedManifest, of: brought.checked)
        return try change(for: .shareManifest) { state throws(EnclaveError) in
            try taking(brought, awaiting: .waitingForForwardedKey, in: state) { ShareManifestResult($0, $1) }
        }
    }

    /// Refuses a manifest with another hash than the client expects.
    static func expect(_ hash: [UInt8]?, of manifest: CheckedManifest) throws(EnclaveError) {
        guard hash.map({ $0 == manifest.hash }) ?? true else {
            throw EnclaveError(.manifestMismatch, field: "manifest_hash")
        }
    }

    private static func expectNoShares(_ state: State) throws(EnclaveError) {
        guard state.holdings.shares.isEmpty else { throw EnclaveError(.sharesHeld, state: state.machine.phase) }
    }

    /// Loads or replaces a manifest. If the enclave already holds the same one, it only adds approvals and keeps its
    /// keys.
    ///
    /// - Parameters:
    ///   - phase: the state in which the enclave then waits.
    ///   - answer: makes the answer from the manifest and the public setup key.
    private func taking<Answer>(
        _ brought: AdoptedManifest,
        awaiting phase: Phase,
        in state: State,
        _ answer: (AdoptedManifest, QuorumPublicKey) -> Answer
    ) throws(EnclaveError) -> Change<Answer> {
        if let held = state.holdings.manifest, let setupKey = state.holdings.bootKeys?.setup,
            held.checked.hash == brought.checked.hash
        {
            var merged = held
            merged.add(brought.approvals)
            merged.commitments = held.commitments ?? brought.commitments
            let manifest = merged
            return Change(value: answer(manifest, setupKey.publicKey)) { state, _ in
                state.holdings.manifest = manifest
            }
        }
        guard state.holdings.manifest == nil || !identity.policy.rules.fixesManifest else {
            throw EnclaveError(.manifestFixed, state: state.machine.phase)
        }
        try store?.admit(brought.checked)
        try checkRules(brought, awaiting: phase)
        let (keys, setupKey) = try makeBootKeys()
        let holdings = Holdings(manifest: brought, bootKeys: keys)
        return Change(
            value: answer(brought, setupKey.publicKey), commit: try adopt(holdings, entering: [phase]))
    }

    private func checkRules(_ manifest: AdoptedManifest, awaiting phase: Phase) throws(EnclaveError) {
        let rules = identity.policy.rules
        if rules.requiresApprovals { try manifest.requireApproved() }
        // A key that is forwarded whole needs no commitments to check shares.
        guard !rules.requiresCommitments || manifest.commitments != nil || phase != .waitingForQuorumShards else {
            throw EnclaveError(.badCommitments, field: "share_commitments")
        }
    }
}

extension BootStandardResult {
    fileprivate init(_ manifest: AdoptedManifest, _ setupKey: QuorumPublicKey) {
        self.init(
            phase: .waitingForQuorumShards,
            ephemeralKey: setupKey.bytes,
            manifestHash: manifest.checked.hash,
            threshold: manifest.checked.shareSet.set.threshold,
            approvalsCounted: UInt32(manifest.approvals.count)
        )
    }
}

extension ShareManifestResult {
    fileprivate init(_ manifest: AdoptedManifest, _ setupKey: QuorumPublicKey) {
        self.init(manifestHash: manifest.checked.hash, ephemeralKey: setupKey.bytes)
    }
}
