// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Contract
import GatewayAccess
import Members
import Protocol
import Quorum
import Session
import TextFormats

/// `renclave approve`
struct ApproveCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "approve",
        abstract: "Check a quorum file, and approve it.",
        discussion: """
            The command checks that an enclave of your release created this quorum key, and that your key opens your \
            share. It writes no share. Then it shows the level, the machines, the members, all changes, and eight \
            words. Compare the words with the other \
            members in a call: if all read the same, all approve the same. The approval goes into the file, and to the \
            enclave if you reach its gateway; otherwise the command prints lines to send.

            The last approval of a change of members makes the enclave split the key again. The new shares are then in \
            the file.
            """,
        examples: ["renclave approve treasury.quorum"]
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
        try quorum.requireLevel(of: manifest.checked)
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
        let levels = try memory.levels(of: manifest.checked, in: session)
        let page = QuorumPage(file: quorum, manifest: manifest, reader: member.alias, memory: levels, words: spoken)
        try session.output.lines(page.lines())
        trust.remarkUncomparedBuild(on: session.output)
        try spoken.confirm(agreed: words, withMachines: !levels.newMachines(in: manifest.checked).isEmpty, in: session)
        // First the record, then the approval: an approval that cannot be recorded is not given.
        let messages = try quorum.approve(manifest.checked, with: keys)
        // A manifest for other members cannot be used before the key is split again. Until then the present one counts.
        if quorum.pendingChange == nil {
            try memory.remember(manifest.checked, proposedAfter: quorum.nonceBeforeProposal, in: session)
        }
        try levels.rememberApproval(of: manifest.checked, in: session)
        var path = try quorum.save(to: file, in: session)
        let delivery = await ApprovalDelivery.deliver(quorum, to: address, in: session)
        if let split = delivery.split {
            try quorum.add(split)
            path = try quorum.save(to: path, in: session)
            quorum.rememberMembers(state: nonces.state, in: session)
        }
        Profiles(in: session).remember(approved: path, manifest.checked)
        try say(quorum, messages, delivery, path, to: session.output)
        try await tellServers(of: quorum, path, at: address, in: session)
        return .done
    }

    /// Gives a finished change to the machines, and says what it needs next.
    private func tellServers(
        of quorum: QuorumFile, _ path: String, at address: GatewayAddress, in session: CommandSession
    ) async throws {
        guard let before = quorum.serverManifestBeforeFinishedChange else { return }
        let present = quorum.newest.checked
        if present.level.isServer {
            let page = MachinesPage(try await MachineDelivery(quorum, to: address, in: session))
            var rows = LabelledLines()
            page.add(to: &rows)
            rows.lines.forEach(session.output.remark)
            page.remark(path: path, on: session.output)
        }
        session.output.remark("Send \(path) to all members and callers.")
        let unlock = "members run: renclave unlock \(path.shellWord)"
        let unlocksItself = present.level == .server(.unlocksItself)
        if present.level == .nitro {
            session.output.remark("At the Nitro enclave, \(unlock)")
            session.output.remark("Then, on each server: sudo renclave server forget")
        } else if present.level != before.level {
            session.output.remark("On each machine, set AUTO_UNLOCK=\(unlocksItself) and restart. Then \(unlock)")
        } else if !present.hasBuild(of: before) {
            session.output.remark(
                "Install the release, and restart the enclaves. "
                    + (unlocksItself
                        ? "Those that store manifest \(present.nonce) unlock themselves." : "Then \(unlock)"))
        } else if !present.machines.except(before.machines).isEmpty {
            session.output.remark("A new machine gets the key from its PEERS, or \(unlock)")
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
        } else if quorum.hasAllApprovalsOfChange {
            output.remark(
                "The change has its approvals, but no enclave has split the key. Unlock one with this file, and run "
                    + "this command again.")
        } else if quorum.pendingChange != nil {
            output.remark(
                "More members must approve the change: those who are needed now, and everyone who joins. Send your "
                    + "copy of the file to the next one, or add theirs with --add.")
        } else if manifest.missing == 0 {
            guard quorum.serverManifestBeforeFinishedChange == nil else { return }
            output.remark(
                "Now any \(manifest.checked.shareSet.threshold) members run: renclave unlock \(path.shellWord)")
        } else {
            output.remark("More members must approve: \(manifest.silent.map(\.quoted).joined(separator: ", ")).")
        }
    }
}

extension QuorumFile {
    /// nil unless the newest manifest is confirmed, and follows one for servers.
    fileprivate var serverManifestBeforeFinishedChange: CheckedManifest? {
        guard nonceBeforeProposal == nil, let before = manifest(before: newest.checked), before.level.isServer else {
            return nil
        }
        return before
    }

    /// Whether enough present members, and all who join, have approved a change of members.
    fileprivate var hasAllApprovalsOfChange: Bool {
        guard let change = pendingChange, let before = manifest(withHash: change.change.before)?.checked else {
            return false
        }
        let settled = before.manifestSet.set.members + newest.approvals.map(\.member)
        return change.isComplete(before) && newest.missing == 0
            && newest.checked.manifestSet.set.members.allSatisfy { settled.contains($0) }
    }
}

extension SpokenWords {
    /// Lets a member confirm the words of a manifest.
    ///
    /// - Parameters:
    ///   - agreed: the option `--words`; nil to ask.
    ///   - withMachines: whether the screen has the words of new machines too.
    func confirm(agreed: String?, withMachines: Bool, in session: CommandSession) throws(CommandFailure) {
        guard let agreed else {
            if withMachines {
                session.output.remark("Go on only if renclave server init showed the same words for each new machine.")
            }
            return try Confirmation.ask("Do all members read these eight words?", isGiven: false, in: session)
        }
        guard match(agreed) else {
            throw .failed(
                "This file has other words than --words.",
                hint: "The members do not have the same file. Do not approve it, and find out where it comes from.")
        }
    }
}
