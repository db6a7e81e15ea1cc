// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Attestation
package import Quorum
package import Session
import TextFormats

/// What the document of an enclave that waits for a quorum key, or holds it, must contain.
package struct KeyClaim: Sendable {
    /// Which key the document must bind to the manifest.
    let commitment: ManifestCommitment
    let manifest: CheckedManifest
    /// The nonce that the document must contain; nil if that is not compared.
    let nonce: [UInt8]?

    /// - Parameter nonce: nil for a document that was kept.
    package init(commitment: ManifestCommitment, manifest: CheckedManifest, nonce: [UInt8]?) {
        self.commitment = commitment
        self.manifest = manifest
        self.nonce = nonce
    }

    /// Checks the content of a document.
    ///
    /// - Returns: the key that the document binds to the manifest.
    package func key(in document: AttestationDocument) throws(CommandFailure) -> QuorumPublicKey {
        guard nonce == nil || document.nonce == nonce else {
            throw .failed(
                """
                The attestation document doesn't contain the expected nonce, so it may be an old one. Request a new \
                document, and try again.
                """)
        }
        guard let userData = document.userData, let publicKey = document.publicKey else {
            throw noKey
        }
        guard userData == manifest.hash else {
            throw .failed(
                "The attested enclave has a different manifest: \(Self.hex(userData)).",
                hint: """
                    Your manifest's hash is \(Self.hex(manifest.hash)). Check that you have the right gateway and the \
                    latest quorum file or manifest.
                    """)
        }
        try Self.checkMeasurements(of: document, manifest.manifest.enclave)
        let key: QuorumPublicKey
        do {
            key = try QuorumPublicKey(publicKey)
        } catch {
            throw .failed(
                "The attested key is invalid: \(error.words).",
                hint: "Don't trust this enclave. Tell the gateway's operator.")
        }
        let committed = commitment.registerValue(manifestHash: manifest.hash, ephemeralKey: publicKey)
        guard document.registers[commitment.register] == committed else {
            throw .failed(
                "PCR\(commitment.register) of the attested enclave does not bind this key to this manifest: "
                    + "the enclave \(otherStanding), or is running a different program.",
                hint: "Check the enclave's state with renclave status.")
        }
        return key
    }

    private var noKey: CommandFailure {
        let sentence = "The attestation document doesn't bind a key to a manifest: the enclave"
        return switch commitment {
        case .setup:
            .failed(
                "\(sentence) is not waiting for a quorum key.", hint: "Boot the enclave first, or send it the manifest."
            )
        case .live:
            .failed(
                "\(sentence) \(otherStanding).",
                hint: "Check the enclave's state with renclave status.")
        }
    }

    /// The state of an enclave that attests the other kind of key.
    private var otherStanding: String {
        switch commitment {
        case .setup: "already has the quorum key"
        case .live: "does not hold the quorum key"
        }
    }

    /// Compares PCR0 to PCR3 with those of a manifest.
    package static func checkMeasurements(
        of document: AttestationDocument,
        _ enclave: NitroConfig
    ) throws(CommandFailure) {
        let expected = [enclave.pcr0, enclave.pcr1, enclave.pcr2, enclave.pcr3]
        for (index, value) in expected.enumerated() where document.registers[index] != value {
            throw .failed(
                "PCR\(index) of the attested enclave doesn't match the manifest. The enclave reports: "
                    + "\(document.registers[index].map(hex) ?? "none").",
                hint: """
                    The manifest has \(hex(value)). Don't continue until the enclave matches what the members \
                    approved.
                    """)
        }
    }

    private static func hex(_ bytes: [UInt8]) -> String {
        bytes.isEmpty ? "none" : Hex.encode(bytes)
    }
}

extension [UInt8] {
    /// Whether all bytes are zero; false for an empty array.
    package var isAllZero: Bool { !isEmpty && allSatisfy { $0 == 0 } }
}
