// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol

// The socket carries a number for these refusals, and the gateway puts it into words.

extension EnclaveError {
    /// - Parameter field: the client's name for the invalid field.
    fileprivate func sentence(aboutField field: String?) -> String {
        let subject = field.map { "The field \"\($0)\"" } ?? "A field"
        return switch code {
        case .wrongState where isOfLockedEnclave: "The enclave is locked: it does not hold the quorum key."
        case .wrongState:
            "This call is not allowed while the enclave is in the state \((state ?? .unrecoverableError).rawValue)."
        case .badManifest:
            field == nil
                ? "The manifest is malformed or inconsistent." : "\(subject) makes the manifest invalid."
        case .badCommitments:
            field == "share_commitments" || field == nil
                ? "The share commitments are missing, or do not match this manifest."
                : "\(subject) in the share commitments is malformed."
        case .lowerNonce where hasOutdatedBase:
            "The manifest adds a machine, but was proposed before the enclave's last change, which it could undo."
        case .outOfRange: "\(subject) has a value that is not allowed."
        case .badPublicKey:
            "\(subject) is not a valid public key: it must consist of two different points on the P-256 curve."
        case .duplicateMember: "\(subject) appears twice in the same member set."
        case .badBody: "\(subject) is malformed, so the enclave can't read it."
        case .unknownApprover: "\(subject) does not name a member of the manifest set."
        case .badApproval: "\(subject) is not a valid signature by this member for this operation."
        default: Self.sentences[code] ?? "The enclave refused this request."
        }
    }

    private var isOfLockedEnclave: Bool {
        let locked: [Phase?] = [.waitingForBootInstruction, .waitingForQuorumShards, .waitingForForwardedKey]
        return locked.contains(state) && allowedStates.contains(.applicationReady)
    }

    private var hasOutdatedBase: Bool { code == .lowerNonce && field == "manifest_envelope.manifest.enclave.qosCommit" }

    fileprivate var hint: String? {
        if hasOutdatedBase { return "propose the change again with renclave ceremony machines, from the latest file" }
        return code == .wrongState ? (state ?? .unrecoverableError).wayOut(to: allowedStates) : Self.hints[code]
    }

    private static let sentences: [Code: String] = [
        .sharesHeld:
            "The enclave has already received shares for its current manifest, so it can't accept a manifest now.",
        .manifestFixed: "The enclave already has a different manifest and can't replace it.",
        .manifestNotApproved: "The manifest set must approve the manifest before the enclave accepts shares.",
        .tooLarge: "The request is too large for the enclave.",
        .namespaceMismatch: "The shares' namespace or nonce doesn't match the manifest.",
        .pivotMismatch: "The manifest is for a different executable than the one this enclave is running.",
        .measurementMismatch: "The enclave's measurements or root certificate don't match the expected values.",
        .notEnoughApprovals: "Not enough members of the manifest set have approved the manifest.",
        .noManifest: "The enclave has no manifest loaded.",
        .noGenesis: "The enclave has no genesis response to return.",
        .sealedSeedRequired: "This enclave is in production mode, so it only returns phrases in encrypted form.",
        .manifestMismatch: "The manifest doesn't match the expected manifest, or the one loaded in the enclave.",
        .lowerNonce: "The manifest's nonce must be higher than the nonce of the enclave's current manifest.",
        .otherQuorumKey: "The manifest is not for the expected quorum key.",
        .otherNamespace: "The manifest is for a different namespace.",
        .otherManifestSet: "The manifest has a different manifest set than the enclave's current manifest.",
        .shareSetChanged: "The manifest has a different share set than the enclave's current manifest.",
        .badAttestation: "The attestation document is malformed, or its signature is not valid.",
        .untrustedAttestation: "The attestation document's certificates don't chain to a trusted root.",
        .expiredAttestation: "The attestation document's certificates have expired or are not valid yet.",
        .staleAttestation: "The attestation document is too old, or dated in the future.",
        .badNonce: "The attestation document's nonce doesn't match any open challenge from this enclave.",
        .notASetupDocument: "The attestation document is not from an enclave that is waiting for a key.",
        .debugEnclave: "The attestation document is from an enclave in debug mode, whose memory can be read.",
        .badSignature: "The forwarded key is not signed by the manifest's quorum key.",
        .badCiphertext: "The forwarded key cannot be decrypted with this enclave's setup key, or is invalid.",
        .keyMismatch: "The forwarded key doesn't match the quorum key in the manifest.",
        .badApprovalTime: #"The approvals have expired, or "valid_until_ms" is more than 7 days in the future."#,
        .unlistedMachine: "The manifest does not list the enclave's machine.",
        .removedMachine: "The members have removed this machine.",
        .otherLevel: "The manifest is for a different protection level than this enclave's.",
        .ownMachine: "Both enclaves have the same identity, so one machine is a copy of the other.",
        .stateOfOtherKey: "This server already stores state for a different quorum key.",
        .stateUnwritable: "The enclave cannot write its state file.",
        .busy: "The enclave is busy; try again soon.",
        .entropyFailed: """
        The random number generator failed its self-test, so nothing was created; the next request runs the test \
        again.
        """,
        .outOfSecureMemory: "The enclave is out of locked memory; try again soon.",
        .deadlineExceeded: "The request timed out before the enclave could process it.",
        .unknownOperation: "The enclave doesn't recognize this request or one of its fields.",
        .malformedMessage: "The enclave doesn't recognize this request or one of its fields.",
        .internalFailure: """
        The enclave could not process this request because of an internal error. Check the enclave's log for the \
        cause.
        """,
    ]

    private static let hints: [Code: String] = [
        .sharesHeld: "send the remaining shares, or restart the enclave to load a different manifest",
        .manifestFixed: "restart the enclave to load a different manifest",
        .manifestNotApproved: "to add approvals, send the same manifest again with POST /enclave/boot-standard",
        .tooLarge:
            "a request that contains a phrase, passphrase or share can be at most \(Limits.secretBodyBytes) bytes",
        .pivotMismatch: "GET /enclave/info shows this enclave's application_hash",
        .measurementMismatch:
            "the enclave must run the build specified in the manifest, with the same "
            + "ENCLAVE_REHEARSE_PRODUCTION and DEV_ATTESTATION_ROOT_FILE",
        .badCommitments: #"send "share_commitments" from the genesis response"#,
        .noManifest:
            "have members run renclave unlock; or load a manifest with POST /enclave/boot-standard, or create "
            + "a key with POST /enclave/genesis-boot",
        .noGenesis: "the genesis response is only kept until the enclave has loaded the key",
        .sealedSeedRequired:
            "send your public key in \"recipient\"; or use renclave seed derive, or renclave seed generate "
            + "with --manifest",
        .manifestMismatch: "GET /enclave/manifest shows an enclave's current manifest and its hash",
        .lowerNonce: "a newer manifest requires a higher nonce and approvals from its manifest set",
        .otherManifestSet: changedMembers,
        .shareSetChanged: changedMembers,
        .untrustedAttestation: "GET /enclave/info shows an enclave's attestation_root",
        .expiredAttestation: "get a new document from the waiting enclave",
        .staleAttestation: "get a new document from the waiting enclave",
        .badNonce: "get a nonce with POST /enclave/export-challenge; it is valid for one document and for 60 seconds",
        .notASetupDocument:
            "on the waiting enclave, call POST /enclave/share-manifest, then POST /enclave/generate-attestation",
        .badCiphertext: """
        an exported key is only valid for one attestation document: export it again after each share-manifest \
        call
        """,
        .unknownApprover: "GET /enclave/members shows the members of the manifest set",
        .badApproval:
            "an approval is only valid for the same rules with the same line endings, or for the same wallet, "
            + "content and valid_until_ms",
        .badApprovalTime: #"to get a new expiry time, resend the request without "approvals" and "valid_until_ms""#,
        .unlistedMachine: """
        members can add the machine with renclave ceremony machines --add NAME.machine, followed by renclave \
        approve
        """,
        .removedMachine: "to erase that machine's state, run renclave server forget on it as root",
        .otherLevel: "run the executable that the members approved, with the same AUTO_UNLOCK",
        .ownMachine: "give each machine its own identity with renclave server init",
        .stateOfOtherKey:
            "unlock that key instead, or erase the machine's state by running renclave server forget on it as root",
        .stateUnwritable: "free up space in STATE_DIRECTORY or repair the disk, then try again",
        .unknownOperation: "upgrade the enclave to the gateway's release",
        .malformedMessage: "upgrade the enclave to the gateway's release",
    ]

    private static let changedMembers = "after a change of members, GET /enclave/members returns the current manifest"
}

extension Phase {
    /// What to do in this state to make a call possible that needs one of the `allowed` states.
    fileprivate func wayOut(to allowed: [Phase]) -> String {
        switch self {
        case .waitingForBootInstruction where allowed.contains(.waitingForQuorumShards):
            "load the manifest first, with renclave unlock or POST /enclave/boot-standard"
        case .waitingForBootInstruction where allowed.contains(.waitingForForwardedKey):
            "load the manifest first, with renclave forward or POST /enclave/share-manifest"
        case .waitingForBootInstruction:
            "load your key with renclave unlock; if you don't have a key yet, create one with renclave ceremony start"
        case .waitingForQuorumShards where allowed.contains(.applicationReady):
            "members must first submit their shares with renclave unlock"
        case .waitingForQuorumShards:
            "GET /enclave/genesis returns the genesis response again; to start over, restart the enclave"
        case .waitingForForwardedKey where allowed.contains(.applicationReady):
            "load the key first with renclave forward; if no other enclave has the key, restart this enclave "
                + "and have members run renclave unlock"
        case .waitingForForwardedKey:
            "the enclave is waiting for the key from another enclave; to start over, restart it"
        case .genesisBooted, .quorumKeyProvisioned, .applicationReady:
            "the enclave already holds a key: check which one with GET /enclave/info. For a different key, use "
                + "an empty enclave, because restarting this one (on a server, running renclave server forget) "
                + "erases its key"
        case .unrecoverableError: "the enclave has erased its secrets: restart it, then run renclave unlock"
        }
    }
}

extension Refusal {
    init(_ error: EnclaveError) {
        self.init(error, field: error.field)
    }

    /// - Parameter field: the client's name for the invalid field, if it differs from the enclave's.
    init(_ error: EnclaveError, field: String?) {
        self.init(
            RequestError(error.code.reason, field: field, message: error.sentence(aboutField: field), hint: error.hint))
        decision = error.entered
        // The enclave has read the complete request.
        closes = false
        switch error.code {
        case .wrongState:
            state = error.state ?? .unrecoverableError
            allowedStates = error.allowedStates
        case .sharesHeld, .manifestFixed:
            // The default if the enclave names no state: shares are only held in this one.
            state = error.state ?? .waitingForQuorumShards
            allowedStates = error.allowedStates.isEmpty ? [.waitingForBootInstruction] : error.allowedStates
        default: break
        }
    }

    init(_ error: EnclaveCallError) {
        let (reason, message, hint): (Reason, String, String?) =
            switch error {
            case .unavailable:
                (
                    .enclaveUnavailable, "The enclave cannot be reached.",
                    "check that the enclave process is running and that this gateway has permission to open its socket"
                )
            case .timedOut:
                (
                    .enclaveTimeout,
                    """
                    The enclave did not respond in time, and may still have processed the request. Retry only with \
                    the same request. If this keeps happening, check the enclave's log.
                    """,
                    nil
                )
            case .busy: (.busy, "Too many requests are waiting for the enclave; try again soon.", nil)
            case .tooLarge:
                (
                    .bodyTooLarge, "The request is too large for the enclave.",
                    "set MAX_BODY_BYTES to the same value for the enclave and the gateway"
                )
            case .wrongAnswer: (.internal, "The enclave's response does not match the request.", nil)
            }
        self.init(RequestError(reason, message: message, hint: hint))
        closes = false
    }
}
