// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Networks
import Primitives
import Quorum
import QuotedText
import Rules
import Session
import TextFormats

/// Something that members can remove from the rules, identified so that it's recognized if it returns.
struct RulesEntry {
    /// What is listed. A recipient, a caller and a wallet stay the same under another name. Members' records store
    /// digests of this text, so its form must not change.
    fileprivate let subject: String
    /// The rule that lists it; nil for the document as a whole.
    fileprivate let rule: String?
    /// For people, such as `the caller "payouts"`. Spelling a thousand addresses is slow, and rarely needed.
    fileprivate let words: () -> String

    fileprivate var key: String { "\(subject)\n\(rule ?? "")" }

    /// Eight bytes that stand for it in a record. A collision could only cause an extra warning.
    var digest: [UInt8] { Array(SHA256.digest(Array(key.utf8)).prefix(8)) }

    fileprivate init(_ subject: String, _ words: @autoclosure @escaping () -> String, in rule: String? = nil) {
        self.subject = subject
        self.rule = rule
        self.words = words
    }
}

extension [RulesEntry] {
    /// One phrase for each entry, except those that only follow from another, such as the recipients of a whole rule.
    var phrases: [String] {
        let whole = Set(filter { $0.rule == nil }.map(\.subject))
        let all = compactMap { entry -> String? in
            guard let rule = entry.rule else { return entry.words() }
            if whole.contains(entry.subject) || whole.contains("rule \(rule)") { return nil }
            return "\(entry.words()) in the rule \(rule.quoted)"
        }
        return Set(all).sorted()
    }
}

extension SigningRules {
    /// All that the document and its rules list. An entry can occur several times.
    var entries: [RulesEntry] {
        let named = names.addresses.map { Self.entry(Payee($0.address, memo: $0.memo), on: $0.network, named: $0.name) }
        let defined = named + callers.map(Self.entry) + names.wallets.map(Self.entry) + approvers.flatMap(Self.entries)
        let known = Dictionary(defined.map { ($0.subject, $0.words) }, uniquingKeysWith: { first, _ in first })
        var all = defined + budgets.map { Self.entry("budget", $0.name) }
        for rule in rules {
            all.append(Self.entry("rule", rule.name))
            for entry in listed(in: rule) {
                all.append(RulesEntry(entry.subject, (known[entry.subject] ?? entry.words)(), in: rule.name))
                if known[entry.subject] == nil { all.append(entry) }
            }
            // Dropping a list undoes every removal from it.
            if rule.receivers.payees == nil { all.append(RulesEntry("anyone", "ANY recipient", in: rule.name)) }
            if rule.approvals > 0, rule.approvalTerms.names == nil {
                all.append(RulesEntry("members", "every member as an approver", in: rule.name))
            }
        }
        return all
    }

    /// The entries that other rules don't have.
    func entries(beyond old: SigningRules) -> [RulesEntry] {
        let known = Set(old.entries.map(\.key))
        return entries.filter { !known.contains($0.key) }
    }

    private func listed(in rule: Rule) -> [RulesEntry] {
        var all = (rule.receivers.payees ?? []).map { Self.entry($0, on: rule.kind.network?.name ?? "", named: nil) }
        all += callers.filter { rule.callers.names.contains($0.name) }.map(Self.entry)
        all += (rule.approvalTerms.names ?? []).map { Self.entry("approver", $0) }
        all += rule.budgets.map { Self.entry("budget", $0.name) }
        for wallets in [rule.wallets, rule.receivers.ownWallets].compactMap(\.self) {
            all += wallets.seedTypes.map { Self.entry("seed type", String(decoding: $0, as: UTF8.self)) }
            all += wallets.identifiers.map { Self.entry("wallet", Hex.encode($0)) }
            all += wallets.origins.map { Self.entry("wallet", Self.text(of: $0)) }
        }
        return all
    }

    private static func entry(_ kind: String, _ identity: String, named name: String? = nil) -> RulesEntry {
        RulesEntry("\(kind) \(identity)", "the \(kind) \((name ?? identity).quoted)")
    }

    private static func entry(_ payee: Payee, on network: String, named name: String?) -> RulesEntry {
        RulesEntry(
            "recipient \(network) \(Hex.encode(payee.address.bytes)) \(Hex.encode(payee.memo ?? []))",
            "the recipient " + (name.map { "\($0.quoted) (\(payee))" } ?? "\(payee)"))
    }

    private static func entry(of caller: KnownCaller) -> RulesEntry {
        entry("caller", Hex.encode(caller.point), named: caller.name)
    }

    private static func entry(of wallet: Names.KnownWallet) -> RulesEntry {
        switch wallet.source {
        case .sealed(_, let identifier): entry("wallet", Hex.encode(identifier), named: wallet.name)
        case .derived(let origin): entry("wallet", text(of: origin), named: wallet.name)
        }
    }

    private static func text(of origin: WalletOrigin) -> String { "\(origin.type)/\(origin.data)/\(origin.strength)" }

    /// A stolen key or passkey is replaced under the same name, so each has its own entry.
    private static func entries(of person: Approver) -> [RulesEntry] {
        let keys = [person.key?.bytes, person.passkey?.point].compactMap(\.self)
        let words = "an earlier key or passkey of \(person.name.quoted)"
        return [entry("approver", person.name)] + keys.map { RulesEntry("key \(Hex.encode($0))", words) }
    }
}
