// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
import GatewayAPI
package import GatewayAccess
package import Quorum
import QuotedText
import RuleAnalysis
package import Rules
package import Session
import TextFormats

/// The pending changes of the rules, members or machines that take something away. One of them may lock out the thief
/// who caused a freeze, so no member ends a freeze without having named each.
package struct WaitingRemovals: Sendable {
    private struct Removal: Sendable {
        let identifier: String
        /// A sentence that says what it is.
        let origin: String
        /// How it gets loaded.
        let command: String
        /// nil if it can't be read.
        let rules: SigningRules?
        let base: SigningRules?
    }

    private static let mostChangesShown = 3

    private var removals: [Removal] = []
    /// Each is the quorum file with one proposal.
    private var quorumChanges: [QuorumFile] = []

    /// Looks in the inbox, and among the member's own approvals, which no gateway can hide.
    ///
    /// - Parameters:
    ///   - resumed: the rules under which signing would resume; nil for those that the runs hold.
    ///   - runs: verified statuses.
    ///   - address: nil for a member who can't reach the gateway. The member who delivers their consent looks there.
    ///   - file: the member's own; nil if they have only a manifest.
    /// - Throws: if the gateway doesn't list its proposals.
    package init(
        resumingUnder resumed: SigningRules?, runs: [RunStatus], at address: GatewayAddress?,
        under manifest: CheckedManifest, file: QuorumFile?, in session: any ToolSession
    ) async throws {
        let memory = RulesMemory(quorumKey: manifest.quorumKey.fingerprint, in: session)
        let active = try await Self.activeRules(of: runs, at: address, under: manifest, in: session)
        var listed: [RulesProposal] = []
        if let address {
            listed = try await GatewayClient.lookUp("the proposals", at: address, in: session) {
                try await $0.proposals()
            }
            for proposal in listed where proposal.state == .waiting || proposal.state == .outdated {
                var base = active
                if proposal.state == .outdated {
                    base = try await proposal.base(among: listed, at: address, under: manifest, in: session)
                }
                removals.append(Self.removal(proposal, from: base, under: manifest))
            }
        }
        let loaded = try max(memory.highestInForce, runs.lastActive.version)
        let approved = try memory.documents(since: loaded + 1).map(\.rules)
        for own in approved where !listed.contains(where: { $0.hash == own.hash }) {
            removals.append(
                Removal(
                    identifier: Hex.encode(own.proposalIdentifier),
                    origin: "You approved it as version \(own.version).",
                    command: "renclave rules load FILE, or renclave rules propose", rules: own, base: active))
        }
        let target = resumed ?? active
        removals.removeAll { $0.rules?.isRemoval(from: $0.base, missingIn: target) == false }
        quorumChanges = try await Self.quorumChanges(to: file, at: address, under: manifest, in: session)
    }

    /// For new rules whose approval would end the freeze.
    package init(
        resumingUnder new: SigningRules, at address: GatewayAddress, under manifest: CheckedManifest,
        file: QuorumFile?, in session: any ToolSession
    ) async throws {
        let runs = try await GatewayClient.withClient(of: address, in: session) {
            try await $0.runs(of: manifest.quorumKey)
        }
        try await self.init(
            resumingUnder: new, runs: runs.map(\.status), at: address, under: manifest, file: file, in: session)
    }

    private static func quorumChanges(
        to own: QuorumFile?, at address: GatewayAddress?, under manifest: CheckedManifest, in session: any ToolSession
    ) async throws -> [QuorumFile] {
        var uploads = Uploads(all: [], invited: [], user: nil)
        if let address {
            uploads = try await GatewayClient.lookUp("the changes of members and machines", at: address, in: session) {
                try await $0.uploads()
            }
        }
        let file = own ?? uploads.unconfirmedFiles.first { $0.head.hash == manifest.hash }
        let proposals = file?.proposals(in: uploads.quorumOffer, at: session.clock()) ?? []
        return proposals.filter { !$0.removalsOfNewest.isEmpty }
    }

    private static func activeRules(
        of runs: [RunStatus], at address: GatewayAddress?, under manifest: CheckedManifest, in session: any ToolSession
    ) async throws(CommandFailure) -> SigningRules? {
        if let address, let proven = try await ProvenRules.active(in: runs, at: address, under: manifest, in: session) {
            return proven
        }
        guard let seen = try ProvenRules.lastSeen(under: manifest, in: session) else { return nil }
        return seen.mark.isAtLeast(runs.lastActive) ? seen : nil
    }

    private static func removal(
        _ proposal: RulesProposal, from base: SigningRules?, under manifest: CheckedManifest
    ) -> Removal {
        let isWaiting = proposal.state == .waiting
        return Removal(
            identifier: proposal.name,
            origin: "\(proposal.proposer.quoted) proposed it\(isWaiting ? "" : ", and other rules overtook it").",
            command: isWaiting ? "renclave inbox approve \(proposal.name)" : proposal.commandToRepeat,
            rules: try? proposal.rules(under: manifest), base: base)
    }

    /// Refuses to end the freeze unless the member has named them all.
    ///
    /// - Parameter named: whole IDs, in lower case.
    package func requireNone(except named: [String]) throws(CommandFailure) {
        let open = removals.filter { !named.contains($0.identifier) }
        let changes = quorumChanges.filter { !named.contains($0.proposalName) }
        let identifiers = open.map(\.identifier) + changes.map(\.proposalName)
        guard !identifiers.isEmpty else { return }
        let options = identifiers.map { "--without-proposal \($0)" }.joined(separator: " ")
        var notes: [CommandFailure.Detail] = open.flatMap { Self.details(of: $0) }
        for change in changes { notes += Self.details(ofChange: change) }
        throw .refused(
            "Ending the freeze now would permit something that a pending proposal takes away. Signing stays frozen.",
            details: notes + [.hint("To end the freeze without that change, add: \(options)")])
    }

    private static func details(ofChange file: QuorumFile) -> [CommandFailure.Detail] {
        let text = ["The proposal \(file.proposalName) isn't finished."] + file.removalsOfNewest
        return [
            .init(label: "note", text: text.joined(separator: " ")),
            .hint("To finish it first, run: renclave approve --proposal \(file.proposalName)"),
        ]
    }

    private static func details(of removal: Removal) -> [CommandFailure.Detail] {
        var changes: [RuleChange] = []
        if let rules = removal.rules, let base = removal.base {
            changes = rules.changesBesideExpiry(from: base, quote: \.quoted)
        }
        let sentences = changes.prefix(mostChangesShown).map { "\(TerminalText.printable($0.text))." }
        let text = ["The proposal \(removal.identifier) isn't loaded.", removal.origin] + sentences
        return [
            .init(label: "note", text: text.joined(separator: " ")),
            .hint("To load it first, run: \(removal.command)"),
        ]
    }
}
