// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import GatewayAccess
package import Quorum
package import Rules
package import Session
import TextFormats

/// The rules that this user has approved, or has seen approved. The highest version goes with each share, so that a
/// restarted enclave takes no older rules, and `renclave unlock` loads its text.
///
/// Each version has files of its own, so two commands at once lose nothing: `7` has the hash, and `7.json` the body of
/// `POST /rules` with the approvals that are known. `7.in-force` is there if an enclave has held that version.
/// `7.proposal` is the same body for a proposal that this user has approved. It may never be loaded, so it goes with no
/// share until ``OpenProposals`` has settled it.
package struct RulesMemory: Sendable {
    /// More than a date or the seconds since 1970 need as a version, and a millionth of all versions.
    private static let largestStep: UInt64 = 10_000_000_000
    private static let (text, proposal, inForce) = (".json", ".proposal", ".in-force")

    /// nil without a home directory.
    let folder: RecordFolder?
    private let session: any ToolSession

    package init(quorumKey: [UInt8], in session: any ToolSession) {
        self.session = session
        folder = session.stateDirectory.map {
            RecordFolder(
                Directory.path(of: "rules-\(Hex.encode(quorumKey))", in: $0), of: "record of rules",
                remedy: "Restore it, or copy the same file from another member. If you move it away instead, older "
                    + "rules or a freeze may go unnoticed.")
        }
    }

    /// The versions that have a file with this ending.
    private func versions(_ ending: String = "") throws(CommandFailure) -> [UInt64] {
        try (folder?.names() ?? []).filter { $0.hasSuffix(ending) }.compactMap { UInt64($0.dropLast(ending.count)) }
    }

    private func versionsInForce() throws(CommandFailure) -> [UInt64] {
        let marked = Set(try versions(Self.inForce))
        return try versions().filter(marked.contains)
    }

    package var highest: UInt64 {
        get throws(CommandFailure) { try versions().max() ?? 0 }
    }

    /// The versions of the proposals that this user has approved.
    var proposalVersions: [UInt64] {
        get throws(CommandFailure) { try versions(Self.proposal) }
    }

    /// The highest version that this user has seen, or has approved in any way.
    var highestWithProposals: UInt64 {
        get throws(CommandFailure) { try (versions() + proposalVersions).max() ?? 0 }
    }

    /// The highest version that this user has seen an enclave hold; 0 before the first.
    var highestInForce: UInt64 {
        get throws(CommandFailure) { try versionsInForce().max() ?? 0 }
    }

    /// Whether this version is in the record.
    package func knows(_ version: UInt64) throws(CommandFailure) -> Bool {
        try (versions() + proposalVersions).contains(version)
    }

    /// Whether this user has seen an enclave hold a version. One that they only approved may have been in force too.
    package func wasInForce(_ version: UInt64) throws(CommandFailure) -> Bool {
        try versions(Self.inForce).contains(version)
    }

    /// When this user last saw an enclave hold rules above a version, in milliseconds since 1970.
    func lastSightOfRules(above version: Int64) throws(CommandFailure) -> Int64? {
        guard let folder else { return nil }
        return try versionsInForce().filter { $0 > version }
            .compactMap { MemberFiles.timeOfChange(folder.path(of: "\($0)\(Self.inForce)")) }.max()
    }
}

// MARK: - Checking new rules

extension RulesMemory {
    /// Refuses rules that would undo newer ones, or stand beside others with the same version.
    package func demandNewest(_ rules: SigningRules) throws(CommandFailure) {
        let (highest, highestWithProposals, next) = try (highest, highestWithProposals, nextVersion())
        if let void = try voidVersion(), rules.version <= void {
            throw .failed(
                "A member or an approver has frozen version \(void) of the rules, and all before it.",
                hint: "Give these version \(next) or higher.")
        }
        if rules.version > highest, rules.version <= highestWithProposals, try !hasApproved(proposal: rules) {
            throw .failed(
                "These rules have version \(rules.version), but you have approved a proposal of other rules with "
                    + "version \(highestWithProposals). That approval cannot be taken back.",
                hint: "Give these version \(next) or higher. renclave rules propose does that.")
        }
        if rules.version <= highest, try hash(ofVersion: highest) != rules.hash {
            throw .failed(
                "These rules have version \(rules.version), but you have seen other rules with version \(highest).",
                hint: "Use those, or give these a higher version."
                    + (try wasInForce(highest)
                        ? "" : " If version \(highest) was only a draft: renclave rules forget \(highest)"))
        }
    }

    /// Refuses a version that leaves too few for later rules.
    package func requireSmallStep(to rules: SigningRules) throws(CommandFailure) {
        let highest = try highest
        guard rules.version > highest + Self.largestStep else { return }
        throw .failed(
            "These rules have version \(rules.version), far above the \(highest) that you have seen. "
                + "Versions cannot go back.",
            hint: "Give them version \(highest + 1). If the jump is intended, add --allow-jump.")
    }

    /// The lowest version that an enclave may take from this user's share: their highest, unless that is frozen.
    func lowestAllowed() throws(CommandFailure) -> UInt64 {
        try max(highest, voidVersion().map { UInt64($0) + 1 } ?? 0)
    }

    /// The version for new rules.
    package func nextVersion() throws(CommandFailure) -> UInt64 { try max(highestWithProposals + 1, lowestAllowed()) }
}

// MARK: - Rules and proposals

extension RulesMemory {
    private func hash(ofVersion version: UInt64) throws(CommandFailure) -> [UInt8]? {
        try folder?.read("\(version)", in: session) {
            try JSONValue.string(String(decoding: $0, as: UTF8.self)).hexBytes(count: 32)
        }
    }

    /// The rules of a version, with the approvals that this user has seen.
    package func approved(version: UInt64) throws(CommandFailure) -> ApprovedRules? {
        try rules(in: "\(version)\(Self.text)")
    }

    /// The proposal of a version that this user has approved.
    func proposal(version: UInt64) throws(CommandFailure) -> ApprovedRules? {
        try rules(in: "\(version)\(Self.proposal)")
    }

    /// Whether this user has approved these very rules as a proposal.
    package func hasApproved(proposal rules: SigningRules) throws(CommandFailure) -> Bool {
        try proposal(version: rules.version)?.rules.hash == rules.hash
    }

    private func rules(in name: String) throws(CommandFailure) -> ApprovedRules? {
        try folder?.read(name, in: session) { try ApprovedRules(JSONBody($0, RulesCalls.load.request)) }
    }

    /// The rules of the highest version.
    package func newest() throws(CommandFailure) -> ApprovedRules? { try approved(version: highest) }

    /// The rules that a new version may replace: the newest that this user has seen in force, or that the gateway has
    /// with valid approvals. And a still newer one that this user has approved, because another may have loaded it.
    package func predecessors(
        of new: SigningRules, under manifest: CheckedManifest?, at address: GatewayAddress?
    ) async throws(CommandFailure) -> [(rules: SigningRules, isInForce: Bool)] {
        let earlier = try (versions() + proposalVersions).filter { $0 < new.version }
        var inForce: SigningRules?
        if let version = try versions(Self.inForce).filter(earlier.contains).max() {
            inForce = try approved(version: version)?.rules
        }
        if let manifest, let address, let held = await ApprovedRules.held(at: address, in: session),
            held.rules.quorumKey == new.quorumKey, held.isComplete(under: manifest),
            held.rules.version > inForce?.version ?? 0, held.rules.version < new.version
        {
            inForce = held.rules
        }
        var newer: SigningRules?
        if let version = earlier.filter({ $0 > inForce?.version ?? 0 }).max() {
            newer = try approved(version: version)?.rules
            if newer == nil { newer = try proposal(version: version)?.rules }
        }
        return [inForce.map { ($0, true) }, newer.map { ($0, false) }].compactMap(\.self)
    }

    /// Records a version with its approvals.
    package func remember(_ approved: ApprovedRules) throws(CommandFailure) {
        let (folder, version) = (try requiredFolder(), approved.rules.version)
        var approved = approved
        if let known = try self.approved(version: version) { approved.add(known) }
        try folder.write(approved.json, to: "\(version)\(Self.text)")
        try folder.write(Array(Hex.encode(approved.rules.hash).utf8), to: "\(version)")
    }

    /// Records this user's approval of a proposal.
    package func remember(proposal: ApprovedRules) throws(CommandFailure) {
        try requiredFolder().write(proposal.json, to: "\(proposal.rules.version)\(Self.proposal)")
    }

    /// Records rules that an enclave holds.
    package func rememberInForce(_ approved: ApprovedRules) throws(CommandFailure) {
        try remember(approved)
        try folder?.write([], to: "\(approved.rules.version)\(Self.inForce)")
    }

    /// Removes a version from the record.
    package func forget(_ version: UInt64) throws(CommandFailure) {
        for ending in ["", Self.proposal, Self.text, Self.inForce] { try folder?.remove("\(version)\(ending)") }
    }

    private func requiredFolder() throws(CommandFailure) -> RecordFolder {
        guard let folder else {
            throw .misuse("There is no home directory to remember the rules in.", hint: "Set XDG_STATE_HOME.")
        }
        return folder
    }
}

// MARK: - Freezes

extension RulesMemory {
    /// The signed status of a frozen run, the newest that this user has seen.
    func freeze() throws(CommandFailure) -> ProvenRun? {
        try folder?.read("freeze.json", in: session) { try ProvenRun(SignedText(json: $0), by: nil) }
    }

    /// This user's last order to freeze servers. Locked ones give no status of a run.
    func freezeOrder() throws(CommandFailure) -> SignedText? {
        let name = "freeze-order.json"
        guard let folder, let order = try folder.read(name, in: session, decode: { try SignedText(json: $0) }) else {
            return nil
        }
        guard order.freezeOrder != nil else { throw folder.damage(in: name) }
        return order
    }

    /// The highest version that this user knows to be void.
    func voidVersion() throws(CommandFailure) -> Int64? {
        try [freeze()?.status.rulesVersion, freezeOrder()?.freezeOrder?.voidVersion].compactMap(\.self).max()
    }

    /// Throws if the record can't tell which freezes and versions this user has seen.
    package func requireIntactFreezes() throws(CommandFailure) {
        _ = try (highestWithProposals, voidVersion())
    }

    /// The highest version in those files of the record that are intact. Only an emergency freeze may rely on it.
    var highestReadableVersion: UInt64 {
        let approved = (try? highestWithProposals) ?? 0
        let frozen = (try? freeze())?.status.rulesVersion ?? 0
        let ordered = (try? freezeOrder())?.freezeOrder?.voidVersion ?? 0
        return max(approved, UInt64(clamping: frozen), UInt64(clamping: ordered))
    }

    /// Records a freeze among verified runs.
    package func rememberFreeze(among runs: [ProvenRun]) throws(CommandFailure) {
        guard let frozen = runs.filter(\.status.isFrozen).max(by: { $0.status.rulesVersion < $1.status.rulesVersion }),
            try frozen.status.rulesVersion > freeze()?.status.rulesVersion ?? -1
        else { return }
        try folder?.write(frozen.signed.json, to: "freeze.json")
    }

    /// Records an order that voids at least ``voidVersion()``.
    func remember(freezeOrder: SignedText) throws(CommandFailure) {
        try folder?.write(freezeOrder.json, to: "freeze-order.json")
    }
}
