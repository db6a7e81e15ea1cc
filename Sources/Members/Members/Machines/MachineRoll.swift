// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Attestation
package import Contract
package import GatewayAccess
import Primitives
package import Quorum
import QuotedText
package import Session
import TextFormats

/// A status that a machine has signed for this request.
package struct ProvenMachine: Sendable {
    package let machine: Machine
    package let status: MachineStatus
    /// As the gateway reports it; nil for the instance that was asked.
    package let peer: String?
    /// Whether its enclave has a manifest, and so may hold shares.
    package let hasBooted: Bool

    /// Whether it has no state and can come to none unseen. A booted enclave may hold shares, or have the key and its
    /// rules on the way, and a disk that fails can be read later.
    package var holdsNothing: Bool { status.stored == nil && !hasBooted && status.grant == .none }

    /// Whether its state is that of another key than the manifest's.
    package func servesOtherKey(than manifest: CheckedManifest) -> Bool {
        status.stored != nil && stored(for: manifest) == nil
    }

    /// What it stores for the key of a manifest; nil if it has no state, or that of another key.
    package func stored(for manifest: CheckedManifest) -> MachineStatus.Stored? {
        status.stored.flatMap { $0.quorumKey == manifest.quorumKey.fingerprint ? $0 : nil }
    }
}

/// The machines of a manifest, and what each has signed.
package struct MachineRoll: Sendable {
    /// In the gateway's order. A cloned machine can appear twice.
    package private(set) var proven: [ProvenMachine] = []
    /// Listed machines without a valid and fresh status.
    package private(set) var silent: [Machine]
    /// Former machines that still respond.
    package private(set) var removed: [ProvenMachine] = []

    /// The roll if no gateway responds.
    package init(silent: [Machine]) {
        self.silent = silent
    }

    /// Any build counts: a machine only reports its own, and may be in the middle of an update.
    fileprivate init(
        _ texts: [AttestedText], listed: [Machine], former: [Machine], nonce: [UInt8], in session: any ToolSession
    ) async {
        self.init(silent: listed)
        // The nonce shows that a document is fresh, so a machine with a wrong clock is heard too.
        let verifier = AttestationVerifier(
            policy: AttestationPolicy(roots: (listed + former).map(\.root), nonce: nonce))
        for text in texts {
            guard let verified = try? await verifier.verify(text.document, at: .documentTime),
                verified.document.userData == AttestedText.userData(ofDigest: SHA256.digest(text.text)),
                let machine = (listed + former).first(where: { $0.root == verified.root })
            else { continue }
            guard let status = try? MachineStatus(text: text.text) else {
                session.reporter.remark(
                    """
                    Warning: This version of renclave can't read the status of \(machine.name.quoted). Install the \
                    release that this machine is running.
                    """)
                continue
            }
            let commitment = verified.document.registers[ManifestCommitment.setup.register] ?? []
            let found = ProvenMachine(
                machine: machine, status: status, peer: text.peer, hasBooted: commitment.contains { $0 != 0 })
            if listed.contains(machine) { proven.append(found) } else { removed.append(found) }
            silent.removeAll { $0 == machine }
        }
    }
}

extension GatewayClient {
    /// Asks this instance and its peers what they store.
    ///
    /// - Parameter former: removed machines, whose statuses are wanted too.
    package func machines(
        of manifest: CheckedManifest, former: [Machine] = [], in session: any ToolSession
    ) async throws(CommandFailure) -> MachineRoll {
        let nonce = try AttestationNonce.fresh()
        let answer = try await call(MachineCalls.show, option: true, value: Hex.encode(nonce))
        let texts = try attestedTexts(in: answer, to: MachineCalls.show)
        return await MachineRoll(texts, listed: manifest.machines, former: former, nonce: nonce, in: session)
    }

    /// Gives this instance and its peers something to store.
    ///
    /// - Parameter fields: writes the body, except for the nonce.
    package func machines(
        _ route: Call, of manifest: CheckedManifest, former: [Machine] = [], in session: any ToolSession,
        fields: (inout JSONObject) -> Void
    ) async throws(CommandFailure) -> MachineRoll {
        let nonce = try AttestationNonce.fresh()
        var body = JSONObject()
        fields(&body)
        body.write(BudgetCalls.nonce, nonce)
        let texts = try attestedTexts(in: await call(route, body.finished()), to: route)
        return await MachineRoll(texts, listed: manifest.machines, former: former, nonce: nonce, in: session)
    }

    /// Lets this instance and its peers store the present manifest of a file.
    package func storeManifest(
        of file: QuorumFile, in session: any ToolSession
    ) async throws(CommandFailure) -> MachineRoll {
        let (manifest, shares) = file.present
        return try await machines(MachineCalls.manifest, of: manifest.checked, former: file.formerMachines, in: session)
        {
            $0.write(MachineCalls.envelope, manifest.envelope.json.compact())
            $0.write(MachineCalls.commitments, shares.commitmentsText)
        }
    }

    private func attestedTexts(in answer: GatewayAnswer, to route: Call) throws(CommandFailure) -> [AttestedText] {
        try answer.read(route, from: address) { body throws(RequestError) in
            try body[MachineCalls.machines].compactMap { try? AttestedText($0) }
        }
    }
}
