// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Networks
package import Protocol

/// The calls that use a wallet. The gateway passes their bodies on as they came, and the enclave reads them by these
/// declarations.
package enum WalletCalls {
    /// The fields that name a wallet.
    package struct Source: FieldSet {
        package let wallet = Field("wallet", Text().optional, "A sealed wallet from `POST /wallets`.")
        package let otherName = Field("encrypted_seed_phrase", Text().optional, "An alias for `wallet`.")
        package let name = Field(
            "wallet_name", Text(1...Limits.walletNameBytes).optional, "The name of a wallet in the rules.")
        package let seedType = GenerateSeed.request.seedType
        package let seedData = GenerateSeed.request.seedData
        package let strength = Field(
            "strength", Choice<SeedStrength>().optional,
            "Bits of entropy. Only allowed with `seed_type`. Defaults to 256.")
        package let phrase = Field(
            "seed_phrase", Secret(0...Limits.walletPhraseBytes).optional,
            "A plaintext phrase. Only allowed in development.")
        package let language = Field(
            "language", Choice<SeedLanguage>().optional,
            "The word list. Only allowed with `seed_phrase`. If omitted, any language is accepted.")
        package let passphrase = Field(
            "passphrase", Secret(0...Limits.passphraseBytes).optional,
            "The BIP39 passphrase. Each passphrase produces a different wallet.")
        package let expected = Field(
            "wallet_id", Bytes("a wallet ID", 32).optional,
            "The expected wallet ID. The call is refused for any other wallet, such as one from a wrong passphrase.")
    }

    /// The other fields of the requests.
    package struct Request: Sendable {
        package let label = Field(
            "label", Text(0...Limits.walletLabelBytes).optional, "A note that is sealed with the wallet.")
        package let nonce = Field(
            "nonce", Text(0...128).optional,
            "Any random string. The proof covers it, which shows that the response is fresh.")
        package let rulesHash = Field(
            "rules_hash", Bytes("a hash", 32).optional,
            "The expected rules hash. The call is refused unless these rules are active.")
        package let sealedPhrase = Field(
            "sealed_phrase", Text().optional,
            #"A phrase to import: `{"seed_phrase":…}` in a hex envelope, encrypted to the enclave's live key."#
        )
        package let sealedKey = Field(
            "sealed_key", Text().optional,
            #"A single key to import: `{"private_key":…,"chain":…}` in the same kind of envelope as `sealed_phrase`."#)
        package let recipient = Field(
            "recipient", Bytes("a public key", Limits.publicKeyBytes), "The public key to encrypt the phrase or key to."
        )
        package let chain = Field(
            "chain", NetworkName().optional, "The chain. If omitted, it's determined by the coin type in `path`.")
        package let path = Field(
            "path", Text(Limits.pathBytes).optional,
            "The derivation path: up to 10 steps, hardened with `'` or `h`. Defaults to the chain's first path.")
        package let curve = Field(
            "curve", Word("secp256k1", "ed25519", "CURVE_SECP256K1", "CURVE_ED25519").optional,
            "Must match the chain's curve.")
        package let count = Field(
            "count", Whole(Limits.addresses).optional,
            "The number of addresses to return. Increments the last step of the path (the third step on Ed25519).")
        package let approvals = GenerateSeed.request.approvals
        package let validUntil = GenerateSeed.request.validUntil
        let transaction = Field(
            "transaction", Unread().optional,
            "The unsigned transaction, in [its chain's format](reference/chains.md#transactions).")
        let message = Field("message", Unread().optional, #"The message to sign: a string, or bytes as `{"hex":…}`."#)
        let typedData = Field(
            "typed_data", Unread().optional, "Ethereum: the EIP-712 object, or its JSON as a string.")
        let digest = Field(
            "digest", Unread().optional, "32 bytes in hex, for anything that cannot be sent as a transaction.")
        let authorization = Field(
            "authorization", Unread().optional,
            "Ethereum: `chainId`, `address` and `nonce` of an EIP-7702 authorization.")
        package let note = Field(
            "note", Text(0...256).optional, "A note from the caller, shown on members' screens and in the audit log.")
        package let paymentID = Field(
            "payment_id", Text(1...128).optional,
            """
            The caller's ID for the payment, shown to approvers and in the audit log. It doesn't prevent a second \
            signature.
            """)
        package let list = Field(
            "list", Text(1...128, isVisible: true).optional,
            "The name of a list whose payments people approve together. No rule reads it, and approvers don't sign it.")
        package let toWallet = Field(
            "to_wallet", Object(ToWallet.keys).optional,
            "Which of your own wallets the transaction pays, for [rules that refer to it](guides/deposits.md).")
        package let flexible = Field(
            "flexible", Object(Flexible.keys).optional,
            "Keeps [approvals valid when the nonce changes](guides/waiting.md#keep-approvals-when-the-nonce-changes).")
        package let requiresApprovals = Field(
            "require_approvals", Truth().optional,
            "If true, rules without approvals are skipped. This can never permit more.")
        package let dryRun = Field(
            "dry_run", Truth().optional, "If true, nothing is signed, and the response reports the decision.")
        package let opensRequest = Field(
            "open_request", Truth().optional,
            "If true, it's a dry run, except that a request that lacks approvals is refused and enters the inbox.")

        /// The field that holds what is signed.
        package func content(_ kind: SigningKind) -> Field<Maybe<Unread>> {
            switch kind {
            case .transaction: transaction
            case .message: message
            case .typedData: typedData
            case .digest: digest
            case .authorization: authorization
            }
        }
    }

    /// One of the quorum's own wallets as a recipient.
    package struct ToWallet: FieldSet {
        /// The fields.
        package static let keys = ToWallet()

        package let name = Field(
            "wallet_name", Text(1...Limits.walletNameBytes).optional, "The name of a wallet in the rules.")
        package let seedType = Field(
            "seed_type", Text(Limits.seedTypeBytes).optional,
            "Instead of `wallet_name`: the seed type of a 256-bit derived wallet.")
        package let seedData = Field("seed_data", Text(Limits.seedDataBytes).optional, "Required with `seed_type`.")
    }

    /// What lets an approval leave the order and the fee open.
    package struct Flexible: FieldSet {
        /// The fields.
        package static let keys = Flexible()

        package let identifier = Field(
            "id", Text(1...128), "The caller's ID for this payment, such as an invoice number.")
        package let maxFee = Field(
            "max_fee", Text(1...128), "The maximum fee, such as `0.02 ETH`, or an integer in the smallest unit.")
    }

    /// The fields of the answers.
    package struct Answer: Sendable {
        package let wallet = Field(
            "wallet", Text(), "The sealed wallet. Store it, because the enclave doesn't keep a copy.")
        package let identifier = Field("wallet_id", Digits(32), "The ID of the wallet with this passphrase.")
        package let fingerprint = Field("fingerprint", Digits(4), "The wallet's BIP32 fingerprint. It can be forged.")
        package let address = Field("address", Text(), "The address of the key.")
        package let addresses = Field("addresses", List(Text()).optional, "With `count`: all addresses, in order.")
        package let xpub = Field(
            "xpub", Text(), "The extended public key, with the version that wallet apps expect, such as `zpub`.")
        package let descriptor = Field(
            "descriptor", Text().optional, "Bitcoin: the descriptor for receiving addresses (BIP380).")
        package let changeDescriptor = Field(
            "change_descriptor", Text().optional, "Bitcoin: the descriptor for change addresses.")
        package let signature = Field(
            "signature", Text().optional,
            "The signature in hex, or in base64 for Bitcoin messages and Sui transactions. Absent for a PSBT.")
        package let transaction = Field(
            "signed_transaction", Text().optional,
            "The transaction to broadcast, in [its chain's format](reference/chains.md#transactions). Absent "
                + "on Sui, on Aptos with a fee payer, and while another wallet still has to sign an input.")
        package let transactionID = Field(
            "transaction_id", Text().optional,
            "The transaction ID on the network. On Solana, present only if this key pays the fee.")
        package let proof = Field(
            "proof", Digits(64).optional,
            "The enclave's signature over the request and response. Absent without a manifest.")
        package let psbt = Field("psbt", Text().optional, "The PSBT with its signatures, in base64.")
        package let hint = Field("hint", Text().optional, "A warning if the enclave cannot sign for this path.")
        package let remark = Field(
            "hint", Text().optional, "A warning if something was signed differently than you may have intended.")
        package let intent = Field("intent", Sealed().optional, "Dry run: [what the signature would do](#the-intent).")
        package let words = Field("words", List(Text()).optional, "Dry run: the intent as members would see it.")
        package let decision = Field("decision", Text().optional, "Dry run: `sign`, or the reason for the refusal.")
        package let rule = Field(
            "rule", Text().optional, "Dry run: the rule that permits the request, possibly with approvals.")
        package let explanation = Field("explanation", Text().optional, "Dry run: the refusal message.")
        package let inboxRequest = Field(
            "request", Digits(16).optional, "Dry run: the inbox entry that is still waiting for approvals.")
        package let condition = Field(
            "condition", Text(1...64).optional,
            "Dry run, for `not_permitted`: the condition of the nearest rule that wasn't met, such as `max_fee`.")
        package let position = Field(
            "position", Text(1...64).optional,
            "For a request with [`Renclave-Position`](api.md#log-positions): the position to send next.")
        package let progress = Field(
            "progress", Text().optional,
            "Dry run: a sentence that reports how many approvals the inbox entry has, if it has any.")
        package let curve = Field("curve", Text(), "The curve from the request, or the chain's curve.")
        package let chain = Field("chain", NetworkName(), "The chain of the address.")
        package let path = Field("path", Text(), "The path of the key.")
        package let pathOfAddress = Field("path", Text().optional, "The path of the key. Absent for an imported key.")
        package let chainOfKey = Field(
            "chain", NetworkName().optional, "For an imported key: the chain that it signs for.")
        package let addressOfKey = Field("address", Text().optional, "For an imported key: its address.")
        package let publicKey = Field("public_key", Digits(32...33), "The public key, compressed on secp256k1.")
    }

    /// The fields that name a wallet.
    package static let source = Source()
    /// The same as a list.
    package static let sourceFields = Fields(source)
    /// The other fields of the requests.
    package static let request = Request()
    /// The fields of the answers.
    package static let answer = Answer()

    private static let sourceReasons: [Reason] =
        [.wrongState, .badWallet, .badPhrase, .sealedSeedRequired] + .anyCaller
    static let pathReasons = sourceReasons + [.unknownChain, .badPath, .pathTooDeep, .pathNotHardened]

    private static func body(_ fields: [any DeclaredField]) -> Call.Body {
        .required(Fields(sourceFields.all + fields))
    }

    /// `POST /wallets`.
    package static let create = Call(
        .post, "/wallets", "Creates or imports a wallet, and seals it with the quorum key.",
        body: .optional(
            Fields([
                GenerateSeed.request.strength, GenerateSeed.request.language, request.label, request.sealedPhrase,
                request.sealedKey, request.nonce, source.phrase, source.passphrase,
            ])),
        answer: .object(
            Fields([
                answer.wallet, answer.identifier, answer.fingerprint, request.label, answer.chainOfKey,
                answer.addressOfKey, answer.proof,
            ])),
        reasons: [.wrongState, .entropyFailed, .badPhrase, .sealedSeedRequired] + .anyCaller,
        roles: [.seed], needsEntry: false)

    /// `POST /wallets/export`.
    package static let export = Call(
        .post, "/wallets/export", "Exports a wallet's phrase or key, encrypted to a recipient.",
        body: body([request.recipient, request.approvals, request.validUntil]),
        sample: #"'{"wallet":"rw1_…","recipient":"04…"}'"#, answer: .object(Fields(SealedSeed.answer)),
        reasons: sourceReasons + [.notSupported, .badPublicKey, .entropyFailed, .rejected] + .anyOperation,
        roles: [.seed], needsEntry: true)

    /// `POST /derive-address`.
    package static let address = Call(
        .post, "/derive-address", "Returns a wallet's addresses.",
        body: body([request.chain, request.path, request.curve, request.count, request.nonce]),
        sample: #"'{"wallet":"rw1_…","chain":"ethereum"}'"#,
        answer: .object(
            Fields([
                answer.address, answer.pathOfAddress, answer.curve, answer.chain, answer.publicKey, answer.addresses,
                answer.hint, answer.proof,
            ])), reasons: pathReasons + [.badCurve, .notSupported],
        roles: [.seed], needsEntry: false)

    /// `POST /wallets/address`.
    package static let namedAddress = Call(
        .post, "/wallets/address",
        "Returns the first address of a wallet that is named in the rules. No caller is required.",
        body: .required(Fields([source.name.required(), request.chain, request.rulesHash, request.nonce])),
        sample: #"'{"wallet_name":"hot","chain":"ethereum"}'"#,
        answer: .object(
            Fields([answer.address, answer.pathOfAddress, answer.curve, answer.chain, answer.publicKey, answer.proof])),
        reasons: [.wrongState, .badWallet, .olderRules, .unknownChain, .notSupported] + .anyCaller,
        roles: [.monitor, .seed, .approver, .member], needsEntry: false)

    /// `POST /derive-account`.
    package static let account = Call(
        .post, "/derive-account", "Returns an account's extended public key, for a watch-only wallet.",
        body: body([request.chain, request.path, request.nonce]),
        sample: #"'{"wallet":"rw1_…","chain":"bitcoin"}'"#,
        answer: .object(
            Fields([
                answer.xpub, answer.path, answer.fingerprint, answer.descriptor, answer.changeDescriptor, answer.hint,
                answer.proof,
            ])),
        reasons: pathReasons + [.notSupported],
        roles: [.seed], needsEntry: false)

    /// `POST /sign`.
    package static let sign = Call(
        .post, "/sign", "Signs a transaction, a message, typed data, a digest or an authorization.",
        body: body(
            [Field("chain", NetworkName(), "The chain. Use `ethereum` for every EVM chain."), request.path]
                + SigningKind.allCases.map(request.content) + [
                    request.note, request.paymentID, request.toWallet, request.flexible, request.dryRun,
                    request.opensRequest, request.list,
                    request.requiresApprovals, request.approvals, request.validUntil,
                ]),
        sample: #"'{"wallet":"rw1_…","chain":"ethereum","message":"hello"}'"#,
        answer: .object(
            Fields([
                answer.signature, answer.psbt, answer.publicKey, answer.address, answer.transaction,
                answer.transactionID,
                answer.remark, RulesCalls.receipt, answer.intent, answer.words, answer.decision, answer.rule,
                answer.explanation, answer.condition, WaitingCause.field, answer.inboxRequest, answer.progress,
                PaymentRequest.list, ListRejection.field, StopCall.stopped, answer.position,
            ])),
        reasons: pathReasons + [
            .wrongCoinType, .notSupported, .badTransaction, .alreadySigned, .trailingBytes, .badChainID, .badTypedData,
            .missingUTXO, .wrongUTXO, .foreignKey, .badSighash, .messageIsTransaction, .entropyFailed,
            .overBudget, .noGrant, .clockWentBack, .rejected, .paymentStopped, .logUnread,
        ] + .anyOperation,
        roles: [.seed], needsEntry: true)
}

extension WalletRequest.Call {
    /// The call in the REST API.
    package var declaration: Call {
        switch self {
        case .create: WalletCalls.create
        case .export: WalletCalls.export
        case .address: WalletCalls.address
        case .namedAddress: WalletCalls.namedAddress
        case .account: WalletCalls.account
        case .sign: WalletCalls.sign
        case .stop: StopCall.call
        }
    }
}

extension Call {
    /// Reads every field of a body.
    ///
    /// - Throws: ``RequestError`` for the first invalid one.
    package func check(_ bytes: [UInt8]) throws(RequestError) {
        try JSONBody(bytes, request).check(request)
    }
}
