// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Networks

// Which fields a rule must have, and which it may.
extension WrittenRule {
    private static let general =
        ["name", "callers", "seed_types", "wallets", "allows", "approvals"] + ApprovalTerms.fields
        + Receivers.ownFields
    private static let conditions: [any ContentCondition.Type] = [
        Recipients.self, ChainIDs.self, PrimaryType.self, Domain.self, TargetContract.self, Descriptor.self,
        Payers.self,
        Method.self, Programs.self, Features.self, Arguments.self, Memos.self, Receivers.self, CoinLimit.self,
        TokenLimit.self, FeeLimit.self, Budgets.self, LifetimeLimit.self, Channels.self,
    ]
    static let fields = general + [OnNetwork.name.rawValue] + conditions.map { $0.name.rawValue }

    /// Refuses words of `allows` that the other fields could not make safe.
    func requireSoundKinds() throws {
        if kind.handOver != nil {
            _ = try object.required(
                "approvals",
                hint: """
                    a rule that allows "delegate" can hand over control of the account, so members must approve each \
                    request
                    """)
        }
        if kind.permitsUnread {
            _ = try object.required(
                "approvals",
                hint: #"no limits apply to a rule that allows "unread", so members must approve each request"#)
        }
        if kind.handOver != nil, kind.isForSafe, method?.signature != nil {
            throw try object.required(Method.name.rawValue).refusal(
                .badRules,
                """
                can't be enforced for a Safe's delegate calls and owner changes, which this rule permits with \
                "delegate" in "allows"
                """,
                hint: #"move "delegate" to a separate rule that has no "method""#)
        }
        let isSpecific = has(.arguments) || has(.domain) || namesOtherMethod
        guard isSpecific, kind.allowsTransactions, kind.allowsTypedData else { return }
        throw try object.required(Allowed.name.rawValue).refusal(
            .badRules, "can't include both transactions and typed data in a rule with these fields",
            hint: "move typed data to a separate rule")
    }

    /// Whether it names a method outside ERC-20. The enclave does not know whom that pays.
    var namesOtherMethod: Bool { method.map { !$0.isPayment } ?? false }

    /// Refuses a field that would silently hold, and the lack of one that limits the damage.
    func requireFittingFields() throws {
        var fitting = Set(Self.general)
        for subject in kind.subjects.sorted(by: { $0.word < $1.word }) {
            if subject != .export {
                try OnNetwork.require(subject, in: self)
                fitting.insert(OnNetwork.name.rawValue)
            }
            for name in fields(.required, for: subject) { _ = try object.required(name) }
            if subject.isTransaction, kind.approvals == 0, kind.budgets.isEmpty { try requireLimits(for: subject) }
            fitting.formUnion(fields(.required, for: subject) + fields(.optional, for: subject))
        }
        guard let useless = object.names.first(where: { !fitting.contains($0) }) else { return }
        throw try object.required(useless).refusal(
            .badRules, "does not apply to this chain, or to what the rule allows", hint: hint(forUseless: useless))
    }

    private func hint(forUseless field: String) -> String? {
        switch ConditionName(rawValue: field) {
        case .payers: return "it only applies to transactions on Tron and XRP"
        case .lifetimeLimit:
            return "it only applies to permits and authorizations in typed data; a Safe's signature never expires"
        default: break
        }
        if kind.permitsUnread {
            return #"a rule that allows "unread" already permits every call, program, memo and "also" value"#
        }
        guard family?.tokens == .byMethod, kind.allowsTransactions else { return nil }
        guard method != nil else { return "a rule for tokens needs \"contract\" and \"method\"" }
        guard namesOtherMethod, [.receivers, .tokenLimit].contains(ConditionName(rawValue: field)) else { return nil }
        return
            #"the enclave can't tell who this method pays, or how much; specify the method, and limit its "arguments""#
    }

    private func fields(_ need: Need, for subject: OperationKind) -> [String] {
        Self.conditions.filter { $0.need(for: subject, in: self) == need }.map { $0.name.rawValue }.sorted()
    }

    /// Other calls, and deployments, move no coins without `max_value`.
    private func requireLimits(for subject: OperationKind) throws {
        var limits = [ConditionName.feeLimit]
        if subject != .deploy, kind.transactions.isForTokens {
            limits.append(.tokenLimit)
        } else if subject != .deploy, method == nil {
            limits.append(.coinLimit)
        }
        for limit in limits {
            _ = try object.required(
                limit.rawValue, hint: "a rule without approvals must limit both the fee and the amount")
        }
    }
}
