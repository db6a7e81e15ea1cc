// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
package import Networks

/// What a transaction may have beyond payments and calls.
package struct Features: ContentCondition {
    static let name = ConditionName.features
    private static let cancel = "cancel"
    private static let batches = "batches"

    /// What the rule names, or has by `unread`.
    package let permitted: Set<Feature>
    /// What the rule permits without a word in `also`, because its approvers see it.
    package let withoutWord: Set<Feature>
    /// Only its word gives this, never `unread` or `approvals`. ``Rule`` applies it.
    package let permitsCancelling: Bool
    /// Whether it judges the calls in a Safe's batch. Only its word gives this. ``Rule`` applies it.
    package let permitsBatches: Bool
    /// Otherwise, trust lines must be for one of `assets`.
    package let trustsAnyToken: Bool
    private let hasApprovals: Bool
    private let assets: Names

    static func need(for subject: OperationKind, in rule: WrittenRule) -> Need {
        if rule.namesBatches { return .optional }
        let hasFeatures = rule.family?.features.isEmpty == false
        return subject == .sign(.transaction) && hasFeatures && !rule.kind.permitsUnread ? .optional : .useless
    }

    /// Whether `also` has the word. False if it is malformed, which the initializer refuses in its turn.
    static func namesBatches(in also: JSONNode?) -> Bool {
        let words = try? also?.set { try $0.string() }
        return words?.contains(batches) == true
    }

    /// Any other rule would judge nothing of the calls, or permit the batch anyway.
    private static func requireFitForBatches(_ rule: WrittenRule) throws {
        guard let node = rule[name] else { return }
        guard rule.kind.allowed == [.sign(.typedData)], rule.kind.typedData.judgesCallOfSafe else {
            throw node.refusal(
                .badRules, #"can include "batches" only in a Safe rule that has limits or a method"#,
                hint:
                    #"set "allows":["typed_data"] and "primary_type":"SafeTx", and move "delegate" to a separate rule"#)
        }
        // Without a method, the entries are for the fields of the SafeTx, and would limit none of its calls.
        guard rule.kind.transactions.isCall || !rule.has(.arguments) else {
            throw node.refusal(
                .badRules, #"can include "batches" together with "arguments" only if the rule has a method"#,
                hint: "add \"method\", or limit the calls with \"to\", \"max_value\" and \"max_amount\"")
        }
    }

    init(_ rule: WrittenRule) throws {
        permitsBatches = rule.namesBatches
        if permitsBatches { try Self.requireFitForBatches(rule) }
        let all = rule.family?.features ?? []
        let words = all.map(\.rawValue) + (rule.family?.hasCancellations == true ? [Self.cancel] : [])
        let named: Set<String>? = try rule[Self.name]?.set { node in
            if try node.string() == Self.batches { return Self.batches }
            if rule.namesBatches { return try node.one(of: [Self.batches]) { $0 } }
            // The feature of another family is answered with the features of this one.
            let isFeature = try Feature(rawValue: node.string()) != nil
            return try node.one(of: isFeature ? all.map(\.rawValue) : words) { $0 }
        }
        if let named {
            permitted = Set(named.compactMap { Feature(rawValue: $0) })
            permitsCancelling = named.contains(Self.cancel)
        } else {
            // Where a program stakes, `unread` lets that program pass. See ``Rule/judged(_:)``.
            let needsWord: Set<Feature> = rule.family?.corePrograms == nil ? [] : [.staking]
            permitted = rule.kind.permitsUnread ? Set(all).subtracting(needsWord) : []
            permitsCancelling = false
        }
        withoutWord = rule.kind.reliesOnApprovers && all.contains(.largeAccessLists) ? [.largeAccessLists] : []
        trustsAnyToken = rule.kind.reliesOnApprovers
        hasApprovals = rule.kind.approvals > 0
        assets = rule.names.vocabulary.names
    }

    func objection(to use: WalletUse, by caller: String) -> Wording? {
        guard let intent = use.intent, !intent.features.isEmpty else { return nil }
        let unnamed = intent.features.subtracting(permitted).subtracting(withoutWord)
        guard unnamed.isEmpty else {
            return "\(TheRule.opening) doesn't permit these transaction features: \(unnamed.map(\.rawValue).listed)"
        }
        // On XRP, the issuer of a false token could swap it for the true one of the same name.
        guard !trustsAnyToken, let stranger = intent.trusted.first(where: { !isListed($0, in: intent) }) else {
            return nil
        }
        let token = stranger.contract?.description ?? "this token"
        let cause = hasApprovals ? "With budgets" : "Without approvals"
        return """
            \(TheRule.opening) doesn't permit a trust line for \(token). \(cause), a rule permits trust lines only for \
            tokens in "assets"
            """
    }

    private func isListed(_ token: Asset, in intent: Intent) -> Bool {
        assets.assets(on: intent.network).contains { $0.matches(token, chainID: intent.chainID) }
    }

    func lines(in names: RuleNames) -> [RuleLine] {
        var words: [String] = permitted.subtracting(withoutWord).map { feature in
            switch feature {
            case .staking: "staking (ANY amount)"
            case .trades: "trades (the funds can go to ANYONE)"
            case .largeAccessLists: "large_access_lists (a rollup's fee for them isn't covered by any limit)"
            case .blobs, .authorizations, .accounts, .foreignInputs, .trustLines: feature.rawValue
            }
        }
        if permitsBatches {
            words.append("batches (up to \(SafeBatch.mostCalls) calls; \"arguments\" limit EACH call)")
        }
        if permitsCancelling { words.append("cancel (ANY of the wallet's pending transactions)") }
        return words.isEmpty ? [] : [RuleLine(.also, words.listed)]
    }
}
