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
import Session

/// `renclave ceremony choose`
struct CeremonyChooseCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "choose",
        abstract: "Choose between two completed changes that conflict.",
        discussion: """
            Without --words, the command shows each branch with its members, machines and eight words. Agree on one in \
            a call with the members, and run the command again with its words.

            Once enough members have chosen a branch, the other members and the callers follow automatically. Members \
            whom either branch removes don't count. If too few remain, everyone who has the other branch must run this \
            command.
            """,
        examples: ["renclave ceremony choose", "renclave ceremony choose treasury.quorum --add other.quorum"]
    )

    @OptionGroup var source: QuorumFileArgument

    @Option(help: ArgumentHelp("Keep the branch that has these words.", valueName: "text"))
    var words: String?

    @Option(
        help: ArgumentHelp("Compare with another member's copy of the quorum file.", valueName: "file"),
        completion: .file())
    var add: String?

    @OptionGroup var own: OwnKeyOptions

    @OptionGroup var place: StateOptions

    @OptionGroup var gateway: GatewayOptions

    func run(in session: CommandSession) async throws -> CommandStatus {
        let path = try source.path(in: session)
        var copy =
            source.file == nil
            ? try await Synchronization(of: path, through: gateway.address(in: session), warns: false, in: session).copy
            : nil
        var file = try copy?.file ?? QuorumFile.read(path, in: session)
        let other = try add.map { try QuorumFile(MemberFiles.read($0, "quorum file", in: session)) }
        let following = try other.map { try file.add($0) } ?? copy?.following ?? file.add(file.offer)
        guard try !following.forks.isEmpty || file.isOnOtherBranch(state: place.state, in: session) else {
            _ = try copy?.uploads.get()
            try session.output.lines(["No change conflicts with your quorum file."])
            return .done
        }
        guard let words else {
            try show(following, on: session.output)
            return .failed
        }
        var chosen = try choose(words, in: following, session).file
        _ = try chosen.save(to: path, in: session)
        try chosen.rememberAsChosen(state: place.state, in: session)
        try session.output.lines(["Your quorum file now follows manifest \(chosen.head.checked.nonce)."])
        copy?.file = chosen
        if let copy, try copy.uploads.get().user?.role != .seed {
            try await copy.share(notice: "A member has chosen between two conflicting changes.")
        }
        session.output.remark("Propose any abandoned change that you still want again.")
        session.output.remark(
            "Restart each enclave that has the other branch. On a server that has stored it, the administrator first "
                + "runs: sudo renclave server forget")
        return .done
    }

    private func choose(_ words: String, in following: Following, _ session: CommandSession) throws -> Following {
        guard let branch = try following.branches.first(where: { try SpokenWords(of: $0).match(words) }) else {
            throw CommandFailure.failed(
                "No branch has these words. Nothing was changed.", hint: "To see the branches, omit --words.")
        }
        guard !following.forks.isEmpty, let member = try own.find(for: branch.manifestSet, in: session) else {
            return following.choosing(branch)
        }
        let result = try following.choosing(branch, as: member, at: session.clock())
        for fork in result.forks { session.output.remark(progress(of: fork)) }
        return result
    }

    private func progress(of fork: QuorumFork) -> String {
        guard !fork.own.isEmpty else {
            return "Older tools and servers still follow the other change, so the warning stays until you complete a "
                + "later one. To approve the current release again, run: renclave ceremony update\(source.word)"
        }
        let needed = fork.threshold(toDrop: fork.other)
        guard fork.remaining.count >= needed else {
            return "Too few members are on both branches to decide for the others. Ask every member and caller to run "
                + "this command with the same words."
        }
        guard fork.supporters.count < needed else {
            return "Enough members have chosen, so the other tools will follow."
        }
        let awaited = fork.remaining.filter { !fork.supporters.contains($0) }.map(\.quoted).joined(separator: ", ")
        return "Needs \(needed) members (\(fork.supporters.count) so far). Ask \(awaited) to choose the same words."
    }

    private func show(_ following: Following, on output: CommandOutput) throws {
        var rows = LabelledLines()
        let own = following.branches[0]
        for branch in following.branches {
            rows.add(branch == own ? "This file" : "Other branch", "manifest \(branch.nonce), \(branch.release.quoted)")
            let names = branch.shareSet.set.members.map(\.alias.quoted).joined(separator: ", ")
            rows.add("Members", "any \(branch.shareSet.threshold) of \(names)")
            if branch.level.isServer { rows.add("Machines", branch.machines.names) }
            let effects =
                MemberDifference(from: own, to: branch).lines + ManifestDifference(old: own, new: branch).lines
            if !effects.isEmpty { rows.add("If you switch", all: effects) }
            rows.add("Words", try SpokenWords(of: branch).text)
            rows.addGap()
        }
        try output.lines(rows.lines)
        output.remark("Agree on one branch with the members. Then run this command again with --words and its words.")
    }
}
