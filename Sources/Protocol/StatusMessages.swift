// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The public information about an enclave; it contains no secret.
package struct EnclaveInfo: Codable, Equatable, Sendable {
    /// A state and when it was entered.
    package struct StateEntry: Codable, Equatable, Sendable {
        package let phase: Phase
        /// Milliseconds since 1970, UTC.
        package let enteredAt: Int64

        package init(phase: Phase, enteredAt: Int64) {
            self.phase = phase
            self.enteredAt = enteredAt
        }
    }

    /// Which executable is running.
    package enum Mode: String, Codable, CaseIterable, Sendable {
        case development
        case production
    }

    /// Which root vouches for this enclave.
    package enum AttestationKind: String, Codable, CaseIterable, Sendable {
        case emulated
        case nitro
        /// The root of one machine, which the members have approved.
        case server
    }

    /// The active sandbox mechanisms.
    package struct SandboxStatus: Codable, Equatable, Sendable {
        package let seccomp: Bool
        /// The kernel's Landlock version, if a rule set is active.
        package let landlockABI: UInt32?

        package init(seccomp: Bool, landlockABI: UInt32?) {
            self.seccomp = seccomp
            self.landlockABI = landlockABI
        }
    }

    /// A namespace's name and the nonce of its manifest.
    package struct Namespace: Codable, Equatable, Sendable {
        package let name: String
        package let nonce: UInt32

        package init(name: String, nonce: UInt32) {
            self.name = name
            self.nonce = nonce
        }
    }

    /// Information about the quorum, once the enclave holds a manifest.
    package struct QuorumStatus: Codable, Equatable, Sendable {
        package let namespace: Namespace
        /// 32 bytes.
        package let manifestHash: [UInt8]
        /// 130 bytes.
        package let publicKey: [UInt8]
        /// SHA-256 of ``publicKey``, 32 bytes.
        package let fingerprint: [UInt8]
        /// 8 bytes that are equal in two enclaves only if they hold the same key; absent until the key is held.
        package let keyCheck: [UInt8]?
        /// The number of shares that rebuild the key.
        package let threshold: UInt32
        package let sharesReceived: UInt32

        package init(
            namespace: Namespace,
            manifestHash: [UInt8],
            publicKey: [UInt8],
            fingerprint: [UInt8],
            keyCheck: [UInt8]?,
            threshold: UInt32,
            sharesReceived: UInt32
        ) {
            self.namespace = namespace
            self.manifestHash = manifestHash
            self.publicKey = publicKey
            self.fingerprint = fingerprint
            self.keyCheck = keyCheck
            self.threshold = threshold
            self.sharesReceived = sharesReceived
        }
    }

    package let version: String
    /// 16 random bytes, new at each start.
    package let enclaveIdentifier: [UInt8]
    package let capabilities: [String]
    package let phase: Phase
    package let history: [StateEntry]
    package let mode: Mode
    package let attestation: AttestationKind
    /// SHA-256 of the root certificate that attests this enclave, 32 bytes.
    package let attestationRoot: [UInt8]
    /// SHA-256 of the running executable, 32 bytes.
    package let applicationHash: [UInt8]
    /// Absent until the enclave holds a manifest.
    package let quorum: QuorumStatus?
    package let sandbox: SandboxStatus
    /// Absent without the quorum key.
    package let rules: RulesStatus?
    /// How often the members have changed, as far as the enclave knows; absent for never.
    package let memberChanges: UInt32?
    /// The text of a server's `MachineStatus`; absent on other levels.
    package let machine: [UInt8]?

    package init(
        version: String,
        enclaveIdentifier: [UInt8],
        capabilities: [String],
        phase: Phase,
        history: [StateEntry],
        mode: Mode,
        attestation: AttestationKind,
        attestationRoot: [UInt8],
        applicationHash: [UInt8],
        quorum: QuorumStatus?,
        sandbox: SandboxStatus,
        rules: RulesStatus? = nil,
        memberChanges: UInt32? = nil,
        machine: [UInt8]? = nil
    ) {
        self.version = version
        self.enclaveIdentifier = enclaveIdentifier
        self.capabilities = capabilities
        self.phase = phase
        self.history = history
        self.mode = mode
        self.attestation = attestation
        self.attestationRoot = attestationRoot
        self.applicationHash = applicationHash
        self.quorum = quorum
        self.sandbox = sandbox
        self.rules = rules
        self.memberChanges = memberChanges
        self.machine = machine
    }
}
