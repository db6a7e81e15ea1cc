// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol

/// The calls for what servers store. They also work while the enclaves are locked.
package enum MachineCalls {
    /// The signed statuses of machines.
    package static let machines = Field(
        "machines", List(Object(AttestedText.Keys.keys), 0...256),
        "The status of each machine that responds: this instance first, then its peers.")
    /// The manifest to store.
    package static let envelope = ManifestKeys.request.envelope
    /// The commitments to its shares, which also prove changes of members.
    package static let commitments = ManifestKeys.request.commitments

    private static let statuses = Call.Answer.object(Fields([machines]))

    /// `GET /machines`.
    package static let show = Call(
        .get, "/machines", "Returns what each server has stored.",
        option: ("nonce", "16 to 64 random bytes in hex, echoed in each document."),
        answer: statuses, reasons: [.outOfRange, .wrongState, .otherLevel],
        roles: [.monitor, .approver, .member, .peer],
        needsEntry: false)

    /// `POST /machines/manifest`.
    package static let manifest = Call(
        .post, "/machines/manifest",
        "Stores an approved manifest on each server, for a change of machines or a new build.",
        body: .required(Fields([envelope, commitments, BudgetCalls.nonce])), sample: "@manifest.json",
        answer: statuses,
        reasons: [
            .wrongState, .otherLevel, .badManifest, .badCommitments, .otherQuorumKey, .otherNamespace,
            .otherManifestSet, .shareSetChanged, .lowerNonce, .notEnoughApprovals, .stateUnwritable,
        ], roles: [.member, .peer], needsEntry: false)

    /// `GET /machines/manifest`.
    package static let storedManifest = Call(
        .get, "/machines/manifest", "Returns the newest approved manifest that this server has stored.",
        answer: .object(Fields([envelope, commitments])), reasons: [.wrongState, .otherLevel, .noManifest],
        roles: [.monitor, .approver, .member, .peer], needsEntry: false)

    /// `POST /machines/resume`.
    package static let resume = Call(
        .post, "/machines/resume", "Lets this server sign under its stored rules without waiting for a peer.",
        body: .optional(.none), answer: statuses, reasons: [.wrongState, .otherLevel, .floorUnknown],
        roles: [.member], needsEntry: false)

    /// `POST /machines/freeze`.
    package static let freeze = Call(
        .post, "/machines/freeze", "Stores a freeze on each server. The body is the same as for `POST /freeze`.",
        body: .required(FreezeCalls.freeze.request), sample: "@freeze.json", answer: statuses,
        reasons: [.wrongState, .otherLevel, .unknownMember, .badApproval, .badSignature, .frozen, .stateUnwritable],
        roles: [.member, .peer], needsEntry: false)
}

/// JSON as a text, and the attestation document with which a machine has signed it.
package struct AttestedText: Equatable, Sendable {
    struct Keys: FieldSet {
        static let keys = Keys()

        let text = Field("text", Text(1...Limits.defaultBodyBytes), "JSON, encoded as a string.")
        let document = Field(
            "attestation_doc", Digits(Limits.attestationDocumentBytes),
            """
            The attestation document. Its user data is `renclave/machine-status/v1`, a zero byte, and the SHA-256 \
            of `text`.
            """)
        let peer = Field("peer", Text().optional, "The peer that this came from. Not verified.")
    }

    package let text: [UInt8]
    package let document: [UInt8]
    /// nil for the instance that was asked.
    package var peer: String?

    package init(_ text: [UInt8], document: [UInt8]) {
        self.text = text
        self.document = document
    }

    package init(_ body: JSONBody) throws(RequestError) {
        try self.init(Array(body[Keys.keys.text].utf8), document: body[Keys.keys.document])
        peer = try body[Keys.keys.peer]
    }

    package init(json: [UInt8]) throws(RequestError) {
        try self.init(JSONBody(answer: json, Fields(Keys.keys)))
    }

    /// The user data of the document. They are longer than the hash of a manifest or a genesis.
    ///
    /// - Parameter digest: SHA-256 of the text.
    package static func userData(ofDigest digest: [UInt8]) -> [UInt8] {
        Array("renclave/machine-status/v1\0".utf8) + digest
    }

    /// Writes its fields.
    package func write(to object: inout JSONObject) {
        object.write(Keys.keys.text, String(decoding: text, as: UTF8.self))
        object.write(Keys.keys.document, document)
        object.write(Keys.keys.peer, peer)
    }
}
