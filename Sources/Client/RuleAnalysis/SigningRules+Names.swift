// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ABI
package import Intent
package import Networks
package import Rules

/// Something in a valid document that can send money to the wrong place. The editing commands refuse to add one.
package struct Pitfall: Hashable, Sendable {
    /// What is wrong.
    package let sentence: String
    /// What to do about it.
    package let hint: String
}

extension SigningRules {
    /// Names that people can't tell apart, and recipients that can't spend what they get.
    package var pitfalls: [Pitfall] { similarRecipients + similarEntries + rules.flatMap(lostPayments) }

    /// One warning for each pair of named or allowlisted addresses that resemble each other.
    package var lookAlikeWarnings: [RulesRemark] {
        Network.all.flatMap { network -> [RulesRemark] in
            let named = names.addresses.filter { $0.network == network.name }.map(\.address)
            let listed = rules.filter { $0.kind.network == network }.flatMap { $0.receivers.payees ?? [] }.map(
                \.address)
            let all = named + Set(listed).subtracting(named).sorted { $0.description < $1.description }
            let known = LookAlikes(among: all)
            func text(_ address: Address) -> String {
                names.entries(of: address, on: network).first.map { "\(ForeignText.quoted($0.name)) (\(address))" }
                    ?? "\(address)"
            }
            var pairs: Set<Set<Address>> = []
            return all.reversed().compactMap { address in
                guard let other = known.first(like: address), pairs.insert([address, other]).inserted else {
                    return nil
                }
                return .warning(
                    "LOOK-ALIKE: \(text(address)) resembles \(text(other)), but is a DIFFERENT address. "
                        + "Confirm the whole address with the recipient.")
            }
        }
    }

    /// A rule looks a word up in `addresses` before `assets`, so a recipient can also take the place of a token.
    private var similarRecipients: [Pitfall] {
        Network.all.flatMap { network -> [Pitfall] in
            let recipients = names.addresses.filter { $0.network == network.name }.map {
                (name: $0.name, meaning: Payee($0.address, memo: $0.memo))
            }
            let tokens = names.assets(on: network).compactMap { asset in
                asset.contract.map { (name: asset.symbol, meaning: Payee($0, memo: nil)) }
            }
            let all = recipients + tokens
            return SimilarNames.pairs(in: all.map(\.name)).compactMap { first, second in
                guard first < recipients.count, all[first].meaning != all[second].meaning else { return nil }
                return Pitfall(alike: all[first].name, all[second].name, of: "addresses on \(network.name)")
            }
        }
    }

    private var similarEntries: [Pitfall] {
        let lists: [(kind: String, names: [String])] = [
            ("callers", callers.map(\.name)), ("approvers", approvers.map(\.name)),
            ("wallets", names.wallets.map(\.name)), ("budgets", budgets.map(\.name)), ("rules", rules.map(\.name)),
        ]
        return lists.flatMap { kind, names in
            SimilarNames.pairs(in: names).map { Pitfall(alike: names[$0], names[$1], of: kind) }
        }
    }

    private func lostPayments(under rule: Rule) -> [Pitfall] {
        guard let network = rule.kind.network, rule.paysReceivers(on: network) else { return [] }
        let addresses = Set(rule.receivers.payees?.map(\.address) ?? []).sorted { $0.description < $1.description }
        return addresses.compactMap { pitfall(ofRecipient: $0, on: network) }
    }

    /// nil unless the address is the zero address, or the contract of a token that the rules or the tool know.
    package func pitfall(ofRecipient address: Address, on network: Network) -> Pitfall? {
        let hint = "Ask the recipient for their wallet address."
        // Some networks put a version before the 20 or 32 bytes.
        if address.bytes.count >= 20, address.bytes.dropFirst(address.bytes.count % 4).allSatisfy({ $0 == 0 }) {
            return Pitfall(
                sentence: "The recipient \(address) is the zero address, so payments to it would be lost.", hint: hint)
        }
        let inRules = names.assets(on: network).first { $0.contract == address }?.symbol
        let known = KnownChain.all.filter { $0.network == network }.flatMap(\.tokens)
        guard let symbol = inRules ?? known.first(where: { $0.contract == address.description })?.symbol else {
            return nil
        }
        return Pitfall(
            sentence: "The recipient \(address) is the \(symbol) token contract, and payments to it are usually lost.",
            hint: hint)
    }
}

extension Pitfall {
    fileprivate init(alike first: String, _ second: String, of kind: String) {
        self.init(
            sentence:
                "The names \(ForeignText.quoted(first)) and \(ForeignText.quoted(second)) look the same, but refer "
                + "to different \(kind).",
            hint: "Rename one of them so that they're easy to tell apart.")
    }
}

extension Rule {
    /// Whether its `to` is about who is paid, and not about spenders, validators, code or called contracts.
    package func paysReceivers(on network: Network) -> Bool {
        guard kind.network == network, kind.handOver == nil, !kind.permitsUnread else { return false }
        guard receivers.role != .calledContracts, !features.permitted.contains(.staking) else { return false }
        if kind.transactions.signature?.canonical.hasPrefix("approve(") == true { return false }
        if kind.allowed.contains(.sign(.transaction)) { return kind.transactions.isPayment }
        return kind.typedData.hasLimits && (kind.isForSafe || kind.primaryType?.hasSuffix("WithAuthorization") == true)
    }

    /// Whether it is for this chain, perhaps among others.
    package func isFor(_ chain: ChainWord) -> Bool {
        guard kind.network == chain.network else { return false }
        guard let wanted = chain.chainID, let own = RuleShape(self).chainIDs else { return true }
        return own.contains(wanted)
    }
}
