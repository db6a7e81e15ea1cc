// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// `POST /sign/batch`. As with a ``WalletRequest``, the enclave reads the client's JSON itself.
package struct BatchRequest: Codable, Equatable, Sendable {
    /// A request of the batch that the gateway repeats, with approvals from its inbox.
    package struct Repeat: Codable, Equatable, Sendable {
        /// Its index in `requests`.
        package let place: UInt16
        package let approvals: InboxApprovals

        package init(place: UInt16, approvals: InboxApprovals) {
            self.place = place
            self.approvals = approvals
        }
    }

    /// The JSON as it came, up to ``Limits/secretBodyBytes``.
    package let body: SecretField?
    /// A longer JSON, which must not contain secrets.
    package let largeBody: [UInt8]?
    package let context: CallContext?
    /// Whether a request that lacks the grant ends the whole batch, so that the gateway can pass it to a peer.
    package let stopsWithoutGrant: Bool
    /// If set, only these requests are judged. Their places must rise.
    package let repeats: [Repeat]?

    package init(
        body: SecretField?, largeBody: [UInt8]? = nil, context: CallContext? = nil, stopsWithoutGrant: Bool = false,
        repeats: [Repeat]? = nil
    ) {
        self.body = body
        self.largeBody = largeBody
        self.context = context
        self.stopsWithoutGrant = stopsWithoutGrant
        self.repeats = repeats
    }
}

/// The answer to a batch.
package struct BatchResult: Codable, Equatable, Sendable {
    /// What became of one request. It has exactly one of the two.
    package struct Outcome: Codable, Equatable, Sendable {
        package let result: WalletResult?
        /// A refusal that travels as a code.
        package let failure: EnclaveError?

        package init(result: WalletResult?, failure: EnclaveError?) {
            self.result = result
            self.failure = failure
        }
    }

    /// In the order of the requests, or of the repeats; empty with a refusal.
    package let outcomes: [Outcome]
    /// Of the whole batch.
    package let refusal: RefusalMessage?
    /// Has the caller, and the receipt of the batch's last entry.
    package let decision: Decision?

    package init(outcomes: [Outcome], refusal: RefusalMessage?, decision: Decision?) {
        self.outcomes = outcomes
        self.refusal = refusal
        self.decision = decision
    }
}
