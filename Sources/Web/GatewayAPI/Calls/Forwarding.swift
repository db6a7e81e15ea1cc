// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import Protocol

/// `POST /enclave/share-manifest`.
package enum ShareManifest {
    /// The declaration.
    package static let call = Call(
        .post, "/enclave/share-manifest", "Prepares an enclave to receive the key from another enclave.",
        body: .required(Fields(ManifestKeys.request)), sample: "@manifest.json",
        answer: .wrapped("ShareManifestResponse", Fields(answer)),
        reasons: [
            .wrongState, .badCommitments, .badManifest, .pivotMismatch, .measurementMismatch, .notEnoughApprovals,
            .manifestMismatch, .otherQuorumKey, .lowerNonce, .unlistedMachine, .otherLevel, .stateUnwritable,
        ],
        roles: [.peer], needsEntry: true)

    /// The answer.
    package static let answer = Answer()

    /// The answer.
    package struct Answer: FieldSet {
        package let isTaken = Field("success", Truth(), "Always `true`.")
        package let manifestHash = Field("manifest_hash", Bytes("a hash", 32), "The hash of the manifest.")
        package let ephemeralKey = Field(
            "ephemeral_key", Bytes("a public key", Limits.publicKeyBytes),
            "The setup key, to which the other enclave encrypts the quorum key.")
    }
}

/// `POST /enclave/export-challenge`.
package enum ExportChallengeCall {
    /// The declaration.
    package static let call = Call(
        .post, "/enclave/export-challenge", "Returns a nonce that proves that an attestation document is fresh.",
        body: .optional(.none), answer: .wrapped("ExportChallengeResponse", Fields(answer)), reasons: [.wrongState],
        roles: [.peer], needsEntry: false)

    /// The answer.
    package static let answer = Answer()

    /// The answer.
    package struct Answer: FieldSet {
        package let nonce = Field(
            "nonce", Bytes("a nonce", 32), "Random bytes, valid for one attestation document and until `expires_at`.")
        package let end = Field("expires_at", Time(), "60 seconds from now.")
    }
}

/// `POST /enclave/export-key`.
package enum ExportKey {
    /// The declaration.
    package static let call = Call(
        .post, "/enclave/export-key", "Encrypts the quorum key to a waiting enclave after verifying its attestation.",
        body: .required(Fields(request)), sample: "@export.json",
        answer: .wrapped("ExportKeyResponse", Fields(ForwardedKey.keys)),
        reasons: [
            .wrongState, .badAttestation, .untrustedAttestation, .expiredAttestation, .badNonce, .staleAttestation,
            .notASetupDocument, .badManifest, .manifestMismatch, .measurementMismatch, .debugEnclave, .otherQuorumKey,
            .otherNamespace, .otherManifestSet, .shareSetChanged, .lowerNonce, .notEnoughApprovals, .entropyFailed,
            .ownMachine, .unlistedMachine, .otherLevel, .stateUnwritable,
        ],
        roles: [.peer], needsEntry: true)

    static let request = Request()

    struct Request: FieldSet {
        let manifest = Field(
            "manifest_envelope", Sealed(), "The manifest that the waiting enclave holds.")
        let document = Field(
            "attestation_doc", Bytes("a document", Limits.attestationDocumentBytes),
            "The setup document of the waiting enclave.")
        let succession = Field(
            "share_commitments", Sealed().optional,
            "For a manifest with different members: the share commitments that came with it.")
    }
}

extension ExportKeyRequest: BodyOfCall {
    /// Reads a body. The enclave verifies the document.
    ///
    /// - Throws: ``RequestError`` for the first invalid field.
    package init(_ bytes: [UInt8]) throws(RequestError) {
        let body = try JSONBody(bytes, ExportKey.call.request)
        self.init(
            manifestEnvelope: try body[ExportKey.request.manifest], document: try body[ExportKey.request.document],
            succession: try body[ExportKey.request.succession].map { CommitmentsText(json: $0) })
    }

    /// Writes the body.
    package func write(to object: inout JSONObject) {
        object.write(ExportKey.request.manifest, manifestEnvelope)
        object.write(ExportKey.request.document, document)
        object.write(ExportKey.request.succession, succession?.json)
    }
}

/// The encrypted quorum key: the answer of `export-key` and the request of `inject-key`.
package struct ForwardedKey: FieldSet {
    /// The fields.
    package static let keys = ForwardedKey()

    package let ciphertext = Field(
        "encrypted_quorum_key", Bytes("an encrypted key", Limits.forwardedKeyBytes),
        "The master seed, encrypted to the setup key of the waiting enclave.")
    package let signature = Field(
        "signature", Bytes("a signature", Limits.forwardedKeyBytes),
        "The quorum key's signature over `encrypted_quorum_key`.")
    package let rules = Field(
        "rules", Sealed().optional,
        """
        The rules, and the lowest version that the receiving enclave may accept. Without this field, a production \
        enclave won't sign anything.
        """)
}

/// `POST /enclave/inject-key`.
package enum InjectKey {
    /// The declaration.
    package static let call = Call(
        .post, "/enclave/inject-key", "Loads the quorum key that another enclave exported.",
        body: .required(Fields(ForwardedKey.keys)), sample: "@key.json",
        answer: .wrapped("InjectKeyResponse", Fields(answer)),
        reasons: [.wrongState, .badSignature, .badCiphertext, .keyMismatch, .stateUnwritable],
        roles: [.peer], needsEntry: true)

    /// The answer.
    package static let answer = Answer()

    /// The answer.
    package struct Answer: FieldSet {
        package let isTaken = Field("success", Truth(), "Always `true`.")
        package let state = Field("state", Choice<Phase>(), "The state after the call.")
    }
}

extension InjectKeyRequest: BodyOfCall {
    /// Reads a body.
    ///
    /// - Throws: ``RequestError`` for the first invalid field.
    package init(_ bytes: [UInt8]) throws(RequestError) {
        try self.init(JSONBody(bytes, InjectKey.call.request))
    }

    /// Reads the fields, also in the answer of `export-key`.
    ///
    /// - Throws: ``RequestError`` for the first invalid field.
    package init(_ body: JSONBody) throws(RequestError) {
        self.init(
            ciphertext: try body[ForwardedKey.keys.ciphertext], signature: try body[ForwardedKey.keys.signature],
            rules: try body[ForwardedKey.keys.rules])
    }

    /// Writes the body.
    package func write(to object: inout JSONObject) {
        object.write(ForwardedKey.keys.ciphertext, ciphertext)
        object.write(ForwardedKey.keys.signature, signature)
        object.write(ForwardedKey.keys.rules, rules)
    }
}

extension ShareManifestRequest: BodyOfCall {
    /// Reads a body, which has the same fields as for `boot-standard`.
    ///
    /// - Throws: ``RequestError`` for the first invalid field.
    package init(_ bytes: [UInt8]) throws(RequestError) {
        try self.init(JSONBody(bytes, ShareManifest.call.request))
    }

    /// Reads the fields, also in the answer of `GET /enclave/manifest`.
    ///
    /// - Throws: ``RequestError`` for the first invalid field.
    package init(_ body: JSONBody) throws(RequestError) {
        let keys = ManifestKeys.request
        self.init(
            manifestEnvelope: try body[keys.envelope],
            commitments: try body[keys.commitments].map { CommitmentsText(json: $0) },
            expectedManifest: try body[keys.hash])
    }

    /// Writes the body.
    package func write(to object: inout JSONObject) {
        object.write(ManifestKeys.request.envelope, manifestEnvelope)
        object.write(ManifestKeys.request.commitments, commitments?.json)
        object.write(ManifestKeys.request.hash, expectedManifest)
    }
}
