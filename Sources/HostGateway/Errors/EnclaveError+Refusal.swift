// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol

/// The reason for the client, as opposed to the enclave's own ``EnclaveError/Reason``.
private typealias ToldReason = Reason

extension EnclaveError {
    /// The answer to the client: the reason (which determines the status), one sentence, and a hint.
    ///
    /// Only this place maps the reasons of the enclave. There is no `default`, so the compiler reports a missing new
    /// reason.
    ///
    /// - Parameter field: the client's name for the invalid field.
    fileprivate func words(aboutField field: String?) -> (reason: ToldReason, sentence: String, hint: String?) {
        let subject = field.map { "The field \"\($0)\"" } ?? "A field"
        return switch reason {
        case .wrongState:
            (
                .wrongState,
                "The enclave is in the state \((state ?? .unrecoverableError).rawValue), which does not permit this "
                    + "call.",
                (state ?? .unrecoverableError).wayOut(to: allowedStates)
            )
        case .sharesHeld:
            (
                .wrongState, "The enclave holds shares for its manifest, so it does not accept a manifest.",
                "send the missing shares, or restart the enclave to load another manifest"
            )
        case .manifestFixed:
            (
                .wrongState, "The enclave holds another manifest, and cannot replace it.",
                "restart the enclave to load another manifest"
            )
        case .manifestNotApproved:
            (
                .manifestNotApproved, "The manifest set must approve the manifest before the enclave accepts shares.",
                "to add approvals, send the same manifest again with POST /enclave/boot-standard"
            )
        case .outOfRange: (.outOfRange, "\(subject) has a value that is not allowed.", nil)
        case .badPublicKey:
            (.badPublicKey, "\(subject) does not consist of two different points on the curve P-256.", nil)
        case .duplicateMember: (.duplicateMember, "\(subject) occurs twice in its set of members.", nil)
        case .tooLarge:
            (
                .bodyTooLarge, "The request is too large for the enclave.",
                "with a phrase, a passphrase or a share, a request has at most \(Limits.secretBodyBytes) bytes"
            )
        case .namespaceMismatch:
            (
                .namespaceMismatch,
                "The shares are for another namespace or nonce than the manifest.", nil
            )
        case .badManifest:
            (
                .badManifest,
                field == nil
                    ? "The manifest cannot be read, or contradicts itself."
                    : "\(subject) makes the manifest invalid.", nil
            )
        case .pivotMismatch:
            (
                .pivotMismatch, "The manifest is for another executable than the one that this enclave runs.",
                "GET /enclave/info shows this enclave's application_hash"
            )
        case .measurementMismatch:
            (
                .measurementMismatch, "The expected measurements, or the root, are not those of the enclave.",
                "the enclave must run the build of the manifest, with the same ENCLAVE_REHEARSE_PRODUCTION and "
                    + "DEV_ATTESTATION_ROOT_FILE"
            )
        case .notEnoughApprovals:
            (.notEnoughApprovals, "Too few members of the manifest set have approved the manifest.", nil)
        case .badCommitments:
            (
                .badCommitments,
                field == "share_commitments" || field == nil
                    ? "The share commitments are missing, or do not match this manifest."
                    : "\(subject) of the share commitments cannot be read.",
                "send \"share_commitments\" from the answer of the genesis"
            )
        case .noManifest:
            (
                .noManifest, "The enclave holds no manifest.",
                "load a manifest with POST /enclave/boot-standard, or create a key with POST /enclave/genesis-boot"
            )
        case .noGenesis:
            (
                .noGenesis, "The enclave has no genesis answer to repeat.",
                "the answer of a genesis is kept until the enclave holds the key"
            )
        case .sealedSeedRequired:
            (
                .sealedSeedRequired,
                "This enclave runs production rules: phrases are only given out encrypted.",
                "send your public key in \"recipient\"; or use renclave seed derive, or renclave seed generate "
                    + "with --manifest"
            )
        case .manifestMismatch:
            (
                .manifestMismatch, "The manifest is not the expected one, or not the one that the enclave holds.",
                "GET /enclave/manifest shows the manifest that an enclave holds, and its hash"
            )
        case .lowerNonce:
            (
                .lowerNonce, "The manifest's nonce is not higher than that of the manifest that the enclave holds.",
                "a later manifest needs a higher nonce, and the approvals of its manifest set"
            )
        case .otherQuorumKey:
            (.otherQuorumKey, "The manifest does not name the expected quorum key.", nil)
        case .otherNamespace: (.otherNamespace, "The manifest is for another namespace.", nil)
        case .otherManifestSet:
            (
                .otherManifestSet, "The manifest has another manifest set than the manifest that the enclave holds.",
                Self.changedMembers
            )
        case .shareSetChanged:
            (
                .shareSetChanged, "The manifest has another share set than the manifest that the enclave holds.",
                Self.changedMembers
            )
        case .badAttestation:
            (.badAttestation, "The attestation document is malformed, or its signature is not valid.", nil)
        case .untrustedAttestation:
            (
                .untrustedAttestation, "The certificates of the attestation document do not lead to a trusted root.",
                "GET /enclave/info shows an enclave's attestation_root"
            )
        case .expiredAttestation:
            (
                .expiredAttestation, "The certificates of the attestation document have expired, or are not valid yet.",
                "get a new document from the waiting enclave"
            )
        case .staleAttestation:
            (
                .staleAttestation, "The attestation document is too old, or dated in the future.",
                "get a new document from the waiting enclave"
            )
        case .badNonce:
            (
                .badNonce,
                "The attestation document does not have the nonce of an open challenge of this enclave.",
                "get a nonce with POST /enclave/export-challenge; it is valid for one document and for 60 seconds"
            )
        case .notASetupDocument:
            (
                .notASetupDocument, "The attestation document is not from an enclave that waits for a key.",
                "on the waiting enclave, call POST /enclave/share-manifest, then POST /enclave/generate-attestation"
            )
        case .debugEnclave:
            (
                .debugEnclave,
                "The attestation document is from an enclave in debug mode, whose memory can be read.", nil
            )
        case .badSignature:
            (.badSignature, "The forwarded key is not signed by the manifest's quorum key.", nil)
        case .badCiphertext:
            (
                .badCiphertext, "The forwarded key cannot be decrypted with this enclave's setup key, or is invalid.",
                "a key is exported for one attestation document: after each share-manifest, export it again"
            )
        case .keyMismatch: (.keyMismatch, "The forwarded key is not the one that the manifest names.", nil)
        case .badBody: (.outOfRange, "\(subject) cannot be read by the enclave.", nil)
        case .unknownApprover:
            (
                .unknownMember, "\(subject) does not name a member of the manifest set.",
                "GET /enclave/members shows the members of the manifest set"
            )
        case .badApproval:
            (
                .badApproval, "\(subject) is not this member's signature of this operation.",
                "an approval is valid only for the same rules with the same line ends, or for the same wallet, content "
                    + "and valid_until_ms"
            )
        case .badApprovalTime:
            (
                .badApproval, "The approvals have expired, or \"valid_until_ms\" is more than 7 days ahead.",
                "for a new time, send the request without \"approvals\" and \"valid_until_ms\""
            )
        case .busy: (.busy, "The enclave is busy; try again soon.", nil)
        case .entropyFailed:
            (
                .entropyFailed,
                "The random source failed its test, so nothing was created; the next request tests it again.", nil
            )
        case .outOfSecureMemory: (.outOfSecureMemory, "The enclave has no free locked memory; try again soon.", nil)
        case .deadlineExceeded: (.enclaveTimeout, "The enclave did not get to this request in time.", nil)
        case .unknownOperation, .malformedMessage:
            (
                .internal, "The enclave does not know this request, or a field of it.",
                "if the enclave is older than the gateway, update it, or leave out the field that it does not know"
            )
        case .internalFailure: (.internal, "The enclave could not serve this request.", nil)
        }
    }

    private static let changedMembers = "after a change of members, GET /enclave/members has the manifest that counts"

    /// The `reason` in the answer.
    var word: String { words(aboutField: field).reason.rawValue }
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
            "load the key first, with renclave forward"
        case .waitingForForwardedKey: "the enclave waits for the key of another enclave; to start over, restart it"
        case .genesisBooted, .quorumKeyProvisioned, .applicationReady:
            "the enclave holds a key: compare it with GET /enclave/info. For another key, use an empty enclave, "
                + "because a restart erases this one"
        case .unrecoverableError: "the enclave has erased its secrets: restart it, and load the key again"
        }
    }
}

extension Refusal {
    init(_ error: EnclaveError) {
        self.init(error, field: error.field)
    }

    /// - Parameter field: the client's name for the invalid field, if it differs from the enclave's.
    init(_ error: EnclaveError, field: String?) {
        let words = error.words(aboutField: field)
        self.init(RequestError(words.reason, field: field, message: words.sentence, hint: words.hint))
        decision = error.entered
        // The enclave has read the complete request.
        closes = false
        switch error.reason {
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
