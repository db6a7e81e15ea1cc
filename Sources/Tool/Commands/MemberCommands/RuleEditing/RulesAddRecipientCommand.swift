// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import RuleAnalysis
import RuleEditing
import Session
import Tables

/// `renclave rules add recipient`
struct RulesAddRecipientCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "recipient", abstract: "Name an address, and add it to the rules' recipient allowlists.",
        discussion: """
            With --table, adds every row of a CSV file with the columns name and address, and optionally chain and \
            memo. If any row is invalid, no one is added.
            """,
        examples: [
            "renclave rules add recipient Acme 0x52908400098527886E0F7030069857D2E4169EE7",
            "renclave rules add recipient --table suppliers.csv --propose",
        ])

    @Argument(help: "The name to show on screens and to use with renclave send.")
    var name: String?

    @Argument(help: "The address.")
    var address: String?

    @Option(help: ArgumentHelp("The memo or tag that every payment to this address must include.", valueName: "text"))
    var memo: String?

    @Option(help: "The chain. ethereum means every EVM chain. (default: detected from the address)")
    var chain: ChainWord?

    @Flag(help: "Also add an allowlist to rules that currently pay anyone without approvals, or up to a ceiling.")
    var only = false

    @Option(help: ArgumentHelp("Add all the recipients in this CSV file.", valueName: "file"), completion: .file())
    var table: [String] = []

    @OptionGroup var columns: TableOptions
    @OptionGroup var rules: RuleChoiceOptions
    @OptionGroup var edit: RulesEditOptions

    func validate() throws {
        try table.requireOneValue(of: "--table")
        try columns.validate(file: table.first, option: "--table")
        guard !table.isEmpty || address != nil else {
            throw ValidationError("Specify a name and an address, or a CSV file with --table.")
        }
        guard table.isEmpty || name == nil && memo == nil else {
            throw ValidationError("--table can't be combined with a name, an address or --memo.")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        var draft = try await edit.draft(in: session)
        if let name, let address {
            try draft.addReceiver(
                name, address: address, memo: memo, on: chain, to: rules.choice, closesOpenRules: only)
        } else if let file = table.first {
            let read = try RecipientTable(
                file: columns.contents(of: file, in: session), choices: columns.choices(), chain: chain)
            try draft.addRecipients(recipients(in: read, for: draft), to: rules.choice, closesOpenRules: only)
            if read.rows.contains(where: { $0.memo != nil }) {
                session.output.remark(
                    "Note: Every payment to a recipient with a memo must include it, which renclave send can't do. "
                        + "Leave out memos that are only for your records.")
            }
        }
        return try await edit.finish(draft, in: session)
    }

    /// - Throws: the faults of all rows, as one failure.
    private func recipients(in table: RecipientTable, for draft: RulesDraft) throws -> [NewRecipient] {
        var faults = table.faults
        var valid: [Int: NewRecipient] = [:]
        for row in table.rows {
            do throws(CommandFailure) {
                valid[row.number] = try draft.recipient(
                    row.name, address: row.address, memo: row.memo, on: row.chain, for: rules.choice)
            } catch {
                faults.append(.init(row: row.number, error.sentence + (error.hint.map { " \($0)" } ?? "")))
            }
        }
        faults += draft.conflicts(among: valid).map { .init(row: $0.key, $0.value) }
        guard faults.isEmpty else {
            throw CommandFailure.refused(
                "The table has \(faults.count) \(faults.count == 1 ? "problem" : "problems"). No one was added.",
                details: faults.sorted { $0.row < $1.row }.map { .init(label: "row \($0.row)", text: $0.sentence) })
        }
        return table.rows.compactMap { valid[$0.number] }
    }
}
