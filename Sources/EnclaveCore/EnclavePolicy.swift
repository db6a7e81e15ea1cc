// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Attestation
package import Protocol
import Quorum
import TextFormats

/// The differences between a trial, a server and Nitro, as one value that is fixed in each executable.
package struct EnclavePolicy: Sendable {
    /// The mode that the enclave reports.
    package let mode: EnclaveInfo.Mode

    /// Whose root signs its documents.
    package let attestation: EnclaveInfo.AttestationKind

    /// The trusted root; if absent, the one that attests this enclave, or on a server those that a manifest lists.
    package let trustedRoot: RootFingerprint?

    /// What must be proven before the enclave trusts another party.
    package let rules: TrustRules

    /// Whether the enclave refuses to start if environment variables affect the loader, libcrypto or the runtime.
    package let refusesSteeringEnvironment: Bool

    /// Whether the enclave refuses to start if the kernel has no filter of system calls.
    package let requiresSandbox: Bool

    /// Composes a policy; each executable does this once.
    package init(
        mode: EnclaveInfo.Mode,
        attestation: EnclaveInfo.AttestationKind,
        trustedRoot: RootFingerprint?,
        rules: TrustRules,
        refusesSteeringEnvironment: Bool,
        requiresSandbox: Bool
    ) {
        self.mode = mode
        self.attestation = attestation
        self.trustedRoot = trustedRoot
        self.rules = rules
        self.refusesSteeringEnvironment = refusesSteeringEnvironment
        self.requiresSandbox = requiresSandbox
    }

    /// For `renclave-enclave-dev`.
    package static let development = EnclavePolicy(
        mode: .development,
        attestation: .emulated,
        trustedRoot: nil,
        rules: .development,
        refusesSteeringEnvironment: false,
        requiresSandbox: false
    )

    /// For `renclave-enclave`, which starts only with all of its protections.
    package static let production = EnclavePolicy(
        mode: .production,
        attestation: .nitro,
        trustedRoot: .awsNitro,
        rules: .production,
        refusesSteeringEnvironment: true,
        requiresSandbox: true
    )

    /// For `renclave-enclave-server`. Its level takes the place of the role in PCR3.
    package static let server = EnclavePolicy(
        mode: .production,
        attestation: .server,
        trustedRoot: nil,
        rules: .production,
        refusesSteeringEnvironment: true,
        requiresSandbox: true
    )

    /// Whether the identity of an ordinary machine attests the enclave.
    package var isServer: Bool { attestation == .server }

    /// The same policy with production's trust rules, as far as they need no hardware. An operator may choose this,
    /// because it only makes the policy stricter.
    package var rehearsingProduction: EnclavePolicy {
        EnclavePolicy(
            mode: mode,
            attestation: attestation,
            trustedRoot: trustedRoot,
            rules: rules.rehearsingProduction,
            refusesSteeringEnvironment: refusesSteeringEnvironment,
            requiresSandbox: requiresSandbox
        )
    }

    /// Canonical JSON of everything that decides trust. It is part of the measurements.
    package var canonicalJSON: [UInt8] {
        func member(_ name: String, _ value: Bool) -> JSONMember { JSONMember(name: name, value: .bool(value)) }
        return JSONValue.object([
            JSONMember(name: "attestation", value: .string(attestation.rawValue)),
            JSONMember(name: "mode", value: .string(mode.rawValue)),
            member("refusesSteeringEnvironment", refusesSteeringEnvironment),
            JSONMember(
                name: "rules",
                value: .object([
                    member("fixesManifest", rules.fixesManifest),
                    member("refusesDebugEnclaves", rules.refusesDebugEnclaves),
                    member("requiresApprovals", rules.requiresApprovals),
                    member("requiresChallenge", rules.requiresChallenge),
                    member("requiresCommitments", rules.requiresCommitments),
                    member("requiresExportApprovals", rules.requiresExportApprovals),
                    member("requiresRole", rules.requiresRole),
                    member("requiresSealedShares", rules.requiresSealedShares),
                    member("requiresSigningRules", rules.requiresSigningRules),
                    member("sealsSeeds", rules.sealsSeeds),
                ])
            ),
            JSONMember(name: "trustedRoot", value: .string(trustedRoot.map { Hex.encode($0.bytes) } ?? "own")),
        ]).canonical()
    }
}
