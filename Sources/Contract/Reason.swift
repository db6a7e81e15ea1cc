// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Why a call was refused. Programs rely on this closed list. The raw value is the `reason` in the answer.
///
/// Reasons are never removed or renamed. A new one only needs a case here, and its status and sentence in ``facts``.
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
    package var status: Int { facts.status }

    /// Every status that answers can have with this reason, each with a sentence in Markdown.
    package var meanings: [(status: Int, meaning: String)] {
        switch self {
        case .badRequest: [facts, (501, "The transfer coding is not `chunked`.")]
        case .headersTooLarge: [(414, "The path with its query is longer than 16 KiB."), facts]
        case .requestTimeout: [(408, "The complete request did not arrive in time."), facts]
        case .approvalRequired:
            [(403, "Members must approve this signature or export first."), facts]
        default: [facts]
        }
    }

    private var facts: (status: Int, meaning: String) {
        switch self {
        case .badRequest:
            (
                400,
                "The request is not HTTP/1.0 or 1.1, does not have exactly one `Host` header, or has a body with no "
                    + "clear end."
            )
        case .invalidJSON:
            (400, "The body is not one complete JSON text in UTF-8, or is too deeply nested.")
        case .duplicateKey: (400, "A field occurs twice in one object.")
        case .unknownField:
            (400, "The call has no such field, or the field cannot be combined with another one.")
        case .missingField: (400, "A required field, or a required body, is missing.")
        case .wrongType:
            (400, "A value has the wrong JSON type or is not a whole number, or a required field is `null`.")
        case .outOfRange:
            (400, "A value or its length is outside the limits, or a word is not allowed.")
        case .badEncoding: (400, "Invalid hexadecimal digits or base64, or a byte below 0 or above 255.")
        case .badPublicKey: (400, "A public key does not consist of two different points on P-256.")
        case .duplicateMember: (400, "An alias or a public key occurs twice in a set of members.")
        case .badOrigin:
            (403, "The request comes from a web page of another origin, or uses a host name that is not allowed.")
        case .notFound: (404, "There is no such path.")
        case .noManifest: (404, "The enclave holds no manifest.")
        case .noGenesis: (404, "The enclave has no genesis answer to repeat.")
        case .methodNotAllowed: (405, "The path does not support this method; `Allow` lists the supported ones.")
        case .wrongState:
            (
                409,
                "The state of the enclave does not permit the call, or it holds another manifest that cannot be "
                    + "replaced."
            )
        case .manifestNotApproved: (409, "In production: the manifest set has not approved the manifest yet.")
        case .bodyTooLarge: (413, "The body is too large.")
        case .unsupportedMediaType: (415, "The body is compressed, or not declared as JSON.")
        case .namespaceMismatch: (422, "The shares are for another namespace or another nonce.")
        case .unknownMember: (422, "The share set has no such member, or for `approvals` the manifest set.")
        case .badShare: (422, "The share is not the one that was made for this member.")
        case .shareStillEncrypted: (422, "The member has not decrypted the share; `hint` shows the command.")
        case .sealedShareRequired: (422, "In production: the share is not sealed to the enclave.")
        case .approvalRequired: (422, "In production: a sealed share comes without its member's approval.")
        case .badApproval: (422, "The approval of a sealed share or of an operation is not valid.")
        case .keyMismatch:
            (
                422,
                "The key, rebuilt from shares or forwarded, is not the one that the manifest names. The enclave drops "
                    + "all shares that it holds."
            )
        case .badCommitments:
            (422, "`share_commitments` cannot be read, do not match the manifest, or are missing in production.")
        case .badManifest: (422, "The manifest cannot be read, or contradicts itself.")
        case .pivotMismatch: (422, "The manifest is for another executable.")
        case .measurementMismatch: (422, "The expected measurements or the root are not those of the enclave.")
        case .notEnoughApprovals:
            (
                422,
                "Too few members of the manifest set have approved the manifest or the rules. Production "
                    + "requires approvals for "
                    + "every manifest, development only for a later one."
            )
        case .manifestMismatch: (422, "The manifest is not the one that the enclave holds, or that the document names.")
        case .lowerNonce: (422, "The nonce of the other manifest is not higher than that of the enclave's manifest.")
        case .otherQuorumKey: (422, "The other manifest, or the rules, have another quorum key.")
        case .otherNamespace: (422, "The other manifest, or the rules, have another namespace.")
        case .otherManifestSet: (422, "The other manifest has another manifest set.")
        case .shareSetChanged: (422, "The other manifest has another share set.")
        case .badAttestation: (422, "The attestation document is malformed, or its signature is not valid.")
        case .untrustedAttestation: (422, "The certificates of the document do not lead to a trusted root.")
        case .expiredAttestation:
            (422, "The certificates of the document were not valid when it was made, or are not valid now.")
        case .staleAttestation: (422, "The document has no nonce, and is too old or dated in the future.")
        case .badNonce:
            (422, "The nonce of the document is not an open challenge of this enclave, or is missing in production.")
        case .notASetupDocument: (422, "The document does not bind the key of a waiting enclave to a manifest.")
        case .debugEnclave: (422, "In production: the document is from an enclave in debug mode.")
        case .badSignature: (422, "The forwarded key is not signed by the manifest's quorum key.")
        case .badCiphertext: (422, "The forwarded key cannot be decrypted with the setup key, or is invalid.")
        case .sealedSeedRequired:
            (422, "In production: phrases travel only encrypted, with `recipient` or as `sealed_phrase`.")
        case .unknownChain: (400, "There is no such chain.")
        case .badCurve: (400, "The curve is unknown, or not that of the chain.")
        case .badPath: (400, "The derivation path is malformed.")
        case .pathTooDeep: (400, "The derivation path has more than 10 steps.")
        case .pathNotHardened: (400, "A step of a path on Ed25519 is not hardened.")
        case .wrongCoinType: (400, "The key that should sign belongs to another chain.")
        case .notSupported: (400, "The chain or the address cannot do this, or the transaction has an unknown type.")
        case .badTransaction: (400, "The transaction cannot be read, or contradicts itself.")
        case .alreadySigned: (400, "The transaction has a signature.")
        case .trailingBytes: (400, "The transaction has bytes after its end.")
        case .badChainID: (400, "The chain id of an Ethereum transaction is missing, zero or too high.")
        case .badTypedData: (400, "The types of EIP-712 are invalid.")
        case .rulesRequired:
            (403, "The enclave holds no rules, and is in production or knows that the key has had some.")
        case .badWallet:
            (422, "The sealed wallet was changed or cut, belongs to another quorum key, or has another `wallet_id`.")
        case .badPhrase: (422, "The phrase is invalid, or not encrypted to this enclave.")
        case .missingUTXO: (422, "An input of the PSBT lacks its previous transaction.")
        case .wrongUTXO: (422, "An input of the PSBT describes another coin than it spends.")
        case .foreignKey: (422, "The transaction needs or names a key that this wallet does not have.")
        case .badSighash: (422, "An input of the PSBT has a sighash type other than ALL or DEFAULT.")
        case .messageIsTransaction: (422, "A Solana message could be a transaction.")
        case .tokenRequired: (401, "The gateway has tokens, and the call has none.")
        case .badToken: (401, "The gateway does not know the token.")
        case .wrongRole: (403, "The role of the token may not make this call.")
        case .callerRequired: (401, "The enclave holds rules, and the call has no caller's signature.")
        case .badCaller: (401, "The caller is unknown, its signature is wrong, or its clock is off.")
        case .notPermitted: (403, "No rule permits it. `error` has the first failed condition of each.")
        case .rulesExpired: (403, "The time of the rules is over.")
        case .olderRules: (409, "The enclave or its members have seen newer rules.")
        case .badRules: (422, "The rules cannot be read, or a condition does not fit.")
        case .rateLimited: (429, "The token, address or caller has made too many calls.")
        case .auditUnavailable: (503, "The account cannot be written, or production has no `AUDIT_FILE`.")
        case .headersTooLarge: (431, "The header block is too large, or has too many fields.")
        case .internal: (500, "An unexpected failure of the gateway or the enclave.")
        case .enclaveUnavailable: (503, "The enclave cannot be reached, or the connection broke before the answer.")
        case .busy: (503, "Too many requests are waiting; try again after `Retry-After`.")
        case .entropyFailed:
            (503, "The random source failed its test. Nothing was created; the next request tests it again.")
        case .outOfSecureMemory: (503, "The enclave has no free locked memory; try again after `Retry-After`.")
        case .enclaveTimeout: (504, "The enclave did not answer in time.")
        case .requestTimeout: (504, "The request was not answered in time.")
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
