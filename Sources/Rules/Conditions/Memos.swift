// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent
import Networks

/// Data that moves nothing. An instruction with a memo always passes, and so does a memo that a named address demands.
package struct Memos: ContentCondition {
    package static let name = "memo"

    package let arePermitted: Bool
    private let scope: RuleScope
    /// The memos of the addresses in `to`.
    private let demanded: Set<[UInt8]>

    static func need(for subject: OperationKind, in scope: RuleScope) -> Need {
        if subject == .sign(.typedData) { return scope.isForSafe ? .optional : .useless }
        return subject == .sign(.transaction) && (scope.tokens != .byMethod || scope.method != nil)
            ? .optional : .useless
    }

    init(_ node: JSONNode?, in scope: RuleScope) throws {
        arePermitted = try node?.truth() ?? false
        if let node, !arePermitted, scope.tokens == .byInstruction {
            throw node.refusal(.badRules, "cannot be false, because memos always pass on this chain")
        }
        demanded = Set(try scope.payees()?.compactMap(\.memo) ?? [])
        self.scope = scope
    }

    package func objection(to use: WalletUse, by caller: String) -> Wording? {
        guard !arePermitted, let intent = use.intent else { return nil }
        guard let memo = intent.memos.first(where: { !passes($0, in: intent) }) else { return nil }
        let place = memo.carrier == .output ? "in an OP_RETURN" : "after the arguments"
        return "This has \(memo.bytes.count) bytes of data \(place), which need \"memo\": true"
    }

    private func passes(_ memo: Memo, in intent: Intent) -> Bool {
        if demanded.contains(memo.bytes) { return true }
        switch memo.carrier {
        case .instruction: return true
        case .output: return !scope.has(Receivers.self)
        case .callData: return scope.method == .any || intent.kind == .typedData && !scope.judgesEffectsOfTypedData
        }
    }

    package var statements: [Statement] { arePermitted ? [("memo", "any")] : [] }
}
