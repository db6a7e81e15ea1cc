// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent
import Networks
import Protocol
import TextFormats

/// One permission: an operation matches if every condition holds.
package struct Rule: Sendable {
    /// In the order in which they are judged, after caller, wallet, kind and chain. A refusal names the first that
    /// fails.
    static let contentConditions: [any ContentCondition.Type] = [
        Recipients.self, ChainIDs.self, PrimaryType.self, Understood.self, Method.self,
        TargetContract.self, UnlimitedTypedData.self, Receivers.self, CoinLimit.self, TokenLimit.self, FeeLimit.self,
        CanWait.self,
    ]

    package let name: String
    package let scope: RuleScope
    package let conditions: [any Condition]

    /// How many members must approve each operation.
    package var approvals: Int { scope.approvals }

    /// The place of the first condition that fails; nil if the rule matches.
    func firstFailure(for use: WalletUse, by caller: String) -> Int? {
        conditions.firstIndex { !$0.holds(for: use, by: caller) }
    }

    /// The conditions for people.
    package var statements: [Statement] {
        conditions.flatMap(\.statements) + [("approvals", approvals == 0 ? "none" : "\(approvals) for each operation")]
    }
}

// MARK: Reading

extension Rule {
    /// The fields that every rule may have.
    private static let general = ["name", "callers", "seed_types", "wallets", "allows", "approvals"]
    private static let fields = general + [OnNetwork.name] + contentConditions.compactMap { $0.field }

    /// - Parameter known: the names of all callers.
    init(_ node: JSONNode, callers known: Set<String>, addresses: @escaping RuleScope.AddressReader) throws {
        let object = try node.object(Self.fields)
        name = try Self.name(object.required("name"))
        let callers = try Callers(object.required(Callers.name), among: known)
        let wallets = try NamedWallets(seedTypes: object["seed_types"], identifiers: object["wallets"])
        let allowed = try Allowed(object[Allowed.name])
        let approvals = try object["approvals"]?.number(in: 1...Limits.members) ?? 0
        let network = try OnNetwork(object[OnNetwork.name])
        let scope = RuleScope(
            kinds: allowed.kinds, network: network.network, approvals: approvals, fields: Set(object.names),
            readAddress: addresses)
        try Self.requireFittingFields(object, scope)
        let content = try Self.contentConditions.map { type in
            try type.init(type.field.flatMap { object[$0] }, in: scope)
        }
        self.scope = scope
        conditions = [callers, wallets, allowed, network] + content
    }

    private static func name(_ node: JSONNode) throws -> String {
        let name = try node.string()
        guard (1...64).contains(name.unicodeScalars.count), name.unicodeScalars.allSatisfy(\.isVisible) else {
            throw node.refusal(.badRules, "must have 1 to 64 visible characters")
        }
        return name
    }

    /// Refuses a field that would silently hold, and the lack of one that limits the damage.
    private static func requireFittingFields(_ object: JSONBody, _ scope: RuleScope) throws {
        var fitting = Set(general)
        for kind in OperationKind.all where scope.kinds.contains(kind) {
            if case .sign(let signing) = kind {
                try OnNetwork.require(signing, in: object, scope)
                fitting.insert(OnNetwork.name)
            }
            for name in fields(.required, for: kind, in: scope) { _ = try object.required(name) }
            if kind == .sign(.transaction), scope.approvals == 0 { try requireLimits(object, scope) }
            fitting.formUnion(fields(.required, for: kind, in: scope) + fields(.optional, for: kind, in: scope))
        }
        guard let useless = object.names.first(where: { !fitting.contains($0) }) else { return }
        throw try object.required(useless).refusal(
            .badRules, "does not apply to this chain, or to what the rule allows",
            hint: scope.tokens == .byMethod ? "a rule for tokens needs \"contract\" and \"method\"" : nil)
    }

    private static func fields(_ need: Need, for kind: OperationKind, in scope: RuleScope) -> [String] {
        contentConditions.filter { $0.need(for: kind, in: scope) == need }.compactMap { $0.field }.sorted()
    }

    private static func requireLimits(_ object: JSONBody, _ scope: RuleScope) throws {
        for name in [FeeLimit.name, scope.isForTokens ? TokenLimit.name : CoinLimit.name] {
            _ = try object.required(name, hint: "a rule without approvals limits the fee and the amount")
        }
    }
}
