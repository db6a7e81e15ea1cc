// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import GatewayAPI
import GatewayAccess
import Members
import Quorum
import Rules
import Session

/// `renclave rules get`
struct RulesGetCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "get", abstract: "Write the rules in force, or those of a proposal, to a file.",
        discussion: "The enclave proves their version, and the members' approvals their text.",
        examples: ["renclave rules get --force", "renclave rules get again.json --proposal 4b441203"])

    @Argument(help: ArgumentHelp("Where to write the rules.", valueName: "file"), completion: .file())
    var file = RulesEditOptions.usualFile

    @Option(help: ArgumentHelp("Write this proposal, whether or not members have approved it.", valueName: "id"))
    var proposal: String?

    @Flag(help: "Write even if the file exists, and keep the existing one under another name.")
    var force = false

    @OptionGroup var own: QuorumOptions
    @OptionGroup var gateway: GatewayOptions

    func validate() throws {
        if let proposal { try InboxIdentifier.requireDigits(proposal) }
        guard !MemberFiles.isStandardInput(file) else { throw ValidationError("Name a file for the rules.") }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        await own.refresh(in: session)
        guard let manifest = try own.manifest(in: session) else { throw QuorumOptions.missing }
        let (rules, name) = try await rules(at: gateway.address(in: session), under: manifest, in: session)
        if (try? RulesFile(file, in: session))?.rules.hash != rules.hash {
            let bytes = rules.bytes
            try FileBatch.write(bytes.span, to: file, mode: 0o644, force: force, remarkingOn: session.output)
        }
        try session.output.lines(["\(file) has \(name)."])
        session.output.suggest(
            "Change it, such as with renclave rules add. Then: renclave rules propose \(file.shellWord)")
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
            return (try found.rules(under: manifest), "the rules of the proposal")
        }
        if let current = try await ProvenRules(at: address, under: manifest, in: session).current {
            return (current, "the active rules")
        }
        guard let last = try ProvenRules.lastSeen(under: manifest, in: session) else {
            throw CommandFailure.failed(
                "No rules are proven to be in force, and you have seen none.",
                hint: "renclave inbox --all lists proposals for --proposal. renclave rules new writes the first rules.")
        }
        session.output.remark("Warning: No rules are proven to be in force. These are the last that you saw in force.")
        return (last, "version \(last.version) of the rules")
    }
}
