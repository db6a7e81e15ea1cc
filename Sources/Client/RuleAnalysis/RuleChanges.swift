// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Intent
import Networks
package import Rules
import TextFormats

/// One difference between two versions of the rules.
package struct RuleChange: Sendable {
    /// The words by which the console groups the lines of a stored proposal.
    package enum Phrase: String, CaseIterable, Sendable {
        case added = "+"
        case removed = "-"
        /// After a number, it ends a list that is cut.
        case moreLines = "more lines"
    }

    /// A sentence without a full stop.
    package let text: String
    /// The lines of a rule that go (`-`) and that come (`+`).
    package let lines: [Statement]
    /// False only if it is certain that nothing more is permitted.
    package let permitsMore: Bool
    /// The approver who gets a passkey, or another one. Members compare its words with that person.
    package fileprivate(set) var newPasskeyHolder: Approver?
    /// The rule that this change adds. ``lines`` has all its conditions.
    package fileprivate(set) var newRule: Rule?

    init(_ text: String, _ lines: [Statement] = [], permitsMore: Bool) {
        self.text = text
        self.lines = lines
        self.permitsMore = permitsMore
    }

    fileprivate func notingPasskey(of person: Approver, after before: Approver?) -> RuleChange {
        var change = self
        if person.passkey != nil, person.passkey != before?.passkey { change.newPasskeyHolder = person }
        return change
    }
}

extension SigningRules {
    /// What these rules change.
    package func changes(from old: SigningRules, quote: Quoting) -> [RuleChange] {
        var time: [RuleChange] = []
        if validUntil != old.validUntil {
            let (before, after) = (Moment(milliseconds: old.validUntil).text, Moment(milliseconds: validUntil).text)
            time = [
                RuleChange(
                    "The rules expire at \(after) instead of \(before)", permitsMore: validUntil > old.validUntil)
            ]
        }
        return time + changesBesideExpiry(from: old, quote: quote)
    }

    /// The same, without a renewal.
    package func changesBesideExpiry(from old: SigningRules, quote: Quoting) -> [RuleChange] {
        let recipients = RecipientChanges(from: old.names, to: names)
        let ofNames = nameChanges(from: old, recipients, quote: quote) + recipients.changes(quote: quote)
        return callerChanges(from: old) + approverChanges(from: old, quote: quote) + walletChanges(from: old)
            + ofNames + trustChanges(from: old) + budgetChanges(from: old, quote: quote)
            + orderChanges(from: old, quote: quote) + ruleChanges(from: old, recipients, quote: quote)
    }

    private func callerChanges(from old: SigningRules) -> [RuleChange] {
        let gone = old.callers.filter { caller in !callers.contains { $0.name == caller.name } }
        return gone.map { RuleChange("The caller \($0.name) is removed", permitsMore: false) }
            + callers.compactMap { caller in
                guard let before = old.callers.first(where: { $0.name == caller.name }) else {
                    return RuleChange("The caller \(caller.name) is new", [("+", caller.words.text)], permitsMore: true)
                }
                guard before != caller else { return nil }
                let isFaster = caller.callsPerMinute ?? .max > before.callsPerMinute ?? .max
                let hasNewKey = caller.point != before.point
                return RuleChange(
                    "The caller \(caller.name) has \(hasNewKey ? "a DIFFERENT KEY" : "a different rate limit")",
                    [("-", before.words.text), ("+", caller.words.text)], permitsMore: hasNewKey || isFaster)
            }
    }

    private func approverChanges(from old: SigningRules, quote: Quoting) -> [RuleChange] {
        let gone = old.approvers.filter { person in !approvers.contains { $0.name == person.name } }
        return gone.map { RuleChange("The approver \(quote($0.name)) is removed", permitsMore: false) }
            + approvers.compactMap { person in
                let name = "The approver \(quote(person.name))"
                guard let before = old.approvers.first(where: { $0.name == person.name }) else {
                    return RuleChange("\(name) is new", [("+", person.words.text)], permitsMore: true)
                        .notingPasskey(of: person, after: nil)
                }
                guard before != person else { return nil }
                let gain = person.gain(over: before)
                return RuleChange(
                    "\(name) \(gain.map { "has \($0)" } ?? "changes")", Self.difference([before.words], [person.words]),
                    permitsMore: gain != nil
                ).notingPasskey(of: person, after: before)
            }
    }

    /// A caller that asks for a name then spends from another wallet, even if no rule reaches more wallets than before.
    private func walletChanges(from old: SigningRules) -> [RuleChange] {
        names.wallets.compactMap { wallet in
            guard let before = old.names.wallet(named: wallet.name), !before.isSameWallet(as: wallet) else {
                return nil
            }
            return RuleChange("The name \"\(wallet.name)\" now refers to a DIFFERENT WALLET", permitsMore: true)
        }
    }

    /// The effect on a rule is that rule's change. But a name that moves also misleads those who approve payments.
    private func nameChanges(from old: SigningRules, _ recipients: RecipientChanges, quote: Quoting) -> [RuleChange] {
        func statements(_ names: Names) -> [Statement] {
            names.wallets.map(\.statement) + names.assets.map(\.statement)
        }
        let lines = Self.difference(statements(old.names), statements(names)) + recipients.redefinitions(quote: quote)
        guard !lines.isEmpty else { return [] }
        let movesAsset = names.assets.contains { new in
            old.names.assets.contains {
                ($0.symbol, $0.network, $0.chainID) == (new.symbol, new.network, new.chainID) && $0 != new
            }
        }
        let moves = movesAsset || recipients.movesName
        let text = moves ? "A name or symbol now has a DIFFERENT MEANING" : "Names or symbols change"
        return [RuleChange(text, lines, permitsMore: moves)]
    }

    /// A rule for trust lines without approvals permits them for every token in `assets`.
    private func trustChanges(from old: SigningRules) -> [RuleChange] {
        let trusting = rules.filter { $0.features.permitted.contains(.trustLines) && !$0.features.trustsAnyToken }
        let added = names.assets.filter { asset in
            asset.contract != nil && trusting.contains { $0.kind.network?.name == asset.network }
                && !old.names.assets.contains { $0.network == asset.network && $0.contract == asset.contract }
        }
        guard !added.isEmpty else { return [] }
        return [
            RuleChange(
                "Trust lines are permitted for more tokens", Self.difference([], added.map(\.statement)),
                permitsMore: true)
        ]
    }

    private func budgetChanges(from old: SigningRules, quote: Quoting) -> [RuleChange] {
        let gone = old.budgets.filter { budget in !budgets.contains { $0.name == budget.name } }
        // A budget beside all the old ones only limits. If a rule gains by it, that rule's change says so.
        let dropsCounts = !Set(budgets.map(\.identity)).isSuperset(of: old.budgets.map(\.identity))
        return gone.map { RuleChange("The budget \(quote($0.name)) is removed", permitsMore: false) }
            + budgets.flatMap { budget in
                let name = "The budget \(quote(budget.name))"
                guard let same = old.budgets.first(where: { $0.identity == budget.identity }) else {
                    return [
                        RuleChange(
                            "\(name) sets a new limit: \(budget.words), counted from zero", permitsMore: dropsCounts)
                    ]
                }
                return changes(of: name, from: same, to: budget)
            }
    }

    /// An asset that joins a budget gets all of its limit, and for a Safe or Permit2 it can then move at all.
    private func changes(of name: String, from old: Budget, to new: Budget) -> [RuleChange] {
        var changes: [RuleChange] = []
        if old.limit != new.limit || old.countsOnlyFees != new.countsOnlyFees {
            let permitsMore = new.limit > old.limit || new.countsOnlyFees && !old.countsOnlyFees
            changes.append(RuleChange("\(name) changes from \(old.words) to \(new.words)", permitsMore: permitsMore))
        }
        let (before, after) = (reachable(old.assets, under: new), reachable(new.assets, under: new))
        if Set(before) != Set(after) {
            let lines = Self.difference(before.map(\.statement), after.map(\.statement))
            changes.append(RuleChange("\(name) now covers DIFFERENT ASSETS", lines, permitsMore: true))
        }
        return changes
    }

    /// Those on the chains of the rules that name a budget. It never counts the others, though they have its symbol.
    private func reachable(_ assets: [Names.KnownAsset], under budget: Budget) -> [Names.KnownAsset] {
        let counted = rules.filter { $0.budgets.contains { $0.identity == budget.identity } }
        return assets.filter { asset in
            counted.contains { rule in
                let isOnChain = rule.chainIDs.identifiers?.contains { asset.isOn($0) } ?? true
                return rule.kind.network?.name == asset.network && isOnChain
            }
        }
    }

    /// The first rule that matches decides. If another order permits more, the rule that gains says so.
    private func orderChanges(from old: SigningRules, quote: Quoting) -> [RuleChange] {
        let (before, after) = (old.rules.map(\.name), rules.map(\.name))
        let (kept, known) = (Set(after), Set(before))
        guard !after.starts(with: before.filter(kept.contains)) else { return [] }
        let lines: [Statement] = [
            ("-", before.map(quote).joined(separator: ", ")), ("+", after.map(quote).joined(separator: ", ")),
        ]
        let isMoved = after.filter(known.contains) != before.filter(kept.contains)
        return [
            RuleChange(
                isMoved ? "The rules are in a DIFFERENT ORDER" : "A new rule is placed before existing rules", lines,
                permitsMore: false)
        ]
    }

    private func ruleChanges(from old: SigningRules, _ recipients: RecipientChanges, quote: Quoting) -> [RuleChange] {
        let gone = old.rules.filter { rule in !rules.contains { $0.name == rule.name } }
        var changes = gone.map { RuleChange("The rule \(quote($0.name)) is removed", permitsMore: false) }
        let (before, after) = (old.rules.map(RuleShape.init), rules.map(RuleShape.init))
        let barriers = Barriers(among: before, comparedWith: after)
        for (index, rule) in rules.enumerated() {
            let permitsMore = !wasPermitted(after[index], behind: after[..<index], by: before) {
                barriers.areLifted(before: $0, for: index)
            }
            let name = "The rule \(quote(rule.name))"
            guard let same = old.rules.first(where: { $0.name == rule.name }) else {
                var change = RuleChange(
                    "\(name) is new", Self.difference([], rule.splittingAllowlist(in: rule.statements)),
                    permitsMore: permitsMore)
                change.newRule = rule
                changes.append(change)
                continue
            }
            let lines = recipients.difference(from: same, to: rule)
            if !lines.isEmpty {
                changes.append(RuleChange("\(name) changes", lines, permitsMore: permitsMore))
            } else if permitsMore {
                changes.append(
                    RuleChange(
                        "\(name) is unchanged, but now applies to more requests because of the other changes",
                        permitsMore: true))
            }
        }
        return changes
    }

    /// Whether the old rules permitted all that a rule decides, with approvals that are no harder to get.
    ///
    /// An old rule must cover it. And if a rule before that one was stricter, or ended the search after short
    /// budgets, it must still come first. What a barrier refused must still be refused.
    private func wasPermitted(
        _ rule: RuleShape, behind earlier: ArraySlice<RuleShape>, by old: [RuleShape],
        liftsBarrier: (_ beforeOldPlace: Int) -> Bool
    ) -> Bool {
        let outsiders = outsiders
        return old.indices.contains { place in
            guard rule.demandsAsMuch(as: old[place], outsiders: outsiders), old[place].covers(rule),
                old[place].budgets.isSubset(of: rule.budgets), !liftsBarrier(place)
            else { return false }
            return old[..<place].enumerated().allSatisfy { index, guarding in
                let couldFollow = guarding.passage(to: old[place]) == .whenShort
                let demandedMore = !rule.demandsAsMuch(as: guarding, outsiders: outsiders)
                let hidIt = !guarding.kind.budgets.isEmpty && !couldFollow
                guard guarding.meets(rule),
                    demandedMore || hidIt || guarding.passage(to: rule, behind: old[..<index]) == .endsSearch
                else { return true }
                return earlier.indices.contains {
                    earlier[$0].keeps(guarding, from: rule, whichCouldFollow: couldFollow, behind: earlier[..<$0])
                }
            }
        }
    }

    static func difference(_ before: [Statement], _ after: [Statement]) -> [Statement] {
        let (old, new) = (before.map { "\($0.label): \($0.text)" }, after.map { "\($0.label): \($0.text)" })
        let (inOld, inNew) = (Set(old), Set(new))
        return old.filter { !inNew.contains($0) }.map { (RuleChange.Phrase.removed.rawValue, $0) }
            + new.filter { !inOld.contains($0) }.map { (RuleChange.Phrase.added.rawValue, $0) }
    }
}

extension RuleShape {
    /// Whether it keeps from a later rule all that an old rule kept from it.
    ///
    /// - Parameters:
    ///   - couldFollow: whether the later rule took over when the old one's budgets were short. It may still do so, but
    ///     no sooner.
    ///   - earlier: the rules before this one.
    fileprivate func keeps(
        _ old: RuleShape, from later: RuleShape, whichCouldFollow couldFollow: Bool,
        behind earlier: ArraySlice<RuleShape>
    ) -> Bool {
        guard covers(old) else { return false }
        switch passage(to: later, behind: earlier) {
        case .closed, .endsSearch: return true
        case .skipped: return false
        case .whenShort:
            let isShortNoSooner = kind.budgets.allSatisfy { budget in
                guard let same = old.kind.budgets.first(where: { $0.identity == budget.identity }) else { return false }
                return same.limit <= budget.limit && same.countsOnlyFees == budget.countsOnlyFees
            }
            return couldFollow && isShortNoSooner
        }
    }
}

extension Approver {
    /// What can approve or freeze under this name, and could not before.
    fileprivate func gain(over before: Approver) -> String? {
        if member != before.member || key != nil && key != before.key { return "a DIFFERENT KEY" }
        if let passkey {
            guard passkey.point == before.passkey?.point else { return "a DIFFERENT PASSKEY" }
            guard passkey.origin == before.passkey?.origin else { return "a DIFFERENT ORIGIN for the passkey" }
        }
        return mayFreeze && !before.mayFreeze ? "gained permission to FREEZE" : nil
    }
}
