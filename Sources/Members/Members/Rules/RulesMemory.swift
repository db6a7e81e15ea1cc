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
    private let quorumKey: [UInt8]
    private let session: any ToolSession

    package init(quorumKey: [UInt8], in session: any ToolSession) {
        self.quorumKey = quorumKey
        self.session = session
        folder = session.stateDirectory.map {
            RecordFolder(
                Directory.path(of: "rules-\(Hex.encode(quorumKey))", in: $0), of: "record of rules",
                remedy: "Restore it, or copy the same file from another member. If you move it aside instead, renclave "
                    + "may not detect outdated rules.")
        }
    }

    /// The copy in a member's folder, which is only read through this type.
    init(quorumKey: [UInt8], copiedTo copy: RecordFolder, in session: any ToolSession) {
        self.quorumKey = quorumKey
        self.session = session
        folder = copy
    }

    /// The versions that have a file with this ending.
    func versions(_ ending: String = "") throws(CommandFailure) -> [UInt64] {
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
    package var highestWithProposals: UInt64 {
        get throws(CommandFailure) { try (versions() + proposalVersions).max() ?? 0 }
    }

    /// The highest version that this user has seen an enclave hold; 0 before the first.
    package var highestInForce: UInt64 {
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
}

// MARK: - Checking new rules

extension RulesMemory {
    /// Refuses rules that would undo newer ones, or stand beside others with the same version.
    package func demandNewest(_ rules: SigningRules) throws(CommandFailure) {
        let (highest, highestWithProposals, next) = try (highest, highestWithProposals, nextVersion())
        if let void = try freezes.voidedVersion, rules.version <= void {
            throw .failed(
                "A member or approver has frozen version \(void) of the rules and all earlier versions.",
                hint: "Set the version of these rules to \(next) or higher.")
        }
        if rules.version > highest, rules.version <= highestWithProposals, try !hasApproved(proposal: rules) {
            throw .failed(
                "These rules have version \(rules.version), but you have already approved a different proposal "
                    + "with version \(highestWithProposals). That approval can't be withdrawn.",
                hint: "Set the version of these rules to \(next) or higher. renclave rules propose does this for you.")
        }
        if rules.version <= highest, try hash(ofVersion: highest) != rules.hash {
            throw .failed(
                """
                These rules have version \(rules.version), but you have already seen different rules with version \
                \(highest).
                """,
                hint: "Use those rules, or give these rules a higher version."
                    + (try wasInForce(highest)
                        ? "" : " If version \(highest) was only a draft, run: renclave rules forget \(highest)"))
        }
    }

    /// Refuses a version that leaves too few for later rules.
    package func requireSmallStep(to rules: SigningRules) throws(CommandFailure) {
        let highest = try highest
        guard rules.version > highest + Self.largestStep else { return }
        throw .failed(
            "These rules have version \(rules.version), which is far higher than the latest version that you "
                + "have seen (\(highest)). Version numbers can never go back down.",
            hint: "Set the version to \(highest + 1). If the jump is intentional, add --allow-jump.")
    }

    /// The lowest version that an enclave may take from this user's share: their highest, unless freezes or a restore
    /// require more.
    func lowestAllowed() throws(CommandFailure) -> UInt64 {
        try max(highest, freezes.lowestVersion, lowestAfterRestore)
    }

    private var freezes: FreezeLog {
        get throws(CommandFailure) { try FreezeMemory(quorumKey: quorumKey, in: session).read().log }
    }

    /// The version for new rules.
    package func nextVersion() throws(CommandFailure) -> UInt64 {
        try max(highestWithProposals + 1, freezes.resumedUnder.version + 1, lowestAllowed(), lowestAfterRestore + 1)
    }
}

// MARK: - Rules and proposals

extension RulesMemory {
    func hash(ofVersion version: UInt64) throws(CommandFailure) -> [UInt8]? {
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
        updateCopies()
    }

    /// Records this user's approval of a proposal.
    package func remember(proposal: ApprovedRules) throws(CommandFailure) {
        try requiredFolder().write(proposal.json, to: "\(proposal.rules.version)\(Self.proposal)")
        updateCopies()
    }

    /// Records rules that an enclave holds.
    package func rememberInForce(_ approved: ApprovedRules) throws(CommandFailure) {
        try remember(approved)
        try folder?.write([], to: "\(approved.rules.version)\(Self.inForce)")
        updateCopies()
    }

    /// Removes a version from the record.
    package func forget(_ version: UInt64) throws(CommandFailure) {
        for folder in copies.map(\.folder) + [folder].compactMap(\.self) {
            for ending in ["", Self.proposal, Self.text, Self.inForce] { try folder.remove("\(version)\(ending)") }
        }
    }

    /// The documents from this version on, including proposals, the oldest first.
    func documents(since first: UInt64) throws(CommandFailure) -> [ApprovedRules] {
        var found: [ApprovedRules] = []
        for version in try Set(versions() + proposalVersions).sorted() where version >= first {
            if let known = try approved(version: version) {
                found.append(known)
            } else if let proposed = try proposal(version: version) {
                found.append(proposed)
            }
        }
        return found
    }

    /// The files of the last active rules and of all later ones, in the order in which they're written.
    ///
    /// - Throws: if one is damaged, so that the damage is never copied.
    func currentFiles() throws(CommandFailure) -> [String] {
        let versions = try documents(since: highestInForce).map(\.rules.version)
        for version in versions { _ = try hash(ofVersion: version) }
        return versions.flatMap { version in [Self.proposal, Self.text, "", Self.inForce].map { "\(version)\($0)" } }
    }

    var copies: [RecordCopy] { RecordCopy.all(of: quorumKey, in: session) }

    private func updateCopies() {
        for copy in copies { copy.updateOrWarn() }
    }

    private func requiredFolder() throws(CommandFailure) -> RecordFolder {
        guard let folder else {
            throw .misuse("Can't record the rules because there is no home directory.", hint: "Set XDG_STATE_HOME.")
        }
        return folder
    }
}
