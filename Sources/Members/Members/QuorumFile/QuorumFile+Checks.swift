// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Attestation
import GatewayAccess
package import Quorum
import QuotedText
package import Session

extension QuorumFile {
    /// Checks that an enclave made the quorum key, and that a manifest is for a trusted release.
    ///
    /// - Parameter isKeyKnown: whether this member accepted the quorum key before. They then checked the release that
    ///   made it, which the policy of a later one does not know.
    package func verify(
        _ manifest: ApprovedManifest, _ trust: ReleaseTrust, isKeyKnown: Bool
    ) async throws(CommandFailure) {
        guard manifest.checked.hash != genesis.manifest.hash else {
            _ = try await trust.vouching.verify(genesis.record, nonce: nil, isKept: true)
            return
        }
        try await verifyEarlierGenesis(trust, isKeyKnown: isKeyKnown)
        if !isKeyKnown { try requireApprovedFirstMachine(beside: manifest.checked) }
        let before = self.manifest(before: manifest.checked) ?? genesis.manifest
        // A stolen machine must be removable with whatever tool the members have.
        if before.level.isServer, isKeyKnown, manifest.checked.hasBuild(of: before),
            !manifest.checked.hasPlace(of: before)
        {
            return
        }
        let enclave = manifest.checked.manifest.enclave
        let accepted = trust.vouching.policy.measurements
        guard accepted.isEmpty || accepted.contains(where: { $0.fit(enclave) }) else {
            throw .failed(
                """
                The new manifest is for the release \(manifest.checked.release.quoted), whose measurements don't match \
                your installed tool's.
                """,
                hint: trust.vouching.otherBuildHint
                    ?? "Install that release of renclave, or pass its measurements with --policy.")
        }
    }

    /// The machine that created the key has had it. So this member must see it now, or enough members have approved it.
    package func requireApprovedFirstMachine(beside manifest: CheckedManifest) throws(CommandFailure) {
        let approved = confirmed.filter { $0.missing == 0 }.flatMap(\.checked.machines)
        let unseen = genesis.manifest.machines.except(approved + manifest.machines)
        guard unseen.isEmpty else {
            throw .failed(
                "The quorum key was created on the machine \(unseen.names), which the members never approved.",
                hint: """
                    If they did approve it, pass their copies of the quorum file with --add. Otherwise, create a \
                    new key.
                    """)
        }
    }

    private func verifyEarlierGenesis(_ trust: ReleaseTrust, isKeyKnown: Bool) async throws(CommandFailure) {
        guard !genesis.manifest.level.isServer else {
            // That machine may be removed by now. Its build was only its own report.
            _ = try await EnclaveVouching(machines: genesis.manifest.machines, clock: trust.vouching.clock)
                .verify(genesis.record, nonce: nil, isKept: true)
            return
        }
        _ = try await trust.anyBuild().verify(genesis.record, nonce: nil, isKept: true)
        if !isKeyKnown, (try? await trust.vouching.verify(genesis.record, nonce: nil, isKept: true)) == nil {
            throw .failed(
                "The quorum key was created by the release "
                    + "\(genesis.manifest.manifest.enclave.qosCommit.quoted), which differs from your tool's release "
                    + "and which you have never verified.",
                hint: "Put the measurements of both releases in a policy file, and pass it with --policy.")
        }
    }

    /// Refuses a proposal. An enclave can be booted with one, and its maker could then take the key.
    package func demandConfirmed(_ manifest: ApprovedManifest) throws(CommandFailure) {
        try requireLevel(of: manifest.checked)
        guard confirmed.contains(where: { $0.checked.hash == manifest.checked.hash }) else {
            throw .failed(
                "The members haven't approved this enclave's manifest.",
                hint: """
                    Ask them to run renclave approve. If they already have, pass their copies of the quorum file with \
                    --add.
                    """)
        }
    }

    /// Refuses a proposal whose number leaves no room for later manifests, or that passes over a finished change.
    package func requireSoundProposal() throws(CommandFailure) {
        let (proposal, present) = (newest.checked, present.manifest.checked)
        guard proposal.nonce - min(present.nonce, proposal.nonce) <= 1_000_000 else {
            throw .failed(
                """
                The new manifest's number, \(proposal.nonce), is far higher than the current number, \
                \(present.nonce).
                """,
                hint: """
                    Do not approve it. Prepare the change again from a copy of the quorum file that doesn't contain \
                    this manifest.
                    """)
        }
        guard let before = pendingChange.flatMap({ manifest(withHash: $0.change.before) }) else {
            let isUpdate = proposal.hash != present.hash && proposal.hasMembers(of: present)
            guard isUpdate, !proposal.continues(confirmed.map(\.checked)) else { return }
            throw .failed(
                "This change isn't based on manifest \(present.nonce), so it could undo an earlier change.",
                hint: "Do not approve it. Prepare it again with this release of renclave.")
        }
        try demandConfirmed(before)
        // Otherwise its approvals could also be used for a change of release or machines, on another base.
        guard proposal.manifest.enclave == before.checked.manifest.enclave else {
            throw .failed(
                "This change of members also changes the release or the machines.",
                hint: "Do not approve it. Prepare it again with renclave ceremony members.")
        }
        guard before.checked.hasMembers(of: present) else {
            throw .failed(
                "This change is based on a set of members that has since been replaced.",
                hint: "Do not approve it. Prepare it again with renclave ceremony members.")
        }
        guard !before.checked.level.isServer || before.checked.hasPlace(of: present) else {
            throw .failed(
                "This change of members would undo an earlier change to the quorum's machines or security level.",
                hint: "Do not approve it. Prepare it again with renclave ceremony members.")
        }
    }

    /// The nonce for another manifest.
    package func nextNonce() throws(CommandFailure) -> UInt32 {
        let (nonce, isOver) = highestNonce.addingReportingOverflow(1)
        guard !isOver else {
            throw .failed(
                "Can't add a manifest because the quorum file already contains one with the highest possible number.",
                hint: "Use another member's copy of the quorum file.")
        }
        return nonce
    }

    /// A server may have stored an abandoned manifest, and accepts only a higher nonce.
    var highestNonce: UInt32 {
        let near = abandoned.map(\.checked.nonce).filter { Int($0) - Int(head.checked.nonce) <= 1000 }
        return near.reduce(newest.checked.nonce, max)
    }
}

extension AttestationPolicy.Measurements {
    fileprivate func fit(_ enclave: NitroConfig) -> Bool {
        pcr0 == enclave.pcr0 && pcr1 == enclave.pcr1 && pcr2 == enclave.pcr2
            && (pcr3.map { $0 == enclave.pcr3 } ?? true)
    }
}
