// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Networks

/// Data that moves nothing. An instruction with a memo always passes, and so does a memo that a named address demands.
package struct Memos: ContentCondition {
    static let name = ConditionName.memos

    package let arePermitted: Bool
    private let kind: RuleKind
    private let namesReceivers: Bool
    /// The addresses in `to` that have a memo.
    private let demanding: Set<Payee>

    static func need(for subject: OperationKind, in rule: WrittenRule) -> Need {
        if subject == .sign(.typedData) { return rule.kind.isForSafe ? .optional : .useless }
        guard subject == .sign(.transaction), !rule.kind.permitsUnread else { return .useless }
        switch rule.family?.memos {
        case .nowhere, nil: return .useless
        case .inCallData: return rule.kind.transactions.isCall ? .optional : .useless
        case .inInstruction, .inOutput, .inField: return .optional
        }
    }

    /// Reads the field.
    static func arePermitted(in rule: WrittenRule) throws -> Bool {
        guard let node = rule[name] else { return rule.kind.permitsUnread }
        if try node.truth() { return true }
        guard rule.family?.memos != .inInstruction else {
            throw node.refusal(.badRules, "cannot be false, because memos are always allowed on this chain")
        }
        return false
    }

    init(arePermitted: Bool, _ kind: RuleKind, receivers: Receivers) {
        self.arePermitted = arePermitted
        self.kind = kind
        namesReceivers = receivers.payees != nil
        demanding = receivers.payees?.filter { $0.memo != nil } ?? []
    }

    func objection(to use: WalletUse, by caller: String) -> Wording? {
        guard !arePermitted, let intent = use.intent else { return nil }
        guard let memo = intent.memos.first(where: { !passes($0, in: intent) }) else { return nil }
        let what =
            switch memo.carrier {
            case .output: "\(memo.bytes.count) bytes of OP_RETURN data, which require"
            case .callData: "\(memo.bytes.count) bytes of extra data after the arguments, which require"
            case .tag: #"a tag that doesn't match the memo of any address in "to", so it requires"#
            case .instruction, .note, .attachment: "a memo, which requires"
            }
        return "\(TheRule.opening) doesn't permit this memo. This request contains \(what) \"memo\": true"
    }

    private func passes(_ memo: Memo, in intent: Intent) -> Bool {
        if isDemanded(memo, in: intent) { return true }
        switch memo.carrier {
        case .instruction: return true
        case .output, .tag: return !namesReceivers
        case .note, .attachment: return false
        case .callData: return kind.transactions == .anyCall || intent.kind == .typedData && !kind.typedData.hasLimits
        }
    }

    /// A field for memos belongs to the receiver: the tag of one exchange means a stranger's account at another.
    private func isDemanded(_ memo: Memo, in intent: Intent) -> Bool {
        guard intent.network.family.memos == .inField else { return demanding.contains { $0.memo == memo.bytes } }
        let payments = intent.transfers.filter { !$0.isFee }
        let receivers = payments.map(\.receiver.address) + intent.delegations.compactMap(\.target)
        return [.tag, .note].contains(memo.carrier) && !receivers.isEmpty
            && receivers.allSatisfy { demanding.contains(Payee($0, memo: memo.bytes)) }
    }

    func lines(in names: RuleNames) -> [RuleLine] { arePermitted ? [RuleLine(.memo, "any")] : [] }
}
