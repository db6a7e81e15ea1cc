// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import Protocol

/// `POST /enclave/genesis-boot`, and `GET /enclave/genesis`, which repeats its answer.
package enum GenesisBoot {
    /// The fields of the two forms of a request.
    static let forms = (flat: Fields(Flat.keys), envelope: Fields(Envelope.keys))

    /// The declaration.
    package static let call = Call(
        .post, "/enclave/genesis-boot", "Creates a quorum key and splits it into one share for each member.",
        body: .either(forms.flat, or: forms.envelope), sample: "@genesis.json",
        answer: .object(Fields(answer)),
        reasons: [
            .badPublicKey, .duplicateMember, .pivotMismatch, .wrongState, .entropyFailed, .otherQuorumKey,
            .unlistedMachine, .otherLevel, .stateUnwritable,
        ],
        roles: [], needsEntry: true)

    /// The declaration of the call that repeats the answer.
    package static let again = Call(
        .get, "/enclave/genesis",
        "Returns the last genesis response again. Available until the enclave has loaded the key.",
        answer: .object(Fields(answer)), reasons: [.noGenesis],
        roles: [.member], needsEntry: false)

    /// The answer.
    package static let answer = Answer()

    // MARK: What is sent

    /// Fields that both forms have.
    enum Common {
        static let namespaceName = NamespaceKeys.name
        static let namespaceNonce = NamespaceKeys.nonce
        static let manifestMembers = Field(
            "manifest_members", List(Object(MemberKeys.request), 1...Limits.members),
            "The members who approve manifests.")
        static let shareMembers = Field(
            "share_members", List(Object(MemberKeys.request), 2...Limits.members),
            """
            The members who receive a share. A member's position in this list, starting at 1, is the share's x \
            coordinate.
            """)
        static let recoveryKey = Field(
            "dr_key", Bytes("a public key", Limits.publicKeyBytes).optional,
            "A disaster recovery key. The master seed is also encrypted to it.")
        static let nonce = Field(
            "nonce", Bytes("a nonce", Limits.attestationNonceBytes).optional,
            "Included in the attestation document in the response.")
        static let isForQuorumOS = Field(
            "qos_client", Truth().optional,
            "`true` for a ceremony with QuorumOS's `qos_client` 0.13: the manifest specifies no commit, "
                + "`genesis_output` uses that release's layout, and the attestation document has no `nonce`.")
        static let manifestThreshold = Field(
            "manifest_threshold", Whole<UInt32>(1...UInt32(Limits.members)),
            "How many approvals a manifest needs.")
        static let shareThreshold = Field(
            "share_threshold", Whole<UInt32>(2...UInt32(Limits.members)),
            "How many shares are needed to rebuild the key.")
    }

    /// The usual form.
    struct Flat: FieldSet {
        static let keys = Flat()

        let namespaceName = Common.namespaceName
        let namespaceNonce = Common.namespaceNonce
        let manifestMembers = Common.manifestMembers
        let manifestThreshold = Common.manifestThreshold
        let shareMembers = Common.shareMembers
        let shareThreshold = Common.shareThreshold
        let pivotHash = Field("pivot_hash", Pivot.keys.hash.form, Pivot.keys.hash.summary)
        let pivotArguments = Field("pivot_args", Pivot.keys.arguments.form, Pivot.keys.arguments.summary)
        let recoveryKey = Common.recoveryKey
        let nonce = Common.nonce
        let isForQuorumOS = Common.isForQuorumOS
    }

    /// The form that key generators send, with the same fields under `parameters`.
    struct Envelope: FieldSet {
        static let keys = Envelope()
        static let combinations: [Fields.Combination] = [.init(has: ["parameters"])]

        enum Kind: String, CaseIterable, Sendable {
            case genesis = "ACTIVITY_TYPE_GENESIS_BOOT"
        }

        let type = Field("type", Choice<Kind>().optional, "The type of the envelope.")
        let timestamp = Field("timestampMs", Text().optional, "When the request was created. Ignored.")
        let organization = Field(
            "organizationId", Text().optional, "The organization that created the request. Ignored.")
        let parameters = Field("parameters", Object(Parameters.keys).optional, "The request itself.")
    }

    struct Parameters: FieldSet {
        static let keys = Parameters()
        static let combinations: [Fields.Combination] = [
            .init(has: ["threshold"], lacks: ["manifest_threshold", "share_threshold"]),
            .init(has: ["manifest_threshold", "share_threshold"], lacks: ["threshold"]),
        ]

        let namespaceName = Common.namespaceName
        let namespaceNonce = Common.namespaceNonce
        let manifestMembers = Common.manifestMembers
        let manifestThreshold = Common.manifestThreshold.optional
        let shareMembers = Common.shareMembers
        let shareThreshold = Common.shareThreshold.optional
        let threshold = Field(
            "threshold", Common.shareThreshold.form.optional, "Sets both thresholds to the same value.")
        let pivot = Field("pivot", Object(Pivot.keys).optional, "The executable that the manifest is for.")
        let recoveryKey = Common.recoveryKey
        let nonce = Common.nonce
        let isForQuorumOS = Common.isForQuorumOS
    }

    struct Pivot: FieldSet {
        static let keys = Pivot()

        let hash = Field(
            "hash", Bytes("a hash", 32).optional,
            "The enclave's `application_hash`. If absent or 32 zeros, the enclave uses its own.")
        let arguments = Field(
            "args", List(Text(), 0...64).optional,
            "The arguments of the executable. Only an empty list is accepted.")
    }
}

// MARK: What is answered

extension GenesisBoot {
    /// The answer. Nothing in it is secret.
    package struct Answer: FieldSet {
        package let quorumKey = Field(
            "quorum_public_key", Bytes("a public key", Limits.publicKeyBytes), "The quorum key.")
        package let ephemeralKey = Field(
            "ephemeral_key", Bytes("a public key", Limits.publicKeyBytes), "Members seal their shares to this key.")
        package let manifest = Field(
            "manifest_envelope", Sealed(), "The manifest, with no approvals yet.")
        package let manifestHash = Field("manifest_hash", Bytes("a hash", 32), "The hash of the manifest.")
        package let state = Field("waiting_state", Choice<Phase>(), "Always `WaitingForQuorumShards`.")
        package let threshold = Field("threshold", Whole<UInt32>(), "How many shares are needed to rebuild the key.")
        package let shares = Field(
            "encrypted_shares", List(Object(Share.keys)), "One for each of `share_members`, in the same order.")
        package let commitments = Field(
            "share_commitments", Sealed(),
            "Hashes of the shares, signed by the quorum key. Keep them with the manifest: with them, an enclave can "
                + "check each share separately."
        )
        package let output = Field(
            "genesis_output", Bytes("an output", 1...Limits.replyBytes), "The result in QuorumOS's own format, Borsh.")
        package let recovery = Field(
            "dr_key_wrapped_quorum_key", Bytes("an encrypted key", 129).optional,
            "The master seed encrypted to `dr_key`, if one was sent.")
        package let document = Field(
            "attestation_doc", Bytes("a document", Limits.attestationDocumentBytes).optional,
            "The attestation document of this genesis.")
    }

    /// One member's share.
    package struct Share: FieldSet {
        /// The fields.
        package static let keys = Share()

        package let member = Field("share_set_member", Object(MemberKeys.keys), "The member that the share belongs to.")
        package let ciphertext = Field(
            "encrypted_quorum_key_share", Bytes("an encrypted share", 130), "The share, encrypted to the member's key.")
        package let hash = Field("share_hash", Bytes("a hash", 64), "The SHA-512 of the share.")
    }
}
