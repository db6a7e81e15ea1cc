// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import Protocol

/// `POST /enclave/change-members`.
package enum ChangeMembers {
    /// The declaration.
    package static let call = Call(
        .post, "/enclave/change-members", "Splits the quorum key again among the members of a new manifest.",
        body: .required(Fields(request)), sample: "@change.json", answer: .object(Fields(answer)),
        reasons: [
            .wrongState, .badManifest, .otherQuorumKey, .otherNamespace, .lowerNonce, .measurementMismatch,
            .unknownMember, .badApproval, .notEnoughApprovals, .badCommitments, .entropyFailed, .unlistedMachine,
            .otherLevel, .stateUnwritable,
        ],
        roles: [.member], needsEntry: true)

    static let request = Request()
    /// The answer.
    package static let answer = Answer()

    struct Request: FieldSet {
        let manifest = Field(
            "manifest_envelope", Sealed(),
            "The manifest with the new members, a higher nonce, and approvals from its own manifest set. Every "
                + "new member must approve it.")
        let approvals = Field(
            "approvals", List(Object(Approval.keys), 0...4 * Limits.members),
            """
            Approvals from the current members: enough to meet the thresholds of both the manifest set and the \
            share set. None are required to get the response to the enclave's last change again.
            """)
        let validUntil = Field(
            "valid_until_ms", Whole<Int64>(),
            "When the approvals expire, in milliseconds since 1970. At most 7 days in the future.")
        let commitments = Field(
            "share_commitments", Sealed().optional,
            "The commitments to the current shares. Required if the enclave has none.")
    }

    /// One approval. A member of both sets gives two.
    struct Approval: FieldSet {
        static let keys = Approval()

        enum Role: String, CaseIterable, Sendable {
            case manifestSet = "manifest_set"
            case shareSet = "share_set"
        }

        let role = Field("role", Choice<Role>(), "The set that the member is approving for.")
        let memberAlias = Field(
            "member_alias", Text(Limits.aliasBytes, isVisible: true), "The current member who is approving.")
        let signature = Field("signature", Bytes("a signature", 64), "The member's signature.")
    }

    /// The answer. Nothing in it is secret.
    package struct Answer: FieldSet {
        package let manifestHash = Field("manifest_hash", Bytes("a hash", 32), "The hash of the new manifest.")
        package let shares = Field(
            "encrypted_shares", List(Object(GenesisBoot.Share.keys)), "One for each new member of the share set.")
        package let commitments = Field(
            "share_commitments", Sealed(), "The commitments to the new shares, needed for every later boot.")
        package let signature = Field(
            "shares_signature", Bytes("a signature", 64).optional,
            "The quorum key's signature over the commitments and the encrypted shares.")
    }
}

/// The manifest of the members whose approvals count. After a change of members, it is not the enclave's own.
package enum PresentMembers {
    /// `GET /enclave/members`.
    package static let call = Call(
        .get, "/enclave/members", "Returns the manifest that lists the current members, whose approvals count.",
        answer: .object(Fields(ManifestKeys.answer)), reasons: [.wrongState],
        roles: [.monitor, .mnemonic, .seed, .member, .peer], needsEntry: false)

    /// `POST /enclave/members`.
    package static let tell = Call(
        .post, "/enclave/members", "Notifies the enclave of a change of members made by another enclave.",
        body: .required(Fields(ManifestKeys.request)), sample: "@members.json",
        answer: .object(Fields(ManifestKeys.answer)),
        reasons: [
            .wrongState, .badManifest, .manifestMismatch, .otherQuorumKey, .otherNamespace, .lowerNonce,
            .badCommitments, .stateUnwritable,
        ],
        roles: [.member, .peer], needsEntry: false)
}

extension ChangeMembersRequest: BodyOfCall {
    /// Reads a body. The enclave checks the approvals.
    ///
    /// - Throws: ``RequestError`` for the first invalid field.
    package init(_ bytes: [UInt8]) throws(RequestError) {
        let (body, keys) = (try JSONBody(bytes, ChangeMembers.call.request), ChangeMembers.request)
        var approvals: [Approval] = []
        for approval in try body[keys.approvals] {
            let keys = ChangeMembers.Approval.keys
            approvals.append(
                Approval(
                    role: try approval[keys.role] == .manifestSet ? 0 : 1, memberAlias: try approval[keys.memberAlias],
                    signature: try approval[keys.signature]))
        }
        self.init(
            manifestEnvelope: try body[keys.manifest], approvals: approvals, validUntil: try body[keys.validUntil],
            commitments: try body[keys.commitments].map { CommitmentsText(json: $0) })
    }

    package var capacity: Int { 4096 + 512 * approvals.count }

    /// Writes the body.
    package func write(to object: inout JSONObject) {
        let keys = ChangeMembers.request
        object.write(keys.manifest, manifestEnvelope)
        object.write(keys.approvals, approvals) { object, approval in
            let keys = ChangeMembers.Approval.keys
            object.write(keys.role, approval.role == 0 ? .manifestSet : .shareSet)
            object.write(keys.memberAlias, approval.memberAlias)
            object.write(keys.signature, approval.signature)
        }
        object.write(keys.validUntil, validUntil)
        object.write(keys.commitments, commitments?.json)
    }
}
