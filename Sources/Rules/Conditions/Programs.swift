// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent
import Networks

/// The programs whose instructions may pass unread.
package struct Programs: ContentCondition {
    package static let name = "programs"

    /// nil for all.
    package let permitted: Set<Address>?
    private let scope: RuleScope

    static func need(for subject: OperationKind, in scope: RuleScope) -> Need {
        subject == .sign(.transaction) && scope.network?.family.corePrograms != nil && !scope.permitsUnread
            ? .optional : .useless
    }

    init(_ node: JSONNode?, in scope: RuleScope) throws {
        let core = scope.network?.family.corePrograms ?? []
        let listed = try node?.set { entry -> Address? in
            let program = try entry.string() == "*" ? nil : try scope.address(entry)
            guard scope.approvals > 0 || program.map({ !core.contains($0.description) }) == true else {
                throw entry.refusal(.badRules, "can move all that the wallet owns, so the rule needs \"approvals\"")
            }
            return program
        }
        permitted = listed?.contains(nil) == true ? nil : Set((listed ?? []).compactMap(\.self))
        self.scope = scope
    }

    package func objection(to use: WalletUse, by caller: String) -> Wording? {
        guard let permitted, !scope.permitsUnread, let intent = use.intent else { return nil }
        for unread in intent.unread {
            guard case .instruction(let instruction) = unread.reach, !permitted.contains(instruction.program) else {
                continue
            }
            return "The enclave cannot read \(instruction.place), of the program \(instruction.program): \(unread.why)"
        }
        return nil
    }

    /// Whether the field has the program that carries out a hand-over.
    func lists(programOf delegation: Delegation) -> Bool {
        guard let instruction = delegation.instruction else { return false }
        guard let permitted else { return true }
        return permitted.contains(instruction.program)
    }

    package var statements: [Statement] {
        guard permitted?.isEmpty != true else { return [] }
        return [
            ("programs", "\(permitted?.map(scope.text).listed ?? "ANY"); UNREAD, so no limit holds for what they do")
        ]
    }
}
