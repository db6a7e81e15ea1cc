// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol

/// Why an instance could not join through a peer: the step that failed, and the cause.
struct JoinFailure: Error, Equatable, Sendable {
    /// A step of the exchange, by its name in the log.
    enum Step: String, Sendable {
        case information
        case manifest
        case sharing = "share-manifest"
        case challenge = "export-challenge"
        case attestation = "generate-attestation"
        case export = "export-key"
        case injection = "inject-key"
    }

    /// The cause of the failure.
    enum Cause: Error, Equatable, Sendable {
        /// There is no connection to the peer, or it broke.
        case unreachable
        /// The peer's name has no address, or the lookup failed.
        case unresolved
        /// TLS with the peer failed.
        case tls(TLSFault)
        /// This gateway's token, certificate or authorities for peers cannot be used.
        case ownFile(FileProblem)
        /// The peer did not answer in time.
        case timedOut
        /// The peer's answer is invalid or too large.
        case badAnswer
        /// The peer answered with an error. The reason is nil if it is not a plain word.
        case refused(status: Int, reason: String?)
        /// The peer is this instance itself.
        case ownInstance
        /// The peer holds no key.
        case notReady
        /// The key is not the one that `EXPECTED_QUORUM_KEY` names.
        case otherKey
        /// This instance's enclave refused what the peer gave.
        case enclaveRefused(EnclaveError.Code)
        /// This instance's enclave holds another manifest, and cannot replace it until it restarts.
        case manifestFixed
        /// This instance's enclave cannot continue now, with any peer.
        case interrupted
    }

    let step: Step
    let cause: Cause

    /// Whether to try another peer.
    var isOfThePeer: Bool { cause != .interrupted }
}

extension JoinFailure.Cause: CustomStringConvertible {
    /// The cause for the log and `/readyz`, without anything from a body.
    var description: String {
        switch self {
        case .unreachable: "it cannot be reached"
        case .unresolved: "its name does not resolve"
        case .tls(let fault): "TLS failed: \(fault)"
        case .ownFile(let problem): "this gateway's \(problem)"
        case .timedOut: "it did not respond in time"
        case .badAnswer: "its response is malformed"
        case .refused(let status, let reason):
            "it refused the request with status \(status)\(reason.map { " \($0)" } ?? "")"
        case .ownInstance: "it is this instance"
        case .notReady: "it holds no quorum key"
        case .otherKey: "its quorum key does not match EXPECTED_QUORUM_KEY"
        case .enclaveRefused(let reason): "this instance's enclave refused with \(reason.reason.rawValue)"
        case .manifestFixed:
            "this instance's enclave already has a different manifest and cannot replace it: restart the enclave"
        case .interrupted: "this instance's enclave cannot accept a key right now"
        }
    }
}

extension JoinFailure.Cause {
    /// What an error of this instance's enclave means for the exchange.
    init(ofOwnEnclave error: any Error) {
        switch error {
        case let error as EnclaveError: self.init(error.code)
        case EnclaveCallError.tooLarge: self = .enclaveRefused(.tooLarge)
        default: self = .interrupted
        }
    }

    private init(_ reason: EnclaveError.Code) {
        switch reason {
        case .wrongState, .busy, .deadlineExceeded, .entropyFailed, .outOfSecureMemory, .internalFailure,
            .unknownOperation, .malformedMessage:
            self = .interrupted
        case .manifestFixed:
            self = .manifestFixed
        case .otherQuorumKey:
            self = .otherKey
        default:
            self = .enclaveRefused(reason)
        }
    }
}
