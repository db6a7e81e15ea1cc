// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import GatewayAccess
package import Quorum
package import Rules
package import Session

/// What a member can prove about the fleet's rules, from fresh statuses of its runs. The member's record gains what is
/// proven.
package struct ProvenRules: Sendable {
    /// The rules that a proposal replaces, also if they are frozen or have ended; nil if their text is not proven.
    package let current: SigningRules?
    /// The version that a standing freeze voids.
    package let frozenVersion: UInt64?
    /// No run takes rules below this version.
    package let lowestVersion: UInt64
    /// When the grant that a run holds ends, in milliseconds since 1970.
    private let grantEnd: Int64?
    /// The highest version that later rules are known to have replaced.
    private let replacedVersion: UInt64

    package init(at address: GatewayAddress, under manifest: CheckedManifest, in session: any ToolSession) async throws
    {
        let quorumKey = manifest.quorumKey
        let memory = RulesMemory(quorumKey: quorumKey.fingerprint, in: session)
        let (runs, history) = try await GatewayClient.withClient(of: address, in: session) { client in
            let runs = try await client.runs(of: quorumKey)
            return (runs, try await FreezeHistory(of: quorumKey, runs: runs, asking: client, in: session))
        }
        try memory.rememberFreeze(among: runs)
        let statuses = runs.map(\.status)
        // A run without rules names the lowest version that it would load.
        let used = statuses.filter { $0.isFrozen || $0.rulesValidUntil != nil }.map { UInt64($0.rulesVersion) }.max()
        lowestVersion = max(statuses.map { UInt64($0.rulesVersion) }.max() ?? 0, (used ?? 0) + 1)
        let frozen = statuses.filter(\.isFrozen) + [try history.standingFreeze?.status].compactMap(\.self)
        frozenVersion = frozen.map { UInt64($0.rulesVersion) }.max()
        grantEnd = runs.holder.flatMap { $0.status.custody == .held ? $0.status.grant?.validUntil : nil }
        if let used, try used >= memory.highestInForce {
            let isHeld = statuses.contains { $0.hasRules(above: 0) && $0.rulesVersion == used }
            current = try await Self.rules(
                ofVersion: used, isHeld: isHeld, at: address, under: manifest, memory, in: session)
        } else {
            current = nil
        }
        // The record also has what a gateway has only reported, so a fresh status goes first.
        let inForce = statuses.filter { $0.hasRules(above: 0) }.map { UInt64($0.rulesVersion) }.max()
        replacedVersion = try max(inForce ?? memory.highestInForce, 1) - 1
    }

    /// A status proves only the version. The text is proven by today's members, or else by this member's record.
    ///
    /// - Parameter isHeld: whether a run signs by that version. A frozen one may be a draft that was never loaded, so
    ///   its text serves only a member who has approved it.
    private static func rules(
        ofVersion version: UInt64, isHeld: Bool, at address: GatewayAddress, under manifest: CheckedManifest,
        _ memory: RulesMemory,
        in session: any ToolSession
    ) async throws -> SigningRules? {
        if try memory.wasInForce(version), let known = try memory.approved(version: version) { return known.rules }
        guard let held = await ApprovedRules.held(at: address, in: session), held.rules.version == version,
            held.rules.quorumKey == manifest.quorumKey.fingerprint, held.isComplete(under: manifest)
        else { return nil }
        guard isHeld else {
            let own = try memory.proposal(version: version) ?? memory.approved(version: version)
            return own?.rules.hash == held.rules.hash ? held.rules : nil
        }
        try memory.rememberInForce(held.checked(under: manifest))
        return held.rules
    }

    /// What the approval of a proposal names. It is a standing freeze only if the member is shown ``frozenVersion``.
    /// Otherwise it is below the rules in force, so it ends no later freeze, and no earlier one keeps it from loading.
    package var liftsFreeze: UInt64 { max(frozenVersion ?? 0, replacedVersion) }

    /// Whether a run signs by these very rules.
    package func areInForce(_ rules: SigningRules) -> Bool {
        current?.hash == rules.hash && frozenVersion ?? 0 < rules.version
    }

    /// Whether these rules have budgets, and no grant lasts as long as they do.
    package func lackGrant(_ rules: SigningRules) -> Bool { !rules.budgets.isEmpty && grantEnd ?? 0 < rules.validUntil }

    /// The lowest version that both the runs and this member would take for rules that the member has not seen.
    package func nextVersion(for rules: SigningRules, in session: any ToolSession) throws(CommandFailure) -> UInt64 {
        let memory = RulesMemory(quorumKey: rules.quorumKey, in: session)
        return try max(lowestVersion, (frozenVersion ?? 0) + 1, memory.nextVersion())
    }

    /// The newest rules that the member has seen in force, if ``current`` is not proven.
    package static func lastSeen(
        under manifest: CheckedManifest, in session: any ToolSession
    ) throws(CommandFailure) -> SigningRules? {
        let memory = RulesMemory(quorumKey: manifest.quorumKey.fingerprint, in: session)
        return try memory.approved(version: memory.highestInForce)?.rules
    }
}
