// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import Client
import Contract
import Protocol
import Quorum
import TextFormats

/// `renclave approve`
struct ApproveCommand: MemberCommand {
    static let configuration = CommandConfiguration(
        commandName: "approve",
        abstract: "Check a quorum file, and approve it.",
        discussion: """
            The command checks that an enclave of your release created this quorum key, and that your key opens your \
            share. It writes no share. Then it shows the members and eight words. Compare the words with the other \
            members in a call: if all read the same, all approve the same. The approval goes into the file, and to the \
            enclave if you reach its gateway; otherwise the command prints lines to send.

            The last approval of a change of members makes the enclave split the key again. The new shares are then in \
            the file.
            """
    )

    @Argument(help: "The quorum file.", completion: .file())
    var file: String

    @OptionGroup var own: OwnKeyOptions

    @Option(help: ArgumentHelp("In a script: the words that the members agreed on.", valueName: "text"))
    var words: String?

    @OptionGroup var additions: AdditionOptions

    @OptionGroup var accepted: AttestationOptions

    @OptionGroup var nonces: NonceOptions

    @OptionGroup var gateway: GatewayOptions

    func run(in session: CommandSession) async throws -> CommandStatus {
        try MemberFiles.demandOneStandardInput([file] + own.files + accepted.files)
        let address = try gateway.address(in: session)
        try nonces.demandDirectory(in: session)
        guard words != nil || session.input.isTerminal else {
            throw CommandFailure.misuse(
                "There is no terminal to confirm the words.",
                hint: "Add --words with those that the members agreed on.")
        }
        var quorum = try QuorumFile.read(file, in: session)
        _ = try additions.apply(to: &quorum, in: session)
        quorum = await ApprovalDelivery.completed(quorum, from: address, in: session)
        let manifest = quorum.newest
        let trust = try ReleaseTrust(of: manifest.checked, accepted, in: session)
        let before = quorum.pendingChange.flatMap { quorum.manifest(withHash: $0.change.before) }?.checked
        quorum.rememberMembers(state: nonces.state, in: session)
        var memory = try nonces.check(manifest.checked, replacing: before, in: session)
        try quorum.requireSoundProposal()
        try await quorum.verify(manifest, trust, isKeyKnown: memory.knowsKey(of: manifest.checked))
        try quorum.pendingChange?.demandTime(at: session.clock())
        let keys = try own.readAll(for: quorum.approvers, in: session)
        guard let member = keys.first else { throw CommandFailure.noOwnKey }
        for key in keys { try quorum.checkShare(of: key) }
        let spoken = try SpokenWords(of: manifest.checked)
        let page = QuorumPage(
            file: quorum, manifest: manifest, reader: member.alias, isTrial: trust.isTrial, words: spoken)
        try session.output.lines(page.lines)
        try confirm(spoken, in: session)
        // First the record, then the approval: an approval that cannot be recorded is not given.
        let messages = try quorum.approve(manifest.checked, with: keys)
        // A manifest for other members cannot be used before the key is split again. Until then the present one counts.
        if quorum.pendingChange == nil {
            try memory.remember(manifest.checked, proposedAfter: quorum.nonceBeforeProposal, in: session)
        }
        var path = try quorum.save(to: file, in: session)
        let delivery = await ApprovalDelivery.deliver(quorum, to: address, in: session)
        if let split = delivery.split {
            try quorum.add(split)
            path = try quorum.save(to: path, in: session)
            quorum.rememberMembers(state: nonces.state, in: session)
        }
        Profiles(in: session).remember(approved: path, manifest.checked)
        try say(quorum, messages, delivery, path, to: session.output)
        return .done
    }

    private func confirm(_ spoken: SpokenWords, in session: CommandSession) throws(CommandFailure) {
        guard let words else {
            return try Confirmation.ask("Do all members read these eight words?", isGiven: false, in: session)
        }
        guard spoken.match(words) else {
            throw .failed(
                "This file has other words than --words.",
                hint: "The members do not have the same file. Do not approve it, and find out where it comes from.")
        }
    }

    private func say(
        _ quorum: QuorumFile, _ messages: [MemberMessage], _ delivery: ApprovalDelivery, _ path: String,
        to output: CommandOutput
    ) throws {
        let manifest = quorum.newest
        let needed = manifest.checked.manifestSet.threshold
        let count = min(manifest.approvals.count, needed)
        try output.lines(["Approved: \(count) of \(needed) approvals are in \(path)"])
        if delivery.split != nil {
            try output.lines(["The key is split among the new members: \(path) has their shares"])
            output.remark("Send \(path) to all members. Each of them runs: renclave drill \(path.shellWord)")
            output.remark("Then restart the enclaves one after the other, and unlock them with the new shares.")
        } else if !delivery.isReached {
            output.remark("The gateway cannot be reached. Send this to a member who reaches it, for --add:")
            try output.lines(messages.map(\.line))
        } else if quorum.pendingChange != nil {
            output.remark(
                "More members must approve the change: those who are needed now, and everyone who joins. Send your "
                    + "copy of the file to the next one, or add theirs with --add.")
        } else if manifest.missing == 0 {
            output.remark(
                "Now any \(manifest.checked.shareSet.threshold) members run: renclave unlock \(path.shellWord)")
        } else {
            output.remark("More members must approve: \(manifest.silent.map(\.quoted).joined(separator: ", ")).")
        }
    }
}
