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
            "The enclave is in the state \((state ?? .unrecoverableError).rawValue), which does not permit this "
                + "call."
        case .badManifest:
            field == nil
                ? "The manifest cannot be read, or contradicts itself." : "\(subject) makes the manifest invalid."
        case .badCommitments:
            field == "share_commitments" || field == nil
                ? "The share commitments are missing, or do not match this manifest."
                : "\(subject) of the share commitments cannot be read."
        case .outOfRange: "\(subject) has a value that is not allowed."
        case .badPublicKey: "\(subject) does not consist of two different points on the curve P-256."
        case .duplicateMember: "\(subject) occurs twice in its set of members."
        case .badBody: "\(subject) cannot be read by the enclave."
        case .unknownApprover: "\(subject) does not name a member of the manifest set."
        case .badApproval: "\(subject) is not this member's signature of this operation."
        default: Self.sentences[code] ?? "The enclave refused this request."
        }
    }

    private var isOfLockedEnclave: Bool {
        let locked: [Phase?] = [.waitingForBootInstruction, .waitingForQuorumShards, .waitingForForwardedKey]
        return locked.contains(state) && allowedStates.contains(.applicationReady)
    }

    fileprivate var hint: String? {
        code == .wrongState ? (state ?? .unrecoverableError).wayOut(to: allowedStates) : Self.hints[code]
    }

    private static let sentences: [Code: String] = [
        .sharesHeld: "The enclave holds shares for its manifest, so it does not accept a manifest.",
        .manifestFixed: "The enclave holds another manifest, and cannot replace it.",
        .manifestNotApproved: "The manifest set must approve the manifest before the enclave accepts shares.",
        .tooLarge: "The request is too large for the enclave.",
        .namespaceMismatch: "The shares are for another namespace or nonce than the manifest.",
        .pivotMismatch: "The manifest is for another executable than the one that this enclave runs.",
        .measurementMismatch: "The expected measurements, or the root, are not those of the enclave.",
        .notEnoughApprovals: "Too few members of the manifest set have approved the manifest.",
        .noManifest: "The enclave holds no manifest.",
        .noGenesis: "The enclave has no genesis answer to repeat.",
        .sealedSeedRequired: "This enclave runs production rules: phrases are only given out encrypted.",
        .manifestMismatch: "The manifest is not the expected one, or not the one that the enclave holds.",
        .lowerNonce: "The manifest's nonce is not higher than that of the manifest that the enclave holds.",
        .otherQuorumKey: "The manifest does not name the expected quorum key.",
        .otherNamespace: "The manifest is for another namespace.",
        .otherManifestSet: "The manifest has another manifest set than the manifest that the enclave holds.",
        .shareSetChanged: "The manifest has another share set than the manifest that the enclave holds.",
        .badAttestation: "The attestation document is malformed, or its signature is not valid.",
        .untrustedAttestation: "The certificates of the attestation document do not lead to a trusted root.",
        .expiredAttestation: "The certificates of the attestation document have expired, or are not valid yet.",
        .staleAttestation: "The attestation document is too old, or dated in the future.",
        .badNonce: "The attestation document does not have the nonce of an open challenge of this enclave.",
        .notASetupDocument: "The attestation document is not from an enclave that waits for a key.",
        .debugEnclave: "The attestation document is from an enclave in debug mode, whose memory can be read.",
        .badSignature: "The forwarded key is not signed by the manifest's quorum key.",
        .badCiphertext: "The forwarded key cannot be decrypted with this enclave's setup key, or is invalid.",
        .keyMismatch: "The forwarded key is not the one that the manifest names.",
        .badApprovalTime: "The approvals have expired, or \"valid_until_ms\" is more than 7 days ahead.",
        .unlistedMachine: "The manifest does not list the enclave's machine.",
        .removedMachine: "The members have removed this machine.",
        .otherLevel: "The manifest is for another level than the enclave's.",
        .ownMachine: "Both enclaves have the same identity, so one machine is a copy of the other.",
        .stateOfOtherKey: "This server stores the state of another quorum key.",
        .stateUnwritable: "The enclave cannot write its state file.",
        .busy: "The enclave is busy; try again soon.",
        .entropyFailed: "The random source failed its test, so nothing was created; the next request tests it again.",
        .outOfSecureMemory: "The enclave has no free locked memory; try again soon.",
        .deadlineExceeded: "The enclave did not get to this request in time.",
        .unknownOperation: "The enclave does not know this request, or a field of it.",
        .malformedMessage: "The enclave does not know this request, or a field of it.",
        .internalFailure: "The enclave could not serve this request.",
    ]

    private static let hints: [Code: String] = [
        .sharesHeld: "send the missing shares, or restart the enclave to load another manifest",
        .manifestFixed: "restart the enclave to load another manifest",
        .manifestNotApproved: "to add approvals, send the same manifest again with POST /enclave/boot-standard",
        .tooLarge: "with a phrase, a passphrase or a share, a request has at most \(Limits.secretBodyBytes) bytes",
        .pivotMismatch: "GET /enclave/info shows this enclave's application_hash",
        .measurementMismatch:
            "the enclave must run the build of the manifest, with the same ENCLAVE_REHEARSE_PRODUCTION and "
            + "DEV_ATTESTATION_ROOT_FILE",
        .badCommitments: "send \"share_commitments\" from the answer of the genesis",
        .noManifest:
            "members run renclave unlock; or load a manifest with POST /enclave/boot-standard, or create a key with "
            + "POST /enclave/genesis-boot",
        .noGenesis: "the answer of a genesis is kept until the enclave holds the key",
        .sealedSeedRequired:
            "send your public key in \"recipient\"; or use renclave seed derive, or renclave seed generate "
            + "with --manifest",
        .manifestMismatch: "GET /enclave/manifest shows the manifest that an enclave holds, and its hash",
        .lowerNonce: "a later manifest needs a higher nonce, and the approvals of its manifest set",
        .otherManifestSet: changedMembers,
        .shareSetChanged: changedMembers,
        .untrustedAttestation: "GET /enclave/info shows an enclave's attestation_root",
        .expiredAttestation: "get a new document from the waiting enclave",
        .staleAttestation: "get a new document from the waiting enclave",
        .badNonce: "get a nonce with POST /enclave/export-challenge; it is valid for one document and for 60 seconds",
        .notASetupDocument:
            "on the waiting enclave, call POST /enclave/share-manifest, then POST /enclave/generate-attestation",
        .badCiphertext: "a key is exported for one attestation document: after each share-manifest, export it again",
        .unknownApprover: "GET /enclave/members shows the members of the manifest set",
        .badApproval:
            "an approval is valid only for the same rules with the same line ends, or for the same wallet, content "
            + "and valid_until_ms",
        .badApprovalTime: "for a new time, send the request without \"approvals\" and \"valid_until_ms\"",
        .unlistedMachine: "members add it with renclave ceremony machines --add NAME.machine, and renclave approve",
        .removedMachine: "on that machine, root erases the state with renclave server forget",
        .otherLevel: "run the executable that the members approved, with the same AUTO_UNLOCK",
        .ownMachine: "give each machine an identity of its own, with renclave server init",
        .stateOfOtherKey: "unlock that key; or, on that machine, root erases the state with renclave server forget",
        .stateUnwritable: "free space in STATE_DIRECTORY, or repair the disk, and repeat the call",
        .unknownOperation:
            "if the enclave is older than the gateway, update it, or leave out the field that it does not know",
        .malformedMessage:
            "if the enclave is older than the gateway, update it, or leave out the field that it does not know",
    ]

    private static let changedMembers = "after a change of members, GET /enclave/members has the manifest that counts"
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
            "load your key again, with renclave unlock; or, if you never had one, create it with renclave ceremony "
                + "start"
        case .waitingForQuorumShards where allowed.contains(.applicationReady):
            "the members must give their shares first, with renclave unlock"
        case .waitingForQuorumShards:
            "GET /enclave/genesis repeats the answer of a genesis; to start over, restart the enclave"
        case .waitingForForwardedKey where allowed.contains(.applicationReady):
            "load the key first, with renclave forward; if no other enclave has it, restart this one, and members run "
                + "renclave unlock"
        case .waitingForForwardedKey: "the enclave waits for the key of another enclave; to start over, restart it"
        case .genesisBooted, .quorumKeyProvisioned, .applicationReady:
            "the enclave holds a key: compare it with GET /enclave/info. For another key, use an empty enclave, "
                + "because a restart, or on a server renclave server forget, erases this one"
        case .unrecoverableError: "the enclave has erased its secrets: restart it, and run renclave unlock"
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
                    "check that the enclave process is running, and that this gateway may open its socket"
                )
            case .olderEnclave:
                (
                    .enclaveUnavailable, "The enclave is an older version that does not know a field of the request.",
                    "update the enclave, or leave out the field that it does not know"
                )
            case .timedOut: (.enclaveTimeout, "The enclave did not answer in time.", nil)
            case .busy: (.busy, "Too many requests are waiting for the enclave; try again soon.", nil)
            case .tooLarge:
                (
                    .bodyTooLarge, "The request is too large for the enclave.",
                    "give the enclave the same MAX_BODY_BYTES as the gateway"
                )
            case .wrongAnswer: (.internal, "The enclave's answer does not match the request.", nil)
            }
        self.init(RequestError(reason, message: message, hint: hint))
        closes = false
    }
}
