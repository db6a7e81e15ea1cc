// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent
import Networks

/// An entry of `to`.
package struct Payee: Hashable, Sendable, CustomStringConvertible {
    package let address: Address
    /// If set, a payment must carry this memo, and no other.
    package let memo: [UInt8]?

    package init(_ address: Address, memo: [UInt8]?) {
        self.address = address
        self.memo = memo
    }

    package var description: String {
        "\(address)" + (memo.map { " with the memo \(ForeignText.quoted(String(decoding: $0, as: UTF8.self)))" } ?? "")
    }
}

/// Who may be paid, be allowed to take money, or get a stake or an account. The owner of a token account stands
/// for that account.
package struct Receivers: ContentCondition {
    static let name = ConditionName.receivers

    /// Whom the list must name.
    package enum Role: Sendable {
        case payees
        /// Also a contract that a Safe calls with coins. Unless `max_amount` names the token, anyone's contract can
        /// pose as one, and keep those coins.
        case payeesAndPaidContracts
        /// The contracts that a Safe calls, whomever those pay.
        case calledContracts
    }

    static let ownFields = ["to_wallets", "to_seed_types"]

    /// nil for anyone. Empty if the rule names only own wallets.
    package let payees: Set<Payee>?
    /// Those of the quorum's wallets that may be paid too, if a request names them.
    package let ownWallets: NamedWallets?
    package let role: Role
    private let addresses: Set<Address>
    private let kind: RuleKind
    /// Whether `max_fee` bounds what validators get in a token. Otherwise they are a receiver that no rule can name.
    private let permitsFeeInToken: Bool
    private let derived = DerivedAccounts()

    static func need(for subject: OperationKind, in rule: WrittenRule) -> Need {
        switch subject {
        case .sign(.typedData):
            rule.kind.typedData == .safeCalls && !rule.kind.reliesOnApprovers ? .required : .optional
        case .sign(.transaction), .sign(.authorization): rule.namesOtherMethod ? .useless : .optional
        case .sign(.message), .sign(.digest), .deploy, .delegate, .unread, .export: .useless
        }
    }

    init(_ rule: WrittenRule, maxAmount: Quantity?) throws {
        ownWallets = try Self.ownWallets(in: rule)
        payees = try rule[Self.name]?.set(rule.names.payee) ?? (ownWallets == nil ? nil : [])
        addresses = Set(payees?.map(\.address) ?? [])
        kind = rule.kind
        permitsFeeInToken = FeeLimit.inToken(of: rule) != nil
        switch kind.typedData {
        case .safeCalls: role = .calledContracts
        case .safePayments: role = maxAmount == nil ? .payeesAndPaidContracts : .payees
        case .notAllowed, .anyContent, .withoutLimits, .ofToken, .namingTokens: role = .payees
        }
        let tokens = maxAmount?.entries.compactMap(\.asset.contract) ?? []
        if let node = rule[Self.name], kind.typedData == .safePayments, !addresses.isDisjoint(with: tokens) {
            throw node.refusal(
                .badRules, "must list the recipients, not the token's contract",
                hint: #"specify the token with the symbol in "max_amount""#)
        }
    }

    private static func ownWallets(in rule: WrittenRule) throws -> NamedWallets? {
        let (named, types) = (rule.object["to_wallets"], rule.object["to_seed_types"])
        guard let node = named ?? types else { return nil }
        let isForPayments = rule.kind.allowed == [.sign(.transaction)] && rule.kind.transactions.isPayment
        guard isForPayments, rule.family?.paysOwnWallets == true else {
            throw node.refusal(.badRules, "is only allowed in a payments-only rule on ethereum, solana or tron")
        }
        return try NamedWallets(seedTypes: types, wallets: named, names: rule.names.vocabulary.names)
    }

    /// Whether the request has named a wallet that the rule lists, and this payment goes to it.
    private func isToOwnWallet(_ transfer: Transfer, in use: WalletUse) -> Bool {
        guard let ownWallets, let own = use.ownRecipient, own.receives(at: transfer.receiver.address) else {
            return false
        }
        return ownWallets.contains(origin: own.origin, walletID: own.walletID)
    }

    func objection(to use: WalletUse, by caller: String) -> Wording? {
        guard payees != nil, let intent = use.intent else { return nil }
        return objection(to: intent, of: use, withMemos: intent.customerMarks)
    }

    /// A second memo does not make a payment one to another recipient.
    func excludes(_ use: WalletUse, by caller: String) -> Bool {
        guard objection(to: use, by: caller) != nil, let intent = use.intent else { return false }
        return intent.customerMarks.allSatisfy { objection(to: intent, of: use, withMemos: [$0]) != nil }
    }

    private func objection(to intent: Intent, of use: WalletUse, withMemos memos: [[UInt8]]) -> Wording? {
        guard !intent.deploys || intent.coins == .zero else {
            return """
                A new contract can't be on the allowlist of \(TheRule.inline). This deployment includes coins, which \
                the contract could forward to anyone
                """
        }
        for delegation in intent.delegations where delegation.target.map({ names($0, memos) }) != true {
            return "The new controller isn't on the allowlist of \(TheRule.inline). This request \(delegation.words)"
        }
        if role == .calledContracts, !intent.calls.isEmpty {
            guard let call = intent.calls.first(where: { !names($0.contract, memos) }) else { return nil }
            return "This contract isn't on the allowlist of \(TheRule.inline). The Safe would call \(call.contract)"
        }
        if role == .payeesAndPaidContracts,
            let call = intent.calls.first(where: { $0.value != .zero && !names($0.contract, memos) })
        {
            return """
                This recipient isn't on the allowlist of \(TheRule.inline). This request sends \
                \(Money(call.value, .coin)) to \(call.contract)
                """
        }
        let payments = intent.transfers.filter { !isToOwnWallet($0, in: use) }
        for transfer in payments + intent.stakes where !transfer.receiver.isOwn {
            if let proxy = transfer.receiver.proxy, names(proxy, memos) { continue }
            if transfer.isFee {
                if permitsFeeInToken { continue }
                return """
                    The allowlist of \(TheRule.inline) doesn't cover a fee paid in a token. The fee is \
                    \(transfer.money); to permit it, use that token's symbol in "max_fee"
                    """
            }
            let owner = owner(of: transfer.receiver)
            guard !names(owner, memos) else { continue }
            let flaw: Wording =
                addresses.contains(owner)
                ? "The allowlist of \(TheRule.inline) requires a specific memo for this recipient"
                : "This recipient isn't on the allowlist of \(TheRule.inline)"
            var advice = addresses.contains(owner) ? "" : intent.advice(for: transfer)
            if ownWallets != nil, use.ownRecipient == nil {
                advice += ". If this is one of your own wallets, specify it in to_wallet"
            }
            let place = transfer.place.map { " in \($0)" } ?? ""
            return
                "\(flaw). This request sends \(transfer.amountWords)\(place) to \(transfer.receiver.address)\(advice)"
        }
        return nil
    }

    private func names(_ address: Address, _ memos: [[UInt8]]) -> Bool {
        guard let payees else { return true }
        if payees.contains(Payee(address, memo: nil)) { return true }
        return memos.count == 1 && payees.contains(Payee(address, memo: memos[0]))
    }

    /// The listed owner of a token account; otherwise the receiver itself.
    private func owner(of receiver: Receiver) -> Address {
        guard !addresses.isEmpty, !addresses.contains(receiver.address), let accounts = receiver.accounts else {
            return receiver.address
        }
        return derived.owners(accounts, among: addresses)[receiver.address.bytes] ?? receiver.address
    }

    /// How many accounts judging would have to derive.
    func cost(of intent: Intent) -> Int {
        let names = Set(intent.transfers.compactMap(\.receiver.accounts?.name))
        return addresses.count * names.count { !derived.has($0) }
    }

    func lines(in names: RuleNames) -> [RuleLine] {
        let label: RuleLine.Label = role == .calledContracts ? .mayCall : .to
        if let payees {
            let listed: [RuleLine] = payees.isEmpty ? [] : [RuleLine(label, payees.map(names.text).listed)]
            return listed + (ownWallets.map { [RuleLine(.toOwnWallets, $0.words(in: names))] } ?? [])
        }
        let pays = kind.subjects.contains(.sign(.transaction)) && kind.transactions.isPayment
        return pays || kind.typedData.hasLimits ? [RuleLine(label, "ANYONE")] : []
    }
}
