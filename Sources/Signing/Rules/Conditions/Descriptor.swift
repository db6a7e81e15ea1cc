// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent
import Networks

/// The multisig wallet whose coins are spent. Only its descriptor tells change from a payment to a wallet that shares
/// some of its keys.
package struct Descriptor: ContentCondition, ShownCondition {
    static let name = ConditionName.descriptor

    /// nil for the coins of single keys.
    package let wallet: SharedWallet?
    private let kind: RuleKind

    static func need(for subject: OperationKind, in rule: WrittenRule) -> Need {
        subject == .sign(.transaction) && rule.family?.hasDescriptors == true ? .optional : .useless
    }

    init(_ rule: WrittenRule) throws {
        kind = rule.kind
        guard let node = rule[Self.name], let network = kind.network else {
            wallet = nil
            return
        }
        wallet = try rule.names.vocabulary.formats.sharedWallet(in: node, on: network)
    }

    func objection(to use: WalletUse, by caller: String) -> Wording? {
        guard let intent = use.intent, intent.kind == .transaction else { return nil }
        guard let spending = intent.sharedSpending else {
            return wallet == nil
                ? nil : "\(TheRule.opening) only covers a multisig wallet, but this request spends single-key coins"
        }
        guard let wallet else {
            return kind.permitsUnread
                ? nil
                : """
                \(TheRule.opening) doesn't cover multisig wallets. To spend from one, a rule must list its \
                descriptor
                """
        }
        guard let stranger = spending.inputs.first(where: { !wallet.has($0) }) else { return nil }
        return """
            \(TheRule.opening) only covers its own multisig wallet. This request spends from \(stranger.address), \
            which isn't part of that wallet
            """
    }

    /// The operation with its change: what returns to the wallet, up to what the wallet's inputs bring.
    func reading(_ use: WalletUse) -> WalletUse {
        guard let wallet, let intent = use.intent, let spending = intent.sharedSpending else { return use }
        let own = Set(spending.change.filter(wallet.has).map(\.address))
        var left = spending.amount
        let actions = intent.actions.flatMap { action -> [Action] in
            guard case .pay(let output) = action, own.contains(output.receiver.address) else { return [action] }
            func part(_ amount: Amount) -> Transfer {
                Transfer(Money(amount, .coin), to: output.receiver, place: output.place, remark: " (multisig)")
            }
            let change = min(output.money.amount, left)
            let paid = output.money.amount.reduced(by: change)
            left = left.reduced(by: change)
            return paid == .zero ? [.change(part(change))] : [.pay(part(paid)), .change(part(change))]
        }
        return use.with(intent.read(as: actions))
    }

    /// How many keys judging would have to derive.
    func cost(of intent: Intent) -> Int {
        guard let wallet, let spending = intent.sharedSpending else { return 0 }
        return wallet.keyCount * (spending.inputs.count + spending.change.count)
    }

    func lines(in names: RuleNames) -> [RuleLine] {
        guard let wallet else { return [] }
        return [RuleLine(.multisig, "\(wallet.threshold) of \(wallet.keyCount): \(wallet.text)")]
    }
}
