// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import GatewayAPI
package import GatewayAccess
import Intent
import Protocol
import Quorum
package import Rules
package import Session
import TextFormats

/// How many approvals in the inbox would stop counting under new rules. It only informs: the enclave decides, by
/// writing each text again from a request that only its caller has.
package struct VoidedApprovals: Equatable, Sendable {
    package private(set) var certain = 0
    /// Those for which it depends on the rule that will match their request.
    package private(set) var possible = 0

    /// These lines of a rule are compared separately, or don't affect the text that approvers sign.
    private static let otherLabels: Set<RuleLine.Label> = [.callers, .budget, .approvers, .passkeys, .to]

    package init(among entries: [InboxEntry], from old: SigningRules, to new: SigningRules) {
        let renamed = Self.recipients(of: old).symmetricDifference(Self.recipients(of: new)).map(\.address)
        let relisted = Self.allowlists(of: old).symmetricDifference(Self.allowlists(of: new)).map(\.address)
        let (renamedWords, relistedWords) = (Self.words(for: renamed), Self.words(for: relisted))
        let changedCallers = Set(old.callers.map(\.name).filter { Self.differ(old, new, for: $0) })
        for entry in entries where entry.state == .waiting || entry.state == .approved {
            let (text, given) = (entry.text, entry.signatures)
            guard !given.isEmpty else { continue }
            let words = Self.words(in: text)
            guard let rule = Self.rule(of: text, in: new), words.isDisjoint(with: renamedWords) else {
                certain += given.count
                continue
            }
            let lost = given.count { !Self.stillCounts($0, under: rule, from: old, to: new) }
            certain += lost
            if changedCallers.contains(text.caller) || !words.isDisjoint(with: relistedWords) {
                possible += given.count - lost
            }
        }
    }

    /// What a member reads before approving `new`. It's empty only if no approval is known to be affected.
    ///
    /// - Parameter address: nil if there is no gateway to ask.
    package static func warnings(
        from old: SigningRules?, to new: SigningRules, at address: GatewayAddress?, in session: any ToolSession
    ) async -> [String] {
        guard let old, old.version < new.version, old.rules.contains(where: { $0.approvals > 0 }) else { return [] }
        let unknown = "Note: Can't tell how many pending approvals these rules void"
        guard let address else { return ["\(unknown), because that needs a gateway and your quorum file."] }
        do {
            let entries = try await GatewayClient.withClients(of: [address], in: session) { try await $0[0].inbox() }
            return VoidedApprovals(among: entries, from: old, to: new).warnings
        } catch {
            let cause = (error as? CommandFailure)?.sentence ?? "The inbox can't be read."
            return ["\(unknown). \(cause)"]
        }
    }

    private var warnings: [String] {
        func number(_ count: Int) -> String { ApprovalText.words(forApprovals: count).withThousands }
        let effect: String
        switch (certain, possible) {
        case (0, 0): return []
        case (_, 0): effect = "void \(number(certain))"
        case (0, _): effect = "may void up to \(number(possible))"
        default: effect = "void \(number(certain)), and may void up to \(number(certain + possible)),"
        }
        return [
            "Warning: These rules \(effect) of pending requests, which people must then approve again. To see those "
                + "requests, run: renclave inbox"
        ]
    }

    /// nil unless new rules still have this caller's rule, with the same terms in its text.
    private static func rule(of text: ApprovalText, in rules: SigningRules) -> Rule? {
        rules.rules.first { rule in
            rule.name == text.rule && rule.callers.names.contains(text.caller) && rule.approvals == text.needed
                && (text.isForMembers || rule.approvalTerms.mostPasskeys == text.mostPasskeys)
        }
    }

    private static func stillCounts(
        _ given: ApproverSignature, under rule: Rule, from old: SigningRules, to new: SigningRules
    ) -> Bool {
        let before = old.approvers.first { $0.isNamed(given.name) }
        let after = new.approvers.first { $0.isNamed(given.name) }
        // A member's key is in the manifest, so they need no entry.
        let isMember = before == nil || before?.member != nil
        guard rule.approvalTerms.names?.contains(given.name) ?? isMember else { return false }
        guard let assertion = given.assertion else { return isMember || before?.key == after?.key }
        return before?.passkey == after?.passkey
            && (assertion.listPath == nil || rule.approvalTerms.acceptsPasskeyLists)
    }

    /// An address with its own name, or with that of a rule that lists it.
    private struct Listing: Hashable {
        let name: String
        let address: Address
    }

    private static func recipients(of rules: SigningRules) -> Set<Listing> {
        Set(rules.names.addresses.map { Listing(name: $0.name, address: $0.address) })
    }

    private static func allowlists(of rules: SigningRules) -> Set<Listing> {
        Set(
            rules.rules.flatMap { rule in
                (rule.receivers.payees ?? []).map { Listing(name: rule.name, address: $0.address) }
            })
    }

    /// Whether another rule could match a caller's requests, or an asset or a wallet could get another name.
    private static func differ(_ old: SigningRules, _ new: SigningRules, for caller: String) -> Bool {
        func conditions(_ rules: SigningRules) -> [[String]] {
            rules.rules.filter { $0.callers.names.contains(caller) }.map { rule in
                [rule.name, "\(rule.receivers.payees == nil)"]
                    + rule.lines.filter { !otherLabels.contains($0.label) }.map(\.text)
            }
        }
        func vocabulary(_ rules: SigningRules) -> Set<String> { Set(rules.vocabularyStatements.map(\.text)) }
        let removedRecipients = Set(old.names.addresses).subtracting(new.names.addresses).count
        return conditions(old) != conditions(new)
            || vocabulary(old).subtracting(vocabulary(new)).count > removedRecipients
    }

    private static func words(for addresses: [Address]) -> Set<String> {
        Set(addresses.map { $0.description.lowercased() })
    }

    private static func words(in text: ApprovalText) -> Set<String> {
        let lines = (text.summary + text.details).map { $0.text.lowercased() }
        return Set(lines.flatMap { line in line.split { " ,;()".contains($0) }.map { String($0) } })
    }
}
