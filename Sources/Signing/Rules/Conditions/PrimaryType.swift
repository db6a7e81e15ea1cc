// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Networks

/// The name of the type of typed data.
struct PrimaryType: ContentCondition, ShownCondition {
    static let name = ConditionName.primaryType

    private let type: String?
    /// Whether the rule judges what the message says or does.
    private let isBound: Bool

    static func need(for subject: OperationKind, in rule: WrittenRule) -> Need {
        subject == .sign(.typedData) ? .required : .useless
    }

    init(_ rule: WrittenRule) {
        type = rule.kind.primaryType
        isBound = rule.kind.typedData.hasLimits || rule.has(.arguments)
    }

    func objection(to use: WalletUse, by caller: String) -> Wording? {
        guard let message = use.intent?.typedMessage, message.primaryType != type else { return nil }
        return "\(TheRule.opening) only permits typed data of the type \(ForeignText.quoted(type ?? ""))"
    }

    func lines(in names: RuleNames) -> [RuleLine] {
        guard let type else { return [] }
        return [RuleLine(.typedData, ForeignText.quoted(type) + (isBound ? "" : ", with ANY content"))]
    }
}
