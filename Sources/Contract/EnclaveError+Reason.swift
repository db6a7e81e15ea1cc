// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Protocol

extension EnclaveError.Code {
    /// The reason that the client gets for this number on the socket, and that the audit log names.
    package var reason: Reason {
        switch self {
        case .wrongState, .sharesHeld, .manifestFixed: .wrongState
        case .manifestNotApproved: .manifestNotApproved
        case .outOfRange, .badBody: .outOfRange
        case .badPublicKey: .badPublicKey
        case .duplicateMember: .duplicateMember
        case .tooLarge: .bodyTooLarge
        case .namespaceMismatch: .namespaceMismatch
        case .badManifest: .badManifest
        case .pivotMismatch: .pivotMismatch
        case .measurementMismatch: .measurementMismatch
        case .notEnoughApprovals: .notEnoughApprovals
        case .badCommitments: .badCommitments
        case .noManifest: .noManifest
        case .noGenesis: .noGenesis
        case .sealedSeedRequired: .sealedSeedRequired
        case .manifestMismatch: .manifestMismatch
        case .lowerNonce: .lowerNonce
        case .otherQuorumKey, .stateOfOtherKey: .otherQuorumKey
        case .otherNamespace: .otherNamespace
        case .otherManifestSet: .otherManifestSet
        case .shareSetChanged: .shareSetChanged
        case .badAttestation: .badAttestation
        case .untrustedAttestation: .untrustedAttestation
        case .expiredAttestation: .expiredAttestation
        case .staleAttestation: .staleAttestation
        case .badNonce: .badNonce
        case .notASetupDocument: .notASetupDocument
        case .debugEnclave: .debugEnclave
        case .badSignature: .badSignature
        case .badCiphertext: .badCiphertext
        case .keyMismatch: .keyMismatch
        case .unknownApprover: .unknownMember
        case .badApproval, .badApprovalTime: .badApproval
        case .unlistedMachine, .removedMachine: .unlistedMachine
        case .otherLevel: .otherLevel
        case .ownMachine: .ownMachine
        case .stateUnwritable: .stateUnwritable
        case .busy: .busy
        case .entropyFailed: .entropyFailed
        case .outOfSecureMemory: .outOfSecureMemory
        case .deadlineExceeded: .enclaveTimeout
        case .unknownOperation, .malformedMessage, .internalFailure: .internal
        }
    }
}
