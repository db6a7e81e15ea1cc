// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAccess
import Intent
package import Members
import Quorum
import QuotedText
import Rules
package import Session
package import TextFormats

extension RulesDraft {
    /// How a person approves.
    package enum Credential {
        /// As the document or the manifest already says.
        case known
        /// An entry for `approvers`, from a file.
        case entry(JSONValue)
        /// It replaces any passkey that they have.
        case passkey(NamedPasskey)
    }

    /// Lets a person approve under rules. Only members approve exports and hand-overs.
    ///
    /// - Parameter passkeys: the new value of that field; nil to leave it, unless a new passkey would count nowhere.
    package mutating func addApprover(
        _ name: String, _ credential: Credential, passkeys: Int?, to choice: Choice
    ) throws(CommandFailure) {
        let chosen = try places(choice) { $0.approvals > 0 && $0.kind.allowed.isDisjoint(with: [.export, .delegate]) }
        if chosen.isEmpty {
            remarks.append(
                """
                Note: No rule accepts approvals from \(name.quoted) yet. To add them to a rule that requires \
                approvals, pass --rule NAME.
                """)
        }
        switch credential {
        case .known: break
        case .entry(let entry): text.append(entry, to: "approvers")
        case .passkey(let new):
            set(new.json, as: "passkey", of: name)
            if passkeys == nil { countOnePasskey(of: name, in: chosen) }
        }
        nameKeyOfMember(name)
        if let passkeys { setPasskeys(passkeys, in: chosen) }
        try list(name, in: chosen)
        let alone = chosen.filter { before.rules[$0].approvals == 1 && !list("approvers", of: $0).isEmpty }
        guard choice == .fitting, !alone.isEmpty, alone.count < chosen.count else { return }
        remarks.append(
            "Warning: One approval is enough in \(names(of: alone)), so \(name.quoted) can approve those "
                + "requests alone. To undo that: renclave rules remove approver \(name.shellWord) --rule NAME")
    }

    /// Rules that accept some passkeys, but fewer than their approvers have.
    package struct PasskeyShortage {
        fileprivate let person: String
        fileprivate let places: [Int]
        /// Their names, for a message.
        fileprivate let rules: String
        /// How many passkeys would have to count.
        fileprivate let count: Int
        /// Whether passkeys alone could then approve.
        fileprivate let needsNoKey: Bool

        /// What it means for the person.
        package var words: String {
            "Fewer than \(count) approvals can come from passkeys in \(rules), so the passkey of \(person.quoted) "
                + "won't count after others have used theirs."
        }

        /// What a member is asked.
        package var question: String {
            needsNoKey ? "Should \(count) passkeys be enough, without anyone's key?" : "Should \(count) passkeys count?"
        }
    }

    /// Where a person's passkey doesn't count after those of the other approvers.
    package func passkeyShortages(for name: String) throws(CommandFailure) -> [PasskeyShortage] {
        let now = try RulesMistakes.read(text.bytes, under: manifest) { _ in [] }
        var byCount: [Int: [Int]] = [:]
        for (place, rule) in now.rules.enumerated() where rule.kind.allowed.isDisjoint(with: [.export, .delegate]) {
            let terms = rule.approvalTerms
            let holders = now.approvers.filter { person in
                person.passkey != nil && terms.names?.contains(person.name) ?? (person.member != nil)
            }
            let useful = min(holders.count, rule.approvals)
            guard terms.mostPasskeys > 0, terms.mostPasskeys < useful, holders.contains(where: { $0.isNamed(name) })
            else { continue }
            byCount[useful, default: []].append(place)
        }
        return byCount.sorted { $0.key < $1.key }.map { count, places in
            PasskeyShortage(
                person: name, places: places, rules: names(of: places), count: count,
                needsNoKey: places.contains { now.rules[$0].approvals == count })
        }
    }

    /// Leaves the rules as they are, and tells the author how to change them later.
    package mutating func warn(of shortage: PasskeyShortage) {
        let rules = shortage.places.map { "--rule \(before.rules[$0].name.shellWord)" }
        let options = ["--passkeys \(shortage.count)"] + rules + hintOptions.map(\.shellWord)
        remarks.append(
            "Warning: \(shortage.words) To change that: renclave rules add approver \(shortage.person.shellWord) "
                + options.joined(separator: " "))
    }

    /// Lets that many approvals come from passkeys.
    package mutating func acceptPasskeys(_ shortage: PasskeyShortage) {
        setPasskeys(shortage.count, in: shortage.places)
    }

    /// Lets a person freeze with their key or passkey, or ends that.
    package mutating func setMayFreeze(_ mayFreeze: Bool, of name: String) throws(CommandFailure) {
        // Only a member approves without an entry.
        guard let entry = text.entry(in: "approvers", name) else {
            throw .failed(
                """
                \(name.quoted) has no passkey, and members can always freeze signing with their key. Nothing was \
                written.
                """,
                hint: "To set up a passkey, invite them with: renclave inbox invite \(name.shellWord)")
        }
        guard mayFreeze else { return text.remove(entry + ["may_freeze"]) }
        text.set("may_freeze", to: .bool(true), in: entry)
    }

    private mutating func set(_ value: JSONValue, as field: String, of name: String) {
        if text.entry(in: "approvers", name) == nil { text.append(.fields(["name": .string(name)]), to: "approvers") }
        if let entry = text.entry(in: "approvers", name) { text.set(field, to: value, in: entry) }
    }

    /// A member's passkey counts only if its entry has the fingerprint of their key.
    private mutating func nameKeyOfMember(_ name: String) {
        guard let key = manifest?.manifestSet.people.first(where: { $0.0 == name })?.1,
            let entry = text.entry(in: "approvers", name), !before.approvers.contains(where: { $0.isNamed(name) }),
            !text.has(entry + ["member"]), !text.has(entry + ["public_key"])
        else { return }
        text.set("member", to: .hex(key.fingerprint), in: entry)
        remarks.append("Note: \(name.quoted) is a member, so this passkey approves on that member's behalf.")
    }

    /// A rule that says `"passkeys": 0` stays as it is, and so does one that a passkey could then meet alone.
    private mutating func countOnePasskey(of name: String, in chosen: [Int]) {
        guard !chosen.isEmpty, chosen.allSatisfy({ before.rules[$0].approvalTerms.mostPasskeys == 0 }) else { return }
        let open = chosen.filter { before.rules[$0].approvals > 1 && !text.has(["rules", .element($0), "passkeys"]) }
        setPasskeys(1, in: open)
        remarks.append(
            open.isEmpty
                ? "Note: To accept passkeys in \(names(of: chosen)): renclave rules add approver "
                    + "\(name.shellWord) --passkeys 1"
                : "Note: One of the approvals may now come from a passkey in \(names(of: open)). Use --passkeys "
                    + "to change that number.")
    }

    private mutating func setPasskeys(_ count: Int, in places: [Int]) {
        for place in places { text.set("passkeys", to: .number(count), in: ["rules", .element(place)]) }
        let unfit = places.filter {
            before.rules[$0].approvalTerms.acceptsPasskeyLists && !before.rules[$0].canAcceptLists(passkeys: count)
        }
        guard !unfit.isEmpty else { return }
        for place in unfit { text.remove(["rules", .element(place), "passkey_lists"]) }
        remarks.append("Note: Passkeys no longer approve whole lists in \(names(of: unfit)). \(Self.listRequirement)")
    }

    private static let listRequirement =
        "For lists, a rule must accept passkeys, and have a budget or require an approval by key."

    /// Lets one touch of any passkey approve a whole list, or ends that, in rules under which a person approves.
    package mutating func setPasskeyLists(_ accepts: Bool, of name: String, in choice: Choice) throws(CommandFailure) {
        let now = try RulesMistakes.read(text.bytes, under: manifest) { _ in [] }
        let isMember = !now.approvers.contains { $0.isNamed(name) && $0.member == nil }
        let own = now.rules.filter { $0.approvals > 0 && $0.approvalTerms.names?.contains(name) ?? isMember }
        let chosen = try places(choice) { rule in own.contains { $0.name == rule.name } }
        guard accepts else {
            for place in chosen { text.remove(["rules", .element(place), "passkey_lists"]) }
            return
        }
        let fit = chosen.filter { now.rules[$0].canAcceptLists(passkeys: now.rules[$0].approvalTerms.mostPasskeys) }
        let unfit = chosen.filter { !fit.contains($0) }
        let scope = unfit.isEmpty ? "any rule of \(name.quoted)" : names(of: unfit)
        let refusal = "Passkeys can't approve whole lists in \(scope). \(Self.listRequirement)"
        guard !fit.isEmpty, unfit.isEmpty || choice == .fitting else {
            throw .failed(
                refusal, hint: "Add --passkeys NUMBER, with a number below the rule's approvals if it has no budget.")
        }
        for place in fit { text.set("passkey_lists", to: .bool(true), in: ["rules", .element(place)]) }
        remarks.append("Note: In \(names(of: fit)), every approver's passkey can approve a whole list with one touch.")
        if !unfit.isEmpty { remarks.append("Note: \(refusal)") }
    }

    /// A rule without a list counts all members. To count another person, it must list them all.
    private mutating func list(_ name: String, in chosen: [Int]) throws(CommandFailure) {
        let withList = chosen.filter { before.rules[$0].approvalTerms.names != nil }
        add(name, to: "approvers", of: withList)
        let ofMembers = chosen.filter { !withList.contains($0) }
        guard !ofMembers.isEmpty else { return }
        guard let members = manifest?.manifestSet.people.map(\.0) else {
            throw .misuse(
                """
                Adding an approver requires listing the members in the rules too. Specify your quorum file with \
                --quorum.
                """)
        }
        guard !members.contains(name) else { return }
        for person in members + [name] { add(person, to: "approvers", of: ofMembers) }
        remarks.append(
            "Note: The current members are now listed by name in \(names(of: ofMembers)). If a member joins "
                + "later, add them with: renclave rules add approver NAME")
    }
}

extension Rule {
    fileprivate func canAcceptLists(passkeys: Int) -> Bool {
        passkeys > 0 && (passkeys < approvals || !budgets.isEmpty)
    }
}
