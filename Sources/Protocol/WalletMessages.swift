// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// A call that uses a wallet. The enclave reads the client's JSON itself, and writes the answer.
package struct WalletRequest: Codable, Equatable, Sendable {
    /// The calls, by their paths.
    package enum Call: String, Codable, CaseIterable, Sendable {
        case create = "/wallets"
        case export = "/wallets/export"
        case address = "/derive-address"
        case namedAddress = "/wallets/address"
        case account = "/derive-account"
        case sign = "/sign"
        case stop = "/stops"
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

/// The answer to a call about wallets, their rules or their audit log.
package struct WalletResult: Codable, Equatable, Sendable {
    /// The JSON for the client; empty with a refusal.
    package let answer: [UInt8]
    /// Whether the wallet came from the quorum key.
    package let usesKey: Bool
    package let refusal: RefusalMessage?
    package let decision: Decision?
    /// Set for a dry run that lacks approvals, which the inbox may have.
    package var rehearsed: InboxQuery?
    /// The `payment_id` of a signature or a dry run, under which the inbox may have a rejection.
    package var paymentID: String?
    /// The same for its `list`.
    package var list: String?
    /// The address that pays, for a request with a `payment_id`, and for stops.
    package var payer: String?
    /// Set beside ``payer`` on a network that has several chains.
    package var chainID: String?

    package init(answer: [UInt8], usesKey: Bool, _ decision: Decision?) {
        self.decision = decision
        self.answer = answer
        self.usesKey = usesKey
        refusal = nil
    }

    package init(_ refusal: RefusalMessage, _ decision: Decision?) {
        self.decision = decision
        answer = []
        usesKey = false
        self.refusal = refusal
    }

    /// What has become of the call.
    package enum Outcome: Sendable {
        case answered
        /// It lacks approvals, and can wait for them in the inbox.
        case waits(InboxRequest, RefusalMessage)
        case refused(RefusalMessage)
    }

    /// The one reading of the optional fields, in which a message carries its outcome.
    package var outcome: Outcome {
        guard let refusal else { return .answered }
        guard let request = refusal.wanted?.request else { return .refused(refusal) }
        return .waits(request, refusal)
    }
}

/// A refusal in the enclave's own words, because only the enclave reads wallets, transactions and rules.
package struct RefusalMessage: Codable, Equatable, Sendable {
    /// As the REST API names it.
    package let reason: String
    package let message: String
    package let field: String?
    package let hint: String?
    package let wanted: WantedOperation?
    package var budget: ShortBudget?

    package init(reason: String, message: String, field: String?, hint: String?, wanted: WantedOperation?) {
        self.reason = reason
        self.message = message
        self.field = field
        self.hint = hint
        self.wanted = wanted
    }
}
