// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Networks
import Quorum
import TextFormats

/// The keys to which a phrase may be exported.
package struct Recipients: ContentCondition, ShownCondition {
    static let name = ConditionName.recipients
    /// Empty unless the rule allows exports.
    package let keys: Set<[UInt8]>

    static func need(for subject: OperationKind, in rule: WrittenRule) -> Need {
        subject == .export ? .required : .useless
    }

    init(_ rule: WrittenRule) throws {
        keys =
            try rule[Self.name]?.set { key in
                let bytes = try key.hex(count: QuorumPublicKey.byteCount)
                guard (try? QuorumPublicKey(bytes)) != nil else { throw key.refusal(.badRules, "is not a public key") }
                return bytes
            } ?? []
    }

    func objection(to use: WalletUse, by caller: String) -> Wording? {
        guard case .export(let recipient, let fingerprint) = use.act, !keys.contains(recipient) else { return nil }
        return "The export key \(Hex.encode(fingerprint)) isn't on the allowlist of \(TheRule.inline)"
    }

    func lines(in names: RuleNames) -> [RuleLine] {
        let fingerprints = keys.compactMap { try? QuorumPublicKey($0).fingerprint }
        return keys.isEmpty ? [] : [RuleLine(.recipients, fingerprints.map(Hex.encode).listed)]
    }
}
