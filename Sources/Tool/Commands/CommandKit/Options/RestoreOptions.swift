// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import GatewayAccess
package import Members
import Quorum
import Rules
import Session
import TextFormats

/// What a member says about the rules that an unlock would bring back, if the audit log doesn't settle it.
package struct RestoreOptions: ParsableArguments {
    @Flag(
        inversion: .prefixedNo,
        help: ArgumentHelp(
            "On a restore, load the rules that are shown, unless the audit log has later changes. With --no-, nothing "
                + "is signed until members approve new rules. (default: ask if there is a doubt)"))
    var restoreRules: Bool?

    /// Creates it without values, as the parser requires.
    package init() {}

    /// Compares with the audit log. In doubt, it shows what comes back, and records the member's answer.
    ///
    /// - Parameter logs: the member's copies of the audit log.
    package func settle(_ restore: Restore, logs: [String] = [], in session: CommandSession) async throws {
        let (isAnswered, hasRules) = (restoreRules != nil, await restore.hasRules())
        guard isAnswered || !hasRules else { return }
        let verdict = try await restore.verdict(withLogs: logs)
        if let failure = verdict.failure, !isAnswered {
            throw CommandFailure.refused(
                "\(failure.sentence) Nothing was sent.",
                details: failure.details + [.hint("To continue with only your own records, add --restore-rules.")],
                cause: failure.cause)
        }
        let isTooLate = await restore.giverHasRules() || hasRules
        let isInDoubt =
            isTooLate
            ? verdict.isFleetBehind || isAnswered && !verdict.missing.isEmpty
            : !verdict.isEmpty && (isAnswered || verdict.needsAnswer)
        guard isInDoubt else {
            // A trial has no log at all, which isn't worth a note at each unlock.
            for gap in verdict.unread where verdict.logPeriod != nil { session.output.remark("Note: \(gap)") }
            return try restore.recordProvenRules(of: verdict)
        }
        for line in page(of: verdict, under: restore.present) { session.output.remark(line) }
        guard !isTooLate else {
            throw CommandFailure.failed(
                "The enclave already has rules, which may be outdated.", hint: "Stop signing now: renclave freeze")
        }
        try ask(about: verdict, of: restore, in: session)
    }

    private func ask(about verdict: RestoreVerdict, of restore: Restore, in session: CommandSession) throws {
        guard restoreRules != nil || session.input.isTerminal else {
            throw CommandFailure.failed(
                "This unlock needs your confirmation. Nothing was sent.",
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
                rows.addBelow("They were kept beside the audit log, and replace yours.")
            }
            if !approved.isComplete(under: present) { rows.addBelow("They need approvals from the present members.") }
            rows.add("Callers", all: approved.rules.callers.map(\.words.text))
        }
        if let period = verdict.logPeriod {
            rows.add("Audit log", "from \(time(period.lowerBound)), last entry \(time(period.upperBound))")
            rows.addBelow("Changes at other times are unknown.")
        } else {
            rows.add(
                "Audit log", "NONE, so later changes are unknown. If you have a copy, pass it to unlock with --spent.")
        }
        rows.add("NOT READ", all: verdict.unread + [verdict.failure?.sentence].compactMap(\.self))
        rows.add("MISSING", all: verdict.missing.map { "The audit log shows \($0)." })
        let advice =
            "If you can, stop here, and copy the log's whole directory to the server. Or use the folder of a member "
            + "who has those changes."
        return ["Your records may be outdated. Check what this unlock brings back:"] + rows.lines
            + (verdict.missing.isEmpty ? [] : [advice])
    }
}
