// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// What the gateway adds to a call that rules or the audit log may concern. The enclave trusts none of it.
package struct CallContext: Codable, Equatable, Sendable {
    /// The client's `Authorization`, if it has the scheme `Renclave`.
    package let authorization: String?
    /// The method, a space, and the path with its query.
    package let target: String
    /// Whether the signature stands in for a token, so that it must hold even where no rules demand one.
    package let needsCaller: Bool
    /// The hash of the last entry in the gateway's audit log; nil if it keeps no audit log.
    package let lastEntry: [UInt8]?
    /// Set when the gateway repeats a call that lacked approvals.
    package var approvals: InboxApprovals?

    package init(authorization: String?, target: String, needsCaller: Bool, lastEntry: [UInt8]?) {
        self.authorization = authorization
        self.target = target
        self.needsCaller = needsCaller
        self.lastEntry = lastEntry
    }
}

/// What the enclave decided about a call. All names come from approved rules, so they can be labels of metrics.
package struct Decision: Codable, Equatable, Sendable {
    package var caller: String?
    /// The rule that decided; if none did, the one that came closest.
    package var rule: String?
    /// Set for a signature.
    package var chain: String?
    /// The hash of the operation.
    package var operation: [UInt8]?
    package var receipt: Receipt?
    /// Set if nothing was signed, budgets would have decided, and another run may hold their grant.
    package var lacksGrant: Bool?
    /// For a request with `flexible`: the hash of its fixed bytes, and its id.
    package var fixedHash: [UInt8]?
    package var flexibleID: String?
    /// For a signature with a `payment_id`, unless it cancels: a hash that is equal for transactions of which only one
    /// is executed.
    package var slot: [UInt8]?
    /// Set beside ``slot`` if a rule with approvals has permitted it.
    package var isApproved: Bool?

    package init() {}
}

/// An operation that members must approve first.
package struct WantedOperation: Codable, Equatable, Sendable {
    package let json: [UInt8]
    package let threshold: UInt32
    /// Milliseconds since 1970, UTC.
    package let validUntil: Int64
    /// nil unless it can wait in the inbox.
    package var request: InboxRequest?
    /// nil if no earlier rule concerns the request, and from an enclave of an earlier release.
    package var because: WaitingCause?

    package init(json: [UInt8], threshold: UInt32, validUntil: Int64) {
        self.json = json
        self.threshold = threshold
        self.validUntil = validUntil
    }
}

/// Rules with their approvals, in the JSON of `POST /rules`. It is `{}` if the enclave holds no rules.
package struct RulesText: Codable, Equatable, Sendable {
    package let json: [UInt8]
    package let context: CallContext?

    package init(json: [UInt8], context: CallContext? = nil) {
        self.json = json
        self.context = context
    }
}

/// What an enclave signs.
package struct RulesStatus: Codable, Equatable, Sendable {
    /// The three possibilities.
    package enum Signing: String, Codable, CaseIterable, Sendable {
        case everything, nothing
        case byRules = "by_rules"
    }

    package let signs: Signing
    /// No rules below this version are accepted; nil if it is unknown, and so none are.
    package let lowestVersion: UInt64?
    package let version: UInt64?
    /// Milliseconds since 1970, UTC.
    package let validUntil: Int64?
    /// Why this build cannot use the rules that came with the key.
    package let problem: String?
    /// The text of the run's status; nil without budgets or a grant, unless it knows of a freeze.
    package var run: [UInt8]?
    /// nil without rules.
    package var approving: Approving?

    /// What the gateway needs for its inbox.
    package struct Approving: Codable, Equatable, Sendable {
        /// The name of this run.
        package let run: [UInt8]
        /// The pages on which the passkeys in the rules were made.
        package let origins: [String]
        /// The digest of each caller's ``RulesStamp``.
        package var callerDigests: [[UInt8]]?

        package init(run: [UInt8], origins: [String]) {
            self.run = run
            self.origins = origins
        }
    }

    package init(
        signs: Signing, lowestVersion: UInt64?, version: UInt64?, validUntil: Int64?, problem: String? = nil
    ) {
        self.problem = problem
        self.signs = signs
        self.lowestVersion = lowestVersion
        self.version = version
        self.validUntil = validUntil
    }
}

/// The approval of a sealed share. In messages it is the signature, the version, and the freezes. An end that would be
/// zero or empty is left out.
package struct ApprovalOfShare: Sendable {
    package let signature: [UInt8]
    /// The highest version of the rules that the member's tool has seen.
    package let rulesVersion: UInt64
    /// The JSON of a log with the open freezes that the member knows; empty if there are none.
    package let freezes: [UInt8]

    package init(signature: [UInt8], rulesVersion: UInt64, freezes: [UInt8] = []) {
        self.signature = signature
        self.rulesVersion = rulesVersion
        self.freezes = freezes
    }

    package init(packed bytes: [UInt8]) {
        signature = bytes.count >= 72 ? Array(bytes.prefix(64)) : bytes
        rulesVersion = bytes.dropFirst(signature.count).prefix(8).reversed().reduce(0) { $0 << 8 | UInt64($1) }
        freezes = Array(bytes.dropFirst(72))
    }

    package var bytes: [UInt8] {
        guard rulesVersion > 0 || !freezes.isEmpty else { return signature }
        return signature + rulesVersion.littleEndianBytes + freezes
    }
}

extension FixedWidthInteger {
    /// All bytes, the lowest first.
    @inlinable package var littleEndianBytes: [UInt8] {
        (0..<bitWidth / 8).map { UInt8(truncatingIfNeeded: self >> (8 * $0)) }
    }
}
