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
            throw node.refusal(.badRules, "holds only for typed data", hint: "give typed data a rule of its own")
        }
        text = try node.string()
        guard let length = Budget.milliseconds(of: text), length > 0 else {
            throw node.refusal(
                .badRules, "must be a time above 0", hint: "write a whole number with s, m, h or d, such as \"10m\"")
        }
        milliseconds = length
    }

    func objection(to use: WalletUse, by caller: String) -> Wording? {
        guard let milliseconds else { return nil }
        guard let end = use.intent?.typedMessage?.end else {
            return "This has no end that the enclave can read; the limit is \(text)"
        }
        guard let now = use.judgedAt else { return "The time is not known, so the limit of \(text) cannot hold" }
        let latest = Amount(UInt64(clamping: (now.milliseconds + milliseconds) / 1000))
        guard end > latest else { return nil }
        // 2^37 seconds are more than 4,000 years.
        let until = end.bitCount <= 37 ? "until \(Moment(milliseconds: Int64(end.low) * 1000).text)" : "for ever"
        return "This can be used \(until); the limit is \(text) from now"
    }

    func statements(in names: RuleNames) -> [Statement] { milliseconds == nil ? [] : [("lifetime", "at most \(text)")] }
}
