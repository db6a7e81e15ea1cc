// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import Protocol

/// The messages with which a peer gives its quorum key to this instance's enclave. The two enclaves make all decisions.
/// The gateways only carry messages, which do not reveal the key to them.
struct JoinExchange: Sendable {
    let peer: PeerClient
    let enclave: any EnclaveAccess
    /// `EXPECTED_QUORUM_KEY`: the SHA-256 of the quorum public key.
    let expectedKey: [UInt8]?

    // MARK: Before

    /// Whether the peer can be joined.
    ///
    /// - Parameter own: the identifier of this instance's enclave, which shows whether a peer is this instance itself.
    /// - Returns: what it says about itself.
    /// - Throws: ``JoinFailure`` if it cannot.
    func check(own: [UInt8]) async throws(JoinFailure) -> PeerInformation {
        let information: PeerInformation
        do throws(JoinFailure.Cause) {
            information = try await peer.information()
        } catch {
            throw JoinFailure(step: .information, cause: error)
        }
        let cause: JoinFailure.Cause?
        if information.enclaveIdentifier == own {
            cause = .ownInstance
        } else if information.phase != .applicationReady {
            cause = .notReady
        } else if let expectedKey, information.fingerprint != expectedKey {
            cause = .otherKey
        } else {
            cause = nil
        }
        if let cause { throw JoinFailure(step: .information, cause: cause) }
        return information
    }

    // MARK: The exchange

    /// Carries the messages until this instance's enclave is ready.
    ///
    /// Everything that the peer can give without this enclave is requested first, so that a peer that fails by then has
    /// changed nothing. If this enclave already holds a manifest, from an operator or an earlier peer, that one is
    /// tried before the peer's.
    ///
    /// - Throws: ``JoinFailure`` at the first step that fails.
    func run(with information: PeerInformation) async throws(JoinFailure) {
        let nonce = try await of(.challenge) { () throws(JoinFailure.Cause) in try await peer.exportChallenge() }
        if let held = try await heldManifest(), try await isTaken(held, nonce) { return }
        guard information.machine != nil else {
            return try await join(under: information.memberChanges > 0 ? PresentMembers.call : ManifestKeys.call, nonce)
        }
        do throws(JoinFailure) {
            try await join(under: MachineCalls.storedManifest, nonce)
        } catch {
            // A server's newest manifest may be for a release that this instance does not run yet.
            let isOtherBuild = [.enclaveRefused(.pivotMismatch), .enclaveRefused(.measurementMismatch)].contains(
                error.cause)
            guard isOtherBuild || error.step == .manifest else { throw error }
            try await join(under: PresentMembers.call, nonce)
        }
    }

    /// - Parameter call: gives the manifest.
    private func join(under call: Call, _ nonce: [UInt8]) async throws(JoinFailure) {
        let manifest = try await of(.manifest) { () throws(JoinFailure.Cause) in try await peer.manifest(call) }
        let hash = try await share(manifest)
        try await obtain(manifest.manifestEnvelope, hash, nonce)
    }

    /// The manifest under which this instance's enclave waits, if it names the expected key.
    private func heldManifest() async throws(JoinFailure) -> HeldManifest? {
        let info = try await ask(.info, NoFields(), .sharing)
        guard info.phase == .waitingForForwardedKey, let quorum = info.quorum,
            expectedKey.map({ $0 == quorum.fingerprint }) ?? true
        else { return nil }
        return try await ask(.manifest, NoFields(), .sharing)
    }

    /// Whether the peer gives its key for the held manifest. If it refuses, its own manifest is tried next.
    private func isTaken(_ held: HeldManifest, _ nonce: [UInt8]) async throws(JoinFailure) -> Bool {
        do throws(JoinFailure) {
            try await obtain(held.manifestEnvelope, held.manifestHash, nonce)
            return true
        } catch {
            switch error.cause {
            case .refused, .enclaveRefused: return false
            default: throw error
            }
        }
    }

    /// Gets an attestation document from this instance's enclave, exchanges it for the peer's encrypted key, and loads
    /// that.
    private func obtain(
        _ manifestEnvelope: [UInt8], _ manifestHash: [UInt8], _ nonce: [UInt8]
    ) async throws(JoinFailure) {
        let document = try await attest(manifestHash, nonce)
        let export = ExportKeyRequest(manifestEnvelope: manifestEnvelope, document: document)
        let key = try await of(.export) { () throws(JoinFailure.Cause) in try await peer.exportKey(export) }
        _ = try await ask(.injectKey, key, .injection)
    }

    /// Gives this instance's enclave the peer's manifest. The enclave checks that it names the expected key before it
    /// changes anything, because peers are not trusted.
    ///
    /// - Returns: the manifest's hash, as calculated by this instance's enclave.
    private func share(_ manifest: ShareManifestRequest) async throws(JoinFailure) -> [UInt8] {
        let request = ShareManifestRequest(
            manifestEnvelope: manifest.manifestEnvelope, commitments: manifest.commitments, expectedKey: expectedKey)
        return try await ask(.shareManifest, request, .sharing).manifestHash
    }

    /// - Returns: a document for this instance's enclave and that manifest.
    private func attest(_ manifestHash: [UInt8], _ nonce: [UInt8]) async throws(JoinFailure) -> [UInt8] {
        let request = AttestationRequest(manifestHash: manifestHash, registers: [], nonce: nonce)
        return try await ask(.generateAttestation, request, .attestation).document
    }

    // MARK: Steps

    private func of<Value>(
        _ step: JoinFailure.Step,
        _ call: () async throws(JoinFailure.Cause) -> Value
    ) async throws(JoinFailure) -> Value {
        do throws(JoinFailure.Cause) {
            return try await call()
        } catch {
            throw JoinFailure(step: step, cause: error)
        }
    }

    private func ask<Request, Value>(
        _ operation: EnclaveOperation<Request, Value>, _ request: Request, _ step: JoinFailure.Step
    ) async throws(JoinFailure) -> Value {
        do {
            return try await enclave.ask(operation, request, requestIdentifier: peer.requestIdentifier)
        } catch {
            throw JoinFailure(step: step, cause: .init(ofOwnEnclave: error))
        }
    }
}
