// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Networks
import TextFormats

/// How long the signature of a permit or an authorization can be used.
///
/// A budget counts a signature when it is made. Without this limit, a receiver can collect signatures for years, and
/// use them all at once.
package struct LifetimeLimit: ContentCondition, ShownCondition {
    static let name = ConditionName.lifetimeLimit

    /// nil for any lifetime.
    package let milliseconds: Int64?
    /// As its author wrote it.
    private let text: String

    static func need(for subject: OperationKind, in rule: WrittenRule) -> Need {
        subject == .sign(.typedData) && !rule.kind.isForSafe ? .optional : .useless
    }

    init(_ rule: WrittenRule) throws {
        guard let node = rule[Self.name] else {
            milliseconds = nil
            text = ""
            return
        }
        guard rule.kind.subjects == [.sign(.typedData)] else {
            throw node.refusal(.badRules, "applies only to typed data", hint: "move typed data to a separate rule")
        }
        text = try node.string()
        guard let length = Budget.milliseconds(of: text), length > 0 else {
            throw node.refusal(
                .badRules, "must be a duration greater than 0",
                hint: #"use a whole number followed by s, m, h or d, such as "10m""#)
        }
        milliseconds = length
    }

    func objection(to use: WalletUse, by caller: String) -> Wording? {
        guard let milliseconds else { return nil }
        guard let end = use.intent?.typedMessage?.end else {
            return """
                \(TheRule.opening) limits a signature's lifetime to \(text), but this request has no expiry that the \
                enclave can read
                """
        }
        guard let now = use.judgedAt else {
            return """
                \(TheRule.opening) limits a signature's lifetime to \(text), but the current time is unknown, so that \
                can't be checked
                """
        }
        let latest = Amount(UInt64(clamping: (now.milliseconds + milliseconds) / 1000))
        guard end > latest else { return nil }
        // 2^37 seconds are more than 4,000 years.
        let until = end.bitCount <= 37 ? "until \(Moment(milliseconds: Int64(end.low) * 1000).text)" : "forever"
        return """
            The signature's lifetime exceeds the \(text) limit of \(TheRule.inline). The signature would be valid \
            \(until)
            """
    }

    func lines(in names: RuleNames) -> [RuleLine] {
        milliseconds == nil ? [] : [RuleLine(.lifetime, "at most \(text)")]
    }
}
