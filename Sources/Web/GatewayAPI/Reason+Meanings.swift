// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract

extension Reason {
    /// Every status that answers can have with this reason, each with a sentence in Markdown.
    package var meanings: [(status: Int, meaning: String)] {
        let usual = Self.sentences[self].map { [(status: status, meaning: $0)] } ?? []
        return switch self {
        case .badRequest: usual + [(501, "The transfer coding is not `chunked`.")]
        case .headersTooLarge: [(414, "The path with its query is longer than 16 KiB.")] + usual
        case .requestTimeout: [(408, "The complete request did not arrive in time.")] + usual
        case .approvalRequired: [(403, "Members must approve this signature or export first.")] + usual
        default: usual
        }
    }

    private static let sentences: [Reason: String] = [
        .badRequest:
            "The request is not HTTP/1.0 or 1.1, does not have exactly one `Host` header, or has a body with no "
            + "clear end.",
        .invalidJSON: "The body is not one complete JSON text in UTF-8, or is too deeply nested.",
        .duplicateKey: "A field occurs twice in one object.",
        .unknownField: "The call has no such field, or the field cannot be combined with another one.",
        .missingField: "A required field, or a required body, is missing.",
        .wrongType: "A value has the wrong JSON type or is not a whole number, or a required field is `null`.",
        .outOfRange: "A value or its length is outside the limits, or a word is not allowed.",
        .badEncoding: "Invalid hexadecimal digits or base64, or a byte below 0 or above 255.",
        .badPublicKey: "A public key does not consist of two different points on P-256.",
        .duplicateMember: "An alias or a public key occurs twice in a set of members.",
        .badOrigin: "The request comes from a web page of another origin, or uses a host name that is not allowed.",
        .notFound: "There is no such path.",
        .noManifest: "The enclave holds no manifest.",
        .noGenesis: "The enclave has no genesis answer to repeat.",
        .methodNotAllowed: "The path does not support this method; `Allow` lists the supported ones.",
        .wrongState: "The state of the enclave does not permit the call, or it holds another manifest that cannot be "
            + "replaced.",
        .manifestNotApproved: "In production: the manifest set has not approved the manifest yet.",
        .bodyTooLarge: "The body is too large.",
        .unsupportedMediaType: "The body is compressed, or not declared as JSON.",
        .namespaceMismatch: "The shares are for another namespace or another nonce.",
        .unknownMember: "The share set has no such member, or for `approvals` the manifest set.",
        .badShare: "The share is not the one that was made for this member.",
        .shareStillEncrypted: "The member has not decrypted the share; `hint` shows the command.",
        .sealedShareRequired: "In production: the share is not sealed to the enclave.",
        .approvalRequired: "In production: a sealed share comes without its member's approval.",
        .badApproval: "The approval of a sealed share or of an operation is not valid.",
        .keyMismatch:
            "The key, rebuilt from shares or forwarded, is not the one that the manifest names. The enclave drops "
            + "all shares that it holds.",
        .badCommitments: "`share_commitments` cannot be read, do not match the manifest, or are missing in production.",
        .badManifest: "The manifest cannot be read, or contradicts itself.",
        .pivotMismatch: "The manifest is for another executable.",
        .measurementMismatch: "The expected measurements or the root are not those of the enclave.",
        .notEnoughApprovals: "Too few members of the manifest set have approved the manifest or the rules. Production "
            + "requires approvals for "
            + "every manifest, development only for a later one.",
        .manifestMismatch: "The manifest is not the one that the enclave holds, or that the document names.",
        .lowerNonce: "The nonce of the other manifest is not higher than that of the enclave's manifest.",
        .otherQuorumKey: "The other manifest, or the rules, have another quorum key.",
        .otherNamespace: "The other manifest, or the rules, have another namespace.",
        .otherManifestSet: "The other manifest has another manifest set.",
        .shareSetChanged: "The other manifest has another share set.",
        .badAttestation: "The attestation document is malformed, or its signature is not valid.",
        .untrustedAttestation: "The certificates of the document do not lead to a trusted root.",
        .expiredAttestation: "The certificates of the document were not valid when it was made, or are not valid now.",
        .staleAttestation: "The document has no nonce, and is too old or dated in the future.",
        .badNonce: "The nonce of the document is not an open challenge of this enclave, or is missing in production.",
        .notASetupDocument: "The document does not bind the key of a waiting enclave to a manifest.",
        .debugEnclave: "In production: the document is from an enclave in debug mode.",
        .badSignature: "The forwarded key is not signed by the manifest's quorum key.",
        .badCiphertext: "The forwarded key cannot be decrypted with the setup key, or is invalid.",
        .sealedSeedRequired: "In production: phrases travel only encrypted, with `recipient` or as `sealed_phrase`.",
        .unknownChain: "There is no such chain.",
        .badCurve: "The curve is unknown, or not that of the chain.",
        .badPath: "The derivation path is malformed.",
        .pathTooDeep: "The derivation path has more than 10 steps.",
        .pathNotHardened: "A step of a path on Ed25519 is not hardened.",
        .wrongCoinType: "The key that should sign belongs to another chain.",
        .notSupported: "The chain or the wallet cannot do this, or the transaction has an unknown type.",
        .badTransaction: "The transaction cannot be read, or contradicts itself.",
        .alreadySigned: "The transaction has a signature; on Stellar, one of this key.",
        .trailingBytes: "The transaction has bytes after its end.",
        .badChainID: "The chain id of an Ethereum transaction is missing, zero or too high.",
        .badTypedData: "The types of EIP-712 are invalid.",
        .rulesRequired: "The enclave holds no rules, and is in production or knows that the key has had some.",
        .badWallet:
            "The sealed wallet was changed or cut, belongs to another quorum key, or has another `wallet_id`; or the "
            + "rules have no wallet of this name.",
        .badPhrase: "The phrase or the key is invalid, or not encrypted to this enclave.",
        .missingUTXO: "An input of the PSBT lacks its previous transaction.",
        .wrongUTXO: "An input of the PSBT describes another coin than it spends.",
        .foreignKey: "The transaction needs or names a key that this wallet does not have.",
        .badSighash: "An input of the PSBT has a sighash type other than ALL or DEFAULT.",
        .messageIsTransaction: "A Solana message could be a transaction.",
        .tokenRequired: "The gateway has tokens, and the call has none.",
        .badToken: "The gateway does not know the token.",
        .wrongRole: "The role of the token may not make this call.",
        .callerRequired: "The enclave holds rules, and the call has no caller's signature.",
        .badCaller: "The caller is unknown, its signature is wrong, or its clock is off.",
        .notPermitted: "No rule permits it. `error` names the nearest rule, and the condition that fails.",
        .rulesExpired: "The time of the rules is over.",
        .olderRules: "The enclave or its members have seen newer rules, or `rules_hash` names other rules.",
        .badRules: "The rules cannot be read, or a condition does not fit.",
        .overBudget: "A budget has too little left. See `budget`, `left` and `retry_after_ms`.",
        .noGrant: "The rule has budgets, and no enclave holds a grant for them.",
        .frozen: "A freeze stops all signing, until enough members run `renclave unfreeze`.",
        .rejected: "An approver has rejected the operation. See `rejected_by` and `rejection_reason`.",
        .unknownProposal: "The inbox has no such proposal.",
        .proposalClosed: "The proposal was loaded or dropped, or newer rules are in force.",
        .inboxFull: "Too many proposals or new passkeys wait. Decide on some first.",
        .unknownRequest: "The inbox has no such request, or its time is over.",
        .requestClosed: "The request is already rejected or signed, or is stale.",
        .otherRun: "The grant is for another run, or the renewal is for a grant that this run does not hold.",
        .grantUsed: "The run has already taken this grant or this renewal.",
        .grantEnded: "The grant has ended, or its approvals are more than seven days old.",
        .grantInForce: "The run holds a grant, or the grant that this one replaces has not ended.",
        .handoverUsed: "The run has already taken this handover.",
        .handoverLate: "The handover comes more than 60 seconds after its challenge.",
        .handoverForOtherRun: "The handover answers the challenge of another run.",
        .clockWentBack: "The enclave's clock has gone back by more than 60 seconds.",
        .unlistedMachine: "The members have not approved this machine, or have removed it.",
        .otherLevel: "The manifest or the call is for another level than the enclave's.",
        .ownMachine: "The enclave that asks for the key has the identity of the one that holds it.",
        .stateUnwritable: "A server cannot write its state, so it signs nothing.",
        .floorUnknown: "A server has restarted, and does not know yet whether its rules are still in force.",
        .rateLimited: "The token, address or caller has made too many calls.",
        .auditUnavailable: "The audit log cannot be written, or production has no `AUDIT_FILE`.",
        .headersTooLarge: "The header block is too large, or has too many fields.",
        .internal: "An unexpected failure of the gateway or the enclave.",
        .enclaveUnavailable: "The enclave cannot be reached, or the connection broke before the answer.",
        .busy: "Too many requests are waiting, or the instance that must sign is away; try again after `Retry-After`.",
        .entropyFailed: "The random source failed its test. Nothing was created; the next request tests it again.",
        .outOfSecureMemory: "The enclave has no free locked memory; try again after `Retry-After`.",
        .enclaveTimeout: "The enclave did not answer in time.",
        .requestTimeout: "The request was not answered in time.",
    ]
}
