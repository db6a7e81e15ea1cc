// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Protocol

/// What the console shows beside the inbox and the budgets. Nothing in it is signed.
package enum ConsoleCalls {
    /// One instance of the fleet.
    package struct Instance: FieldSet {
        /// The fields.
        package static let keys = Instance()

        package let peer = Field("peer", Text().optional, "Its address; absent for the instance that was asked.")
        package let state = Field("state", Choice<Phase>().optional, "Absent if it does not answer.")
        package let quorumKey = Field("quorum_key_fingerprint", Digits(32).optional, "Of the key in its manifest.")
        package let rulesVersion = Field("rules_version", Whole<Int64>().optional, "Absent without rules.")
        package let isFrozen = Field("frozen", Truth(), "Whether a freeze has stopped all signing.")
        package let freezes = FreezeCalls.open
        package let holdsGrant = Field("holds_grant", Truth(), "Whether it counts the budgets.")
    }

    /// A member, or an approver in the rules.
    package struct Person: FieldSet {
        /// The fields.
        package static let keys = Person()

        package let name = Field("name", Text(), "As in the manifest or the rules.")
        package let member = Field("member", Digits(32).optional, "For a member: the fingerprint of their key.")
        package let passkey = Field("passkey_id", Text().optional, "The id of their passkey, in base64url.")
        package let origin = Field("origin", Text().optional, "The page on which that passkey works.")
    }

    /// The enclave's part of the overview.
    package struct Description: FieldSet {
        /// The fields.
        package static let keys = Description()

        package let words = Field(
            "words", List(Object(ApprovalText.LineKeys.keys)), "The rules in words; empty without rules.")
        package let people = Field("people", List(Object(Person.keys)), "All who can approve.")
    }

    /// The instances.
    package static let instances = Field("instances", List(Object(Instance.keys)), "This instance, then its peers.")
    /// A ``Description``.
    package static let rules = Field(
        "rules", Object(Description.keys).optional, "Absent while this enclave has no key.")
    /// For the warning that the rules end.
    package static let rulesEnd = Field(
        "rules_valid_until_ms", Whole<Int64>().optional, "When this enclave's rules end; absent without rules.")
    /// For the warning that the key is of a trial.
    package static let root = Field(
        "attestation_root", Digits(32).optional, "The SHA-256 of the root certificate that attests this enclave.")
    /// For the same warning.
    package static let attestation = Field(
        "attestation", Choice<EnclaveInfo.AttestationKind>().optional, "Who signs this enclave's documents.")

    /// `GET /overview`.
    package static let overview = Call(
        .get, "/overview", "Tells the state of each instance, the rules in words, and who can approve.",
        answer: .object(Fields([instances, rules, rulesEnd, root, attestation])), access: .gateway,
        roles: [.approver, .monitor, .member],
        needsEntry: false)

    /// The answer of `GET /activity`.
    package struct Activity: FieldSet {
        /// The fields.
        package static let keys = Activity()

        package let gateway = Field("gateway_id", Text(), "Random at each start of the gateway.")
        package let since = Field("since_ms", Whole<Int64>().optional, "If present, earlier entries were not read.")
        package let days = Field("days", List(Object(Day.keys)), "The last 14 days with signatures, the oldest first.")
        package let signatures = Field(
            "signatures", List(Sealed()),
            "Their last 50 entries in the audit log, the newest first. One that continues other entries gains "
                + "`earlier_actions`, the number of actions in those.")
        package let counted = Field(
            "counted", List(Object(Counted.fields)).optional,
            "Only for peers: what each recent transaction adds to `days`, so that a fleet counts it once.")
    }

    /// One transaction's part of a ``Day``.
    package enum Counted {
        /// Names the transaction.
        package static let identifier = Field("id", Text(), "A hash of its id, chain, wallet and amounts.")
        static let fields = Fields([identifier] + Fields(Day.keys).all)
    }

    /// The signatures of one day.
    package struct Day: FieldSet {
        /// The fields.
        package static let keys = Day()

        package let day = Field("day", Text(10...10), "In UTC, such as `2027-01-31`.")
        package let count = Field("signatures", Whole<Int>(0...1 << 40), "How many. A repeat does not count.")
        package let totals = Field(
            "totals", List(Object(Total.keys)), "What they would pay, of the assets that have a symbol.")
    }

    /// What was signed of one asset.
    package struct Total: FieldSet {
        /// The fields.
        package static let keys = Total()

        package let symbol = Field("symbol", Text(), "Such as `ETH`.")
        package let amount = Field("amount", Text(), "In whole units, rounded as a floating-point number.")
    }

    /// `GET /activity`.
    package static let activity = Call(
        .get, "/activity",
        "Gives recent signatures and their totals by day, from the audit logs here and at all peers.",
        answer: .object(Fields(Activity.keys)), access: .gateway, roles: [.approver, .member, .peer], needsEntry: false)
}
