// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAccess
import Quorum
import Rules
import TextFormats

/// Who approves under a new rule: the people who do so under every comparable rule, or else the members.
struct UsualApprovers {
    /// nil for the members.
    private(set) var names: [String]?
    private(set) var passkeys = 0
    private(set) var acceptsLists = false
    /// People without a share who approve under only some of those rules.
    private(set) var leftOut: [String] = []
    private(set) var approvals: Int

    /// Rules with budgets are not comparable: their approvers are trusted only up to an amount.
    ///
    /// - Parameter ceilings: those that are comparable all the same, because the new rule is a ceiling too.
    init(in document: SigningRules, of caller: String, members: CheckedMembers, ceilings: [Rule] = []) {
        approvals = Int(members.threshold)
        var all = document.rules.filter {
            $0.kind.reliesOnApprovers && $0.kind.allowed.isDisjoint(with: [.export, .delegate])
        }
        all += ceilings.filter { $0.approvals >= members.threshold }
        let ofCaller = all.filter { $0.callers.names.contains(caller) }
        let models = ofCaller.isEmpty ? all : ofCaller
        guard !models.isEmpty else { return }
        let memberNames = Set(members.people.map(\.0))
        let lists = models.map { $0.approvalTerms.names ?? memberNames }
        let listed = Set(lists.joined())
        let common = listed.filter { name in lists.allSatisfy { $0.contains(name) } }
        let needed = max(approvals, models.map(\.approvals).max() ?? 0)
        if common.count >= needed {
            approvals = needed
            names = models.allSatisfy { $0.approvalTerms.names == nil } ? nil : common.sorted()
            passkeys = models.map(\.approvalTerms.mostPasskeys).min() ?? 0
            acceptsLists = models.allSatisfy(\.approvalTerms.acceptsPasskeyLists)
        }
        leftOut = listed.subtracting(memberNames).subtracting(names ?? []).sorted()
    }

    /// For the rule that follows a limit.
    var fields: [JSONMember] {
        Self.fields(approvals: approvals, names: names, passkeys: passkeys, lists: acceptsLists)
    }

    static func fields(approvals: Int, names: [String]?, passkeys: Int, lists: Bool = false) -> [JSONMember] {
        DailyRules.members([
            ("approvals", .number(approvals)), ("approvers", names.map { .array($0.map(JSONValue.string)) }),
            ("passkeys", passkeys == 0 ? nil : .number(passkeys)),
            ("passkey_lists", lists && passkeys > 0 ? .bool(true) : nil),
        ])
    }
}
