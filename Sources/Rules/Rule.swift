// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent
import Networks
import Protocol

/// One permission: an operation matches if every condition holds.
package final class Rule: Sendable {
    /// What the rule is for, after caller, wallet, kind and chain. These are judged before any call data is decoded.
    private static let placeConditions: [any ContentCondition.Type] = [
        Recipients.self, ChainIDs.self, PrimaryType.self, Domain.self, TargetContract.self, Descriptor.self,
    ]
    /// What may be done there. Conditions are judged in their order, and a refusal names the first that fails.
    private static let effectConditions: [any ContentCondition.Type] = [
        Delegations.self, Method.self, Understood.self, Programs.self, Features.self, Arguments.self, Memos.self,
        Receivers.self, CoinLimit.self, TokenLimit.self, FeeLimit.self, Budgets.self, CanWait.self,
    ]
    private static let contentConditions = placeConditions + effectConditions

    package let name: String
    package let scope: RuleScope
    /// Whose approvals count.
    package let approvalTerms: ApprovalTerms
    private let places: [any Condition]
    private let effects: [any Condition]
    private let arguments: Arguments?
    private let descriptor: Descriptor?

    private init(_ object: JSONBody, _ known: Set<String>, _ approvers: [Approver], _ vocabulary: Vocabulary) throws {
        name = try object.required("name").visibleName()
        let callers = try Callers(object.required(Callers.name), among: known)
        let wallets = try NamedWallets(seedTypes: object["seed_types"], identifiers: object["wallets"])
        let scope = try RuleScope(
            object, kinds: Allowed.kinds(object[Allowed.name]),
            approvals: object["approvals"]?.number(in: 1...Limits.members) ?? 0, vocabulary: vocabulary)
        try Self.requireSoundKinds(object, scope)
        try Budgets.requireCountable(object, scope)
        try Self.requireFittingFields(object, scope)
        self.scope = scope
        approvalTerms = try ApprovalTerms(object, scope, approvers: approvers)
        func read(_ type: any ContentCondition.Type) throws -> any Condition { try scope.condition(type) }
        let subjects: [any Condition] = [callers, wallets, Allowed(in: scope), OnNetwork(network: scope.network)]
        places = try subjects + Self.placeConditions.map(read)
        effects = try Self.effectConditions.map(read)
        arguments = scope.has(Arguments.self) ? effects.lazy.compactMap { $0 as? Arguments }.first : nil
        descriptor = scope.has(Descriptor.self) ? places.lazy.compactMap { $0 as? Descriptor }.first : nil
    }

    package var conditions: [any Condition] { places + effects }

    func condition<Kind: Condition>(_: Kind.Type) -> Kind? {
        conditions.lazy.compactMap { $0 as? Kind }.first
    }

    /// How many people must approve each operation.
    package var approvals: Int { scope.approvals }

    /// What counts its signatures; empty if nothing does.
    package var budgets: [Budget] { scope.budgets }

    /// The operation as this rule reads it; nil unless every condition holds.
    func match(_ use: WalletUse, by caller: String) -> WalletUse? {
        guard Self.firstFailure(of: places, after: 0, use, caller) == nil else { return nil }
        let read = reading(use)
        return Self.firstFailure(of: effects, after: places.count, read, caller) == nil ? read : nil
    }

    /// A condition that does not hold.
    package struct Failure: Sendable {
        /// How many conditions hold before it.
        package let place: Int
        package let condition: String
        package let objection: Wording
    }

    /// The first condition that fails; nil if the rule matches.
    package func firstFailure(for use: WalletUse, by caller: String) -> Failure? {
        Self.firstFailure(of: places, after: 0, use, caller)
            ?? Self.firstFailure(of: effects, after: places.count, reading(use), caller)
    }

    private static func firstFailure(
        of conditions: [any Condition], after count: Int, _ use: WalletUse, _ caller: String
    ) -> Failure? {
        for place in conditions.indices {
            guard let objection = conditions[place].objection(to: use, by: caller) else { continue }
            return Failure(place: count + place, condition: type(of: conditions[place]).name, objection: objection)
        }
        return nil
    }

    /// An operation with what only this rule knows: the arguments of its method and what they spend, or the change of
    /// its multisig wallet.
    package func reading(_ use: WalletUse) -> WalletUse {
        if let descriptor { return descriptor.reading(use) }
        guard let intent = use.intent, let signature = scope.method?.signature else {
            return arguments?.reading(use) ?? use
        }
        let actions = intent.actions.flatMap { $0.read(by: signature, scope.vocabulary.formats, on: intent.network) }
        let named = use.with(intent.read(as: actions))
        return arguments?.reading(named) ?? named
    }

    /// The same, if the rule names this very method of this very contract, or this very multisig wallet, for
    /// whichever caller and wallet.
    func explanation(of use: WalletUse) -> WalletUse? {
        func hold(_ conditions: [any Condition], for use: WalletUse) -> Bool {
            conditions.allSatisfy { $0.objection(to: use, by: "") == nil }
        }
        guard scope.method?.signature != nil || descriptor != nil,
            hold(places.filter { !($0 is Callers || $0 is NamedWallets) }, for: use)
        else { return nil }
        let read = reading(use)
        return hold(effects.filter { $0 is Method || $0 is Receivers && scope.toNamesContracts }, for: read)
            ? read : nil
    }

    /// The conditions for people.
    package var statements: [Statement] {
        conditions.flatMap(\.statements) + [("approvals", approvals == 0 ? "none" : "\(approvals) for each operation")]
            + approvalTerms.statements
    }
}

// MARK: Side effects

// A caller can add a side effect at will. That must not take a request past the rule for it, to one that demands less.
// `docs/rules.md` lists the side effects.
extension Rule {
    /// Whether this rule may decide in the place of an earlier one.
    func demandsAsMuch(as earlier: Rule) -> Bool {
        guard earlier.approvals > 0 else { return earlier.budgets.isEmpty || approvals > 0 || !budgets.isEmpty }
        return approvals >= earlier.approvals && approvalTerms.areWithin(earlier.approvalTerms)
    }

    /// Whether every condition holds, or fails only by a side effect.
    func isMeant(for use: WalletUse, by caller: String) -> Bool {
        guard let intent = use.intent else { return false }
        let plain = use.with(intent.withoutSideEffects)
        guard Self.firstFailure(of: places, after: 0, plain, caller) == nil else { return false }
        let read = reading(plain)
        return effects.allSatisfy { $0.objection(to: read, by: caller) == nil || failsBySideEffect($0, read) }
    }

    /// The two side effects that depend on the rule: a hand-over by one of its programs, and zero of a token that it
    /// has no budget for.
    private func failsBySideEffect(_ failed: any Condition, _ use: WalletUse) -> Bool {
        guard let intent = use.intent else { return false }
        if failed is Delegations, let programs = condition(Programs.self) {
            return intent.delegations.allSatisfy(programs.lists(programOf:))
        }
        guard let budgets = failed as? Budgets else { return false }
        return budgets.uncounted(in: intent).allSatisfy { $0.amount == .zero }
    }
}

// MARK: Reading

extension Rule {
    /// The fields that every rule may have.
    private static let general =
        ["name", "callers", "seed_types", "wallets", "allows", "approvals"] + ApprovalTerms.fields
    /// All fields of rules.
    package static let fields = general + [OnNetwork.name] + contentConditions.compactMap { $0.field }

    /// - Parameter known: the names of all callers.
    static func read(
        _ node: JSONNode, callers known: Set<String>, approvers: [Approver], _ vocabulary: Vocabulary
    ) throws -> Rule {
        do {
            return try Rule(node.object(Self.fields), known, approvers, vocabulary)
        } catch let refusal as RequestError {
            guard let name = try? node.object().required("name").visibleName() else { throw refusal }
            throw RequestError(
                refusal.reason, field: refusal.field, message: "\(refusal.message) This is in the rule \"\(name)\".",
                hint: refusal.hint)
        }
    }

    private static func requireSoundKinds(_ object: JSONBody, _ scope: RuleScope) throws {
        if scope.kinds.contains(.delegate) {
            _ = try object.required(
                "approvals", hint: "delegate hands over the account, so members must approve each time")
        }
        if scope.permitsUnread {
            _ = try object.required("approvals", hint: "no limit holds for unread, so members must approve each time")
        }
        if scope.kinds.contains(.delegate), scope.isForSafe, scope.method?.signature != nil {
            throw try object.required(Method.name).refusal(
                .badRules, "would not hold for a Safe's delegate calls and changes of owners",
                hint: "give delegate a rule of its own")
        }
        let isSpecific = scope.has(Arguments.self) || scope.has(Domain.self) || scope.method?.isOfToken == false
        guard isSpecific, scope.allowsTransactions, scope.allowsTypedData else { return }
        throw try object.required(Allowed.name).refusal(
            .badRules, "cannot have both transactions and typed data in a rule with these fields",
            hint: "give typed data a rule of its own")
    }

    /// Refuses a field that would silently hold, and the lack of one that limits the damage.
    private static func requireFittingFields(_ object: JSONBody, _ scope: RuleScope) throws {
        var fitting = Set(general)
        for subject in scope.subjects.sorted(by: { $0.word < $1.word }) {
            if subject != .export {
                try OnNetwork.require(subject, in: object, scope)
                fitting.insert(OnNetwork.name)
            }
            for name in fields(.required, for: subject, in: scope) { _ = try object.required(name) }
            if subject.isTransaction, scope.approvals == 0, scope.budgets.isEmpty {
                try requireLimits(for: subject, object, scope)
            }
            fitting.formUnion(fields(.required, for: subject, in: scope) + fields(.optional, for: subject, in: scope))
        }
        guard let useless = object.names.first(where: { !fitting.contains($0) }) else { return }
        throw try object.required(useless).refusal(
            .badRules, "does not apply to this chain, or to what the rule allows",
            hint: hint(forUseless: useless, in: scope))
    }

    private static func hint(forUseless field: String, in scope: RuleScope) -> String? {
        if scope.permitsUnread { return "unread permits every call, program, memo and word of \"also\"" }
        guard scope.tokens == .byMethod, scope.allowsTransactions else { return nil }
        guard let method = scope.method else { return "a rule for tokens needs \"contract\" and \"method\"" }
        guard !method.isOfToken, [Receivers.name, TokenLimit.name].contains(field) else { return nil }
        return "the enclave does not know whom this method pays, or how much; name it, and limit its \"arguments\""
    }

    private static func fields(_ need: Need, for subject: OperationKind, in scope: RuleScope) -> [String] {
        contentConditions.filter { $0.need(for: subject, in: scope) == need }.compactMap { $0.field }.sorted()
    }

    /// Other calls, and deployments, move no coins without `max_value`.
    private static func requireLimits(for subject: OperationKind, _ object: JSONBody, _ scope: RuleScope) throws {
        var names = [FeeLimit.name]
        if subject != .deploy, scope.isForTokens { names.append(TokenLimit.name) }
        if subject != .deploy, !scope.isForTokens, scope.method == nil { names.append(CoinLimit.name) }
        for name in names {
            _ = try object.required(name, hint: "a rule without approvals limits the fee and the amount")
        }
    }
}
