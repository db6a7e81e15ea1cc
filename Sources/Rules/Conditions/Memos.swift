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
    /// The addresses in `to` that have a memo.
    private let demanding: Set<Payee>

    static func need(for subject: OperationKind, in scope: RuleScope) -> Need {
        if subject == .sign(.typedData) { return scope.isForSafe ? .optional : .useless }
        guard subject == .sign(.transaction), !scope.permitsUnread else { return .useless }
        switch scope.network?.family.memos {
        case .nowhere, nil: return .useless
        case .inCallData: return scope.method == nil ? .useless : .optional
        case .inInstruction, .inOutput, .inField: return .optional
        }
    }

    init(_ node: JSONNode?, in scope: RuleScope) throws {
        arePermitted = try node?.truth() ?? scope.permitsUnread
        if let node, !arePermitted, scope.network?.family.memos == .inInstruction {
            throw node.refusal(.badRules, "cannot be false, because memos always pass on this chain")
        }
        demanding = try scope.payees()?.filter { $0.memo != nil } ?? []
        self.scope = scope
    }

    package func objection(to use: WalletUse, by caller: String) -> Wording? {
        guard !arePermitted, let intent = use.intent else { return nil }
        guard let memo = intent.memos.first(where: { !passes($0, in: intent) }) else { return nil }
        let what =
            switch memo.carrier {
            case .output: "\(memo.bytes.count) bytes of data in an OP_RETURN, which need"
            case .callData: "\(memo.bytes.count) bytes of data after the arguments, which need"
            case .tag: "a tag that no address in \"to\" has as its memo, and so needs"
            case .instruction, .note, .attachment: "a memo, which needs"
            }
        return "This has \(what) \"memo\": true"
    }

    private func passes(_ memo: Memo, in intent: Intent) -> Bool {
        if isDemanded(memo, in: intent) { return true }
        switch memo.carrier {
        case .instruction: return true
        case .output, .tag: return !scope.has(Receivers.self)
        case .note, .attachment: return false
        case .callData: return scope.method == .any || intent.kind == .typedData && !scope.judgesEffectsOfTypedData
        }
    }

    /// A field for memos belongs to the receiver: the tag of one exchange means a stranger's account at another.
    private func isDemanded(_ memo: Memo, in intent: Intent) -> Bool {
        guard intent.network.family.memos == .inField else { return demanding.contains { $0.memo == memo.bytes } }
        let receivers = intent.transfers.map(\.receiver.address) + intent.delegations.compactMap(\.target)
        return [.tag, .note].contains(memo.carrier) && !receivers.isEmpty
            && receivers.allSatisfy { demanding.contains(Payee($0, memo: memo.bytes)) }
    }

    package var statements: [Statement] { arePermitted ? [("memo", "any")] : [] }
}
