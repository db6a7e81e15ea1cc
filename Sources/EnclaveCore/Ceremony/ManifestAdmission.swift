// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol
import Quorum

/// Decides whether this enclave may boot a submitted manifest.
struct ManifestAdmission {
    let identity: EnclaveIdentity

    /// Reads an envelope and checks everything that does not depend on what the enclave holds: form, sets, pivot,
    /// measurements, approvals, commitments.
    ///
    /// - Parameters:
    ///   - text: JSON as received.
    ///   - commitments: as received.
    /// - Throws: ``EnclaveError/Code/badManifest``, ``EnclaveError/Code/pivotMismatch``,
    ///   ``EnclaveError/Code/otherLevel``, ``EnclaveError/Code/unlistedMachine``,
    ///   ``EnclaveError/Code/measurementMismatch``, ``EnclaveError/Code/badCommitments``.
    func admit(_ text: [UInt8], commitments: CommitmentsText?) throws(EnclaveError) -> AdoptedManifest {
        let envelope = try Self.read(text)
        // The cheap comparisons come first: a manifest for another enclave costs no curve arithmetic.
        try envelope.manifest.enclave.requireLevel(of: identity)
        try comparePivot(envelope.manifest.pivot)
        try compareMeasurements(envelope.manifest.enclave)
        let checked = try Self.check(envelope.manifest)
        let commitments = try commitments?.decoded()
        if let commitments {
            do {
                try commitments.check(against: checked)
            } catch {
                throw EnclaveError(.badCommitments, field: "share_commitments")
            }
        }
        return AdoptedManifest(
            checked, approvals: checked.valid(envelope.manifestSetApprovals), commitments: commitments)
    }

    /// Reads an envelope from which an enclave may boot, this one or another.
    ///
    /// - Throws: ``EnclaveError/Code/badManifest``.
    static func read(_ text: [UInt8]) throws(EnclaveError) -> ManifestEnvelope {
        let envelope: ManifestEnvelope
        do {
            envelope = try ManifestEnvelope.decode(text)
        } catch {
            throw EnclaveError(.badManifest, field: "manifest_envelope")
        }
        // Each approval costs a verification; more than twice the largest set only wastes time.
        guard envelope.manifestSetApprovals.count <= 2 * CheckedMembers.most else {
            throw EnclaveError(.badManifest, field: "manifest_envelope.manifestSetApprovals")
        }
        // An envelope to boot from must not contain approvals of the share set.
        guard envelope.shareSetApprovals.isEmpty else {
            throw EnclaveError(.badManifest, field: "manifest_envelope.shareSetApprovals")
        }
        return envelope
    }

    /// Checks a manifest by itself, whichever enclave it is for.
    ///
    /// - Throws: ``EnclaveError/Code/badManifest`` with the field, or a failure of the machine.
    static func check(_ manifest: Manifest) throws(EnclaveError) -> CheckedManifest {
        try checkNames(manifest)
        guard !manifest.enclave.roots.isEmpty else { throw EnclaveError(.badManifest, field: NitroConfig.rootField) }
        do {
            return try CheckedManifest(manifest)
        } catch {
            throw error.error.isOfTheMachine ? EnclaveError(lower: error.error) : Self.refusal(error.place)
        }
    }

    /// With a name that no request can repeat, a manifest could never be provisioned.
    private static func checkNames(_ manifest: Manifest) throws(EnclaveError) {
        guard Limits.namespaceNameBytes.contains(manifest.namespace.name.utf8.count) else {
            throw EnclaveError(.badManifest, field: "manifest_envelope.manifest.namespace.name")
        }
        for role in [CheckedMembers.Role.manifestSet, .shareSet] {
            let set = role == .manifestSet ? manifest.manifestSet : manifest.shareSet
            guard set.members.count <= CheckedMembers.most else {
                throw EnclaveError(.badManifest, field: Self.members(of: role))
            }
            for (index, member) in set.members.enumerated() where !member.hasAlias {
                throw EnclaveError(.badManifest, field: Self.members(of: role), index: index, "alias")
            }
        }
    }

    private static func refusal(_ place: ManifestFlaw.Place) -> EnclaveError {
        switch place {
        case .quorumKey:
            EnclaveError(.badManifest, field: "manifest_envelope.manifest.namespace.quorumKey")
        case .threshold(.manifestSet):
            EnclaveError(.badManifest, field: "manifest_envelope.manifest.manifestSet.threshold")
        case .threshold(.shareSet):
            EnclaveError(.badManifest, field: "manifest_envelope.manifest.shareSet.threshold")
        case .memberAlias(let role, let index):
            EnclaveError(.badManifest, field: members(of: role), index: index, "alias")
        case .memberKey(let role, let index):
            EnclaveError(.badManifest, field: members(of: role), index: index, "pubKey")
        }
    }

    private static func members(of role: CheckedMembers.Role) -> StaticString {
        switch role {
        case .manifestSet: "manifest_envelope.manifest.manifestSet.members"
        case .shareSet: "manifest_envelope.manifest.shareSet.members"
        }
    }

    /// An environment and debug mode are refused, not ignored: the members would have approved something that does not
    /// happen.
    private func comparePivot(_ pivot: Pivot) throws(EnclaveError) {
        guard pivot.hash == identity.applicationHash else {
            throw EnclaveError(.pivotMismatch, field: "manifest_envelope.manifest.pivot.hash")
        }
        guard pivot.arguments.isEmpty else {
            throw EnclaveError(.pivotMismatch, field: "manifest_envelope.manifest.pivot.args")
        }
        guard pivot.environment.isEmpty else {
            throw EnclaveError(.pivotMismatch, field: "manifest_envelope.manifest.pivot.env")
        }
        guard !pivot.debugMode else {
            throw EnclaveError(.pivotMismatch, field: "manifest_envelope.manifest.pivot.debugMode")
        }
    }

    private func compareMeasurements(_ enclave: NitroConfig) throws(EnclaveError) {
        let own = identity.measurements
        if let field = enclave.firstDifference(from: own.registers) {
            throw EnclaveError(.measurementMismatch, field: field)
        }
        guard enclave.roots.contains(own.rootCertificate) else {
            throw EnclaveError(
                identity.policy.isServer ? .unlistedMachine : .measurementMismatch, field: NitroConfig.rootField)
        }
    }
}

extension NitroConfig {
    /// The name of the root certificate in a request.
    static let rootField: StaticString = "manifest_envelope.manifest.enclave.awsRootCertificate"

    /// - Throws: ``EnclaveError/Code/otherLevel`` if only one of the two is a server, or only one unlocks itself.
    func requireLevel(of identity: EnclaveIdentity) throws(EnclaveError) {
        guard serverLevel == ServerLevel(pcr3: identity.measurements.pcr3) else {
            throw EnclaveError(.otherLevel, field: "manifest_envelope.manifest.enclave.pcr3")
        }
    }

    /// The first register that differs from the measured value.
    ///
    /// - Parameter measured: PCR0 to PCR3, as far as available.
    func firstDifference(from measured: [[UInt8]]) -> StaticString? {
        let fields: [StaticString] = [
            "manifest_envelope.manifest.enclave.pcr0", "manifest_envelope.manifest.enclave.pcr1",
            "manifest_envelope.manifest.enclave.pcr2", "manifest_envelope.manifest.enclave.pcr3",
        ]
        for (index, field) in fields.enumerated() {
            guard index < measured.count, registers[index] == measured[index] else { return field }
        }
        return nil
    }
}
