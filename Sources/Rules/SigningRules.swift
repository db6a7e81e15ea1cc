// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
package import Protocol
import Quorum
import TextFormats
package import Wallets

/// The document in which members decide who may sign what. `docs/rules.md` describes it.
package struct SigningRules: Sendable {
    /// A class lends its rule. An array would copy each one, with all its sets, for every signature.
    private final class Held: Sendable {
        let rule: Rule

        init(_ rule: Rule) {
            self.rule = rule
        }
    }

    private static let format = "renclave/rules/v1"

    /// The document as it was written, and its SHA-256.
    package let bytes: [UInt8]
    package let hash: [UInt8]
    /// The fingerprint of the quorum key.
    package let quorumKey: [UInt8]
    package let namespace: String
    package let version: UInt64
    /// Milliseconds since 1970, UTC.
    package let validUntil: Int64
    package let callers: [KnownCaller]
    private let held: [Held]

    package var rules: [Rule] { held.map(\.rule) }

    /// - Throws: ``WalletRefusal`` with the reason `badRules`.
    package init(_ bytes: [UInt8]) throws {
        do {
            guard bytes.count <= Limits.rulesBytes else {
                throw WalletRefusal(.badRules, message: "The rules have more than \(Limits.rulesBytes) bytes.")
            }
            try self.init(bytes, JSONNode(parsing: bytes))
        } catch let fault as JSONFault {
            throw WalletRefusal(.badRules, message: "The rules are not valid JSON: \(fault.words(in: bytes.span)).")
        } catch let refusal as WalletRefusal {
            throw WalletRefusal(.badRules, message: refusal.message, field: refusal.field, hint: refusal.hint)
        }
    }

    private init(_ bytes: [UInt8], _ node: JSONNode) throws {
        let object = try node.object([
            "format", "quorum_key", "namespace", "version", "valid_until", "callers", "rules",
        ])
        guard try object.required("format").string() == Self.format else {
            throw WalletRefusal(.badRules, "format", "must be \"\(Self.format)\"")
        }
        (self.bytes, hash) = (bytes, SHA256.digest(bytes))
        quorumKey = try object.required("quorum_key").hex(count: SHA256.byteCount)
        namespace = try object.required("namespace").string()
        // Every JSON library reads numbers of this size exactly.
        version = UInt64(try object.required("version").number(in: 1...(1 << 53)))
        let end = try object.required("valid_until").string()
        guard let moment = Moment(end.contains("T") ? end : "\(end)T00:00:00Z") else {
            throw WalletRefusal(
                .badRules, "valid_until", "must be a day such as 2027-06-30, or a time such as 2027-06-30T12:00:00Z")
        }
        validUntil = moment.milliseconds
        callers = try object.required("callers").elements(atMost: 256).map(KnownCaller.init)
        let names = Set(callers.map(\.name))
        held = try object.required("rules").elements(atMost: 256).map { Held(try Rule($0, callers: names)) }
        // A call's signature does not cover the caller's name.
        guard names.count == callers.count, Set(callers.map(\.point)).count == callers.count else {
            throw WalletRefusal(.badRules, "callers", "has a name or a key twice")
        }
        guard Set(rules.map(\.name)).count == rules.count else {
            throw WalletRefusal(.badRules, "rules", "has a name twice")
        }
    }

    /// What a member signs to approve the rules.
    package var approvalMessage: [UInt8] { Self.approvalMessage(forHash: hash) }

    /// What a member signs to approve the document with this SHA-256.
    package static func approvalMessage(forHash hash: [UInt8]) -> [UInt8] { Array("renclave/rules/v1\0".utf8) + hash }

    /// Refuses rules of another quorum.
    package func demand(quorumKey: [UInt8], namespace: String) throws(WalletRefusal) {
        guard self.quorumKey == quorumKey else {
            throw WalletRefusal(.otherQuorumKey, "quorum_key", "names another key than \(Hex.encode(quorumKey))")
        }
        guard self.namespace.utf8.elementsEqual(namespace.utf8) else {
            throw WalletRefusal(.otherNamespace, "namespace", "is not the name of the quorum")
        }
    }

    /// Refuses rules whose time is over.
    package func demandValid(at milliseconds: Int64) throws(WalletRefusal) {
        guard milliseconds >= validUntil else { return }
        throw WalletRefusal(
            .rulesExpired, message: "The rules ended at \(Moment(milliseconds: validUntil).text).",
            hint: "raise \"version\" and \"valid_until\", then run renclave rules approve and renclave rules load")
    }

    /// The first rule of which every condition holds.
    package func rule(for operation: WalletOperation, by caller: String) -> Rule? {
        let effect = Effect(operation)
        return held.first { $0.rule.obstacle(to: effect, by: caller) == nil }?.rule
    }

    /// Each rule, and its first condition that fails.
    package func obstacles(to operation: WalletOperation, by caller: String) -> [(rule: Rule, condition: Condition?)] {
        let effect = Effect(operation)
        return rules.map { ($0, $0.obstacle(to: effect, by: caller)) }
    }

    /// What members must know before they approve.
    package var words: [Statement] {
        let head: [Statement] = [
            ("Rules", "version \(version), valid until \(Moment(milliseconds: validUntil).text)"),
            ("Quorum key", Hex.encode(quorumKey)), ("SHA-256", Hex.encode(hash)),
        ]
        return head + callers.map(\.words) + rules.enumerated().flatMap { [("Rule \($0 + 1)", $1.name)] + $1.words }
    }
}

extension JSONNode {
    /// A whole number within limits.
    package func number(in range: ClosedRange<Int>) throws(WalletRefusal) -> Int {
        guard kind == .number, let number = Int(String(decoding: written, as: UTF8.self)), range.contains(number) else {
            throw refusal(.outOfRange, "must be a whole number from \(range.lowerBound) to \(range.upperBound)")
        }
        return number
    }
}
