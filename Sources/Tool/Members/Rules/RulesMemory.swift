// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Glibc
package import Quorum
package import Rules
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
    private static let proposal = ".proposal"

    let directory: String?

    package init(quorumKey: [UInt8], in session: CommandSession) {
        directory = session.stateDirectory.map {
            Directory.path(of: "rules-\(Hex.encode(quorumKey))", in: $0)
        }
    }

    private var versions: [UInt64] { directory.map { Directory.files(in: $0).compactMap { UInt64($0) } } ?? [] }

    package var highest: UInt64 { versions.max() ?? 0 }

    /// The versions of the proposals that this user has approved.
    var proposalVersions: [UInt64] {
        let names = directory.map { Directory.files(in: $0) } ?? []
        return names.filter { $0.hasSuffix(Self.proposal) }.compactMap { UInt64($0.dropLast(Self.proposal.count)) }
    }

    /// The highest version that this user has seen, or has approved in any way.
    var highestWithProposals: UInt64 { max(highest, proposalVersions.max() ?? 0) }

    /// The highest version that this user has seen an enclave hold; 0 before the first.
    var highestInForce: UInt64 { versions.filter(wasInForce).max() ?? 0 }

    /// Whether this version is in the record.
    package func knows(_ version: UInt64) -> Bool { versions.contains(version) || proposalVersions.contains(version) }

    /// Whether this user has seen an enclave hold a version. One that they only approved may have been in force too.
    package func wasInForce(_ version: UInt64) -> Bool { markOfForce(version).map(MemberFiles.exists) ?? false }

    /// When this user last saw an enclave hold rules above a version, in milliseconds since 1970.
    func lastSightOfRules(above version: Int64) -> Int64? {
        versions.filter { $0 > version }.compactMap { markOfForce($0).flatMap(MemberFiles.timeOfChange) }.max()
    }

    private func markOfForce(_ version: UInt64) -> String? {
        directory.map { Directory.path(of: "\(version).in-force", in: $0) }
    }

    /// Refuses rules that would undo newer ones, or stand beside others with the same version.
    package func demandNewest(_ rules: SigningRules, in session: CommandSession) throws(CommandFailure) {
        if let void = voidVersion(in: session), rules.version <= void {
            throw .failed(
                "A member or an approver has frozen version \(void) of the rules, and all before it.",
                hint: "Give these version \(nextVersion(in: session)) or higher.")
        }
        if rules.version > highest, rules.version <= highestWithProposals, !hasApproved(proposal: rules, in: session) {
            throw .failed(
                "These rules have version \(rules.version), but you have approved a proposal of other rules with "
                    + "version \(highestWithProposals). That approval cannot be taken back.",
                hint: "Give these version \(nextVersion(in: session)) or higher. renclave rules propose does that.")
        }
        guard rules.version > highest || read("\(highest)", in: session) == Array(Hex.encode(rules.hash).utf8) else {
            throw .failed(
                "These rules have version \(rules.version), but you have seen other rules with version \(highest).",
                hint: "Use those, or give these a higher version."
                    + (wasInForce(highest)
                        ? "" : " If version \(highest) was only a draft: renclave rules forget \(highest)"))
        }
    }

    /// Refuses a version that leaves too few for later rules.
    package func requireSmallStep(to rules: SigningRules) throws(CommandFailure) {
        guard rules.version > highest + Self.largestStep else { return }
        throw .failed(
            "These rules have version \(rules.version), far above the \(highest) that you have seen. "
                + "Versions cannot go back.",
            hint: "Give them version \(highest + 1). If the jump is intended, add --allow-jump.")
    }

    /// The rules of a version, with the approvals that this user has seen.
    package func approved(version: UInt64, in session: CommandSession) -> ApprovedRules? {
        rules(in: "\(version).json", session)
    }

    /// The proposal of a version that this user has approved.
    func proposal(version: UInt64, in session: CommandSession) -> ApprovedRules? {
        rules(in: "\(version)\(Self.proposal)", session)
    }

    /// Whether this user has approved these very rules as a proposal.
    package func hasApproved(proposal rules: SigningRules, in session: CommandSession) -> Bool {
        proposal(version: rules.version, in: session)?.rules.hash == rules.hash
    }

    private func rules(in name: String, _ session: CommandSession) -> ApprovedRules? {
        guard let bytes = read(name, in: session) else { return nil }
        return try? ApprovedRules(JSONBody(bytes, RulesCalls.load.request))
    }

    /// The rules of the highest version.
    package func newest(in session: CommandSession) -> ApprovedRules? { approved(version: highest, in: session) }

    /// The rules that a new version may replace: the newest that this user has seen in force, or that the gateway has
    /// with valid approvals. And a still newer one that this user has approved, because another may have loaded it.
    package func predecessors(
        of new: SigningRules, under manifest: CheckedManifest?, at address: GatewayAddress?, in session: CommandSession
    ) async -> [(rules: SigningRules, isInForce: Bool)] {
        let earlier = (versions + proposalVersions).filter { $0 < new.version }
        var inForce = earlier.filter(wasInForce).max().flatMap { approved(version: $0, in: session)?.rules }
        if let manifest, let address, let held = await ApprovedRules.held(at: address, in: session),
            held.rules.quorumKey == new.quorumKey, held.isComplete(under: manifest),
            held.rules.version > inForce?.version ?? 0, held.rules.version < new.version
        {
            inForce = held.rules
        }
        let newer = earlier.filter { $0 > inForce?.version ?? 0 }.max().flatMap {
            (approved(version: $0, in: session) ?? proposal(version: $0, in: session))?.rules
        }
        return [inForce.map { ($0, true) }, newer.map { ($0, false) }].compactMap(\.self)
    }

    /// Records a version with its approvals.
    package func remember(_ approved: ApprovedRules, in session: CommandSession) throws(CommandFailure) {
        let directory = try requiredDirectory()
        var approved = approved
        if let known = self.approved(version: approved.rules.version, in: session) { approved.add(known) }
        try Directory.make(directory)
        let path = Directory.path(of: "\(approved.rules.version)", in: directory)
        for (path, text) in [
            ("\(path).json", approved.json), (path, Array(Hex.encode(approved.rules.hash).utf8)),
        ] {
            try StagedFile(text.span, for: path, mode: 0o600).publish(replacing: MemberFiles.exists(path))
        }
    }

    /// Records this user's approval of a proposal.
    package func remember(proposal: ApprovedRules) throws(CommandFailure) {
        _ = try requiredDirectory()
        try write(proposal.json, to: "\(proposal.rules.version)\(Self.proposal)")
    }

    private func requiredDirectory() throws(CommandFailure) -> String {
        guard let directory else {
            throw .misuse("There is no home directory to remember the rules in.", hint: "Set XDG_STATE_HOME.")
        }
        return directory
    }

    /// Records rules that an enclave holds.
    package func rememberInForce(_ approved: ApprovedRules, in session: CommandSession) throws(CommandFailure) {
        try remember(approved, in: session)
        guard let path = markOfForce(approved.rules.version) else { return }
        try StagedFile(Span(), for: path, mode: 0o600).publish(replacing: MemberFiles.exists(path))
    }

    /// The signed status of a frozen run, the newest that this user has seen.
    func freeze(in session: CommandSession) -> ProvenRun? {
        read("freeze.json", in: session).flatMap { try? ProvenRun(SignedText(json: $0), by: nil) }
    }

    /// This user's last order to freeze servers. Locked ones give no status of a run.
    func freezeOrder(in session: CommandSession) -> SignedText? {
        read("freeze-order.json", in: session).flatMap { try? SignedText(json: $0) }
    }

    /// The highest version that this user knows to be void.
    func voidVersion(in session: CommandSession) -> Int64? {
        let ordered = freezeOrder(in: session)?.freezeOrder?.voidVersion
        return [freeze(in: session)?.status.rulesVersion, ordered].compactMap(\.self).max()
    }

    /// The lowest version that an enclave may take from this user's share: their highest, unless that is frozen.
    func lowestAllowed(in session: CommandSession) -> UInt64 {
        max(highest, voidVersion(in: session).map { UInt64($0) + 1 } ?? 0)
    }

    /// The version for new rules.
    func nextVersion(in session: CommandSession) -> UInt64 {
        max(highestWithProposals + 1, lowestAllowed(in: session))
    }

    /// Records a freeze among verified runs.
    package func rememberFreeze(among runs: [ProvenRun], in session: CommandSession) throws(CommandFailure) {
        guard
            let frozen = runs.filter(\.status.isFrozen).max(by: { $0.status.rulesVersion < $1.status.rulesVersion }),
            frozen.status.rulesVersion > freeze(in: session)?.status.rulesVersion ?? -1
        else { return }
        try write(frozen.signed.json, to: "freeze.json")
    }

    /// Records an order that voids at least ``voidVersion(in:)``.
    func remember(freezeOrder: SignedText) throws(CommandFailure) {
        try write(freezeOrder.json, to: "freeze-order.json")
    }

    private func write(_ bytes: [UInt8], to name: String) throws(CommandFailure) {
        guard let directory else { return }
        try Directory.make(directory)
        let path = Directory.path(of: name, in: directory)
        try StagedFile(bytes.span, for: path, mode: 0o600).publish(replacing: MemberFiles.exists(path))
    }

    /// Removes a version from the record.
    package func forget(_ version: UInt64) throws(CommandFailure) {
        guard let path = directory.map({ Directory.path(of: "\(version)", in: $0) }) else { return }
        // The paths are copied for the calls.
        for path in [path, path + Self.proposal] where MemberFiles.exists(path) {
            guard unsafe unlink(path) == 0 else { throw .system("\(path) cannot be removed", errno) }
        }
        unsafe unlink("\(path).json")
        if let mark = markOfForce(version) { unsafe unlink(mark) }
    }

    private func read(_ name: String, in session: CommandSession) -> [UInt8]? {
        directory.flatMap { try? MemberFiles.read(Directory.path(of: name, in: $0), "record of rules", in: session) }
    }
}
