// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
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
        quorum = await Self.completed(quorum, from: address, in: session)
        let manifest = quorum.newest
        let trust = try ReleaseTrust(of: manifest.checked, accepted, in: session)
        let before = quorum.pendingChange.flatMap { quorum.manifest(withHash: $0.change.before) }?.checked
        quorum.rememberMembers(state: nonces.state, in: session)
        var memory = try nonces.check(manifest.checked, replacing: before, in: session)
        try quorum.requireSoundProposal()
        try await quorum.verify(manifest, trust, isKeyKnown: memory.knowsKey(of: manifest.checked))
        try quorum.pendingChange?.demandTime(at: session.clock())
        let keys = try own.readAll(for: quorum.approvers, in: session)
        guard let member = keys.first else { throw OwnKeyOptions.noKey }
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
        let delivery = await Self.deliver(quorum, to: address, in: session)
        if let split = delivery.split {
            try quorum.add(split)
            path = try quorum.save(to: path, in: session)
            quorum.rememberMembers(state: nonces.state, in: session)
        }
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
        _ quorum: QuorumFile, _ messages: [MemberMessage], _ delivery: Delivery, _ path: String,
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

// MARK: - Signing

extension QuorumFile {
    /// Who may approve the newest manifest: its members, and for a change of members also the present ones.
    fileprivate var approvers: [CheckedMembers] {
        guard let before = pendingChange.flatMap({ manifest(withHash: $0.change.before) })?.checked else {
            return [newest.checked.manifestSet]
        }
        return [newest.checked.manifestSet, before.manifestSet, before.shareSet]
    }

    /// Adds a member's approvals: of the manifest, and of the change of members that it needs.
    ///
    /// - Returns: the same for someone who reaches the gateway.
    fileprivate mutating func approve(
        _ manifest: CheckedManifest, with keys: [OwnKeyOptions.Member]
    ) throws(CommandFailure) -> [MemberMessage] {
        var messages: [MemberMessage] = []
        for member in keys {
            if manifest.manifestSet.keys.contains(member.pair.publicKey) {
                let approval = try CommandFailure.making("approval") { () throws(QuorumError) in
                    try Approval(of: manifest.hash, alias: member.alias, key: member.pair)
                }
                try add(approval)
                messages.append(.approval(approval))
            }
            // Only what the member has seen: the change to this manifest.
            guard let change = pendingChange, change.change.after == manifest.hash,
                let before = self.manifest(withHash: change.change.before)?.checked
            else { continue }
            let approvals = try change.approve(as: member, before)
            guard !approvals.isEmpty else { continue }
            add(ApprovedChange(change.change), approvals)
            messages.append(.change(approvals))
        }
        return messages
    }
}

// MARK: - The enclave, if it can be reached

extension ApproveCommand {
    /// What became of the approvals.
    private struct Delivery: Sendable {
        /// Whether the enclave has them, or can get them from the file.
        var isReached = false
        /// The shares for other members, if the change of members is done.
        var split: SplitShares?
    }

    /// The file with the approvals that the enclave has. Without a gateway, it stays as it is.
    private static func completed(
        _ quorum: QuorumFile, from address: GatewayAddress, in session: CommandSession
    ) async -> QuorumFile {
        let completed = try? await GatewayClient.withClient(of: address, in: session) { client in
            var quorum = quorum
            try await EnclaveMeeting.begin(with: client).complete(&quorum)
            return quorum
        }
        return completed ?? quorum
    }

    private static func deliver(
        _ quorum: QuorumFile, to address: GatewayAddress, in session: CommandSession
    ) async -> Delivery {
        do {
            return try await GatewayClient.withClient(of: address, in: session) { client in
                let meeting = try await EnclaveMeeting.begin(with: client)
                if let split = try await meeting.changeMembers(quorum) {
                    return Delivery(isReached: true, split: split)
                }
                let waits = meeting.standing.phase == .waitingForQuorumShards && meeting.standing.sharesReceived == 0
                if waits, meeting.standing.manifestHash == quorum.newest.checked.hash,
                    let shares = quorum.shares(for: quorum.newest.checked)
                {
                    try await meeting.load(quorum.newest, commitments: shares.commitmentsText)
                }
                return Delivery(isReached: true)
            }
        } catch let failure as CommandFailure where failure.details.contains(where: { $0.label == "reason" }) {
            session.output.failure(failure, of: "The enclave refused the approvals")
            return Delivery(isReached: true)
        } catch {
            return Delivery()
        }
    }
}
