// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent
import Networks

/// The whole domain of typed data, for contracts whose domain lacks a chain id or their own address.
package struct Domain: ContentCondition, ShownCondition {
    static let name = ConditionName.domain

    /// The five fields of EIP-712, in their order.
    private static let names = ["name", "version", "chainId", "verifyingContract", "salt"]

    /// nil if the rule names chain ids and a contract instead.
    package let fields: [NamedValue]?

    /// nil if the rule has no domain, or its domain names no chain.
    package var chainID: ChainID? { fields?["chainId"]?.asAmount.map(ChainID.number) }

    /// nil if the rule has no domain, or its domain names no contract.
    package var verifyingContract: Address? { fields?["verifyingContract"]?.asAddress }

    static func need(for subject: OperationKind, in rule: WrittenRule) -> Need {
        subject == .sign(.typedData) ? .optional : .useless
    }

    init(_ rule: WrittenRule) throws {
        guard let node = rule[Self.name] else {
            fields = nil
            return
        }
        let object = try node.object(Self.names)
        guard !object.names.isEmpty || rule.kind.reliesOnApprovers else {
            throw node.refusal(
                .badRules, "can be empty only with approvals", hint: "a rule with an empty domain can't have budgets")
        }
        fields = try Self.names.compactMap { name in
            try object[name].map { NamedValue(name, try Self.value(of: name, $0, in: rule.names)) }
        }
    }

    private static func value(of name: String, _ node: JSONNode, in names: RuleNames) throws -> Value {
        switch name {
        case "chainId": .number(Integer(try node.amount()))
        case "verifyingContract": .address(try names.address(node))
        case "salt": .bytes(try node.hex(count: 32))
        default: .text(try node.utf8())
        }
    }

    func objection(to use: WalletUse, by caller: String) -> Wording? {
        guard let fields, let domain = use.intent?.typedMessage?.domain else { return nil }
        if let other = fields.first(where: { domain[$0.name] != $0.value }) {
            return "The domain's \(other.name) doesn't match the domain in \(TheRule.inline)"
        }
        return domain.count == fields.count ? nil : "The domain has more fields than the domain in \(TheRule.inline)"
    }

    func lines(in names: RuleNames) -> [RuleLine] {
        fields?.map { RuleLine(.domain, "\($0.name) is \(names.text($0.value))") } ?? []
    }
}
