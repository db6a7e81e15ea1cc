// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Primitives
import Protocol
import Rules

extension SigningRules {
    /// These lines of a rule can change without changing any text that approvers sign.
    private static let labelsOutsideTexts: Set<RuleLine.Label> = [.callers, .budget, .approvers]

    /// For each caller that a rule with approvals names: the stamp of its key, its rules, and all symbols, names and
    /// owners of token accounts.
    ///
    /// The inbox has no request's body, so it cannot have a request judged again. It compares stamps instead. No
    /// signature depends on them.
    var stamps: [String: RulesStamp] {
        let asking = callers.filter { caller in rules.contains { $0.approvals > 0 && $0.isFor(caller: caller.name) } }
        guard !asking.isEmpty else { return [:] }
        let vocabulary = Self.digest(of: vocabularyStatements + ownerStatements)
        let digests = rules.map { rule in
            let lines = rule.lines.filter { !Self.labelsOutsideTexts.contains($0.label) }
            return Self.digest(of: [("", rule.name)] + lines.map(\.statement))
        }
        var stamps: [String: RulesStamp] = [:]
        for caller in asking {
            var bytes = Self.digest(of: [("", caller.name)]) + caller.point + vocabulary
            for (rule, digest) in zip(rules, digests) where rule.isFor(caller: caller.name) { bytes += digest }
            stamps[caller.name] = RulesStamp(version: version, digest: Array(SHA256.digest(bytes).prefix(16)))
        }
        return stamps
    }

    private static func digest(of statements: [Statement]) -> [UInt8] {
        SHA256.digest(Array(statements.map { "\($0.label)\0\($0.text)\0" }.joined().utf8))
    }
}

extension Rule {
    fileprivate func isFor(caller: String) -> Bool { callers.names.contains(caller) }
}
