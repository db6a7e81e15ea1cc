// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Networks
import RuleAnalysis
import Rules
import TextFormats
import VectorKit

// Scenes in which the order matters: the rules are for nearly the same requests, and require different things.
extension Scene {
    /// Two rules for the first model, one for the second, and one for all that is unread, in any order.
    init(orderedWithSeed seed: UInt64, among specimens: [Specimen]) {
        self.init(seed: seed, ruleCount: 2, flaws: 0, among: specimens)
        furtherRequests = specimens.filter { specimen in
            specimen.network == network && !Specimen.all.contains { $0.description == specimen.description }
        }
        let written = rules
        rules = []
        for rule in [narrowed(written[0]), widened(written[0]), written[1], lastResort()] {
            let place = random.oneIn(4) ? random.any(of: Array(0...rules.count)) : rules.count
            var rule = requiringAnything(rule)
            rule.merge(["name": .string("\(rules.count)"), "callers": ["app"]]) { $1 }
            rules.insert(rule, at: place)
            if (try? SigningRules(document)) == nil { rules.remove(at: place) }
        }
    }

    private mutating func narrowed(_ rule: Fields) -> Fields {
        random.oneIn(2) ? rule : rule.filter { !["also", "memo", "programs"].contains($0.key) }
    }

    private mutating func widened(_ rule: Fields) -> Fields {
        var rule = rule
        switch random.next() % 4 {
        case 0 where network.family.memos != .nowhere: rule["memo"] = true
        case 1 where !network.family.features.isEmpty: rule["also"] = .texts(network.family.features.map(\.rawValue))
        case 2: rule["to"] = nil
        default: break
        }
        return rule
    }

    private mutating func lastResort() -> Fields {
        [
            "seed_types": ["hot"], "chain": .string(network.name), "approvals": 1,
            "allows": .texts(random.any(of: [["unread"], ["unread", "delegate"]])),
        ]
    }

    /// The rule with other approvals and budgets, where it can have them.
    private mutating func requiringAnything(_ rule: Fields) -> Fields {
        var rule = rule
        let words = rule["allows"].map { String(decoding: $0.compact(), as: UTF8.self) } ?? ""
        let isCountable = rule["programs"] == nil && !words.contains("unread") && !words.contains("delegate")
        for field in ["approvers", "passkeys"] { rule[field] = nil }
        if isCountable, random.oneIn(2) {
            let period = random.any(of: ["daily", "hourly"])
            rule["budgets"] = .array(budgets.compactMap { $0["name"] }.filter { $0.text?.hasPrefix(period) == true })
            rule["approvals"] = random.any(of: [nil, nil, 1, 2])
            if network.family.hasManyCoins, rule["domain"] == nil {
                rule["chain_ids"] = value(of: "chain_ids", models[0])
            }
        } else if rule["approvals"] != nil || random.oneIn(2) {
            rule["approvals"] = random.any(of: [1, 2])
        }
        if isCountable, rule["approvals"] != nil, random.oneIn(3) {
            for field in ["approvers", "passkeys"] { rule[field] = value(of: field, models[0]) }
        }
        return rule
    }

    /// The scene without a rule, with that rule first, with other approvals for it, and with any other change of it.
    mutating func variants(ofRule place: Int) -> [Scene] {
        var (without, moved, approved, changed) = (self, self, self, self)
        without.rules.remove(at: place)
        moved.rules.insert(moved.rules.remove(at: place), at: 0)
        approved.rules[place]["approvals"] = rules[place]["approvals"] == 1 ? 2 : 1
        change(&changed.rules[place])
        return [without, moved, approved, changed]
    }

    /// Lets the first rule deploy too, with budgets and a limit for fees that name no chain.
    mutating func letFirstRuleDeploy() {
        rules[0].merge(["allows": ["transaction", "deploy"], "max_fee": "400000"]) { $1 }
        for field in ["chain_ids", "max_value", "approvals", "approvers", "passkeys"] { rules[0][field] = nil }
        for field in ["max_amount", "budgets"] { rules[0][field] = value(of: field, models[0]) }
    }
}
