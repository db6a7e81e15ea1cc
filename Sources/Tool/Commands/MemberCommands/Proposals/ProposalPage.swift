// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import CommandKit
import Contract
package import GatewayAPI
import GatewayAccess
package import Members
package import Quorum
import RuleAnalysis
package import Rules
import Session
import TextFormats

/// What a person reads of a proposal, the same for `rules propose`, `inbox approve` and `inbox show`.
package struct ProposalPage {
    private static let linesInView = 8

    let rules: SigningRules
    let proven: ProvenRules
    let manifest: CheckedManifest
    let session: CommandSession

    /// - Parameter rules: those of the proposal.
    package init(rules: SigningRules, proven: ProvenRules, manifest: CheckedManifest, session: CommandSession) {
        self.rules = rules
        self.proven = proven
        self.manifest = manifest
        self.session = session
    }

    /// A terminal shows the end of a long screen, so the change against the rules in force comes last.
    package func show(
        _ reported: RulesProposal, whole: Bool, keepsFreeze: Bool = false, say: (String) -> Void
    ) async throws {
        let memory = RulesMemory(quorumKey: rules.quorumKey, in: session)
        var head = InboxPage(for: session.output)
        head.addHead(of: reported, as: rules, approvals: approved(in: reported), under: manifest, isWhole: whole)
        head.lines.forEach(say)
        let predecessors = try await memory.predecessors(of: rules, under: manifest, at: nil)
        let comparison =
            whole
            ? RulesComparison(of: rules, with: predecessors.reversed())
            : RulesComparison(briefOf: rules, with: predecessors.reversed(), active: proven.current)
        let isInForce = proven.areInForce(rules)
        // Of rules in force, only the member's own approval shows that they have read them.
        let knowsRest = try isInForce ? memory.hasApproved(proposal: rules) : proven.current != nil
        let showsAllRules = whole || !knowsRest
        if predecessors.isEmpty, showsAllRules { ([""] + comparison.lines).forEach(say) }
        if showsAllRules { ([""] + LabelledLines(whole ? rules.page : rules.briefPage).lines).forEach(say) }
        if showsAllRules, !whole { say("To see every condition of these rules, add --whole.") }
        let known = showsAllRules ? [] : proven.current?.remarks.all ?? []
        let lookAlikes = rules.lookAlikeWarnings.filter { !known.contains($0) }
        for remark in rules.remarks.all where !known.contains(remark) && !lookAlikes.contains(remark) {
            say(remark.line)
        }
        rules.remarkOnGrant(under: manifest, by: "renclave inbox approve", to: session.output)
        if !showsAllRules || !predecessors.isEmpty { ([""] + comparison.lines).forEach(say) }
        try await comparisons().forEach(say)
        say("")
        if proven.current == nil, !predecessors.isEmpty {
            say("Warning: Can't verify which rules this proposal replaces. Read all the rules above.")
        }
        if let current = proven.current { rules.warnings(ofKeysImportedSince: current).forEach(say) }
        if let current = proven.current { rules.warnings(ofCeilingsLostSince: current).forEach(say) }
        for warning in lookAlikes { say(warning.line) }
        // On a short screen, each change's own mark is still in view.
        let isLong = showsAllRules || comparison.lines.count > Self.linesInView
        if comparison.permitsMore, isLong { say("Warning: These rules permit MORE than before.") }
        let bases = proven.current.map { [$0] } ?? predecessors.map(\.rules)
        try await UndoneRemovals(by: rules, since: bases, at: proven.address, in: session).lines.forEach(say)
        await VoidedApprovals.warnings(from: bases.first, to: rules, at: proven.address, in: session).forEach(say)
        if isInForce, proven.lackGrant(rules) {
            say(
                """
                These rules are active, but their budgets still need a grant. Members give it by approving this \
                proposal.
                """)
        }
        if proven.freezes.isFrozen { say(proven.freezes.warning(isKept: keepsFreeze)) }
    }

    /// A proposer can be mistaken too, so each member compares new keys and wallets.
    private func comparisons() async throws -> [String] {
        guard !proven.areInForce(rules), !rules.comparisons(since: proven.current, uploads: []).isEmpty,
            let address = try Profiles(in: session).invitedAddress()
        else { return [] }
        let uploads = (try? await Uploads(at: address, in: session))?.all ?? []
        let rows = LabelledLines(rules.comparisons(since: proven.current, uploads: uploads))
        return ["", "Confirm these with their owners, in person or by phone:"] + rows.lines.map { "  \($0)" }
    }

    /// The valid approvals that add up with one that is given now.
    func approved(in reported: RulesProposal) -> [RulesApproval] {
        var given = reported.approvals.map(\.given).filter { $0.lifts(freezeOf: proven.freezes.openVoidedVersion ?? 0) }
        if reported.state == .waiting { given.removeAll { $0.base != proven.base } }
        return rules.valid(given, under: manifest)
    }
}

extension FreezeLog {
    /// For a member who is about to approve rules.
    func warning(isKept: Bool) -> String {
        let effect =
            isKept
            ? "Your approval won't lift the freeze."
            : "Your approval ENDS THE FREEZE. Find out why signing was frozen first."
        return "WARNING: Signing is FROZEN \(TerminalText.printable(words)). \(effect)"
    }
}
