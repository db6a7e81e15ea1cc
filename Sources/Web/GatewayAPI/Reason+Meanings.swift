// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract

extension Reason {
    /// Every status that answers can have with this reason, each with a sentence in Markdown.
    package var meanings: [(status: Int, meaning: String)] {
        let usual = Self.sentences[self].map { [(status: status, meaning: $0)] } ?? []
        return switch self {
        case .badRequest: usual + [(501, "The transfer coding is not `chunked`.")]
        case .headersTooLarge: [(414, "The path and query together are longer than 16 KiB.")] + usual
        case .requestTimeout: [(408, "The client did not send the complete request in time.")] + usual
        case .approvalRequired: [(403, "Members must approve this signature or export first.")] + usual
        default: usual
        }
    }

    private static let sentences: [Reason: String] = [
        .badRequest:
            "The request is not HTTP/1.0 or 1.1, does not have exactly one `Host` header, or has a body with no "
            + "clear end.",
        .invalidJSON: "The body is not a single, complete JSON value in UTF-8, or is nested too deeply.",
        .duplicateKey: "A field appears twice in the same object.",
        .unknownField: "The call doesn't accept this field, or the field can't be combined with another one.",
        .missingField: "A required field, or a required body, is missing.",
        .wrongType: "A value has the wrong JSON type or is not a whole number, or a required field is `null`.",
        .outOfRange: "A value or its length is out of range, or the value is not one of the allowed options.",
        .badEncoding: "Invalid hexadecimal digits or base64, or a byte below 0 or above 255.",
        .badPublicKey: "A public key does not consist of two different points on P-256.",
        .duplicateMember: "An alias or a public key appears twice in the same member set.",
        .badOrigin: "The request comes from a web page on a different origin, or uses a host name that is not allowed.",
        .notFound: "The path does not exist.",
        .noManifest: "The enclave has no manifest loaded.",
        .noGenesis: "The enclave has no genesis response to return.",
        .methodNotAllowed: "The path does not support this method; `Allow` lists the supported ones.",
        .wrongState: "The call is not allowed in the enclave's current state, or the enclave already has a different "
            + "manifest that can't be replaced.",
        .manifestNotApproved: "In production: the manifest set has not approved the manifest yet.",
        .bodyTooLarge: "The body is too large.",
        .unsupportedMediaType: "The body is compressed, or not declared as JSON.",
        .namespaceMismatch: "The shares are for a different namespace or nonce.",
        .unknownMember: "The member is not in the share set or, for `approvals`, the manifest set.",
        .badShare: "The share is not the one that was issued to this member.",
        .shareStillEncrypted: "The member has not decrypted the share; `hint` shows the command.",
        .sealedShareRequired: "In production: the share is not sealed to the enclave.",
        .approvalRequired: "In production: a sealed share was sent without its member's approval.",
        .badApproval: "The approval of a sealed share or of an operation is not valid.",
        .keyMismatch:
            "The key that was rebuilt from shares or forwarded doesn't match the manifest. The enclave "
            + "discards all the shares it holds.",
        .badCommitments: "`share_commitments` is malformed, doesn't match the manifest, or is missing in production.",
        .badManifest: "The manifest is malformed or inconsistent.",
        .pivotMismatch: "The manifest is for a different executable.",
        .measurementMismatch: "The enclave's measurements or root certificate don't match the expected values.",
        .notEnoughApprovals:
            "Not enough members of the manifest set have approved the manifest or the rules. Production requires "
            + "approvals for every manifest; development requires them only for later ones.",
        .manifestMismatch:
            "The manifest doesn't match the one in the enclave, or the one that the attestation document refers to.",
        .lowerNonce: "The submitted manifest's nonce is not higher than the nonce of the enclave's current manifest.",
        .otherQuorumKey: "The submitted manifest or rules are for a different quorum key.",
        .otherNamespace: "The submitted manifest or rules are for a different namespace.",
        .otherManifestSet: "The submitted manifest has a different manifest set.",
        .shareSetChanged: "The submitted manifest has a different share set.",
        .badAttestation: "The attestation document is malformed, or its signature is not valid.",
        .untrustedAttestation: "The attestation document's certificates don't chain to a trusted root.",
        .expiredAttestation:
            "The attestation document's certificates were not valid when it was created, or are not valid now.",
        .staleAttestation: "The attestation document has no nonce, and is too old or dated in the future.",
        .badNonce: """
        The attestation document's nonce doesn't match an open challenge from this enclave, or is missing in \
        production.
        """,
        .notASetupDocument: """
        The attestation document isn't from an enclave that has a manifest and is waiting for the quorum key. Send \
        the manifest to the new enclave first, then request a new document from it.
        """,
        .debugEnclave: "In production: the attestation document is from an enclave in debug mode.",
        .badSignature: "The forwarded key is not signed by the manifest's quorum key.",
        .badCiphertext: "The forwarded key cannot be decrypted with the setup key, or is invalid.",
        .sealedSeedRequired:
            "In production: phrases must be encrypted in transit, using `recipient` or `sealed_phrase`.",
        .unknownChain: "The chain is unknown.",
        .badCurve: "The curve is unknown, or is not the one that the chain uses.",
        .badPath: "The derivation path is malformed.",
        .pathTooDeep: "The derivation path has more than 10 levels.",
        .pathNotHardened: "An Ed25519 derivation path has a level that is not hardened.",
        .wrongCoinType: "The signing key belongs to a different chain.",
        .notSupported: "The chain or wallet doesn't support this operation, or the transaction type is unknown.",
        .badTransaction: "The transaction is malformed or inconsistent.",
        .alreadySigned: "The transaction is already signed (on Stellar: already signed by this key).",
        .trailingBytes: "The transaction has extra bytes at the end.",
        .badChainID: "An Ethereum transaction's chain ID is missing, zero or too high.",
        .badTypedData: "The EIP-712 types are invalid.",
        .rulesRequired: """
        The enclave has no rules but requires them, because it is in production or knows that this key has had \
        rules before.
        """,
        .badWallet:
            "The sealed wallet was modified or truncated, belongs to a different quorum key, or has a "
            + "different `wallet_id`; or the rules have no wallet with this name.",
        .badPhrase: "The phrase or the key is invalid, or not encrypted to this enclave.",
        .missingUTXO: "A PSBT input is missing its previous transaction.",
        .wrongUTXO: "A PSBT input describes a different UTXO than the one it spends.",
        .foreignKey: "The transaction needs or names a key that this wallet does not have.",
        .badSighash: "A PSBT input has a sighash type other than ALL or DEFAULT.",
        .messageIsTransaction: "The Solana message could be interpreted as a transaction.",
        .tokenRequired: "The gateway requires an access token, and the request doesn't include one.",
        .badToken: "The gateway doesn't recognize the access token.",
        .wrongRole: "The token's role is not allowed to make this call.",
        .callerRequired: "The enclave has rules, so the request must be signed by a caller.",
        .badCaller: "The caller is unknown, its signature is wrong, or its clock is off.",
        .notPermitted: """
        No rule permits the request. The first sentence of `error` says which limit or list in which rule \
        stopped it, or which rule is missing.
        """,
        .rulesExpired: "The rules have expired.",
        .olderRules: "The enclave or its members have seen newer rules, or `rules_hash` refers to different rules.",
        .badRules: "The rules are malformed, or contain a condition that doesn't apply.",
        .overBudget: "A budget doesn't have enough left. See `budget`, `left` and `retry_after_ms`.",
        .noGrant: "The rule has budgets, and no enclave holds a grant for them.",
        .frozen: "Signing is frozen until enough members run `renclave unfreeze`.",
        .rejected: "An approver has rejected the operation. See `rejected_by` and `rejection_reason`.",
        .unknownProposal: "The proposal is not in the inbox.",
        .proposalClosed: "The proposal has already been loaded or dropped, or newer rules are active.",
        .inboxFull: "Too many proposals or new passkeys are pending. Resolve some of them first.",
        .unknownRequest: "The request is not in the inbox, or has expired.",
        .requestClosed: "The request has already been rejected or signed, or is stale.",
        .otherRun:
            "The grant is for a different enclave process, or the renewal is for a grant that this one does not hold.",
        .grantUsed: "The enclave has already accepted this grant or renewal.",
        .grantEnded: "The grant has expired, or its approvals are more than seven days old.",
        .logUnread: "The signer must read the audit log first, because it may lack entries for this address.",
        .paymentStopped: "A caller has [stopped](api.md#stops) the payment with this ID, so it requires new approvals.",
        .grantInForce: "The enclave already holds a grant, or the grant being replaced has not expired.",
        .handoverUsed: "The enclave has already accepted this handover.",
        .handoverLate: "The handover arrived more than 60 seconds after its challenge.",
        .handoverForOtherRun: "The handover responds to a different run's challenge.",
        .clockWentBack: "The enclave's clock has gone back by more than 60 seconds.",
        .unlistedMachine: "The members have not approved this machine, or have removed it.",
        .otherLevel: "The manifest or the call is for a different protection level than the enclave's.",
        .ownMachine: "The enclave requesting the key has the same identity as the enclave that holds it.",
        .stateUnwritable: "The server can't write its state, so it has stopped signing.",
        .floorUnknown: "The server has restarted and hasn't yet confirmed that its rules are still active.",
        .rateLimited: "The token, address or caller has made too many calls.",
        .auditUnavailable: "The audit log cannot be written, or `AUDIT_FILE` is not set in production.",
        .headersTooLarge: "The header block is too large, or has too many fields.",
        .internal: "An unexpected failure of the gateway or the enclave.",
        .enclaveUnavailable: "The enclave cannot be reached, or the connection was lost before it responded.",
        .busy: """
        Too many requests are waiting, or the instance that must sign is unavailable; try again after \
        `Retry-After`.
        """,
        .entropyFailed: """
        The random number generator failed its self-test. Nothing was created; the next request runs the test \
        again.
        """,
        .outOfSecureMemory: "The enclave is out of locked memory; try again after `Retry-After`.",
        .enclaveTimeout: "The enclave did not respond in time.",
        .requestTimeout: "The request timed out before the gateway could respond.",
    ]
}
