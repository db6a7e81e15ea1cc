// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Contract
import GatewayAccess
import Members
import Protocol
import Quorum
import QuotedText
import Session
import TextFormats

/// `renclave approve`
struct ApproveCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "approve",
        abstract: "Approve a new quorum key, or a change of members, machines or release.",
        discussion: """
            Verifies that an enclave running your release created this quorum key, and that your key decrypts your \
            share. The share is never written to disk. The command then shows the machines, the members, all changes, \
            and eight words. Compare the words with the other members in a call: if everyone sees the same words, \
            everyone is approving the same thing. After the last approval of a change of members, the enclave splits \
            the key again.

            Without a file, the command downloads the quorum file from the gateway, keeps a verified copy for you, and \
            uploads your approval. With a file, it writes the approval to that file, and you pass the file on yourself.
            """,
        examples: ["renclave approve", "renclave approve treasury.quorum"]
    )

    @OptionGroup var source: QuorumFileArgument

    @OptionGroup var own: OwnKeyOptions

    @Option(help: ArgumentHelp("Confirm these agreed words without a prompt, for scripts.", valueName: "text"))
    var words: String?

    @Option(
        help: ArgumentHelp("Choose the change to approve if several are pending. See renclave status.", valueName: "id")
    )
    var proposal: String?

    @OptionGroup var additions: AdditionOptions

    @OptionGroup var accepted: AttestationOptions

    @OptionGroup var nonces: NonceOptions

    @OptionGroup var gateway: GatewayOptions

    func run(in session: CommandSession) async throws -> CommandStatus {
        try MemberFiles.demandOneStandardInput([source.file] + own.files + accepted.files)
        let address = try gateway.address(in: session)
        try nonces.demandDirectory(in: session)
        guard words != nil || session.input.isTerminal else {
            throw CommandFailure.misuse(
                "Can't confirm the words without a terminal.",
                hint: "Pass the words that the members agreed on with --words.")
        }
        let approval = QuorumApproval(own: own, accepted: accepted, nonces: nonces, address: address, session: session)
        if let file = source.file {
            try await approve(file, by: approval)
        } else {
            try await approveOwnCopy(by: approval)
        }
        return .done
    }

    private func consent(in session: CommandSession) -> QuorumApproval.Consent {
        { page, spoken, hasNewMachines in
            try session.output.lines(page)
            try spoken.confirm(agreed: words, withMachines: hasNewMachines, in: session)
        }
    }
}

// MARK: - Through the gateway

extension ApproveCommand {
    private func approveOwnCopy(by approval: QuorumApproval) async throws {
        let session = approval.session
        var copy: QuorumCopy
        if !nonces.newQuorumKey, let path = try QuorumOptions.ownPath(in: session) {
            copy = try await Synchronization(of: path, through: approval.address, in: session).copy
            _ = try copy.uploads.get()
            copy.file = try choose(among: copy.proposals) ?? copy.file.settled
        } else {
            copy = try await firstCopy(at: approval.address, in: session)
        }
        _ = try additions.apply(to: &copy.file, in: session)
        let known = copy.file.present.manifest.checked.shareSet.set.members
        let joining = copy.file.newest.checked.shareSet.set.members.filter { !known.contains($0) }
        try SpokenWords.remark(on: joining, to: session.output)
        try await approval.approve(copy, after: consent(in: session)) { try session.output.lines([$0]) }
    }

    /// The only proposal, or the one that the options name; nil if there is none.
    private func choose(among files: [QuorumFile]) throws -> QuorumFile? {
        let named = files.filter { proposal == nil || $0.proposalName == proposal }
        guard proposal == nil || !named.isEmpty else {
            throw CommandFailure.failed(
                "No proposal with that ID is waiting for your approval.", hint: "Run: renclave status")
        }
        guard Set(named.map(\.newest.checked.hash)).count > 1 else { return named.first }
        if let words { return try named.first { try SpokenWords(of: $0.newest.checked).match(words) } ?? named.last }
        let choices = named.map { file in
            let names = file.newest.approvals.map(\.member.alias.quoted).joined(separator: ", ")
            return CommandFailure.Detail(
                label: "\(file.subjectOfNewest), approved by \(names.isEmpty ? "no one" : names)",
                text: "renclave approve --proposal \(file.proposalName)")
        }
        throw CommandFailure.refused(
            "Several proposals are pending. Choose the one that you agreed on.", details: choices)
    }

    /// The file of a member who has none yet. It is saved only once they have confirmed its words.
    private func firstCopy(at address: GatewayAddress, in session: CommandSession) async throws -> QuorumCopy {
        guard let profile = try Profiles(in: session).current() else {
            throw CommandFailure.misuse(
                "Specify the quorum file.", hint: "Or first run renclave join with --invitation NAME.invitation.")
        }
        let uploads = try await Uploads(at: address, in: session)
        let offered = uploads.unconfirmedFiles
        guard !offered.isEmpty else {
            throw CommandFailure.failed(
                "The gateway has no quorum file yet.", hint: "To see whom you are waiting for, run: renclave status")
        }
        let keyring = try MemberKeyring(in: session)
        func hasOwnKey(_ file: QuorumFile) -> Bool {
            own.key != nil || !keyring.entries(of: file.approvers.flatMap(\.people), in: session).isEmpty
        }
        let files = offered.flatMap { base in
            let proposals = base.proposals(in: uploads.quorumOffer, at: session.clock()).filter(hasOwnKey)
            return proposals.isEmpty ? [base].filter(hasOwnKey) : proposals
        }
        // A damaged genesis in one upload must not hide the whole one.
        var whole: [QuorumFile] = []
        for file in files where files.count > 1 {
            guard let trust = try? ReleaseTrust(of: file.newest.checked, accepted, in: session),
                (try? await file.verify(file.newest, trust, isKeyKnown: false)) != nil
            else { continue }
            whole.append(file)
        }
        guard let file = try choose(among: whole.isEmpty ? files : whole) else {
            throw CommandFailure.failed(
                "The quorum file on the gateway doesn't contain your key.",
                hint: "If you haven't been added yet, wait until a member adds you. Otherwise someone may have "
                    + "replaced your key, so tell the others not to approve.")
        }
        return await QuorumCopy(
            file, at: try QuorumCopy.path(for: file, inProfile: profile.name, session), through: address, in: session)
    }
}

// MARK: - With a file

extension ApproveCommand {
    private func approve(_ file: String, by approval: QuorumApproval) async throws {
        let (address, session) = (approval.address, approval.session)
        var quorum = try QuorumFile.read(file, in: session)
        _ = try additions.apply(to: &quorum, in: session)
        quorum = await ApprovalDelivery.completed(quorum, from: address, in: session)
        let manifest = quorum.newest.checked
        let (_, messages) = try await approval.sign(&quorum, after: consent(in: session))
        let path = try quorum.save(to: file, in: session)
        let delivery = try await approval.deliver(&quorum, savedAt: path)
        Profiles(in: session).remember(approved: path, manifest)
        try say(quorum, messages, delivery, path, to: session.output)
        try await tellServers(of: quorum, path, at: address, in: session)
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
            page.remark(file: " \(path.shellWord)", on: session.output)
        }
        session.output.remark("Send \(path) to all members and callers.")
        let unlock = "members run: renclave unlock \(path.shellWord)"
        let unlocksItself = present.level == .server(.unlocksItself)
        if present.level != before.level {
            present.stepsForMove(from: before, file: " \(path.shellWord)").forEach(session.output.remark)
        } else if !present.hasBuild(of: before) {
            session.output.remark(
                "Install the release, and restart the enclaves. "
                    + (unlocksItself
                        ? "Enclaves that have stored manifest \(present.nonce) unlock automatically."
                        : "Then \(unlock)"))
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
            try output.lines(["The key has been split among the new members: \(path) contains their shares"])
            output.remark("Send \(path) to all members. Each of them runs: renclave drill \(path.shellWord)")
            output.remark("Then restart the enclaves one at a time, and unlock them with the new shares.")
        } else if !delivery.isReached {
            output.remark(
                "The gateway cannot be reached. Send this line to a member who can reach it, to submit with --add:")
            try output.lines(messages.map(\.line))
        } else if quorum.hasAllApprovalsOfChange {
            output.remark(
                "The change is approved, but no enclave has split the key yet. Unlock an enclave with this "
                    + "file, then run this command again.")
        } else if quorum.pendingChange != nil {
            output.remark(
                "More members must approve the change: the required number of current members, and every new "
                    + "member. Send your copy of the file to the next one, or add their copy with --add.")
        } else if manifest.missing == 0 {
            guard quorum.serverManifestBeforeFinishedChange == nil else { return }
            output.remark(
                "Now any \(manifest.checked.shareSet.threshold) members run: renclave unlock \(path.shellWord)")
        } else {
            output.remark("More members must approve: \(manifest.silent.map(\.quoted).joined(separator: ", ")).")
        }
    }
}

extension SpokenWords {
    static let machineWarning = "Continue only if renclave server init showed the same words for each new machine."

    /// Lets a member confirm the words of a manifest.
    ///
    /// - Parameters:
    ///   - agreed: the option `--words`; nil to ask.
    ///   - withMachines: whether the screen has the words of new machines too.
    func confirm(agreed: String?, withMachines: Bool, in session: CommandSession) throws(CommandFailure) {
        guard let agreed else {
            if withMachines { session.output.remark(Self.machineWarning) }
            return try Confirmation.ask("Does every member see these eight words?", isGiven: false, in: session)
        }
        guard match(agreed) else {
            throw .failed(
                "This file's words don't match --words.",
                hint: "The members don't have the same file. Do not approve it, and find out where it came from.")
        }
    }
}
