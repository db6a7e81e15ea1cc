// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent
import Networks
import TextFormats

/// One thing that must hold for a rule to match. Each one reads its fields, judges, and describes itself.
///
/// Every rule has every condition. One whose field is absent holds for everything, unless it says otherwise.
package protocol Condition: Sendable {
    /// What a refusal calls it; usually the name of its field.
    static var name: String { get }

    /// Why it does not hold, as a sentence without a full stop; nil if it holds.
    func objection(to use: WalletUse, by caller: String) -> Wording?

    /// What members see of it.
    var statements: [Statement] { get }

    /// How many accounts ``objection(to:by:)`` would have to derive, so that costly work can go to a worker.
    func cost(of intent: Intent) -> Int
}

extension Condition {
    /// By default, judging costs nothing worth counting.
    package func cost(of intent: Intent) -> Int { 0 }
}

/// A condition on what is signed, or on who gets an export. ``Rule`` lists them all.
protocol ContentCondition: Condition {
    /// The field of a rule that it reads; nil if it has none.
    static var field: String? { get }

    /// Whether a rule with this subject may, or must, have the field.
    static func need(for subject: OperationKind, in scope: RuleScope) -> Need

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

    /// The name of a rule or of an address.
    func visibleName() throws -> String {
        let name = try string()
        guard (1...64).contains(name.unicodeScalars.count), name.unicodeScalars.allSatisfy(\.isVisible) else {
            throw refusal(.badRules, "must have 1 to 64 visible characters")
        }
        return name
    }
}

extension RuleScope {
    /// Ends an objection to a transfer that does not name its token; empty for all others.
    func advice(for transfer: Transfer) -> String {
        guard case .token(contract: nil, _) = transfer.money.asset, let better = network?.family.transferThatNamesToken
        else { return "" }
        return ". Use \(better): only that tells the token, and with it the owner of the account"
    }
}

extension Sequence<String> {
    /// Sorted, with commas.
    var listed: String { sorted().joined(separator: ", ") }
}
