// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol
package import TextFormats

/// A caller's word that a payment must not be signed as it was ordered. The audit log keeps it for every journal.
package struct PaymentStop: Hashable, Sendable {
    /// What has happened to the payment.
    package enum Kind: String, CaseIterable, Sendable {
        /// A payment that the signer had accepted is cancelled.
        case cancel
        /// An ID that the signer hadn't received is cancelled, only for these terms.
        case cancelTerms = "cancel_terms"
        /// The payment has these new terms.
        case correct
        /// Only approvers can release it.
        case hold
        /// Screening or a node has rejected it.
        case reject
    }

    /// The length of ``terms``.
    package static let termsBytes = 16

    package let paymentID: String
    package let kind: Kind
    /// A digest of the payment's effect. Only signers compute and compare it.
    package let terms: [UInt8]

    package init(_ kind: Kind, of paymentID: String, terms: [UInt8]) {
        self.paymentID = paymentID
        self.kind = kind
        self.terms = terms
    }
}

// MARK: As JSON

extension PaymentStop {
    private struct Keys: FieldSet {
        static let keys = Keys()

        let paymentID = Field("payment_id", Text(1...128), "The `payment_id` of the payment's requests.")
        let kind = Field("kind", Choice<Kind>(), "[What has happened to it](api.md#stops).")
        let terms = Field(
            "terms", Digits(PaymentStop.termsBytes), "A digest of the payment's terms, which only signers compare.")
    }

    /// The fields of one stop.
    package static let fields = Fields(Keys.keys)

    package init(_ body: JSONBody) throws(RequestError) {
        try self.init(body[Keys.keys.kind], of: body[Keys.keys.paymentID], terms: body[Keys.keys.terms])
    }

    /// Reads one from an entry of the audit log. A kind of a later release counts as a hold.
    package init?(logged json: JSONValue) {
        let keys = Keys.keys
        guard let paymentID = json.text(keys.paymentID.name),
            let terms = json.text(keys.terms.name).flatMap({ Hex.decode($0) })
        else { return nil }
        self.init(json.text(keys.kind.name).flatMap { Kind(rawValue: $0) } ?? .hold, of: paymentID, terms: terms)
    }

    /// Writes its fields.
    package func write(to object: inout JSONObject) {
        object.write(Keys.keys.paymentID, paymentID)
        object.write(Keys.keys.kind, kind)
        object.write(Keys.keys.terms, terms)
    }

    /// The same fields, for the audit log.
    package var json: JSONValue {
        let keys = Keys.keys
        return .object([
            JSONMember(name: keys.paymentID.name, value: .string(paymentID)),
            JSONMember(name: keys.kind.name, value: .string(kind.rawValue)),
            JSONMember(name: keys.terms.name, value: .hex(terms)),
        ])
    }
}

extension [PaymentStop] {
    /// The stops in their order, in pieces of at most ``StopCall/mostStops`` and about so many bytes of JSON.
    package func pages(ofBytes limit: Int) -> [[PaymentStop]] {
        var pages: [[PaymentStop]] = []
        var bytes = 0
        for stop in self {
            let size = stop.json.compact().count + 1
            if pages.isEmpty || bytes + size > limit || pages.last?.count == StopCall.mostStops {
                pages.append([])
                bytes = 0
            }
            pages[pages.count - 1].append(stop)
            bytes += size
        }
        return pages
    }
}

/// `POST /stops`. It names its wallet as `POST /sign` does.
package enum StopCall {
    /// In one call.
    package static let mostStops = 1000
    /// Of a call's stops. With no more, the body fits in locked memory, so its wallet can have a passphrase.
    package static let safeBytes = Limits.secretBodyBytes - 32_768

    /// In the request.
    package static let stops = Field(
        "stops", List(Object(PaymentStop.fields), 1...mostStops), "The stopped payments, which are from this address.")
    /// In the request.
    package static let chainID = Field(
        "chain_id", Text(1...20).optional, "For `ethereum`, where it's required: the chain ID, in decimal digits.")
    /// In the response of a dry run.
    package static let stopped = Field(
        "stopped", Choice<PaymentStop.Kind>().optional,
        "Dry run: the last [stop](api.md#stops) of this `payment_id`. Its signature then requires approvals.")

    /// The call.
    package static let call = Call(
        .post, "/stops", "Records in the audit log that payments are cancelled, corrected, held or rejected.",
        body: .required(
            Fields(
                WalletCalls.sourceFields.all + [
                    Field("chain", NetworkName(), "The chain. Use `ethereum` for every EVM chain."), chainID,
                    WalletCalls.request.path, stops,
                ])),
        sample: #"'{"wallet":"rw1_…","chain":"tron","stops":[{"payment_id":"INV-7","kind":"hold","terms":"5f…"}]}'"#,
        answer: .object(Fields([WalletCalls.answer.address, RulesCalls.receipt, WalletCalls.answer.position])),
        reasons: WalletCalls.pathReasons + [
            .wrongCoinType, .notSupported, .badChainID, .rulesRequired, .notPermitted, .noGrant, .logUnread,
        ],
        roles: [.seed], needsEntry: true)
}
