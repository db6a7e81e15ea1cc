// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// A call that uses a wallet. The enclave reads the client's JSON itself, and writes the answer.
package struct WalletRequest: Codable, Equatable, Sendable {
    /// The calls, by their paths.
    package enum Call: String, Codable, CaseIterable, Sendable {
        case create = "/wallets"
        case export = "/wallets/export"
        case address = "/derive-address"
        case account = "/derive-account"
        case sign = "/sign"
    }

    package let call: Call
    /// The JSON as it came, up to ``Limits/secretBodyBytes``.
    package let body: SecretField?
    /// A longer JSON, which must not contain secrets.
    package let largeBody: [UInt8]?
    package let context: CallContext?

    package init(_ call: Call, body: SecretField?, largeBody: [UInt8]? = nil, context: CallContext? = nil) {
        self.call = call
        self.body = body
        self.largeBody = largeBody
        self.context = context
    }
}

/// The answer to a call about wallets, their rules or their account.
package struct WalletResult: Codable, Equatable, Sendable {
    /// The JSON for the client; empty with a refusal.
    package let answer: [UInt8]
    /// Whether the wallet came from the quorum key.
    package let usesKey: Bool
    package let refusal: WalletRefusal?
    package let decision: Decision?

    package init(answer: [UInt8], usesKey: Bool, _ decision: Decision?) {
        self.decision = decision
        self.answer = answer
        self.usesKey = usesKey
        refusal = nil
    }

    package init(_ refusal: WalletRefusal, _ decision: Decision?) {
        self.decision = decision
        answer = []
        usesKey = false
        self.refusal = refusal
    }
}

/// What is wrong with a wallet, a path, or something to sign. It has its own words, because the gateway cannot read
/// these things. It repeats names from the request, but no values.
package struct WalletRefusal: Error, Codable, Equatable, Sendable {
    /// The reasons, as the REST API names them.
    package enum Reason: String, Codable, CaseIterable, Sendable {
        case unknownField = "unknown_field"
        case missingField = "missing_field"
        case wrongType = "wrong_type"
        case outOfRange = "out_of_range"
        case badEncoding = "bad_encoding"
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
        case callerRequired = "caller_required"
        case badCaller = "bad_caller"
        case notPermitted = "not_permitted"
        case rulesExpired = "rules_expired"
        case olderRules = "older_rules"
        case badRules = "bad_rules"
        case rateLimited = "rate_limited"
        case auditUnavailable = "audit_unavailable"
        case approvalRequired = "approval_required"
        case notEnoughApprovals = "not_enough_approvals"
        case otherQuorumKey = "other_quorum_key"
        case otherNamespace = "other_namespace"
        case badWallet = "bad_wallet"
        case badPhrase = "bad_phrase"
        case sealedSeedRequired = "sealed_seed_required"
        case missingUTXO = "missing_utxo"
        case wrongUTXO = "wrong_utxo"
        case foreignKey = "foreign_key"
        case badSighash = "bad_sighash"
        case messageIsTransaction = "message_is_transaction"
    }

    package let reason: Reason
    package let message: String
    package let field: String?
    package let hint: String?
    package var wanted: WantedOperation?

    /// A refusal of one field.
    ///
    /// - Parameter flaw: completes the sentence `The field "…"`.
    package init(_ reason: Reason, _ field: String, _ flaw: String, hint: String? = nil) {
        self.init(reason, message: "The field \"\(field)\" \(flaw).", field: field, hint: hint)
    }

    package init(_ reason: Reason, message: String, field: String? = nil, hint: String? = nil) {
        self.reason = reason
        self.message = message
        self.field = field
        self.hint = hint
    }
}

/// The chains on which a wallet has addresses.
package enum Chain: String, CaseIterable, Sendable {
    case bitcoin
    case bitcoinTestnet = "bitcoin_testnet"
    case litecoin, dogecoin, ethereum, tron, cosmos, osmosis, xrp, solana, stellar, aptos, sui
}
