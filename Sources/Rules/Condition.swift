// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import Intent
package import Networks
import TextFormats

/// One thing that must hold for a rule to match. Each one reads its fields, judges, and describes itself.
///
/// Every rule has every condition. One whose field is absent holds for everything, unless it says otherwise.
package protocol Condition: Sendable {
    /// What a refusal says if it does not hold; usually the name of its field.
    static var name: String { get }

    /// Whether it holds.
    func holds(for use: WalletUse, by caller: String) -> Bool

    /// What members see of it.
    var statements: [Statement] { get }

    /// How many accounts ``holds(for:by:)`` would have to derive, so that costly work can go to a worker.
    func cost(of intent: Intent) -> Int
}

extension Condition {
    /// By default, judging costs nothing worth counting.
    package func cost(of intent: Intent) -> Int { 0 }
}

/// A condition on what is signed, or on who gets an export. ``Rule/contentConditions`` lists them all.
protocol ContentCondition: Condition {
    /// The field of a rule that it reads; nil if it has none.
    static var field: String? { get }

    /// Whether a rule that allows this kind of operation may, or must, have the field.
    static func need(for kind: OperationKind, in scope: RuleScope) -> Need

    /// - Parameter node: the field, if the rule has it.
    init(_ node: JSONNode?, in scope: RuleScope) throws
}

extension ContentCondition {
    static var field: String? { name }
}

/// Whether a field belongs in a rule. One that would silently hold is refused.
enum Need {
    case required, optional, useless
}

/// What a rule can allow.
package enum OperationKind: Hashable, Sendable {
    case sign(SigningKind)
    case export

    /// Every kind.
    package static let all = SigningKind.allCases.map(sign) + [export]

    package init(of use: WalletUse) {
        self = use.intent.map { .sign($0.kind) } ?? .export
    }

    /// As `allows` names it.
    package var word: String {
        if case .sign(let kind) = self { kind.rawValue } else { "export" }
    }
}

/// What a rule is about. The meaning of its other fields depends on this.
package struct RuleScope: Sendable {
    /// Reads an address of a network. Rules know no chain, so the program that reads them provides this.
    package typealias AddressReader = @Sendable (JSONNode, Network) throws -> Address

    package let kinds: Set<OperationKind>
    /// nil for a rule that allows only exports.
    package let network: Network?
    /// How many members must approve each operation.
    package let approvals: Int
    /// The fields that the rule has.
    let fields: Set<String>
    let readAddress: AddressReader

    var allowsTransactions: Bool { kinds.contains(.sign(.transaction)) }
    var hasChainIDs: Bool { network?.family.hasChainIDs == true }
    var tokens: Family.Tokens { network?.family.tokens ?? .unknown }

    /// Whether the rule says that it is for tokens. It then moves no coins, unless it has `max_value`.
    var isForTokens: Bool {
        switch tokens {
        case .unknown: false
        case .byMethod: fields.contains(Method.name)
        case .byInstruction: fields.contains(TargetContract.name) || fields.contains(TokenLimit.name)
        }
    }

    /// Where tokens move beside coins, a rule that limits neither moves both.
    package var movesTokens: Bool { isForTokens || tokens == .byInstruction && !fields.contains(CoinLimit.name) }

    /// Whether it limits who is paid, or how much.
    package var hasLimits: Bool {
        !fields.isDisjoint(with: [Receivers.name, CoinLimit.name, TokenLimit.name, FeeLimit.name])
    }

    func address(_ node: JSONNode) throws -> Address {
        guard let network else { throw NetworkName.missing }
        return try readAddress(node, network)
    }
}

extension WalletUse {
    /// nil unless a transaction is signed.
    var transaction: Intent? { intent?.kind == .transaction ? intent : nil }
}

// MARK: What several conditions read and show alike

extension JSONNode {
    /// A list with 1 to 1024 elements.
    func set<Element>(_ read: (JSONNode) throws -> Element) throws -> Set<Element> {
        let elements = try elements(atMost: 1024)
        guard !elements.isEmpty else { throw refusal(.badRules, "must not be empty") }
        return Set(try elements.map(read))
    }

    /// One of these values, by its word.
    func one<Value>(of values: [Value], _ word: (Value) -> String) throws -> Value {
        let text = try string()
        guard let value = values.first(where: { word($0) == text }) else {
            throw refusal(.badRules, "must be one of \(values.map(word).joined(separator: ", "))")
        }
        return value
    }

    /// An amount in the smallest unit.
    func limit() throws -> Amount {
        guard kind == .string, try utf8().allSatisfy({ (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }) else {
            throw refusal(
                .badRules, "must be a string of decimal digits, in the smallest unit",
                hint: "half an ether is \"500000000000000000\", half a bitcoin \"50000000\"")
        }
        return try amount()
    }
}

extension Sequence<String> {
    /// Sorted, with commas.
    var listed: String { sorted().joined(separator: ", ") }
}

extension RuleScope {
    /// A limit of coins, for members.
    func coins(upTo limit: Amount?) -> String {
        guard let limit, let coin = network?.coin else { return "ANY amount" }
        return
            "at most \(limit.text(decimals: coin.decimals)) \(coin.symbol)\(hasChainIDs ? ", or the chain's coin" : "")"
    }
}
