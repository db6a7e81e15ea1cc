// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import GatewayAPI
package import GatewayAccess
package import Quorum
package import Rules
package import Session

/// What a member can prove about the fleet's rules, from fresh statuses of its runs. The member's record gains what is
/// proven.
package struct ProvenRules: Sendable {
    /// The gateway reports the versions of other proposals, so it could use up all versions.
    private static let largestStep: UInt64 = 1000

    /// The rules that a proposal replaces, also if they are frozen or have expired; nil if their text is not proven.
    package let current: SigningRules?
    /// What the fleet knows about freezes, after it was shown the member's record.
    package let freezes: FreezeLog
    /// The gateway that was asked.
    package let address: GatewayAddress
    private let runs: [RunStatus]
    /// Later rules than this member's, which only the audit log shows.
    private var loggedVersion: UInt64?

    package init(at address: GatewayAddress, under manifest: CheckedManifest, in session: any ToolSession) async throws
    {
        let exchange = FreezeExchange(at: address, under: manifest, in: session)
        self.address = address
        runs = try await exchange.synchronize().map(\.status)
        freezes = runs.freezes
        current = try await Self.active(in: runs, at: address, under: manifest, in: session)
    }

    /// For a member who is about to propose or approve rules. If no enclave proves any, the audit log is asked, so that
    /// the change doesn't start from rules that have been replaced.
    ///
    /// - Parameter manifests: the member's, the oldest first.
    package init(
        toChangeAt address: GatewayAddress, under manifests: [CheckedManifest], _ accepted: any AttestationChoices,
        allowingUnreadLog: Bool, in session: any ToolSession
    ) async throws {
        let restore = try Restore(under: manifests, at: address, accepted, in: session)
        try await self.init(at: address, under: restore.present, in: session)
        if runs.allSatisfy({ $0.rulesValidUntil == nil }) {
            loggedVersion = try await restore.catchUp(allowingUnreadLog: allowingUnreadLog)
        }
    }

    /// The text comes from this member's record, or from the gateway. Today's members must have approved it, or an
    /// enclave must have signed its hash: after a change of members, those who approved it may have left.
    static func active(
        in runs: [RunStatus], at address: GatewayAddress, under manifest: CheckedManifest, in session: any ToolSession
    ) async throws(CommandFailure) -> SigningRules? {
        guard !runs.isEmpty else { return nil }
        let memory = RulesMemory(quorumKey: manifest.quorumKey.fingerprint, in: session)
        let seen = try memory.highestInForce
        func isActive(_ rules: SigningRules) -> Bool {
            RulesActivity(of: rules.mark, runs: runs, seen: seen) == .active
        }
        let known = try memory.approved(version: seen).flatMap { isActive($0.rules) ? $0 : nil }
        if known != nil || runs.lastActive.version > seen { try memory.forgetRestore() }
        // A gateway may have withheld approvals, without which the rules can't be loaded again.
        if let known, known.isComplete(under: manifest) { return known.rules }
        guard let held = await ApprovedRules.held(at: address, in: session), isActive(held.rules),
            held.rules.quorumKey == manifest.quorumKey.fingerprint,
            held.isComplete(under: manifest) || runs.contains(where: { $0.lastActive.hash == held.rules.hash })
        else { return known?.rules }
        let valid = held.checked(under: manifest)
        if !valid.approvals.isEmpty {
            try memory.rememberInForce(valid)
        } else if known == nil {
            // All its approvers have left, and a record needs an approval.
            try memory.rememberInForce(held)
        }
        return held.rules
    }

    /// No run takes new rules below this version, or the audit log shows that they would be outdated.
    package var lowestVersion: UInt64 { max(runs.map(\.nextVersion).max() ?? 1, loggedVersion.map { $0 + 1 } ?? 0) }

    /// What the approval of a proposal covers: the rules against which its changes are shown. Without their text, the
    /// whole proposal is shown.
    package var base: RulesMark { runs.lastActive }

    /// The void version that the approval of a proposal names. Unless one is open, it is below the active rules, so it
    /// ends no later freeze in the released form, and no earlier one keeps it from loading.
    package var liftsFreeze: UInt64 { freezes.openVoidedVersion ?? max(runs.lastActive.version, 1) - 1 }

    /// Whether a run holds these very rules, and they are not void. Signing may still be frozen.
    package func areInForce(_ rules: SigningRules) -> Bool {
        current?.hash == rules.hash && runs.contains(where: StateChange.rules(rules.mark).isActive)
    }

    /// Whether these rules have budgets, and no grant lasts as long as they do.
    package func lackGrant(_ rules: SigningRules) -> Bool {
        guard let holder = runs.holder, holder.custody == .held, let grant = holder.grant else {
            return !rules.budgets.isEmpty
        }
        return !rules.budgets.isEmpty && grant.validUntil < rules.validUntil
    }

    /// The lowest version that the runs and this member would take for new rules, and that no proposal has.
    package func freeVersion(
        for rules: SigningRules, after others: [RulesProposal], in session: any ToolSession
    ) throws(CommandFailure) -> UInt64 {
        let next = try max(lowestVersion, RulesMemory(quorumKey: rules.quorumKey, in: session).nextVersion())
        let taken = others.map { UInt64($0.version) }.filter { $0 < max(next, rules.version) + Self.largestStep }
        return max(next, (taken.max() ?? 0) + 1)
    }

    /// The rules from which a change starts. After a restart, the enclave has no rules, and requires at least those
    /// that were active.
    package func rulesToChange(
        under manifest: CheckedManifest, in session: any ToolSession
    ) throws(CommandFailure) -> SigningRules {
        if let current { return current }
        if let seen = try Self.lastSeen(under: manifest, in: session) {
            // After a restore, the member has been told that these are outdated, and the whole proposal is shown.
            let restored = try RulesMemory(quorumKey: seen.quorumKey, in: session).lowestAfterRestore
            if max(seen.version, restored) + 1 >= lowestVersion { return seen }
        }
        throw .failed(
            "Can't verify which rules are active. Nothing was proposed.",
            hint: "Ask a member who approved the active rules to run this command. To create your first rules, run "
                + "renclave rules new.")
    }

    /// The newest rules that the member has seen in force, if ``current`` is not proven.
    package static func lastSeen(
        under manifest: CheckedManifest, in session: any ToolSession
    ) throws(CommandFailure) -> SigningRules? {
        let memory = RulesMemory(quorumKey: manifest.quorumKey.fingerprint, in: session)
        return try memory.approved(version: memory.highestInForce)?.rules
    }
}
