// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent
import Networks
import TextFormats

// The four conditions that say whom and what a rule is for. Every other condition is read in their scope.

/// The programs that may use the rule.
package struct Callers: Condition {
    package static let name = "callers"
    package let names: Set<String>

    init(_ node: JSONNode, among known: Set<String>) throws {
        names = try node.set { caller in
            let name = try caller.string()
            guard known.contains(name) else { throw caller.refusal(.badRules, "is not in the list \"callers\"") }
            return name
        }
    }

    package func objection(to use: WalletUse, by caller: String) -> Wording? {
        names.contains(caller) ? nil : "It is for other callers"
    }

    package var statements: [Statement] { [("callers", names.listed)] }
}

/// The wallets: derived ones by their type, all others by their ids. A rule that names none matches nothing.
package struct NamedWallets: Condition {
    package static let name = "seed_types or wallets"
    /// In UTF-8: texts that Swift finds equal can give different wallets.
    package let seedTypes: Set<[UInt8]>
    package let identifiers: Set<[UInt8]>

    init(seedTypes: JSONNode?, identifiers: JSONNode?) throws {
        self.seedTypes = try seedTypes?.set { try $0.utf8() } ?? []
        self.identifiers = try identifiers?.set(Self.identifier) ?? []
    }

    private static func identifier(_ node: JSONNode) throws -> [UInt8] {
        guard Hex.decode(try node.string()) != nil else {
            throw node.refusal(
                .badRules, "is not the id of a wallet",
                hint: "use its wallet_id: the 64 hexadecimal digits in the wallet's file")
        }
        return try node.hex(count: 32)
    }

    package func objection(to use: WalletUse, by caller: String) -> Wording? {
        names(use) ? nil : "It is for other wallets"
    }

    private func names(_ use: WalletUse) -> Bool {
        if let origin = use.origin { return seedTypes.contains(Array(origin.type.utf8)) }
        guard let identifier = use.walletID else { return false }
        return identifiers.contains(identifier)
    }

    package var statements: [Statement] {
        let derived = seedTypes.map {
            "every wallet of type \(ForeignText.quoted(String(decoding: $0, as: UTF8.self)))"
        }
        let all = derived + identifiers.map(Hex.encode)
        return [("wallets", all.isEmpty ? "none" : all.listed)]
    }
}

/// The kinds of operation. Without the field, only transactions.
package struct Allowed: Condition {
    package static let name = "allows"

    private let kinds: Set<OperationKind>
    /// What the rule permits only if it hands over an account.
    private let subjectOfDelegate: OperationKind?

    static func kinds(_ node: JSONNode?) throws -> Set<OperationKind> {
        try node?.set { try $0.one(of: OperationKind.allowable, \.word) } ?? [.sign(.transaction)]
    }

    init(in scope: RuleScope) {
        kinds = scope.kinds
        subjectOfDelegate = scope.kinds.contains(.delegate) ? scope.subjectOfDelegate : nil
    }

    package func objection(to use: WalletUse, by caller: String) -> Wording? {
        let subject = OperationKind(subjectOf: use)
        if kinds.contains(subject) { return nil }
        let delegations = use.intent?.delegations ?? []
        if subject == subjectOfDelegate, delegations.contains(where: { !$0.isSideEffect }) { return nil }
        return "It does not allow \(subject.word)"
    }

    package var statements: [Statement] {
        let words = kinds.map { kind in
            switch kind {
            case .sign(.digest): "digest (ANY payment)"
            case .export: "export of the PHRASE (the same for every passphrase)"
            case .delegate, .sign(.authorization): "delegate (HANDS OVER the account)"
            case .unread: "unread (ANY transaction; no limit holds for what the enclave cannot read)"
            case .deploy: "deploy (ANY code)"
            case .sign(.transaction), .sign(.message), .sign(.typedData): kind.word
            }
        }
        return [("allows", words.listed)]
    }
}

/// The network of a signature. An export has none.
package struct OnNetwork: Condition {
    package static let name = "chain"

    let network: Network?

    /// Refuses a rule for signatures without a network that makes them.
    static func require(_ subject: OperationKind, in object: JSONBody, _ scope: RuleScope) throws {
        let node = try object.required(name)
        if case .sign(let kind) = subject, scope.network?.signs.contains(kind) == true { return }
        if subject == .deploy, scope.network?.family.readsDeployments == true { return }
        throw node.refusal(
            .badRules, "names a chain that cannot sign a \(subject.word)", hint: "say in \"allows\" what may be signed")
    }

    package func objection(to use: WalletUse, by caller: String) -> Wording? {
        guard let intent = use.intent, intent.network != network else { return nil }
        return "It is for another chain"
    }

    package var statements: [Statement] { network.map { [("chain", $0.shown)] } ?? [] }
}
