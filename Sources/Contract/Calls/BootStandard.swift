// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Protocol

/// A manifest with its hash and share commitments: `GET /enclave/manifest`, and the calls that take its answer.
package enum ManifestKeys {
    /// The declaration of `GET /enclave/manifest`.
    package static let call = Call(
        .get, "/enclave/manifest", "Returns the enclave's current manifest.", answer: .object(Fields(answer)),
        reasons: [.noManifest],
        roles: [.monitor, .mnemonic, .seed, .member, .peer], needsEntry: false)

    /// The request of `boot-standard` and `share-manifest`.
    package static let request = Request()
    /// The answer.
    package static let answer = Answer()

    /// The fields that `GET /enclave/manifest` answers; two of them are optional.
    package struct Request: FieldSet {
        package let envelope = Field("manifest_envelope", Sealed(), "The manifest with its approvals.")
        package let commitments = Field(
            "share_commitments", Sealed().optional,
            "From the genesis response. `boot-standard` requires them in production.")
        package let hash = Field(
            "manifest_hash", Bytes("a hash", 32).optional, "The expected hash of the manifest.")
    }

    /// The answer.
    package struct Answer: FieldSet {
        package let envelope = Field(
            "manifest_envelope", Sealed(), "The enclave's manifest, with its approvals.")
        package let hash = Field("manifest_hash", Bytes("a hash", 32), "The hash of the manifest.")
        package let commitments = Field(
            "share_commitments", Sealed().optional, "The share commitments, if the enclave has them.")
    }
}

/// `POST /enclave/boot-standard`.
package enum BootStandard {
    /// The declaration.
    package static let call = Call(
        .post, "/enclave/boot-standard", "Prepares an enclave to receive the shares of an existing key.",
        body: .required(Fields(ManifestKeys.request)), sample: "@boot.json", answer: .object(Fields(answer)),
        reasons: [
            .wrongState, .badCommitments, .badManifest, .pivotMismatch, .measurementMismatch, .notEnoughApprovals,
            .manifestMismatch, .otherQuorumKey, .lowerNonce, .unlistedMachine, .otherLevel, .stateUnwritable,
        ],
        roles: [.member], needsEntry: true)

    /// The answer.
    package static let answer = Answer()

    /// The answer.
    package struct Answer: FieldSet {
        package let state = Field("state", Choice<Phase>(), "The state after the call.")
        package let ephemeralKey = Field(
            "ephemeral_key", Bytes("a public key", Limits.publicKeyBytes), "Members encrypt their shares to this key.")
        package let manifestHash = Field("manifest_hash", Bytes("a hash", 32), "The hash of the manifest.")
        package let threshold = Field("threshold", Whole<UInt32>(), "How many shares are needed to rebuild the key.")
        package let approvals = Field(
            "approvals_counted", Whole<UInt32>(), "How many members of the manifest set have approved the manifest.")
    }
}

extension BootStandardRequest: BodyOfCall {
    /// Reads a body. The manifest and the commitments are passed on unchanged: only the enclave reads them.
    ///
    /// - Throws: ``RequestError`` for the first invalid field.
    package init(_ bytes: [UInt8]) throws(RequestError) {
        let (body, keys) = (try JSONBody(bytes, BootStandard.call.request), ManifestKeys.request)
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
