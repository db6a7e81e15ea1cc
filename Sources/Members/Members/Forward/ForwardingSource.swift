// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
import GatewayAPI
package import GatewayAccess
import Protocol
package import Quorum
import QuotedText
package import Session
import TextFormats

/// The enclave that has the quorum key, and the manifest for the targets.
package struct ForwardingSource: Sendable {
    /// The enclave's report of its key.
    package let key: EnclaveKeyReport
    /// The manifest for the targets: the source's own, or a later one.
    package let envelope: ManifestEnvelope
    package let manifest: CheckedManifest
    /// The share commitments of the genesis, unchanged; nil if the source has none.
    package let commitments: [UInt8]?
    /// Whether the manifest has other members than the source's own.
    var hasOtherMembers = false

    /// Asks the source, and checks that its answers agree.
    ///
    /// - Parameters:
    ///   - later: a manifest to send instead of the source's own.
    ///   - succession: the share commitments of a later manifest with other members.
    ///   - expected: the fingerprint that the key must have; nil for any.
    package static func ask(
        _ client: GatewayClient,
        later: OfferedManifest?,
        succession: ShareCommitments? = nil,
        expecting expected: String?
    ) async throws(CommandFailure) -> ForwardingSource {
        let standing = try await EnclaveStanding.ask(client)
        guard let key = standing.key, standing.state.utf8.elementsEqual(Self.ready.utf8) else {
            throw .failed(
                "\(client.address.text) has no quorum key to forward: its enclave is in state \(standing.quotedState).",
                hint: "The source must be in state \(Self.ready).")
        }
        if let expected, !key.fingerprint.utf8.elementsEqual(expected.utf8) {
            throw .failed(
                "\(client.address.text) holds a different quorum key than expected: \(key.fingerprint.quoted).",
                hint: "The expected key is \(expected).")
        }
        // After a change of members or machines, the source gives its key only to the new ones.
        let call = standing.memberChanges > 0 || standing.place.isServer ? PresentMembers.call : ManifestKeys.call
        let held = try await OfferedManifest.held(by: client, call)
        let (heldManifest, commitments) = (try held.checked(), held.answer?.commitmentsText)
        guard Hex.encode(heldManifest.quorumKey.fingerprint) == key.fingerprint else {
            throw .failed(
                """
                \(client.address.text) holds a quorum key that doesn't match its manifest. Don't forward from this \
                source. Check it with renclave status.
                """)
        }
        try held.answer?.checkCommitments(of: heldManifest)
        guard let later else {
            return Self(key: key, envelope: held.envelope, manifest: heldManifest, commitments: commitments)
        }
        let checked = try later.checked()
        let hasOtherMembers =
            succession?.successions.lead(from: heldManifest.hash, to: checked.hash, by: heldManifest.quorumKey) ?? false
        try checkSuccession(
            from: heldManifest, to: checked, ManifestVerdict(later.envelope), hasOtherMembers: hasOtherMembers)
        return Self(
            key: key, envelope: later.envelope, manifest: checked,
            commitments: succession.map { $0.json.compact() } ?? commitments, hasOtherMembers: hasOtherMembers)
    }

    /// The state of an enclave that has the key and serves requests.
    static let ready = Phase.applicationReady.rawValue

    /// Refuses what the source would refuse, with the reason, before any target is changed.
    private static func checkSuccession(
        from held: CheckedManifest,
        to later: CheckedManifest,
        _ verdict: ManifestVerdict,
        hasOtherMembers: Bool
    ) throws(CommandFailure) {
        let (old, new) = (held.manifest, later.manifest)
        let flaw: String? =
            if held.hash == later.hash {
                nil
            } else if new.namespace.quorumKey != old.namespace.quorumKey {
                "has a different quorum key"
            } else if !new.namespace.name.utf8.elementsEqual(old.namespace.name.utf8) {
                "is for the namespace \(new.namespace.name.spelled), not \(old.namespace.name.spelled)"
            } else if new.namespace.nonce <= old.namespace.nonce {
                "has nonce \(new.namespace.nonce), which must be greater than \(old.namespace.nonce)"
            } else if later.level != held.level {
                "has a different level (\(later.level.words)), which requires the members' shares"
            } else if new.manifestSet != old.manifestSet, !hasOtherMembers {
                "has a different manifest set"
            } else if new.shareSet != old.shareSet, !hasOtherMembers {
                "has a different share set"
            } else if !verdict.isApproved {
                "has only \(verdict.validCount) of the \(new.manifestSet.threshold) valid approvals that it needs"
            } else {
                nil
            }
        if let flaw {
            throw .failed("The source would refuse to forward its key: the manifest passed with --manifest \(flaw).")
        }
    }
}

extension OfferedManifest {
    /// The manifest that an enclave holds.
    package static func held(
        by client: GatewayClient, _ call: Call = ManifestKeys.call
    ) async throws(CommandFailure) -> OfferedManifest {
        let answer = try await client.call(call)
        _ = try answer.read(call, from: client.address) { body throws(RequestError) in
            try body[ManifestKeys.answer.envelope]
        }
        return try OfferedManifest(answer.body)
    }
}
