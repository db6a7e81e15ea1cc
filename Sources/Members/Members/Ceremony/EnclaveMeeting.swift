// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
package import GatewayAccess
import Protocol
import Quorum
import QuotedText
package import Session
import TextFormats

/// An enclave, as commands with a quorum file find it.
package struct EnclaveMeeting: Sendable {
    let standing: EnclaveStanding
    private let client: GatewayClient

    /// Asks the enclave for its state.
    package static func begin(with client: GatewayClient) async throws(CommandFailure) -> EnclaveMeeting {
        EnclaveMeeting(standing: try await EnclaveStanding.ask(client), client: client)
    }

    /// Adds the approvals that the enclave has, and the file lacks.
    func complete(_ file: inout QuorumFile) async throws(CommandFailure) {
        guard let hash = standing.manifestHash, file.manifest(withHash: hash) != nil else { return }
        let held = try await OfferedManifest.held(by: client)
        guard held.hash == hash else { return }
        try file.add(held.envelope)
    }

    /// The manifest that a change of members must follow; nil for the present one.
    ///
    /// An enclave keeps its manifest until it restarts. A server also counts a later one with other machines.
    package func manifestBeforeChange(in file: QuorumFile) async throws(CommandFailure) -> ApprovedManifest? {
        guard standing.place.isServer else { return file.confirmed.first { $0.checked.hash == standing.manifestHash } }
        let hash = try await OfferedManifest.held(by: client, PresentMembers.call).hash
        return file.confirmed.first {
            $0.checked.hash == hash && $0.checked.hasPlace(of: file.present.manifest.checked)
        }
    }

    /// Lets an enclave with the key split it among other members, once all approvals are there.
    ///
    /// - Returns: nil if approvals are missing, or the enclave cannot do it.
    func changeMembers(_ file: QuorumFile, in session: any ToolSession) async throws(CommandFailure) -> SplitShares? {
        guard let change = file.pendingChange,
            let before = file.manifest(withHash: change.change.before)?.checked,
            let after = file.manifest(withHash: change.change.after), change.isComplete(before), after.missing == 0,
            let shares = file.shares(for: before)
        else { return nil }
        if before.level.isServer {
            // A server counts the manifest that it has stored, and repeats a stored response after a restart.
            _ = try? await client.storeManifest(of: file, in: session)
        } else if standing.key == nil || standing.manifestHash != before.hash {
            return nil
        }
        let request = ChangeMembersRequest(
            manifestEnvelope: after.envelope.json.compact(), approvals: change.approvals,
            validUntil: Int64(clamping: change.change.validUntil),
            commitments: CommitmentsText(json: shares.commitmentsText))
        let answer = try await client.call(ChangeMembers.call, request.json)
        guard answer.status != 200 else { return try SplitShares(answer.body) }
        guard standing.memberChanges > shares.commitments.epoch else { throw answer.refusal(from: client.address) }
        let reason = GatewayRefusal(answer)?.reason ?? "unknown"
        throw .refused(
            "The members have already been changed, but this copy of the quorum file doesn't have the new shares.",
            details: [
                .init(label: "reason", text: reason),
                .hint("Get the quorum file from the member who approved last."),
            ], cause: .gatewayRefusal(Reason(rawValue: reason)))
    }

    /// How often the enclave says that the members of a key have changed; 0 if it doesn't hold that key.
    func memberChanges(of key: QuorumPublicKey) -> UInt32 {
        standing.key?.fingerprint == Hex.encode(key.fingerprint) ? UInt32(clamping: standing.memberChanges) : 0
    }

    /// The enclave's last change of members, whose response may have been lost.
    func lastChange() async throws(CommandFailure) -> QuorumOffer {
        let held = try await OfferedManifest.held(by: client, PresentMembers.call)
        let request = ChangeMembersRequest(
            manifestEnvelope: held.envelope.json.compact(), approvals: [], validUntil: 0, commitments: nil)
        let answer = try await client.call(ChangeMembers.call, request.json)
        guard answer.status == 200 else { throw answer.refusal(from: client.address) }
        return QuorumOffer(envelopes: [held.envelope], splits: [try SplitShares(answer.body)])
    }

    /// Which of several sets a waiting enclave accepts. The first member who unlocks it decides that.
    func expectedShares(among sets: [ShareSet]) async throws(CommandFailure) -> ShareSet? {
        guard sets.count > 1 else { return sets.first }
        let held = try await OfferedManifest.held(by: client).answer?.commitments
        return sets.first { $0.commitments.shares == held?.shares } ?? sets.first
    }

    /// Checks that an enclave with the key has the members of a file. One that is behind is told of the change.
    package func requireMembers(of file: QuorumFile) async throws(CommandFailure) {
        if let difference = try await tellMembers(of: file)?.difference(from: file.present.manifest.checked) {
            throw difference
        }
    }

    /// Tells the enclave of the file's last change of members, unless it knows.
    ///
    /// - Returns: its members before that; nil if it does not hold the file's key.
    package func tellMembers(of file: QuorumFile) async throws(CommandFailure) -> EnclaveMembers? {
        let present = file.present.manifest.checked
        guard standing.key?.fingerprint == Hex.encode(present.quorumKey.fingerprint) else { return nil }
        let members = try await EnclaveMembers.ask(
            client, manifestHash: standing.manifestHash, haveChanged: standing.memberChanges > 0, knowing: present)
        if let (manifest, shares) = file.lastChange, members.counted.nonce < manifest.checked.nonce {
            let news = BootStandardRequest(
                manifestEnvelope: manifest.envelope.json.compact(),
                commitments: CommitmentsText(json: shares.commitmentsText))
            // Each caller asks for a restart, which has the same effect.
            _ = try? await client.call(PresentMembers.tell, news.json)
        }
        return members
    }

    /// Gives the enclave a manifest, or the approvals that it lacks.
    package func load(_ manifest: ApprovedManifest, commitments: [UInt8]) async throws(CommandFailure) {
        let answer = try await ManifestBoot(manifest, commitments: commitments).send(with: client)
        guard answer.status != 200 else {
            _ = try BootAnswer(answer, from: client.address, to: manifest.checked)
            return
        }
        guard manifest.missing > 0 else { throw answer.refusal(from: client.address) }
        throw .failed(
            """
            Only \(manifest.approvals.count) of the \(manifest.checked.manifestSet.threshold) required members \
            have approved.
            """,
            hint: "Waiting for: \(manifest.silent.map(\.quoted).joined(separator: ", ")). Ask them to run renclave "
                + "approve, then pass what they send you with --add.")
    }
}
