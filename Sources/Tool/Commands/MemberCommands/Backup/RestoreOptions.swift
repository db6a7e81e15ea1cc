// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import GatewayAccess
import Members
import Quorum
import Rules
import Session
import TextFormats

/// What a member says about the rules that a restore would bring back.
struct RestoreOptions: ParsableArguments {
    @Flag(
        inversion: .prefixedNo,
        help: ArgumentHelp(
            "On a restore, load the rules that are shown, unless the audit log has later changes. With --no-, nothing "
                + "is signed until members approve new rules. (default: ask)"))
    var restoreRules: Bool?

    /// Shows what a restore brings back, and records the member's answer. An ordinary unlock passes in silence.
    ///
    /// - Parameter logs: the member's copies of the audit log.
    func settle(
        _ file: QuorumFile, at address: GatewayAddress?, logs: [String], _ accepted: AttestationOptions,
        in session: CommandSession
    ) async throws {
        guard let restore = try await Restore(of: file, at: address, isClaimed: restoreRules != nil, in: session) else {
            return
        }
        let verdict = try await restore.verdict(withLogs: logs.filter { !MemberFiles.isStandardInput($0) }, accepted)
        guard restore.isTooLate ? !verdict.missing.isEmpty : !verdict.isEmpty else { return }
        for line in page(of: verdict, under: file.head.checked) { session.output.remark(line) }
        guard !restore.isTooLate else {
            throw CommandFailure.failed(
                "The enclave already has rules, which may be outdated.", hint: "Stop signing now: renclave freeze")
        }
        guard restoreRules != nil || session.input.isTerminal else {
            throw CommandFailure.failed(
                "A restore needs your confirmation. Nothing was sent.",
                hint: "Run the command in a terminal, or add --restore-rules or --no-restore-rules.")
        }
        let acceptsRules =
            verdict.missing.isEmpty
            && restoreRules ?? Confirmation.choose("Are these the latest rules, with no freeze since?", in: session)
        if !acceptsRules {
            session.output.remark("Nothing will be signed until members load the latest rules, or approve new ones.")
            try Confirmation.ask("Unlock the key without rules?", isGiven: restoreRules != nil, in: session)
        }
        try restore.settle(verdict, acceptsRules: acceptsRules)
    }

    private func page(of verdict: RestoreVerdict, under present: CheckedManifest) -> [String] {
        func time(_ milliseconds: Int64) -> String { Moment(milliseconds: milliseconds).text }
        var rows = LabelledLines()
        if let approved = verdict.rules {
            let loaded = verdict.rulesLoadedAt.map { ", loaded \(time($0))" } ?? ""
            rows.add(
                "Rules", "version \(approved.rules.version)\(loaded), valid until \(time(approved.rules.validUntil))")
            if verdict.areRulesLater {
                rows.addBelow("They were kept beside the audit log, and replace your backup's.")
            }
            if !approved.isComplete(under: present) { rows.addBelow("They need approvals from the present members.") }
            rows.add("Callers", all: approved.rules.callers.map(\.words.text))
        }
        if let period = verdict.logPeriod {
            rows.add("Audit log", "from \(time(period.lowerBound)), last entry \(time(period.upperBound))")
            rows.addBelow("Changes at other times are unknown.")
        } else {
            rows.add("Audit log", "NONE, so later changes are unknown. If you have a copy, pass it with --spent.")
        }
        rows.add("NOT READ", all: verdict.unread)
        rows.add("MISSING", all: verdict.missing.map { "The audit log shows \($0)." })
        let advice =
            "If you can, stop here, and copy the log's whole directory to the server. Or use the folder of a member "
            + "who has those changes."
        return ["This is a restore. Check what it brings back:"] + rows.lines
            + (verdict.missing.isEmpty ? [] : [advice])
    }
}
