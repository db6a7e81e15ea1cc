// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent
import Networks

/// The programs whose instructions may pass unread.
package struct Programs: ContentCondition {
    static let name = ConditionName.programs

    /// nil for all.
    package let permitted: Set<Address>?
    private let kind: RuleKind

    static func need(for subject: OperationKind, in rule: WrittenRule) -> Need {
        subject == .sign(.transaction) && rule.family?.corePrograms != nil && !rule.kind.permitsUnread
            ? .optional : .useless
    }

    init(_ rule: WrittenRule) throws {
        let core = rule.family?.corePrograms ?? []
        let listed = try rule[Self.name]?.set { entry -> Address? in
            let program = try entry.string() == "*" ? nil : try rule.names.address(entry)
            guard rule.kind.reliesOnApprovers || program.map({ !core.contains($0.description) }) == true else {
                throw entry.refusal(
                    .badRules,
                    #"allows a program that can move everything in the wallet, so the rule needs "approvals""#)
            }
            return program
        }
        permitted = listed?.contains(nil) == true ? nil : Set((listed ?? []).compactMap(\.self))
        kind = rule.kind
    }

    func objection(to use: WalletUse, by caller: String) -> Wording? {
        guard let permitted, !kind.permitsUnread, let intent = use.intent else { return nil }
        for unread in intent.unread {
            guard case .instruction(let instruction) = unread.reach, !permitted.contains(instruction.program) else {
                continue
            }
            return """
                The program \(instruction.program) isn't on the allowlist of \(TheRule.inline). The enclave can't read \
                \(instruction.place): \(unread.why)
                """
        }
        return nil
    }

    /// Whether the instructions of the stake program may pass unread.
    package var passesStaking: Bool {
        guard let permitted, !kind.permitsUnread else { return true }
        return permitted.contains { $0.description == SolanaProgram.stake.rawValue }
    }

    /// Whether the field has the program that carries out a hand-over.
    func lists(programOf delegation: Delegation) -> Bool {
        guard let instruction = delegation.instruction else { return false }
        guard let permitted else { return true }
        return permitted.contains(instruction.program)
    }

    func lines(in names: RuleNames) -> [RuleLine] {
        guard permitted?.isEmpty != true else { return [] }
        let programs = permitted?.map(names.text).listed ?? "ANY"
        return [RuleLine(.programs, "\(programs); UNREAD, so no limits apply to what they do")]
    }
}
