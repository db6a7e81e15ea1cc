// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ABI
import Contract
import Intent
import Networks

/// The conditions on the arguments of a method, or on the fields of typed data.
///
/// Without approvals, every argument needs an entry: a forgotten receiver would let a caller choose it.
package struct Arguments: ContentCondition {
    static let name = ConditionName.arguments

    /// What the entries are about.
    package enum Subject: Equatable, Sendable {
        /// The rule has no entries.
        case nothing
        /// The arguments of the rule's method.
        case call
        /// The fields of typed data.
        case message
        /// The same, and the message must have no field without an entry.
        case wholeMessage
    }

    package let subject: Subject
    package let bounds: [ArgumentBound]
    private let kind: RuleKind

    static func need(for subject: OperationKind, in rule: WrittenRule) -> Need {
        let takesMethod = subject == .sign(.transaction) || subject == .sign(.typedData) && rule.kind.isForSafe
        guard takesMethod, let method = rule.method else { return subject == .sign(.typedData) ? .optional : .useless }
        guard let signature = method.signature else { return .useless }
        return !rule.kind.reliesOnApprovers && !method.isPayment && !signature.parameters.isEmpty
            ? .required : .optional
    }

    init(_ rule: WrittenRule, maxAmount: Quantity?) throws {
        kind = rule.kind
        guard let node = rule[Self.name] else {
            subject = .nothing
            bounds = []
            return
        }
        let type = kind.transactions.signature.map { ABIType.tuple($0.parameters) }
        bounds = try BoundReader(ruleNames: rule.names).fields(node, of: type, at: [])
        guard let type else {
            subject = kind.reliesOnApprovers ? .message : .wholeMessage
            return
        }
        subject = .call
        try requireSoundSpending(node, maxAmount: maxAmount)
        let keepsLimits = kind.transactions.isPayment && kind.typedData != .safeCalls
        if !kind.reliesOnApprovers, !keepsLimits, let path = firstWithoutEntry(in: type, at: []) {
            let cause = kind.approvals > 0 ? "with budgets" : "without approvals"
            let flaw = "is required: \(cause), every argument needs an entry"
            throw RequestError(
                .badRules, FieldFault(.invalid(flaw), at: .member(node.place, path.text)),
                hint: #"use "any" to let the caller choose the value"#)
        }
    }

    private func requireSoundSpending(_ node: JSONNode, maxAmount: Quantity?) throws {
        let (isOfToken, spends) = (kind.transactions.isPayment, bounds.contains { !$0.spends.isEmpty })
        guard !isOfToken || !spends else {
            throw node.refusal(
                .badRules, #"can't use "spends" with an ERC-20 method, whose amount is counted automatically"#)
        }
        guard isOfToken || spends || maxAmount == nil else {
            throw node.refusal(.badRules, #"has no "spends" entry, so "max_amount" wouldn't limit anything"#)
        }
        let limited = maxAmount?.entries.map(\.asset) ?? []
        guard limited.isEmpty || bounds.allSatisfy({ $0.spends.isEmpty || $0.spends == limited }) else {
            throw node.refusal(
                .badRules, #"spends a different asset than the one in "max_amount", so the rule could never move it"#)
        }
    }

    private func hasEntry(_ path: ArgumentPath) -> Bool { bounds.contains { $0.path == path } }

    private func firstWithoutEntry(in type: ABIType, at path: ArgumentPath) -> ArgumentPath? {
        guard !hasEntry(path) else { return nil }
        switch type {
        case .tuple(let fields):
            return fields.lazy.compactMap { firstWithoutEntry(in: $0.type, at: path + [.field($0.name)]) }.first
        case .array(let element, _): return firstWithoutEntry(in: element, at: path + [.each])
        case .bool, .address, .string, .bytes, .unsigned, .signed: return path
        }
    }

    /// The same for typed data, whose type only the request tells.
    private func firstWithoutEntry(in value: Value, at path: ArgumentPath) -> ArgumentPath? {
        guard !hasEntry(path) else { return nil }
        switch value {
        case .tuple(let fields):
            return fields.lazy.compactMap { firstWithoutEntry(in: $0.value, at: path + [.field($0.name)]) }.first
        case .list(let values): return values.lazy.compactMap { firstWithoutEntry(in: $0, at: path + [.each]) }.first
        case .number, .truth, .address, .bytes, .text: return path
        }
    }

    /// The arguments and the contract that gets them; nil if the operation has nothing that the entries are about.
    private func arguments(in intent: Intent) -> (values: Value, contract: Address?)? {
        guard subject != .nothing else { return nil }
        guard let signature = kind.transactions.signature else {
            return intent.typedMessage.map { (.tuple($0.fields), $0.contract) }
        }
        return intent.calls.first { $0.method == signature.canonical }.map { (.tuple($0.arguments), $0.contract) }
    }

    /// The operation with a payment for each `spends`. Another argument may name the asset, so every list must hold.
    func reading(_ use: WalletUse) -> WalletUse {
        guard let intent = use.intent, let (values, contract) = arguments(in: intent), let contract else { return use }
        guard bounds.allSatisfy({ $0.lists(values, in: intent) }) else { return use }
        let payments = bounds.compactMap { $0.spent(in: values, on: intent.chainID) }.map { money in
            Action.pay(Transfer(money, to: Receiver(contract), place: nil, remark: ", as the rules read the arguments"))
        }
        return use.with(intent.read(as: intent.actions + payments))
    }

    func objection(to use: WalletUse, by caller: String) -> Wording? {
        guard let intent = use.intent, let (values, _) = arguments(in: intent) else { return nil }
        if subject == .wholeMessage, let path = firstWithoutEntry(in: values, at: []) {
            return """
                \(TheRule.opening) has no entry for the message field \
                \(ForeignText.quoted(String(path.text.prefix(64))))
                """
        }
        return bounds.lazy.compactMap { $0.objection(to: values, in: intent) }.first
    }

    /// The screen shows the entries, but not that a message may have no other fields.
    func excludes(_ use: WalletUse, by caller: String) -> Bool {
        guard let intent = use.intent, let (values, _) = arguments(in: intent) else { return false }
        return bounds.contains { $0.objection(to: values, in: intent) != nil }
    }

    /// Whether the caller chooses arguments that the rule does not mention, and that no other condition judges.
    private var leavesOthersOpen: Bool {
        guard case .method(let signature) = kind.transactions else { return subject == .message }
        return firstWithoutEntry(in: .tuple(signature.parameters) as ABIType, at: []) != nil
    }

    func lines(in names: RuleNames) -> [RuleLine] {
        return bounds.map { RuleLine(.argument, "\($0.path.text): \($0.text(in: names))") }
            + (leavesOthersOpen ? [RuleLine(.argument, "all others: ANY")] : [])
    }
}
