// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol
import Quorum
import SecretMemory
import Testing

@testable import EnclaveCore

/// An enclave that holds a manifest and waits for the known key.
struct WaitingEnclave: Sendable {
    let enclave: TestEnclave
    let quorum: KnownQuorum
    let setupKey: QuorumPublicKey

    init(_ enclave: TestEnclave? = nil, quorum: KnownQuorum? = nil) throws {
        self.enclave = try enclave ?? TestEnclave()
        self.quorum = try quorum ?? KnownQuorum()
        let result = try self.enclave.enclave.shareManifest(try self.quorum.shareRequest(approvals: 2))
        setupKey = try QuorumPublicKey(result.ephemeralKey)
    }

    /// Encrypts and signs a seed, like an enclave that has the key.
    ///
    /// - Parameters:
    ///   - seed: by default the known one.
    ///   - key: the key for the encryption, by default the setup key.
    func forwarded(_ seed: [UInt8]? = nil, to key: QuorumPublicKey? = nil) throws -> InjectKeyRequest {
        let seed = try seed ?? Samples.hex(KnownQuorum.seedText)
        return try signed(try sealed(seed, to: key ?? setupKey))
    }

    /// Bytes signed by the quorum key.
    func signed(_ ciphertext: [UInt8]) throws -> InjectKeyRequest {
        InjectKeyRequest(ciphertext: ciphertext, signature: try quorum.key.sign(ciphertext))
    }

    func expect(
        _ reason: EnclaveError.Code, _ field: StaticString, _ request: InjectKeyRequest, _ comment: Comment? = nil,
        sourceLocation: SourceLocation = #_sourceLocation
    ) {
        enclave.expect(EnclaveError(reason, field: field), comment, sourceLocation: sourceLocation) {
            try enclave.enclave.injectKey(request)
        }
    }

    /// Injects the key and expects that it is then held.
    func expectReady(_ request: InjectKeyRequest? = nil, sourceLocation: SourceLocation = #_sourceLocation) throws {
        let result = try enclave.enclave.injectKey(try request ?? forwarded())
        #expect(result == InjectKeyResult(phase: .applicationReady), sourceLocation: sourceLocation)
        #expect(enclave.phase == .applicationReady, sourceLocation: sourceLocation)
        #expect(enclave.arena.slotsLent == 0, sourceLocation: sourceLocation)
    }
}
