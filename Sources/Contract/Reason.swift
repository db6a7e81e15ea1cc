// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Why a call was refused. Programs rely on this closed list. The raw value is the `reason` in the answer.
///
/// Reasons are never removed or renamed. A new one needs a case, a status, and a sentence in ``meanings``.
package enum Reason: String, CaseIterable, Sendable {
    case badRequest = "bad_request"
    case invalidJSON = "invalid_json"
    case duplicateKey = "duplicate_key"
    case unknownField = "unknown_field"
    case missingField = "missing_field"
    case wrongType = "wrong_type"
    case outOfRange = "out_of_range"
    case badEncoding = "bad_encoding"
    case badPublicKey = "bad_public_key"
    case duplicateMember = "duplicate_member"
    case badOrigin = "bad_origin"
    case notFound = "not_found"
    case noManifest = "no_manifest"
    case noGenesis = "no_genesis"
    case methodNotAllowed = "method_not_allowed"
    case wrongState = "wrong_state"
    case manifestNotApproved = "manifest_not_approved"
    case bodyTooLarge = "body_too_large"
    case unsupportedMediaType = "unsupported_media_type"
    case namespaceMismatch = "namespace_mismatch"
    case unknownMember = "unknown_member"
    case badShare = "bad_share"
    case shareStillEncrypted = "share_still_encrypted"
    case sealedShareRequired = "sealed_share_required"
    case approvalRequired = "approval_required"
    case badApproval = "bad_approval"
    case keyMismatch = "key_mismatch"
    case badCommitments = "bad_commitments"
    case badManifest = "bad_manifest"
    case pivotMismatch = "pivot_mismatch"
    case measurementMismatch = "measurement_mismatch"
    case notEnoughApprovals = "not_enough_approvals"
    case manifestMismatch = "manifest_mismatch"
    case lowerNonce = "lower_nonce"
    case otherQuorumKey = "other_quorum_key"
    case otherNamespace = "other_namespace"
    case otherManifestSet = "other_manifest_set"
    case shareSetChanged = "share_set_changed"
    case badAttestation = "bad_attestation"
    case untrustedAttestation = "untrusted_attestation"
    case expiredAttestation = "expired_attestation"
    case staleAttestation = "stale_attestation"
    case badNonce = "bad_nonce"
    case notASetupDocument = "not_a_setup_document"
    case debugEnclave = "debug_enclave"
    case badSignature = "bad_signature"
    case badCiphertext = "bad_ciphertext"
    case sealedSeedRequired = "sealed_seed_required"
    case unknownChain = "unknown_chain"
    case badCurve = "bad_curve"
    case badPath = "bad_path"
    case pathTooDeep = "path_too_deep"
    case pathNotHardened = "path_not_hardened"
    case wrongCoinType = "wrong_coin_type"
    case notSupported = "not_supported"
    case badTransaction = "bad_transaction"
    case alreadySigned = "already_signed"
    case trailingBytes = "trailing_bytes"
    case badChainID = "bad_chain_id"
    case badTypedData = "bad_typed_data"
    case rulesRequired = "rules_required"
    case badWallet = "bad_wallet"
    case badPhrase = "bad_phrase"
    case missingUTXO = "missing_utxo"
    case wrongUTXO = "wrong_utxo"
    case foreignKey = "foreign_key"
    case badSighash = "bad_sighash"
    case messageIsTransaction = "message_is_transaction"
    case tokenRequired = "token_required"
    case badToken = "bad_token"
    case wrongRole = "wrong_role"
    case callerRequired = "caller_required"
    case badCaller = "bad_caller"
    case notPermitted = "not_permitted"
    case rulesExpired = "rules_expired"
    case olderRules = "older_rules"
    case badRules = "bad_rules"
    case overBudget = "over_budget"
    case noGrant = "no_grant"
    case frozen
    case rejected
    case paymentStopped = "payment_stopped"
    case unknownRequest = "unknown_request"
    case requestClosed = "request_closed"
    case unknownProposal = "unknown_proposal"
    case proposalClosed = "proposal_closed"
    case inboxFull = "inbox_full"
    case logUnread = "log_unread"
    case otherRun = "other_run"
    case grantUsed = "grant_used"
    case grantEnded = "grant_ended"
    case grantInForce = "grant_in_force"
    case handoverUsed = "handover_used"
    case handoverLate = "handover_late"
    case handoverForOtherRun = "handover_for_other_run"
    case clockWentBack = "clock_went_back"
    case unlistedMachine = "unlisted_machine"
    case otherLevel = "other_level"
    case ownMachine = "own_machine"
    case stateUnwritable = "state_unwritable"
    case floorUnknown = "floor_unknown"
    case rateLimited = "rate_limited"
    case auditUnavailable = "audit_unavailable"
    case headersTooLarge = "headers_too_large"
    case `internal`
    case enclaveUnavailable = "enclave_unavailable"
    case busy
    case entropyFailed = "entropy_failed"
    case outOfSecureMemory = "out_of_secure_memory"
    case enclaveTimeout = "enclave_timeout"
    case requestTimeout = "request_timeout"

    /// The usual HTTP status of the answer.
    package var status: Int {
        switch self {
        case .badRequest, .invalidJSON, .duplicateKey, .unknownField, .missingField, .wrongType, .outOfRange,
            .badEncoding, .badPublicKey, .duplicateMember, .unknownChain, .badCurve, .badPath, .pathTooDeep,
            .pathNotHardened, .wrongCoinType, .notSupported, .badTransaction, .alreadySigned, .trailingBytes,
            .badChainID, .badTypedData:
            400
        case .tokenRequired, .badToken, .callerRequired, .badCaller: 401
        case .badOrigin, .rulesRequired, .wrongRole, .notPermitted, .rulesExpired, .overBudget, .noGrant, .frozen,
            .rejected, .paymentStopped:
            403
        case .notFound, .noManifest, .noGenesis, .unknownRequest, .unknownProposal: 404
        case .methodNotAllowed: 405
        case .wrongState, .manifestNotApproved, .olderRules, .otherRun, .grantUsed, .grantEnded, .grantInForce,
            .handoverUsed, .handoverLate, .handoverForOtherRun, .requestClosed, .proposalClosed, .inboxFull, .logUnread:
            409
        case .bodyTooLarge: 413
        case .unsupportedMediaType: 415
        case .namespaceMismatch, .unknownMember, .badShare, .shareStillEncrypted, .sealedShareRequired,
            .approvalRequired, .badApproval, .keyMismatch, .badCommitments, .badManifest, .pivotMismatch,
            .measurementMismatch, .notEnoughApprovals, .manifestMismatch, .lowerNonce, .otherQuorumKey, .otherNamespace,
            .otherManifestSet, .shareSetChanged, .badAttestation, .untrustedAttestation, .expiredAttestation,
            .staleAttestation, .badNonce, .notASetupDocument, .debugEnclave, .badSignature, .badCiphertext,
            .sealedSeedRequired, .badWallet, .badPhrase, .missingUTXO, .wrongUTXO, .foreignKey, .badSighash,
            .messageIsTransaction, .badRules, .unlistedMachine, .otherLevel, .ownMachine:
            422
        case .rateLimited: 429
        case .headersTooLarge: 431
        case .internal: 500
        case .auditUnavailable, .enclaveUnavailable, .busy, .entropyFailed, .outOfSecureMemory, .clockWentBack,
            .stateUnwritable, .floorUnknown:
            503
        case .enclaveTimeout, .requestTimeout: 504
        }
    }
}

// MARK: What many calls have in common

extension [Reason] {
    /// The reasons that every call has.
    static let anyCall: [Reason] = [.badRequest, .badOrigin, .headersTooLarge, .internal, .requestTimeout]

    /// The reasons that every call with a body has.
    static let anyBody: [Reason] = [
        .invalidJSON, .duplicateKey, .unknownField, .missingField, .wrongType, .outOfRange, .badEncoding,
        .bodyTooLarge, .unsupportedMediaType, .busy,
    ]

    /// The reasons that every call to the enclave has.
    static let anyEnclaveCall: [Reason] = [
        .enclaveUnavailable, .busy, .enclaveTimeout, .outOfSecureMemory,
    ]
}
