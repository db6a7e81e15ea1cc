// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ABI
import Contract
package import Intent
package import Networks

/// What a rule can allow.
package enum OperationKind: Hashable, Sendable {
    case sign(SigningKind)
    /// A transaction that creates a contract.
    case deploy
    /// Anything that hands over an account.
    case delegate
    /// Any transaction that does not hand over an account, also one that the enclave cannot read.
    case unread
    case export

    /// The kinds that `allows` can name.
    package static let allowable =
        SigningKind.allCases.filter { $0 != .authorization }.map(sign) + [deploy, delegate, unread, export]

    /// What an operation is, whether or not it hands over an account.
    package init(subjectOf use: WalletUse) {
        guard let intent = use.intent else {
            self = .export
            return
        }
        self = intent.deploys ? .deploy : .sign(intent.kind)
    }

    /// As `allows` names it.
    package var word: String {
        switch self {
        case .delegate, .sign(.authorization): "delegate"
        case .sign(let kind): kind.rawValue
        case .deploy: "deploy"
        case .unread: "unread"
        case .export: "export"
        }
    }

    /// Whether it pays a fee.
    var isTransaction: Bool { self == .sign(.transaction) || self == .deploy }
}

/// The `method` of a rule.
package enum NamedMethod: Equatable, Sendable {
    /// Any call data, and none.
    case any
    case one(MethodSignature)

    init(_ node: JSONNode) throws {
        let text = try node.string()
        do {
            self = text == "*" ? .any : .one(try MethodSignature(text))
        } catch {
            throw node.refusal(
                .badRules, error.words, hint: "write a signature such as transfer(address to,uint256 amount), or \"*\"")
        }
    }

    /// nil for any method.
    package var signature: MethodSignature? {
        if case .one(let signature) = self { signature } else { nil }
    }

    /// Whether it is one of the three methods of ERC-20, whose receiver and amount the enclave knows.
    package var isOfToken: Bool { signature.flatMap { TokenMethod(rawValue: $0.canonical) } != nil }
}

/// What a rule is about. The meaning of its other fields depends on this.
package final class RuleScope: Sendable {
    /// With `unread`, it always has transactions too.
    package let kinds: Set<OperationKind>
    /// nil for a rule that allows only exports.
    package let network: Network?
    /// How many members must approve each operation.
    package let approvals: Int
    /// nil for any.
    package let chainIDs: Set<ChainID>?
    package let method: NamedMethod?
    package let primaryType: String?
    /// Whether `programs` has `"*"`.
    package let permitsAnyProgram: Bool
    /// Empty for a rule without budgets.
    package let budgets: [Budget]
    /// The fields that the rule has.
    let fields: Set<String>
    let vocabulary: Vocabulary
    /// For conditions whose meaning depends on the fields of others.
    private let object: JSONBody

    init(_ object: JSONBody, kinds: Set<OperationKind>, approvals: Int, vocabulary: Vocabulary) throws {
        self.kinds = kinds.contains(.unread) ? kinds.union([.sign(.transaction)]) : kinds
        self.approvals = approvals
        self.vocabulary = vocabulary
        fields = Set(object.names)
        let network = try object[OnNetwork.name].map(NetworkName().read)
        self.network = network
        chainIDs = try object[ChainIDs.name]?.set { try ChainID($0, on: network) }
        let permitsAnyCall = kinds.contains(.unread) && network?.family.tokens == .byMethod
        method = try object[Method.name].map(NamedMethod.init) ?? (permitsAnyCall ? .any : nil)
        primaryType = try object[PrimaryType.name]?.string()
        permitsAnyProgram = try object[Programs.name]?.set { try $0.string() }.contains("*") ?? false
        budgets = try object[Budgets.name].map(vocabulary.budgets(namedBy:)) ?? []
        self.object = object
    }

    /// What is signed or exported under the rule. `delegate` stands for the one subject that can hand over an account.
    package var subjects: Set<OperationKind> {
        Set(kinds.map { $0 == .delegate ? subjectOfDelegate : $0 }).subtracting([.unread])
    }

    /// Whether it is the members' last resort: any call, program, memo and feature.
    package var permitsUnread: Bool { kinds.contains(.unread) }

    /// What the rule permits to hand over an account.
    package var subjectOfDelegate: OperationKind {
        if primaryType != nil { return .sign(.typedData) }
        return network?.signs.contains(.authorization) == false ? .sign(.transaction) : .sign(.authorization)
    }

    func has(_ condition: any Condition.Type) -> Bool { fields.contains(condition.name) }

    var hasManyCoins: Bool { network?.family.hasManyCoins == true }
    var tokens: Family.Tokens { network?.family.tokens ?? .unknown }
    var allowsTransactions: Bool { subjects.contains(where: \.isTransaction) }
    var allowsTypedData: Bool { subjects.contains(.sign(.typedData)) }

    /// Whether its `method`, `to` and limits are those of the call that a Safe makes.
    package var isForSafe: Bool { primaryType == TypedMessage.safeType }

    /// Whether `to` names the contracts that a Safe may call, and not who is paid.
    package var toNamesContracts: Bool {
        guard isForSafe, let method else { return false }
        return !method.isOfToken || has(Arguments.self)
    }

    /// Whether the rule says that it is for tokens. It then moves no coins, unless it has `max_value`.
    var isForTokens: Bool {
        switch tokens {
        case .unknown: false
        case .byMethod: method?.isOfToken == true
        case .byInstruction: has(TargetContract.self) || has(TokenLimit.self)
        }
    }

    /// Whether its transactions can move tokens. Where tokens move beside coins, a rule that limits neither moves both.
    package var movesTokens: Bool {
        switch tokens {
        case .unknown: false
        case .byMethod: method != nil
        case .byInstruction: isForTokens || !has(CoinLimit.self) && budgets.isEmpty
        }
    }

    /// Whether it limits who is paid, or how much.
    package var hasLimits: Bool {
        has(Receivers.self) || has(CoinLimit.self) || has(TokenLimit.self) || has(FeeLimit.self) || !budgets.isEmpty
    }

    /// Whether typed data must be read to match, because the rule judges what it does.
    package var judgesEffectsOfTypedData: Bool { hasLimits || isForSafe && method != nil }

    /// Whether it says nothing about the content of typed data, and so even permits a Safe's delegate call.
    package var permitsAnyTypedData: Bool {
        kinds.contains(.sign(.typedData)) && !judgesEffectsOfTypedData && !has(Arguments.self) && !has(Domain.self)
    }

    /// One of the rule's conditions, for another that depends on it.
    func condition<Kind: ContentCondition>(_: Kind.Type) throws -> Kind {
        try Kind(Kind.field.flatMap { object[$0] }, in: self)
    }

    /// Whether a budget of the rule is for a coin of its network.
    var hasBudgetForCoins: Bool {
        budgets.contains { $0.assets.contains { $0.contract == nil && $0.network == network?.name } }
    }

    /// The rule's `contract`.
    func contract() throws -> Address? { try object[TargetContract.name].map(contract) }

    /// The rule's `to`.
    func payees() throws -> Set<Payee>? { try object[Receivers.name]?.set(payee) }

    /// The rule's `max_amount`.
    func tokenLimit() throws -> Quantity? { try object[TokenLimit.name].map { try Quantity($0, in: self) } }
}
