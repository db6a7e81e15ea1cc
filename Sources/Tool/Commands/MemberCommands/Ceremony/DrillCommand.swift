// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import GatewayAccess
import Members
import Quorum
import QuotedText
import Session
import TextFormats

/// `renclave drill`
struct DrillCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "drill",
        abstract: "Check that your key still opens your share, and see who else has checked.",
        discussion: """
            You don't need an enclave, and your share never leaves this process's memory. The gateway delivers your \
            signed response to the other members. If you specify a file, send them that file or the printed line \
            instead. The exit status is 0 if enough members have responded within --days.

            The command also checks that the folder with your key has all that renclave recover needs.
            """,
        examples: ["renclave drill", "renclave drill treasury.quorum"]
    )

    @OptionGroup var source: QuorumFileArgument

    @OptionGroup var own: OwnKeyOptions

    @OptionGroup var additions: AdditionOptions

    @Option(help: ArgumentHelp("Count responses from this many past days.", valueName: "days"))
    var days = 7

    @Flag(help: "Only show who has responded.")
    var reportOnly = false

    @Flag(help: "Print one JSON object: answered, threshold, members.")
    var json = false

    @OptionGroup var gateway: GatewayOptions

    func validate() throws {
        guard (1...3660).contains(days) else { throw ValidationError("--days must be between 1 and 3660.") }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        try MemberFiles.demandOneStandardInput([source.file] + own.files)
        guard let file = source.file else { return try await drillOwnCopy(in: session) }
        var quorum = try QuorumFile.read(file, in: session)
        _ = try additions.apply(to: &quorum, in: session)
        let present = try quorum.presentManifest(in: session)
        let member = reportOnly ? nil : try own.read(for: present.checked.shareSet, in: session)
        if let member {
            let answers = try quorum.drill(as: member, at: session.clock())
            session.output.remark(
                """
                Your key opens your share. If the other members keep their own copies of the file, send them this \
                line:
                """)
            for answer in answers { session.output.remark(MemberMessage.drill(answer).line) }
        }
        _ = try quorum.save(to: file, in: session)
        if let member { checkFolder(of: member, against: quorum, in: session) }
        return try report(quorum, to: session)
    }

    private func drillOwnCopy(in session: CommandSession) async throws -> CommandStatus {
        var copy = try await Synchronization(
            of: source.path(in: session), through: gateway.address(in: session), in: session
        ).copy
        _ = try additions.apply(to: &copy.file, in: session)
        if !reportOnly {
            let member = try own.read(for: copy.file.presentManifest(in: session).checked.shareSet, in: session)
            try await copy.drill(as: member)
            session.output.remark("Your key opens your share.")
            checkFolder(of: member, against: copy.file, in: session)
        }
        return try report(copy.file, to: session)
    }

    /// Reads the member's folder as `recover` would. The exit status depends only on the responses.
    private func checkFolder(of member: OwnKey, against quorum: QuorumFile, in session: CommandSession) {
        let record = BackupRecord(for: quorum, in: session)
        for folder in MemberFolder.own(among: [(member.alias, member.pair.publicKey)], in: session) {
            do {
                let backup = try Backups(at: [folder.path], of: quorum.head.checked.quorumKey, in: session)
                let contents = try record.check(backup, with: member.pair, isCopy: false)
                session.output.remark("Your folder has \(contents).")
            } catch {
                session.output.remark("Warning: A backup of \(folder.path) would be incomplete. \(error.sentence)")
            }
        }
        if let reminder = record.reminder { session.output.remark(reminder) }
    }

    private func report(_ quorum: QuorumFile, to session: CommandSession) throws -> CommandStatus {
        let (members, answers) = (quorum.present.manifest.checked.shareSet, quorum.lastDrills)
        let earliest = session.clock().milliseconds - Int64(days) * 86_400_000
        let count = answers.count { $0.map { $0.moment.milliseconds >= earliest } ?? false }
        if json {
            try session.output.json(
                JSONValue.fields([
                    "answered": .number(count), "threshold": .number(members.threshold),
                    "members": .array(
                        zip(members.set.members, answers).map { member, answer in
                            .fields([
                                "alias": .string(member.alias),
                                "last_answer": answer.map { .string($0.moment.rfc3339) } ?? .null,
                            ])
                        }),
                ]).line)
        } else {
            var rows = LabelledLines()
            for (member, answer) in zip(members.set.members, answers) {
                rows.add(
                    member.alias.quoted,
                    answer.map { "can unlock, confirmed on \($0.moment.text)" } ?? "hasn't responded")
            }
            rows.addGap()
            rows.add("Can unlock", "\(count) of \(members.keys.count) members (\(members.threshold) required)")
            try session.output.lines(rows.lines)
        }
        guard count < members.threshold else { return .done }
        if !reportOnly {
            session.output.remark(
                "Your part is done. The exit status will be 1 until \(members.threshold) members have responded.")
        }
        return .failed
    }
}
