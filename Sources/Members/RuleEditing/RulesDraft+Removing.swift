// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAccess
import Intent
import Networks
import Quorum
import QuotedText
package import RuleAnalysis
import Rules
package import Session
import TextFormats

extension RulesDraft {
    /// From where a name is removed.
    package struct Removal: Sendable {
        /// With named rules, the document keeps its own entry.
        fileprivate let choice: Choice
        /// Whether a rule goes with the last entry of its list, or with a budget that it needs. Otherwise that is
        /// refused.
        fileprivate let removesRules: Bool

        package init(from choice: Choice, removesRules: Bool) {
            self.choice = choice
            self.removesRules = removesRules
        }
    }

    /// Removes a recipient by its name or its address, however a rule spells it.
    ///
    /// - Parameter chain: nil for all. If other EVM chains have rules too, those keep the recipient.
    package mutating func removeReceiver(
        _ given: String, on chain: ChainWord?, _ removal: Removal
    ) throws(CommandFailure) {
        let isName = before.names.addresses.contains { $0.name == given }
        // A prefix doesn't narrow a removal: the address goes wherever it is listed.
        let meant = isName ? given : (try? PastedAddress(given, on: chain))?.text ?? given.trimmed
        guard let chain, removal.choice == .fitting,
            before.rules.contains(where: { $0.kind.network == chain.network && !$0.isFor(chain) })
        else { return try removeRecipient(meant, on: chain?.network, removal) }
        try requireRule(for: chain)
        let own = before.rules.filter { $0.isFor(chain) }.map(\.name)
        try removeRecipient(meant, on: chain.network, Removal(from: .named(own), removesRules: removal.removesRules))
        remarks.append("Note: The rules for chains other than \(chain) are unchanged.")
    }

    private mutating func removeRecipient(
        _ given: String, on network: Network?, _ removal: Removal
    ) throws(CommandFailure) {
        let (names, networks) = (before.names, network.map { [$0] } ?? Network.all)
        func payee(_ text: String, on network: Network) -> Payee? {
            let known = names.addresses.first { $0.name == text && $0.network == network.name }
            return known.map { Payee($0.address, memo: $0.memo) } ?? network.payee(text, mayBeOfOtherChain: true)
        }
        // An address without a memo also stands for its entries with one.
        func isMeant(_ text: String, on network: Network?) -> Bool {
            guard let network, networks.contains(network) else { return false }
            guard let meant = payee(given, on: network), let listed = payee(text, on: network) else {
                return text == given
            }
            return listed == meant || network.payee(given, mayBeOfOtherChain: true) == Payee(listed.address, memo: nil)
        }
        let mentioning = before.rules.indices.filter { place in
            let texts = list("arguments", of: place) + list("contract", of: place)
            return texts.contains { isMeant($0, on: before.rules[place].kind.network) }
        }
        try remove(from: "to", removal) { rule, text in isMeant(text, on: rule.kind.network) }
        for (index, known) in names.addresses.enumerated().reversed()
        where removal.choice == .fitting && isMeant(known.name, on: Network(named: known.network)) {
            text.remove(["addresses", .element(index)])
        }
        try requireRemoved("recipient", given)
        if !mentioning.isEmpty {
            remarks.append(
                "Warning: The address can still be paid or called, because it appears in \"arguments\" or "
                    + "\"contract\" in \(self.names(of: mentioning)). Edit the file to remove it there.")
        }
        let open = networks.filter { payee(given, on: $0) != nil }.flatMap(openRules)
        guard !open.isEmpty else { return }
        remarks.append(
            "Warning: The address can still be paid, because ANYONE can be paid under \(self.names(of: open)).")
        let hadName = names.addresses.contains { isMeant($0.name, on: Network(named: $0.network)) }
        guard hadName, removal.choice == .fitting else { return }
        remarks.append(
            "Note: Signers will hold its payments for approval. That doesn't stop someone who has a caller's key.")
    }

    /// Removes whole rules. Their budgets stay, so that a limit that replaces them doesn't start from zero.
    package mutating func removeRules(_ names: [String]) throws(CommandFailure) {
        let chosen = try places(.named(names)) { _ in false }
        for place in chosen.reversed() { text.remove(["rules", .element(place)]) }
        let left = budgetsWithoutRules
        guard !left.isEmpty else { return }
        remarks.append(
            "Note: The rules keep \(left.quotedNames), so that what was spent counts against a new limit for the same "
                + "asset. If you add none: renclave rules remove budget NAME")
    }

    /// Removes a caller. If rules go with it, so do their budgets, so that a thief's spending doesn't block a rescue.
    package mutating func removeCaller(_ name: String, _ removal: Removal) throws(CommandFailure) {
        try remove(from: "callers", removal) { $1 == name }
        if removal.choice == .fitting, let entry = text.entry(in: "callers", name) {
            text.remove(entry)
            for budget in budgetsWithoutRules {
                if let unused = text.entry(in: "budgets", budget.name) { text.remove(unused) }
            }
        }
        try requireRemoved("caller", name)
    }

    /// The budgets whose last rule this change has removed.
    private var budgetsWithoutRules: [Budget] {
        let used = text.steps(in: ["rules"]).flatMap { text.strings(at: ["rules", $0, "budgets"]) }
        let others = used + before.unusedBudgets.map(\.name)
        return before.budgets.filter { !others.contains($0.name) }
    }

    /// Removes a budget. A rule keeps at least one, and one for each asset that it can pay.
    package mutating func removeBudget(_ name: String, _ removal: Removal) throws(CommandFailure) {
        try remove(from: "budgets", removal) { $1 == name }
        if removal.choice == .fitting, let entry = text.entry(in: "budgets", name) { text.remove(entry) }
        try requireRemoved("budget", name)
        guard !before.unusedBudgets.contains(where: { $0.name == name }) else { return }
        remarks.append(
            "Warning: If a remaining rule pays for something that only this budget covered, such as fees, that "
                + "spending no longer has a limit over time. To check: renclave rules exposure")
    }

    /// Removes a person from the lists of approvers, with their key and passkey.
    package mutating func removeApprover(_ name: String, _ removal: Removal) throws(CommandFailure) {
        try remove(from: "approvers", removal) { $1 == name }
        if removal.choice == .fitting, let entry = text.entry(in: "approvers", name) { text.remove(entry) }
        guard isChanged || manifest?.manifestSet.people.contains(where: { $0.0 == name }) != true else {
            throw .failed(
                "\(name.quoted) is a member, and can approve under every rule that doesn't list its approvers.",
                hint:
                    """
                    Run renclave rules add approver NAME to give those rules a list. You can then remove a member \
                    from it.
                    """
            )
        }
        try requireRemoved("approver", name)
        listMembersBehindLists()
    }

    /// The enclave's rules don't know the members, so a rule without a list is weaker than an earlier one that lists
    /// them all. Listing them there too changes nothing else.
    private mutating func listMembersBehindLists() {
        guard let members = manifest?.manifestSet.people.map(\.0) else { return }
        for _ in before.rules {
            guard let now = try? SigningRules(text.bytes) else { return }
            let listing = Set(now.rules.filter { $0.approvalTerms.names?.isSuperset(of: members) == true }.map(\.name))
            let behind = Set(now.weakerPairs(since: before).filter { listing.contains($0.earlier) }.map(\.later))
            let found = now.rules.firstIndex {
                $0.approvals > 0 && $0.approvalTerms.names == nil && behind.contains($0.name)
            }
            guard let place = found else { return }
            for member in members { add(member, to: "approvers", of: [place]) }
            remarks.append(
                """
                Note: The current members are now also listed by name in \(now.rules[place].name.quoted). This \
                keeps that rule as strict as an earlier rule that lists them. The same people can approve as \
                before, but if a member joins later, add them with: renclave rules add approver NAME
                """
            )
        }
    }

    /// Removes a wallet by its name or its id, however a rule spells it.
    package mutating func removeWallet(_ given: String, _ removal: Removal) throws(CommandFailure) {
        let known = before.names.wallets.first {
            $0.name == given || $0.sealedID.map { $0 == Hex.decode(given) } == true
        }
        let identifier = known == nil ? Hex.decode(given) : known?.sealedID
        try remove(from: ["wallets", "to_wallets"], removal) { _, text in
            text == known?.name || identifier != nil && Hex.decode(text) == identifier
        }
        if removal.choice == .fitting, let known, let entry = text.entry(in: "wallets", known.name) {
            text.remove(entry)
            if known.sealedID != nil {
                remarks.append(
                    "Warning: The rules file no longer contains a backup of the wallet \(known.name.quoted). "
                        + "Keep the wallet file or an earlier version of the rules: without one of them, the "
                        + "wallet's funds are lost.")
            }
        }
        try requireRemoved("wallet", given)
        guard case .derived(let origin) = known?.source else { return }
        remarks.append(
            """
            Note: The removed wallet is derived from --type \(origin.type.quoted) --data \(origin.data.quoted). \
            Keep these values: you need them to add the wallet again.
            """)
        let covering = try places(.fitting) { $0.wallets.seedTypes.contains(Array(origin.type.utf8)) }
        guard !covering.isEmpty else { return }
        remarks.append(
            "Warning: The wallet can still sign, because \"seed_types\" covers it in \(names(of: covering)).")
    }

    private func requireRemoved(_ kind: String, _ name: String) throws(CommandFailure) {
        guard !isChanged else { return }
        throw .failed(
            "These rules don't list the \(kind) \(name.quoted).",
            hint: "To see all names, run renclave rules check FILE.")
    }

    private mutating func remove(
        from field: String, _ removal: Removal, where isMeant: (Rule, String) -> Bool
    ) throws(CommandFailure) {
        try remove(from: [field], removal, where: isMeant)
    }

    /// Whether a rule still names its wallets or its recipients without this list.
    private func canDrop(_ field: String, of place: Int) -> Bool {
        let others = [
            "wallets": ["seed_types"], "to": ["to_wallets", "to_seed_types"], "to_wallets": ["to", "to_seed_types"],
        ]
        return others[field, default: []].contains { !list($0, of: place).isEmpty }
    }

    /// Takes entries from lists in rules. Without `to` or `approvers`, a rule would permit more, so it goes with them.
    private mutating func remove(
        from fields: [String], _ removal: Removal, where isMeant: (Rule, String) -> Bool
    ) throws(CommandFailure) {
        var emptied: [Int] = []
        var uncounted: [Int] = []
        var emptiedFields: Set<String> = []
        let chosen = try places(removal.choice, fitting: { _ in true })
        for (place, field) in chosen.flatMap({ place in fields.map { (place, $0) } }) {
            let entries = list(field, of: place)
            let meant = entries.indices.filter { isMeant(before.rules[place], entries[$0]) }
            let path: JSONDraft.Path = ["rules", .element(place), .member(field)]
            if meant.count < entries.count {
                var shorter = text
                for index in meant.reversed() { shorter.remove(path + [.element(index)]) }
                // Only the enclave's reader knows whether the other budgets count all that the rule can pay.
                if field == "budgets", !meant.isEmpty, (try? SigningRules(shorter.bytes)) == nil {
                    uncounted.append(place)
                } else {
                    text = shorter
                }
            } else if !entries.isEmpty, canDrop(field, of: place) {
                text.remove(path)
            } else if !entries.isEmpty, !emptied.contains(place) {
                emptied.append(place)
                emptiedFields.insert(field)
            }
        }
        guard emptied.isEmpty || removal.removesRules else {
            let lists = emptiedFields.sorted().map(\.quoted).joined(separator: " or ")
            throw .failed(
                "Can't remove the last entry of \(lists) in \(names(of: emptied)). Nothing was written.",
                hint: "Add another entry first, or pass --with-rules to remove those rules too.")
        }
        guard uncounted.isEmpty || removal.removesRules else {
            throw .failed(
                """
                The remaining budgets in \(names(of: uncounted)) wouldn't cover everything that can be paid. \
                Nothing was written.
                """,
                hint: "Add another budget first, or pass --with-rules to remove those rules too.")
        }
        for place in (emptied + uncounted).sorted(by: >) { text.remove(["rules", .element(place)]) }
    }
}

extension Names.KnownWallet {
    /// nil for a derived wallet.
    var sealedID: [UInt8]? {
        if case .sealed(_, let identifier) = source { identifier } else { nil }
    }
}
