// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Protocol
package import TextFormats

extension WaitingCause {
    /// The most characters of its text. Each has up to four bytes.
    package static let textCharacters = 250

    /// `because`, wherever it appears.
    package static let field = Field(
        "because", Object(Keys.keys).optional,
        "[Why the request needs approvals](guides/approvals.md#why-a-request-waits), if an earlier rule could "
            + "have permitted it.")

    private struct Keys: FieldSet {
        static let keys = Keys()

        let reason = Field(
            "reason", Text(1...64),
            "`over_budget`, `no_grant`, `not_permitted`, or `approval_required` for `require_approvals`."
                + " In the inbox, `rejected` replaces that if the payment was rejected before.")
        let rule = Field("rule", Text(1...256), "The earlier rule.")
        let budget = Field("budget", Text(1...256).optional, "For `over_budget`: the budget's name.")
        let left = Field("left", Text(1...256).optional, "What that budget had left.")
        let condition = Field("condition", Text(1...64).optional, "For `not_permitted`: the condition that wasn't met.")
        let text = Field("text", Text(1...1024), "A human-readable explanation.")
    }

    /// Whether a budget is short, also if the reason is an earlier rejection. That can be the sign of a stolen key.
    package var isOverBudget: Bool { reason == Reason.overBudget.rawValue || budget != nil }

    /// Cuts a long text, because the inbox and the lines of the audit log have little room.
    package init(_ reason: Reason, rule: String, _ text: String) {
        let start = String(text.unicodeScalars.prefix(Self.textCharacters))
        self.init(reason: reason.rawValue, rule: rule, text: start == text ? text : start + " (CUT)")
    }

    /// Reads the value of ``field``.
    package init(_ body: JSONBody) throws(RequestError) {
        let keys = Keys.keys
        try self.init(reason: body[keys.reason], rule: body[keys.rule], text: body[keys.text])
        budget = try body[keys.budget]
        left = try body[keys.left]
        condition = try body[keys.condition]
    }

    /// The value of ``field``.
    package var json: JSONValue {
        let keys = Keys.keys
        return .fields([
            keys.reason.name: .string(reason), keys.rule.name: .string(rule),
            keys.budget.name: budget.map(JSONValue.string), keys.left.name: left.map(JSONValue.string),
            keys.condition.name: condition.map(JSONValue.string), keys.text.name: .string(text),
        ])
    }
}

extension JSONObject {
    /// Writes `because`, if there is a cause.
    package mutating func write(because cause: WaitingCause?) {
        write(WaitingCause.field.reading(Sealed().optional), cause?.json.compact())
    }
}

/// What makes a request wait, but ends by itself and says nothing about the payment.
package enum PassingCondition: Sendable {
    case highFee
    case noGrant

    /// nil for any other refusal.
    package init?(reason: String?, condition: String?) {
        if reason == Reason.noGrant.rawValue {
            self = .noGrant
        } else if reason == Reason.notPermitted.rawValue, condition == "max_fee" {
            self = .highFee
        } else {
            return nil
        }
    }
}

extension WaitingCause {
    /// nil if the cause is the request itself.
    package var passingCondition: PassingCondition? { PassingCondition(reason: reason, condition: condition) }
}
