// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Intent
import Members
import Networks
import Primitives
import Quorum
import QuotedText
import RuleAnalysis
import RuleEditing
import Rules
import Session
import TextFormats

/// `renclave rules new`
struct RulesNewCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "new", abstract: "Create the first rules for your quorum.",
        discussion: """
            With --daily, one caller may pay one asset within a daily limit. The members can approve more of that \
            asset, for the same recipients, up to --ceiling. With --no-ceiling instead, they can approve anything.

            Without --daily, the file has one caller and two rules for derived wallets of the type "hot": small \
            payments are signed immediately, and everything else requires approval. Edit it, then run renclave rules \
            check. In both cases, the rules expire after \(FirstRules.days) days.
            """,
        examples: [
            "renclave rules new --chain base --token USDC --daily 5000 --ceiling 50000",
            "renclave rules new --chain base --daily 2 --ceiling 20 --wallet hot.wallet",
        ])

    @Argument(help: ArgumentHelp("Where to write the rules.", valueName: "file"), completion: .file())
    var file = "rules.json"

    @OptionGroup var limit: DailyLimitOptions
    @OptionGroup var own: QuorumOptions

    @Flag(help: "Also submit the file to the members, as renclave rules propose does. Requires --daily.")
    var propose = false

    func validate() throws {
        guard !propose || limit.asset.daily != nil else {
            throw ValidationError("--propose requires --daily. Without it, you must edit the file first.")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        guard let manifest = try await own.manifest(in: session) else { throw QuorumOptions.missing }
        guard !MemberFiles.exists(file) else {
            throw CommandFailure.failed(
                "\(file) already exists. Nothing was written.",
                hint: limit.asset.daily == nil
                    ? "Edit it, or specify another file."
                    : "To add to these rules, run renclave rules add limit with the same options. To start over, "
                        + "delete the file.")
        }
        try warnOfEarlierRules(under: manifest, in: session)
        let (caller, network) = (limit.caller, limit.asset.network)
        let key = try await limit.asset.sources(in: session).caller(caller)
        guard let terms = try await limit.terms(among: .none, in: session) else {
            let chainID = try limit.asset.namedChainID()
            let rules = try FirstRules(
                for: manifest, caller: key.entry, name: caller, on: network, chainID: chainID,
                coin: limit.asset.coin(on: chainID, among: .none, in: session), in: session)
            try write(rules.text, with: key, in: session)
            session.output.remark("Edit the limits, and add \"to\". Then run: renclave rules check \(file.shellWord)")
            return .done
        }
        let rules = try DailyRules(terms)
        let text = try rules.text(for: manifest, caller: key.entry, name: caller, in: session)
        try limit.requireChoiceOfCeiling()
        try write(text, with: key, in: session)
        let summary = rules.summary(caller: caller, approvals: manifest.manifestSet.threshold)
        try session.output.lines([""] + LabelledLines(summary).lines)
        let written = try RulesFile(file, in: session)
        for remark in (written.rules.assetRemarks + written.rules.lookAlikeWarnings).map(\.line) + rules.remarks {
            session.output.remark(remark)
        }
        written.rules.remarkOnGrant(under: manifest, to: session.output)
        if propose { return try await submit(in: session) }
        for line in [""] + nextSteps(paysAnyone: terms.receivers.isEmpty) { session.output.remark(line) }
        return .done
    }

    private func submit(in session: CommandSession) async throws -> CommandStatus {
        try session.output.lines([""])
        let quorum = own.quorum.map { ["--quorum", $0] } ?? []
        do {
            return try await RulesProposeCommand.parse(quorum + ["--", file]).run(in: session)
        } catch {
            session.output.remark("\(file) was kept. To continue, run: renclave rules propose \(file.shellWord)")
            throw error
        }
    }

    private func warnOfEarlierRules(under manifest: CheckedManifest, in session: CommandSession) throws {
        guard try RulesMemory(quorumKey: manifest.quorumKey.fingerprint, in: session).highest > 0 else { return }
        session.output.remark(
            "Warning: This quorum already has rules. The new ones would replace them completely, including "
                + "their callers. To edit the existing rules instead, run: renclave rules get")
    }

    private func write(_ text: String, with key: CallerKeyFile, in session: CommandSession) throws {
        let created = try key.saveIfNew(in: session)
        try FileBatch.write(Array(text.utf8).span, to: file, mode: 0o644, force: false, remarkingOn: session.output)
        try session.output.lines(["Created: \(file)"] + created)
    }

    private func nextSteps(paysAnyone: Bool) -> [String] {
        let option = file == RulesEditOptions.usualFile ? "" : " --file \(file.shellWord)"
        let narrowing = "To pay only listed recipients: renclave rules add recipient NAME ADDRESS --only\(option)"
        return (paysAnyone ? [narrowing] : []) + [
            "To ask the members for their approval: renclave rules propose \(file.shellWord)"
        ]
    }
}
