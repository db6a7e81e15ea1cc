// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// One person's signature of an approval or a rejection.
package struct ApproverSignature: Codable, Equatable, Sendable {
    /// What a browser gives beside the signature of a passkey (WebAuthn, section 5.2.2).
    package struct Assertion: Codable, Equatable, Sendable {
        package let authenticatorData: [UInt8]
        package let clientData: [UInt8]
        /// If the passkey has signed a list: the sibling hashes from this message's leaf up to the root.
        package var listPath: [UInt8]?

        package init(authenticatorData: [UInt8], clientData: [UInt8]) {
            self.authenticatorData = authenticatorData
            self.clientData = clientData
        }
    }

    package let name: String
    /// r ‖ s; that of a passkey is in DER.
    package let signature: [UInt8]
    /// nil for a person's own key.
    package let assertion: Assertion?

    package init(name: String, signature: [UInt8], assertion: Assertion? = nil) {
        self.name = name
        self.signature = signature
        self.assertion = assertion
    }

    /// At least as many bytes as it takes in a message.
    package var byteCount: Int {
        32 + name.utf8.count + signature.count
            + (assertion.map { $0.authenticatorData.count + $0.clientData.count + 8 + ($0.listPath?.count ?? 0) } ?? 0)
    }
}

/// Approvals from the inbox, which travel beside a call's body.
package struct InboxApprovals: Codable, Equatable, Sendable {
    /// For the repeat of a request that no one has approved.
    package static let empty = InboxApprovals(validUntil: 0, signatures: [])

    /// The end that their text names, in milliseconds since 1970.
    package let validUntil: Int64
    package let signatures: [ApproverSignature]

    package init(validUntil: Int64, signatures: [ApproverSignature]) {
        self.validUntil = validUntil
        self.signatures = signatures
    }
}

/// The rules under which the text of a request was written.
package struct RulesStamp: Codable, Equatable, Sendable {
    package let version: UInt64
    /// 16 bytes. Versions with the same digest write the same texts for this caller.
    package let digest: [UInt8]

    package init(version: UInt64, digest: [UInt8]) {
        self.version = version
        self.digest = digest
    }
}

/// Why a request needs approvals: what an earlier rule has against it. It is not in the text that approvers sign, so a
/// budget that fills again voids no approval.
package struct WaitingCause: Codable, Equatable, Sendable {
    /// The reason with which that rule alone would refuse, as the REST API names it.
    package let reason: String
    package let rule: String
    /// For people.
    package let text: String
    /// The budget that is short, and what it has left.
    package var budget: String?
    package var left: String?
    /// The first condition that fails.
    package var condition: String?

    package init(reason: String, rule: String, text: String) {
        self.reason = reason
        self.rule = rule
        self.text = text
    }
}

/// What the inbox needs to know of an operation that lacks approvals.
package struct InboxRequest: Codable, Equatable, Sendable {
    /// The start of the text's SHA-256.
    package let identifier: [UInt8]
    /// The same each time that the caller asks for this, at any instance.
    package let key: [UInt8]
    /// What approvers sign.
    package let text: [UInt8]
    /// Whose approvals count.
    package let approvers: [String]
    /// Whose approvals in the body were valid.
    package let inBody: [String]
    /// Whose approvals from the inbox were valid.
    package let fromInbox: [String]
    /// Whether those were enough, but have paid for another transaction.
    package let wasUsed: Bool
    /// nil from an enclave of an earlier release.
    package var rules: RulesStamp?
    /// Present if the rule also has budgets.
    package var counted: Counted?
    /// The caller's name for the list that it belongs to.
    package var list: String?
    /// Present if the rule has `passkey_lists`.
    package var acceptsPasskeyLists: Bool?

    /// What the inbox must know of a request that budgets count. Only the holder of their grant can sign it.
    package struct Counted: Codable, Equatable, Sendable {
        /// Its keys under later rules whose budgets have room. It may have been approved there while these were short.
        package let laterKeys: [[UInt8]]
        /// The same under a later rule without budgets, which needs no grant.
        package let uncountedKey: [UInt8]?

        package init(laterKeys: [[UInt8]], uncountedKey: [UInt8]?) {
            self.laterKeys = laterKeys
            self.uncountedKey = uncountedKey
        }
    }

    package init(
        identifier: [UInt8], key: [UInt8], text: [UInt8], approvers: [String], inBody: [String], fromInbox: [String],
        wasUsed: Bool
    ) {
        self.identifier = identifier
        self.key = key
        self.text = text
        self.approvers = approvers
        self.inBody = inBody
        self.fromInbox = fromInbox
        self.wasUsed = wasUsed
    }
}

/// What the inbox needs to find the approvals of a request. It is not enough to make an entry.
package struct InboxQuery: Codable, Equatable, Sendable {
    package let key: [UInt8]
    /// Whose approvals in the body were valid.
    package let inBody: [String]
    package let rules: RulesStamp?
    package let counted: InboxRequest.Counted?

    /// Those of all entries whose approvals can permit the request.
    package var keys: [[UInt8]] { [key] + (counted?.laterKeys ?? []) + [counted?.uncountedKey].compactMap(\.self) }

    /// Whether only the holder of the grant can sign with the approvals of an entry.
    package func needsGrant(forKey key: [UInt8]) -> Bool { counted.map { key != $0.uncountedKey } ?? false }

    package init(_ request: InboxRequest) {
        counted = request.counted
        key = request.key
        inBody = request.inBody
        rules = request.rules
    }
}
