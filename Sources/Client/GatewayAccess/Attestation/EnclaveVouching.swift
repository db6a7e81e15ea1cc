// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Attestation
package import Quorum
package import Session
package import TextFormats

/// Verifies the attestation documents of enclaves, and what they attest.
package struct EnclaveVouching: Sendable {
    package var policy: AttestationPolicy
    /// The owners of the policy's roots, if they are servers.
    package private(set) var machines: [Machine] = []
    /// Replaces the hint to install another release, if that wouldn't change the policy's measurements.
    package var otherBuildHint: String?
    package let clock: @Sendable () -> Moment

    package init(policy: AttestationPolicy, clock: @escaping @Sendable () -> Moment) {
        self.policy = policy
        self.clock = clock
    }

    /// Trusts these servers instead of the policy's roots.
    package init(
        machines: [Machine], policy: AttestationPolicy = AttestationPolicy(), clock: @escaping @Sendable () -> Moment
    ) {
        self.init(policy: policy, clock: clock)
        self.policy.roots = machines.map(\.root)
        self.machines = machines
    }

    /// Refuses to trust AWS's root without measurements: it vouches for any program that any AWS customer runs.
    package func requireKnownProgram() throws(CommandFailure) {
        guard policy.measurements.isEmpty, policy.roots.contains(.awsNitro) else { return }
        throw .failed(
            "Without measurements, AWS's root vouches for any program in any AWS account.",
            hint: "Add --policy with the renclave.policy.json of a release that you've verified.")
    }

    /// Verifies a document's format, signature and certificates, and compares it with the policy.
    ///
    /// - Parameters:
    ///   - nonce: the nonce that it must contain; nil if that is not compared.
    ///   - isKept: whether this is a stored document, which is verified at its own time because a Nitro document's
    ///     certificate is valid for three hours. The policy's maximum age applies to fresh documents only.
    package func verify(
        _ document: [UInt8],
        nonce: [UInt8]?,
        isKept: Bool = false
    ) async throws(CommandFailure) -> VerifiedAttestation {
        var policy = policy
        policy.nonce = nonce
        let now = clock().milliseconds
        do throws(AttestationError) {
            let verifier = AttestationVerifier(policy: policy)
            let verified = try await verifier.verify(
                document, at: isKept ? .documentTime : .at(milliseconds: now))
            guard verified.document.timestamp <= UInt64(clamping: now) + UInt64(AttestationPolicy.clockTolerance) else {
                throw .future
            }
            return verified
        } catch {
            if error == .untrusted(.otherRoot), !machines.isEmpty { throw .unlistedMachine(beside: machines) }
            if case .otherMeasurements = error, !machines.isEmpty {
                throw .failed(
                    "The server is running a different build than your tool expects: \(error.words).",
                    hint: otherBuildHint
                        ?? "Install the server's release of renclave, or specify its measurements with --policy."
                )
            }
            throw .failed("The attestation document was rejected: \(error.words).", hint: Self.hint(for: error))
        }
    }

    private static func hint(for error: AttestationError) -> String? {
        switch error {
        case .untrusted(.otherRoot): "Specify the roots that you trust with --root or --policy."
        case .expired, .notYetValid, .stale: "Check this machine's clock, then try again with a new document."
        case .future: nil
        case .wrongNonce: "The document may be old, or belong to another request. Request a new one."
        case .otherMeasurements:
            """
            Check which release the enclave is running. To accept another release, pass its policy file with \
            --policy. Take that file only from a release that you have verified, never from this enclave.
            """
        default: "Don't trust this document. Get a new one, and if that fails too, tell the gateway's operator."
        }
    }

    /// PCR0 to PCR3 of a gateway's enclave, from a fresh document.
    package func registers(at address: GatewayAddress, in session: any ToolSession) async throws -> [[UInt8]] {
        let nonce = try AttestationNonce.fresh()
        let bytes = try await GatewayClient.withClient(of: address, in: session) {
            try await $0.attestation(nonce: nonce)
        }
        let document = try await verify(bytes, nonce: nonce).document
        let registers = (0...3).compactMap { document.registers[$0] }
        guard registers.count == 4 else {
            throw CommandFailure.failed(
                """
                The enclave didn't report which build it's running. Check that --url points to the right gateway.
                """)
        }
        return registers
    }

    /// Verifies a fresh document of an enclave that waits for a quorum key.
    ///
    /// - Returns: the key that the document binds to the manifest. Shares and the quorum key may be sealed to it.
    package func setupKey(
        in document: [UInt8],
        under manifest: CheckedManifest,
        nonce: [UInt8]?
    ) async throws(CommandFailure) -> VouchedKey {
        try await key(.setup, in: document, under: manifest, nonce: nonce)
    }

    /// Requests a document with a fresh nonce from an enclave that waits for a quorum key, and verifies it.
    package func setupKey(
        from client: GatewayClient,
        under manifest: CheckedManifest
    ) async throws(CommandFailure) -> VouchedKey {
        let nonce = try AttestationNonce.fresh()
        let document = try await client.attestation(nonce: nonce)
        return try await setupKey(in: document, under: manifest, nonce: nonce)
    }

    /// Requests a document with a fresh nonce from an enclave that holds the quorum key, and verifies it.
    ///
    /// - Returns: the key that the document binds to the manifest, which shows that the enclave has the quorum key.
    package func liveKey(
        from client: GatewayClient,
        under manifest: CheckedManifest
    ) async throws(CommandFailure) -> VouchedKey {
        let nonce = try AttestationNonce.fresh()
        let document = try await client.attestation(nonce: nonce)
        return try await key(.live, in: document, under: manifest, nonce: nonce)
    }

    /// Verifies a document of an enclave that holds the quorum key.
    ///
    /// - Parameter nonce: nil for a stored document, which is verified at its own time. It needs no nonce: only that
    ///   enclave has the secret half of the key.
    package func liveKey(
        in document: [UInt8], under manifest: CheckedManifest, nonce: [UInt8]? = nil
    ) async throws(CommandFailure) -> VouchedKey {
        try await key(.live, in: document, under: manifest, nonce: nonce, isKept: nonce == nil)
    }

    private func key(
        _ commitment: ManifestCommitment,
        in document: [UInt8],
        under manifest: CheckedManifest,
        nonce: [UInt8]?,
        isKept: Bool = false
    ) async throws(CommandFailure) -> VouchedKey {
        let verified = try await verify(document, nonce: nonce, isKept: isKept)
        let claim = KeyClaim(commitment: commitment, manifest: manifest, nonce: nonce)
        let key = try claim.key(in: verified.document)
        try checkPlace(verified, under: manifest.manifest.enclave)
        return VouchedKey(key: key, attestation: verified)
    }

    /// Checks that the enclave is not in debug mode, and that the document's root is one of the manifest's.
    package func checkPlace(_ verified: VerifiedAttestation, under enclave: NitroConfig) throws(CommandFailure) {
        let registers = verified.document.registers
        guard !(0...2).contains(where: { registers[$0]?.isAllZero ?? true }) else {
            throw .failed(
                """
                The attested enclave is running in debug mode, which lets others inspect it (PCR0, PCR1 or PCR2 is \
                zero). Restart it without debug mode.
                """)
        }
        guard enclave.roots.contains(where: { RootFingerprint(ofCertificate: $0) == verified.root }) else {
            throw .failed(
                """
                The enclave's attestation comes from a root certificate that the manifest doesn't list: \
                \(verified.root).
                """,
                hint: """
                    Don't continue. Check that you have the right gateway and the latest quorum file or \
                    manifest. If this is a new server, the members must first add it with renclave ceremony \
                    machines.
                    """)
        }
    }
}

/// The key that a verified document attests, of an enclave that waits for a quorum key or holds it.
package struct VouchedKey: Sendable {
    package let key: QuorumPublicKey
    package let attestation: VerifiedAttestation
}

extension VerifiedAttestation {
    /// The root as a part of a sentence: its name if this tool knows it, else its fingerprint.
    package var authority: String {
        KnownRoot(root)?.meaning ?? "the root \(root)"
    }

    /// The time that the document states.
    package var moment: Moment { Moment(milliseconds: Int64(clamping: document.timestamp)) }
}
