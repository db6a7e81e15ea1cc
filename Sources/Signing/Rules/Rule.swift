// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent
import Networks

/// One permission: an operation matches if every condition holds.
package final class Rule: Sendable {
    package let name: String
    package let kind: RuleKind
    /// Whose approvals count.
    package let approvalTerms: ApprovalTerms

    package let callers: Callers
    package let wallets: NamedWallets
    package let recipients: Recipients
    package let chainIDs: ChainIDs
    package let domain: Domain
    package let contract: TargetContract
    package let descriptor: Descriptor
    package let payers: Payers
    package let understood: Understood
    package let programs: Programs
    package let features: Features
    package let arguments: Arguments
    package let channels: Channels
    package let memos: Memos
    package let receivers: Receivers
    package let coins: CoinLimit
    package let tokens: TokenLimit
    package let fee: FeeLimit
    package let lifetime: LifetimeLimit
    package let canWait: CanWait

    let names: RuleNames
    /// Whom and what the rule is for. These are judged before any call data is decoded.
    let places: [any Condition]
    /// What may be done there. Conditions are judged in their order, and a refusal names the first that fails.
    let effects: [any Condition]

    private init(_ object: JSONBody, _ known: Set<String>, _ approvers: [Approver], _ vocabulary: Vocabulary) throws {
        name = try object.required("name").visibleName()
        callers = try Callers(object.required(Callers.name.rawValue), among: known)
        wallets = try NamedWallets(seedTypes: object["seed_types"], wallets: object["wallets"], names: vocabulary.names)
        let rule = try WrittenRule(object, vocabulary: vocabulary)
        try rule.requireSoundKinds()
        try Budgets.requireCountable(rule)
        try rule.requireFittingFields()
        kind = rule.kind
        names = rule.names
        approvalTerms = try ApprovalTerms(object, kind, approvers: approvers)
        recipients = try Recipients(rule)
        chainIDs = ChainIDs(rule)
        domain = try Domain(rule)
        let named = try rule[.contract].map(rule.names.contract)
        let maxAmount = try rule[.tokenLimit].map { try Quantity($0, in: rule.names) }
        let address = try named ?? rule.impliedContract(by: maxAmount)
        contract = TargetContract(address, in: rule, maxAmount: maxAmount)
        descriptor = try Descriptor(rule)
        payers = try Payers(rule)
        understood = Understood(rule)
        programs = try Programs(rule)
        features = try Features(rule)
        arguments = try Arguments(rule, maxAmount: maxAmount)
        channels = try Channels(rule)
        let permitsMemos = try Memos.arePermitted(in: rule)
        receivers = try Receivers(rule, maxAmount: maxAmount)
        memos = Memos(arePermitted: permitsMemos, kind, receivers: receivers)
        coins = try CoinLimit(rule)
        tokens = try TokenLimit(maxAmount, in: rule, contract: address)
        fee = try FeeLimit(rule)
        lifetime = try LifetimeLimit(rule)
        try fee.requireMovable(in: rule, contract: address, maxAmount: maxAmount)
        canWait = CanWait(kind, programs: programs)
        let reach = Budgets.Reach(
            kind: kind, chainIDs: chainIDs.identifiers, domain: domain, contract: address, coins: coins.limit,
            tokens: tokens.limit, fee: fee.limit, spent: arguments.bounds.flatMap(\.spends))
        places = [
            callers, wallets, Allowed(kind: kind), OnNetwork(network: kind.network), recipients, chainIDs,
            PrimaryType(rule), domain, contract, descriptor, payers,
        ]
        effects = [
            Delegations(kind: kind), Method(kind: kind), understood, programs, features, arguments, memos, receivers,
            channels, coins, tokens, fee, try Budgets(rule, reach: reach), canWait, lifetime,
        ]
    }

    var conditions: [any Condition] { places + effects }

    /// How many people must approve each operation.
    package var approvals: Int { kind.approvals }

    /// What counts its signatures; empty if nothing does.
    package var budgets: [Budget] { kind.budgets }

    /// Whether passkeys alone are too few, so that a taken console cannot have an operation approved.
    package var needsApprovalByKey: Bool { approvalTerms.mostPasskeys < approvals }

    /// Whether it permits calls or transactions without reading them.
    package var readsNothing: Bool { kind.transactions == .anyCall || kind.permitsUnread }

    /// The operation as this rule reads it; nil unless every condition holds.
    func match(_ use: WalletUse, by caller: String) -> WalletUse? {
        let seen = view(of: use)
        guard firstFailure(of: places, after: 0, BatchReading(seen), caller) == nil else { return nil }
        let read = readingOfCalls(in: seen)
        return firstFailure(of: effects, after: places.count, read, caller) == nil ? read.whole : nil
    }

    /// The operation that this rule judges. Without `"also":["batches"]`, a Safe's batch is a delegate call.
    package func view(of use: WalletUse) -> WalletUse {
        guard !features.permitsBatches, let intent = use.intent, let batch = intent.batch else { return use }
        return use.with(intent.read(as: batch.asDelegateCall))
    }

    private func readingOfCalls(in seen: WalletUse) -> BatchReading {
        features.permitsBatches ? BatchReading(callsOf: seen, reading: reading) : BatchReading(reading(seen))
    }

    /// A condition that does not hold.
    package struct Failure: Sendable {
        /// How many conditions hold before it.
        package let place: Int
        package let name: ConditionName
        let cause: Wording
        /// How to change the rules, if this one bars a later rule.
        var advice: String?

        /// The cause and the advice, without the rule's name and a final full stop.
        package var objection: Wording {
            guard let advice else { return cause }
            return "\(cause). \(advice)"
        }

        /// What a refusal calls it.
        package var condition: String { name.rawValue }
    }

    /// The first condition that fails; nil if the rule matches.
    package func firstFailure(for use: WalletUse, by caller: String) -> Failure? {
        let seen = view(of: use)
        return firstFailure(of: places, after: 0, BatchReading(seen), caller)
            ?? firstFailure(of: effects, after: places.count, readingOfCalls(in: seen), caller)
    }

    private func firstFailure(
        of conditions: [any Condition], after count: Int, _ read: BatchReading, _ caller: String
    ) -> Failure? {
        for place in conditions.indices {
            guard let words = objection(of: conditions[place], to: read, by: caller) else { continue }
            return Failure(place: count + place, name: type(of: conditions[place]).name, cause: words)
        }
        return nil
    }

    private func objection(of condition: any Condition, to read: BatchReading, by caller: String) -> Wording? {
        read.objection(of: type(of: condition).name) { objection(of: condition, to: judged($0), by: caller) }
    }

    /// Whether it lets the stake program pass unread, and does not name `staking`. It then counts what a new stake
    /// account gets as a payment, and does not ask for the validator.
    package var leavesStakingUnread: Bool { programs.passesStaking && !features.permitted.contains(.staking) }

    /// The operation as the conditions see it.
    func judged(_ use: WalletUse) -> WalletUse {
        guard let unread = use.intent?.withStakingUnread, leavesStakingUnread else { return use }
        return use.with(unread)
    }

    /// With `"also":["cancel"]`, a cancellation need not call the rule's contract or pay one of its receivers. Every
    /// other condition holds for it: callers, wallets, chains, the fee and the budgets.
    private func objection(of condition: any Condition, to use: WalletUse, by caller: String) -> Wording? {
        guard let objection = condition.objection(to: use, by: caller) else { return nil }
        guard features.permitsCancelling, let intent = use.intent, intent.isCancellation else { return objection }
        return type(of: condition).name.namesTarget ? nil : objection
    }

    /// An operation with what only this rule knows: the arguments of its method and what they spend, or the change of
    /// its multisig wallet.
    package func reading(_ use: WalletUse) -> WalletUse {
        if descriptor.wallet != nil { return descriptor.reading(use) }
        guard let intent = use.intent, let signature = kind.transactions.signature else {
            return arguments.reading(use)
        }
        let actions = intent.actions.flatMap { $0.read(by: signature, names.vocabulary.formats, on: intent.network) }
        return arguments.reading(use.with(intent.read(as: actions)))
    }

    /// The same, if the rule names this very method of this very contract, or this very multisig wallet, for
    /// whichever caller and wallet.
    func explanation(of use: WalletUse) -> WalletUse? {
        func hold(_ conditions: [any Condition], for use: WalletUse) -> Bool {
            conditions.allSatisfy { $0.objection(to: use, by: "") == nil }
        }
        guard kind.transactions.signature != nil || descriptor.wallet != nil,
            hold(places.filter { !($0 is Callers || $0 is NamedWallets) }, for: use)
        else { return nil }
        let read = reading(use)
        let naming: [any Condition] = [Method(kind: kind)] + (receivers.role == .calledContracts ? [receivers] : [])
        return hold(naming, for: read) ? read : nil
    }

    /// How many accounts and keys judging would have to derive, so that costly work can go to a worker.
    func cost(of intent: Intent) -> Int { receivers.cost(of: intent) + descriptor.cost(of: intent) }

    /// Each entry of `to`, as ``statements`` has it.
    package var receiversInWords: Set<String> { Set(receivers.payees?.map(names.text) ?? []) }

    /// The conditions for people.
    package var lines: [RuleLine] {
        let count = RuleLine(.approvals, approvals == 0 ? "none" : "\(approvals) for each operation")
        return conditions.flatMap { $0.lines(in: names) } + [count] + approvalTerms.lines
    }

    /// ``lines`` for a screen.
    package var statements: [Statement] { lines.map(\.statement) }
}

// MARK: Reading

extension Rule {
    /// - Parameter known: the names of all callers.
    static func read(
        _ node: JSONNode, callers known: Set<String>, approvers: [Approver], _ vocabulary: Vocabulary
    ) throws -> Rule {
        do {
            return try Rule(node.object(WrittenRule.fields), known, approvers, vocabulary)
        } catch let refusal as RequestError {
            guard let name = try? node.object().required("name").visibleName() else { throw refusal }
            throw refusal.inRule(name)
        }
    }
}
