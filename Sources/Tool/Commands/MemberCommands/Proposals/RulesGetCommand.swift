// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Contract
import GatewayAPI
import GatewayAccess
import Members
import Quorum
import QuotedText
import Rules
import Session

/// `renclave rules get`
struct RulesGetCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "get", abstract: "Write the active rules, or a proposal's rules, to a file.",
        discussion: "The version is verified against the enclave's proof, and the text against the members' approvals.",
        examples: ["renclave rules get --force", "renclave rules get again.json --proposal 4b441203"])

    @Argument(help: ArgumentHelp("Where to write the rules.", valueName: "file"), completion: .file())
    var file = RulesEditOptions.usualFile

    @Option(help: ArgumentHelp("Write this proposal, whether or not members have approved it.", valueName: "id"))
    var proposal: String?

    @Flag(help: "Write even if the file exists, keeping the existing file under a different name.")
    var force = false

    @OptionGroup var own: QuorumOptions
    @OptionGroup var gateway: GatewayOptions

    func validate() throws {
        if let proposal { try InboxIdentifier.requireDigits(proposal) }
        guard !MemberFiles.isStandardInput(file) else { throw ValidationError("Specify a file to write the rules to.") }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        guard let manifest = try await own.manifest(in: session) else { throw QuorumOptions.missing }
        let (rules, name) = try await rules(at: gateway.address(in: session), under: manifest, in: session)
        if (try? RulesFile(file, in: session))?.rules.hash != rules.hash {
            let bytes = rules.bytes
            try FileBatch.write(bytes.span, to: file, mode: 0o644, force: force, remarkingOn: session.output)
        }
        try session.output.lines(["\(file) now contains \(name)."])
        session.output.suggest(
            "Edit the file, for example with renclave rules add. Then run: renclave rules propose \(file.shellWord)")
        return .done
    }

    /// - Returns: the rules, and what a person calls them.
    private func rules(
        at address: GatewayAddress, under manifest: CheckedManifest, in session: CommandSession
    ) async throws -> (rules: SigningRules, name: String) {
        if let digits = proposal?.lowercased() {
            let all = try await GatewayClient.withClient(of: address, in: session) { try await $0.proposals() }
            guard let found = try all.proposal(beginningWith: digits) else {
                throw CommandFailure.failed("The inbox has no proposal \(digits).", hint: "Run renclave inbox --all.")
            }
            let rules = try found.rules(under: manifest)
            if let base = rules.valid(found.approvals.map(\.given), under: manifest).first?.base, base.hash != nil {
                RulesAncestry.record(rules, from: base, in: session)
            }
            return (rules, "the proposed rules")
        }
        if let current = try await ProvenRules(at: address, under: manifest, in: session).current {
            return (current, "the active rules")
        }
        guard let last = try ProvenRules.lastSeen(under: manifest, in: session) else {
            throw CommandFailure.failed(
                "Can't verify that any rules are active, and you haven't seen any before.",
                hint: """
                    To find a proposal for --proposal, run renclave inbox --all. To create your first rules, run \
                    renclave rules new.
                    """)
        }
        session.output.remark(
            """
            Warning: Can't verify that any rules are active. Using the last rules that you saw active, which may \
            be outdated. To check the enclave, run: renclave status
            """)
        return (last, "version \(last.version) of the rules")
    }
}
