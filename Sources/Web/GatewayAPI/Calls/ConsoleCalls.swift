// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import Protocol

/// What the console shows beside the inbox and the budgets. Nothing in it is signed.
package enum ConsoleCalls {
    /// One instance of the fleet.
    package struct Instance: FieldSet {
        /// The fields.
        package static let keys = Instance()

        package let peer = Field(
            "peer", Text().optional, "The peer's address. Absent for the instance that received the request.")
        package let state = Field(
            "state", Choice<Phase>().optional, "The instance's state. Absent if it doesn't respond.")
        package let quorumKey = Field(
            "quorum_key_fingerprint", Digits(32).optional,
            "The fingerprint of the quorum key in the instance's manifest.")
        package let rulesVersion = Field(
            "rules_version", Whole<Int64>().optional, "The version of the instance's rules. Absent if it has none.")
        package let isFrozen = Field("frozen", Truth(), "Whether a freeze has stopped all signing.")
        package let freezes = FreezeCalls.open
        package let holdsGrant = Field("holds_grant", Truth(), "Whether the instance holds the budget grant.")
    }

    /// The instances.
    package static let instances = Field("instances", List(Object(Instance.keys)), "This instance, then its peers.")
    /// A ``RulesDescription``.
    package static let rules = Field(
        "rules", Object(RulesDescription.keys).optional,
        "The rules and who can approve. Absent while this enclave has no key.")
    /// For the warning that the rules end.
    package static let rulesEnd = Field(
        "rules_valid_until_ms", Whole<Int64>().optional,
        "When this enclave's rules expire. Absent if there are no rules.")
    /// For the warning that the key is of a trial.
    package static let root = Field(
        "attestation_root", Digits(32).optional, "The SHA-256 of the root certificate that attests this enclave.")
    /// For the same warning.
    package static let attestation = Field(
        "attestation", Choice<EnclaveInfo.AttestationKind>().optional, "Who signs this enclave's attestation documents."
    )

    /// `GET /overview`.
    package static let overview = Call(
        .get, "/overview",
        "Returns the state of each instance, a readable description of the rules, and who can approve.",
        answer: .object(Fields([instances, rules, rulesEnd, root, attestation])), access: .gateway,
        roles: [.approver, .monitor, .member],
        needsEntry: false)

    /// The answer of `GET /activity`.
    package struct Activity: FieldSet {
        /// The fields.
        package static let keys = Activity()

        package let gateway = Field("gateway_id", Text(), "A random ID that changes each time the gateway starts.")
        package let since = Field(
            "since_ms", Whole<Int64>().optional, "If present, entries before this time weren't read.")
        package let days = Field("days", List(Object(Day.keys)), "The last 14 days that had signatures, oldest first.")
        package let signatures = Field(
            "signatures", List(Sealed()),
            "The last 50 signature entries in the audit log, newest first. An entry that continues earlier "
                + "entries also has `earlier_actions`, the number of actions in those entries.")
        package let counted = Field(
            "counted", List(Object(Counted.fields)).optional,
            "For peers only: what each recent transaction adds to `days`, so that a fleet counts it only once.")
    }

    /// One transaction's part of a ``Day``.
    package enum Counted {
        /// Names the transaction.
        package static let identifier = Field(
            "id", Text(), "A hash of the transaction's ID, chain, wallet and amounts.")
        static let fields = Fields([identifier] + Fields(Day.keys).all)
    }

    /// The signatures of one day.
    package struct Day: FieldSet {
        /// The fields.
        package static let keys = Day()

        package let day = Field("day", Text(10...10), "The date in UTC, such as `2027-01-31`.")
        package let count = Field("signatures", Whole<Int>(0...1 << 40), "The number of signatures, excluding repeats.")
        package let totals = Field(
            "totals", List(Object(Total.keys)),
            "The totals that the signed transactions would pay, for assets that have a symbol.")
    }

    /// What was signed of one asset.
    package struct Total: FieldSet {
        /// The fields.
        package static let keys = Total()

        package let symbol = Field("symbol", Text(), "The asset's symbol, such as `ETH`.")
        package let amount = Field("amount", Text(), "The amount in whole units, rounded to floating-point precision.")
    }

    /// `GET /activity`.
    package static let activity = Call(
        .get, "/activity",
        "Returns recent signatures and their daily totals, from the audit logs of this instance and all peers.",
        answer: .object(Fields(Activity.keys)), access: .gateway, roles: [.approver, .member, .peer], needsEntry: false)
}
