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
        package let otherName = Field("encrypted_seed_phrase", Text().optional, "Another name for `wallet`.")
        package let name = Field(
            "wallet_name", Text(1...Limits.walletNameBytes).optional, "The name of a wallet in the rules.")
        package let seedType = GenerateSeed.request.seedType
        package let seedData = GenerateSeed.request.seedData
        package let strength = Field(
            "strength", Choice<SeedStrength>().optional, "Only with `seed_type`. If absent: 256.")
        package let phrase = Field(
            "seed_phrase", Secret(0...Limits.walletPhraseBytes).optional, "A plain phrase. Only in development.")
        package let language = Field(
            "language", Choice<SeedLanguage>().optional, "Only with `seed_phrase`. If absent: any.")
        package let passphrase = Field(
            "passphrase", Secret(0...Limits.passphraseBytes).optional,
            "The BIP39 passphrase. Each one gives another wallet.")
        package let expected = Field(
            "wallet_id", Bytes("a wallet's id", 32).optional,
            "Refuses any other wallet, such as that of a wrong passphrase.")
    }

    /// The other fields of the requests.
    package struct Request: Sendable {
        package let label = Field(
            "label", Text(0...Limits.walletLabelBytes).optional, "A note, which is sealed with the wallet.")
        package let nonce = Field(
            "nonce", Text(0...128).optional, "Any random text. With it, the proof shows that the answer is new.")
        package let rulesHash = Field(
            "rules_hash", Bytes("a hash", 32).optional, "Refuses the call unless these rules are in force.")
        package let sealedPhrase = Field(
            "sealed_phrase", Text().optional,
            "Imports a phrase: an envelope to the enclave's live key in hexadecimal digits, with "
                + "`{\"seed_phrase\":…}` inside."
        )
        package let sealedKey = Field(
            "sealed_key", Text().optional,
            "Imports a single key: such an envelope with `{\"private_key\":…,\"chain\":…}` inside.")
        package let recipient = Field(
            "recipient", Bytes("a public key", Limits.publicKeyBytes), "The phrase or key is encrypted to it.")
        package let chain = Field("chain", NetworkName().optional, "If absent, the coin type of `path` decides.")
        package let path = Field(
            "path", Text(Limits.pathBytes).optional,
            "Up to 10 steps, hardened with `'` or `h`. If absent: the chain's first one.")
        package let curve = Field(
            "curve", Word("secp256k1", "ed25519", "CURVE_SECP256K1", "CURVE_ED25519").optional,
            "Must be the chain's curve.")
        package let count = Field(
            "count", Whole(Limits.addresses).optional,
            "Asks for several addresses. It raises the last step, on Ed25519 the third.")
        package let approvals = GenerateSeed.request.approvals
        package let validUntil = GenerateSeed.request.validUntil
        let transaction = Field(
            "transaction", Unread().optional,
            "The unsigned transaction, in [the form of its chain](reference/chains.md#transactions).")
        let message = Field("message", Unread().optional, "A text, or bytes as `{\"hex\":…}`.")
        let typedData = Field(
            "typed_data", Unread().optional, "Ethereum: the object of EIP-712, or its JSON as a text.")
        let digest = Field(
            "digest", Unread().optional, "32 bytes in hexadecimal digits, for what cannot be sent as a transaction.")
        let authorization = Field(
            "authorization", Unread().optional,
            "Ethereum: `chainId`, `address` and `nonce` of an EIP-7702 authorization.")
        package let note = Field(
            "note", Text(0...256).optional, "The caller's own text, for the members' screens and the audit log.")
        package let paymentID = Field(
            "payment_id", Text(1...128).optional,
            "The caller's name for the payment, for approvers and the audit log. It does not stop a second signature.")
        package let toWallet = Field(
            "to_wallet", Object(ToWallet.keys).optional,
            "The wallet of yours that the transaction pays, for [rules that name it](guides/deposits.md).")
        package let flexible = Field(
            "flexible", Object(Flexible.keys).optional,
            "Lets [approvals outlive the nonce](guides/flexible.md).")
        package let dryRun = Field(
            "dry_run", Truth().optional, "If true, nothing is signed, and the answer tells the decision.")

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
            "seed_type", Text(Limits.seedTypeBytes).optional, "Instead: the type of a derived wallet of 256 bits.")
        package let seedData = Field("seed_data", Text(Limits.seedDataBytes).optional, "Required with `seed_type`.")
    }

    /// What lets an approval leave the order and the fee open.
    package struct Flexible: FieldSet {
        /// The fields.
        package static let keys = Flexible()

        package let identifier = Field(
            "id", Text(1...128), "The caller's name for this payment, such as an invoice's number.")
        package let maxFee = Field(
            "max_fee", Text(1...128), "The highest fee, such as `0.02 ETH`, or digits in the smallest unit.")
    }

    /// The fields of the answers.
    package struct Answer: Sendable {
        package let wallet = Field("wallet", Text(), "The sealed wallet. Keep it: the enclave does not.")
        package let identifier = Field("wallet_id", Digits(32), "The name of the wallet with this passphrase.")
        package let fingerprint = Field("fingerprint", Digits(4), "BIP32's short name of the wallet. It can be forged.")
        package let address = Field("address", Text(), "The address of the key.")
        package let addresses = Field("addresses", List(Text()).optional, "With `count`: all addresses, in order.")
        package let xpub = Field(
            "xpub", Text(), "The extended public key, with the version that wallet apps expect, such as `zpub`.")
        package let descriptor = Field("descriptor", Text().optional, "Bitcoin: the receiving addresses (BIP380).")
        package let changeDescriptor = Field("change_descriptor", Text().optional, "Bitcoin: the change addresses.")
        package let signature = Field(
            "signature", Text().optional,
            "In hexadecimal digits; for a Bitcoin message and a Sui transaction in base64. Absent for a PSBT.")
        package let transaction = Field(
            "signed_transaction", Text().optional,
            "For the network, in [the form of its chain](reference/chains.md#transactions). Absent on Sui, "
                + "with a fee payer on Aptos, and while another wallet must sign an input.")
        package let transactionID = Field(
            "transaction_id", Text().optional, "The id on the network. On Solana, only if this key pays the fee.")
        package let proof = Field(
            "proof", Digits(64).optional, "The enclave's signature over request and answer; absent without a manifest.")
        package let psbt = Field("psbt", Text().optional, "The PSBT with its signatures, in base64.")
        package let hint = Field("hint", Text().optional, "A warning if the enclave cannot sign for this path.")
        package let remark = Field(
            "hint", Text().optional, "A warning if something was signed in another way than it may be meant.")
        package let intent = Field("intent", Sealed().optional, "Dry run: [what the signature would do](#the-intent).")
        package let words = Field("words", List(Text()).optional, "Dry run: the same, as members would see it.")
        package let decision = Field("decision", Text().optional, "Dry run: `sign`, or the reason of the refusal.")
        package let rule = Field("rule", Text().optional, "Dry run: the rule that permits it, perhaps with approvals.")
        package let explanation = Field("explanation", Text().optional, "Dry run: the sentence of the refusal.")
        package let inboxRequest = Field(
            "request", Digits(16).optional, "Dry run: the entry in the inbox that still waits for its approvals.")
        package let progress = Field(
            "progress", Text().optional, "Dry run: how many approvals that entry has, as a sentence, once it has any.")
        package let curve = Field("curve", Text(), "As in the request, or the chain's.")
        package let chain = Field("chain", NetworkName(), "The chain of the address.")
        package let path = Field("path", Text(), "The path of the key.")
        package let pathOfAddress = Field("path", Text().optional, "The path of the key. An imported key has none.")
        package let chainOfKey = Field("chain", NetworkName().optional, "An imported key: the chain that it signs for.")
        package let addressOfKey = Field("address", Text().optional, "An imported key: its address.")
        package let publicKey = Field("public_key", Digits(32...33), "The public key; on secp256k1 compressed.")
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
    private static let pathReasons = sourceReasons + [.unknownChain, .badPath, .pathTooDeep, .pathNotHardened]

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
        .post, "/wallets/export", "Encrypts the phrase or the key of a wallet to a recipient.",
        body: body([request.recipient, request.approvals, request.validUntil]),
        sample: #"'{"wallet":"rw1_…","recipient":"04…"}'"#, answer: .object(Fields(SealedSeed.answer)),
        reasons: sourceReasons + [.notSupported, .badPublicKey, .entropyFailed, .rejected] + .anyOperation,
        roles: [.seed], needsEntry: true)

    /// `POST /derive-address`.
    package static let address = Call(
        .post, "/derive-address", "Gives addresses of a wallet.",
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
        .post, "/wallets/address", "Gives the first address of a wallet that the rules name. It needs no caller.",
        body: .required(Fields([source.name.required(), request.chain, request.rulesHash, request.nonce])),
        sample: #"'{"wallet_name":"hot","chain":"ethereum"}'"#,
        answer: .object(
            Fields([answer.address, answer.pathOfAddress, answer.curve, answer.chain, answer.publicKey, answer.proof])),
        reasons: [.wrongState, .badWallet, .olderRules, .unknownChain, .notSupported] + .anyCaller,
        roles: [.monitor, .seed, .approver, .member], needsEntry: false)

    /// `POST /derive-account`.
    package static let account = Call(
        .post, "/derive-account", "Gives the extended public key of an account, for a watch-only wallet.",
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
            [Field("chain", NetworkName(), "Every EVM chain is `ethereum`."), request.path]
                + SigningKind.allCases.map(request.content) + [
                    request.note, request.paymentID, request.toWallet, request.flexible, request.dryRun,
                    request.approvals, request.validUntil,
                ]),
        sample: #"'{"wallet":"rw1_…","chain":"ethereum","message":"hello"}'"#,
        answer: .object(
            Fields([
                answer.signature, answer.psbt, answer.publicKey, answer.address, answer.transaction,
                answer.transactionID,
                answer.remark, RulesCalls.receipt, answer.intent, answer.words, answer.decision, answer.rule,
                answer.explanation, WaitingCause.field, answer.inboxRequest, answer.progress,
            ])),
        reasons: pathReasons + [
            .wrongCoinType, .notSupported, .badTransaction, .alreadySigned, .trailingBytes, .badChainID, .badTypedData,
            .missingUTXO, .wrongUTXO, .foreignKey, .badSighash, .messageIsTransaction, .entropyFailed,
            .overBudget, .noGrant, .clockWentBack, .rejected,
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
