// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent
import Networks
import Quorum
import TextFormats

/// The keys to which a phrase may be exported.
package struct Recipients: ContentCondition {
    package static let name = "recipients"
    /// Empty unless the rule allows exports.
    package let keys: Set<[UInt8]>

    static func need(for kind: OperationKind, in scope: RuleScope) -> Need {
        kind == .export ? .required : .useless
    }

    init(_ node: JSONNode?, in scope: RuleScope) throws {
        keys =
            try node?.set { key in
                let bytes = try key.hex(count: QuorumPublicKey.byteCount)
                guard (try? QuorumPublicKey(bytes)) != nil else { throw key.refusal(.badRules, "is not a public key") }
                return bytes
            } ?? []
    }

    package func objection(to use: WalletUse, by caller: String) -> Wording? {
        guard case .export(let recipient, let fingerprint) = use.act, !keys.contains(recipient) else { return nil }
        return "It does not name the key \(Hex.encode(fingerprint))"
    }

    package var statements: [Statement] {
        let fingerprints = keys.compactMap { try? QuorumPublicKey($0).fingerprint }
        return keys.isEmpty ? [] : [("recipients", fingerprints.map(Hex.encode).listed)]
    }
}
