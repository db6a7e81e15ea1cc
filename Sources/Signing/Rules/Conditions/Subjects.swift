// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent
import Networks
import TextFormats

// The four conditions that say whom and what a rule is for.

/// The programs that may use the rule.
package struct Callers: ShownCondition {
    static let name = ConditionName.callers
    package let names: Set<String>

    init(_ node: JSONNode, among known: Set<String>) throws {
        names = try node.set { caller in
            let name = try caller.string()
            guard known.contains(name) else { throw caller.refusal(.badRules, #"is not in the "callers" list"#) }
            return name
        }
    }

    func objection(to use: WalletUse, by caller: String) -> Wording? {
        names.contains(caller) ? nil : "This caller isn't on the allowlist of \(TheRule.inline)"
    }

    func lines(in _: RuleNames) -> [RuleLine] { [RuleLine(.callers, names.listed)] }
}

/// The wallets: by their names, derived ones also by their type, all others also by their ids. A rule that names none
/// matches nothing.
package struct NamedWallets: ShownCondition {
    static let name = ConditionName.wallets
    /// In UTF-8: texts that Swift finds equal can give different wallets.
    package let seedTypes: Set<[UInt8]>
    package private(set) var identifiers: Set<[UInt8]> = []
    /// Single derived wallets, without a passphrase.
    package private(set) var origins: Set<WalletOrigin> = []

    private enum Entry: Hashable {
        case identifier([UInt8])
        case origin(WalletOrigin)
    }

    init(seedTypes: JSONNode?, wallets: JSONNode?, names: Names) throws {
        self.seedTypes = try seedTypes?.set { try $0.utf8() } ?? []
        for entry in try wallets?.set({ try Self.entry($0, names: names) }) ?? [] {
            switch entry {
            case .identifier(let identifier): identifiers.insert(identifier)
            case .origin(let origin): origins.insert(origin)
            }
        }
    }

    private static func entry(_ node: JSONNode, names: Names) throws -> Entry {
        let text = try node.string()
        switch names.wallet(named: text)?.source {
        case .sealed(_, let identifier): return .identifier(identifier)
        case .derived(let origin): return .origin(origin)
        case nil:
            guard Hex.decode(text) != nil else {
                throw node.refusal(
                    .badRules, #"is neither a wallet ID nor a name from the "wallets" list"#,
                    hint: "use the wallet_id (the 64 hexadecimal digits in the wallet file), or give the wallet a name")
            }
            return .identifier(try node.hex(count: 32))
        }
    }

    func objection(to use: WalletUse, by caller: String) -> Wording? {
        names(use) ? nil : "This wallet isn't on the allowlist of \(TheRule.inline)"
    }

    private func names(_ use: WalletUse) -> Bool {
        contains(origin: use.origin, walletID: use.walletID, hasPassphrase: use.hasPassphrase)
    }

    func contains(origin: WalletOrigin?, walletID: [UInt8]?, hasPassphrase: Bool = false) -> Bool {
        if let origin {
            if seedTypes.contains(Array(origin.type.utf8)) { return true }
            return origins.contains(origin) && !hasPassphrase
        }
        return walletID.map(identifiers.contains) ?? false
    }

    func lines(in names: RuleNames) -> [RuleLine] { [RuleLine(.wallets, words(in: names))] }

    func words(in names: RuleNames) -> String {
        var all = seedTypes.map { "every wallet of type \(ForeignText.quoted(String(decoding: $0, as: UTF8.self)))" }
        var unnamed = identifiers
        for wallet in names.vocabulary.names.wallets {
            let isListed =
                switch wallet.source {
                case .sealed(_, let identifier): unnamed.remove(identifier) != nil
                case .derived(let origin): origins.contains(origin)
                }
            if isListed { all.append("\"\(wallet.name)\"") }
        }
        all += unnamed.map(Hex.encode)
        return all.isEmpty ? "none" : all.listed
    }
}

/// The kinds of operation. Without the field, only transactions.
struct Allowed: Condition {
    static let name = ConditionName.allows

    let kind: RuleKind

    static func kinds(_ node: JSONNode?) throws -> Set<OperationKind> {
        try node?.set { try $0.one(of: OperationKind.allowable, \.word) } ?? [.sign(.transaction)]
    }

    func objection(to use: WalletUse, by caller: String) -> Wording? {
        let subject = OperationKind(subjectOf: use)
        if kind.allowed.contains(subject) { return nil }
        let delegations = use.intent?.delegations ?? []
        if subject == kind.handOver, delegations.contains(where: { !$0.isSideEffect }) { return nil }
        return "\(TheRule.opening) doesn't allow this kind of operation (\(subject.word))"
    }

    /// A rule for `delegate` seems to be for every hand-over, also one in an instruction that stays unread.
    func excludes(_ use: WalletUse, by caller: String) -> Bool {
        let subject = OperationKind(subjectOf: use)
        let handsOver = use.intent?.delegations.isEmpty == false
        return !kind.allowed.contains(subject) && !(subject == kind.handOver && handsOver)
    }

    func lines(in names: RuleNames) -> [RuleLine] {
        let words = kind.allowed.map { allowed in
            switch allowed {
            case .sign(.digest): "digest (ANY payment)"
            case .export: "export of the PHRASE (the same for every passphrase)"
            case .delegate, .sign(.authorization): "delegate (HANDS OVER control of the account)"
            case .unread: "unread (ANY transaction; no limits apply to what the enclave cannot read)"
            case .deploy: "deploy (ANY code)"
            case .sign(.transaction), .sign(.message), .sign(.typedData): allowed.word
            }
        }
        return [RuleLine(.allows, words.listed)]
    }
}

/// The network of a signature. An export has none.
struct OnNetwork: ShownCondition {
    static let name = ConditionName.chain

    let network: Network?

    /// Refuses a rule for signatures without a network that makes them.
    static func require(_ subject: OperationKind, in rule: WrittenRule) throws {
        let node = try rule.object.required(name.rawValue)
        if case .sign(let kind) = subject, rule.kind.network?.signs.contains(kind) == true { return }
        if subject == .deploy, rule.family?.readsDeployments == true { return }
        throw node.refusal(
            .badRules, "specifies a chain that doesn't support the operation \"\(subject.word)\"",
            hint: #"use "allows" to specify what may be signed"#)
    }

    func objection(to use: WalletUse, by caller: String) -> Wording? {
        guard let intent = use.intent, intent.network != network else { return nil }
        return "\(TheRule.opening) is for a different chain"
    }

    func lines(in names: RuleNames) -> [RuleLine] { network.map { [RuleLine(.chain, $0.shown)] } ?? [] }
}
