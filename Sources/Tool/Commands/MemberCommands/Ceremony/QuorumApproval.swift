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

/// One member's approval of the newest manifest in a quorum file, the same for its author and for the others.
struct QuorumApproval {
    /// Gets the screen and the words, and throws unless the member agrees.
    typealias Consent = (_ page: [String], _ words: SpokenWords, _ hasNewMachines: Bool) throws -> Void

    let own: OwnKeyOptions
    let accepted: AttestationOptions
    let nonces: NonceOptions
    let address: GatewayAddress
    let session: CommandSession

    /// Checks the manifest, asks, and adds the member's approvals to the file, which it doesn't save.
    ///
    /// - Returns: the member's keys, and their approvals for someone who reaches the gateway.
    func sign(_ quorum: inout QuorumFile, after consent: Consent) async throws -> ([OwnKey], [MemberMessage]) {
        let manifest = quorum.newest
        try quorum.requireLevel(of: manifest.checked)
        let trust = try ReleaseTrust(of: manifest.checked, accepted, in: session)
        try trust.vouching.requireKnownProgram()
        let before = quorum.pendingChange.flatMap { quorum.manifest(withHash: $0.change.before) }?.checked
        try nonces.requireOwnBranch(quorum, toApprove: true, in: session)
        _ = try nonces.memory(after: quorum, in: session)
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
        trust.remarkUncomparedBuild(on: session.output)
        try consent(page.lines(), spoken, !levels.newMachines(in: manifest.checked).isEmpty)

        // First the record, then the approval: an approval that cannot be recorded is not given.
        let messages = try quorum.approve(manifest.checked, with: keys)
        // A manifest for other members cannot be used before the key is split again. Until then the present one counts.
        if quorum.pendingChange == nil {
            try memory.remember(manifest.checked, proposedAfter: quorum.nonceBeforeProposal, in: session)
        }
        try levels.rememberApproval(of: manifest.checked, in: session)
        quorum.remember(state: nonces.state, in: session)
        return (keys, messages)
    }

    /// Gives a saved file to the enclave, and saves the new shares if that splits the key.
    func deliver(_ quorum: inout QuorumFile, savedAt path: String) async throws -> ApprovalDelivery {
        let delivery = await ApprovalDelivery.deliver(quorum, to: address, in: session)
        if let split = delivery.split {
            try quorum.add(split)
            _ = try quorum.save(to: path, in: session)
            quorum.remember(state: nonces.state, in: session)
        }
        return delivery
    }
}

// MARK: - Through the gateway

extension QuorumApproval {
    /// Approves a member's own copy, and passes it on. The last approval finishes the change.
    ///
    /// - Parameter say: gets the result.
    func approve(_ unsigned: QuorumCopy, after consent: Consent, say: (String) throws -> Void) async throws {
        var copy = unsigned
        remarkOnOtherProposals(beside: copy)
        let (keys, _) = try await sign(&copy.file, after: consent)
        let approved = copy.file.newest.checked
        try recordDrill(of: keys, in: &copy.file)
        try copy.saveApproval()
        try Profiles(in: session).keep(copy.path, of: approved.quorumKey)
        try await copy.share(notice: copy.file.notice)

        // Members in a call approve at the same time. Each uploads before they look, so one of them sees all approvals.
        let latest = try await QuorumCopy.updated(at: copy.path, through: address, in: session)
        if let same = (latest.proposals + [latest.file.settled]).first(where: { $0.newest.checked == approved }) {
            copy.file = same
        }
        if copy.file.pendingChange == nil || copy.file.hasAllApprovalsOfChange,
            try await deliver(&copy.file, savedAt: copy.path).split != nil
        {
            try recordDrill(of: keys, in: &copy.file)
            try copy.saveApproval()
            try await copy.share(notice: copy.file.notice)
        }
        try say("Approved as \(keys[0].alias.quoted).")
        try await tellMachines(of: copy.file)
        session.output.remark(copy.file.progress)
    }

    private func remarkOnOtherProposals(beside copy: QuorumCopy) {
        let approved = (try? QuorumFile.read(copy.path, in: session))?.newest.checked
        for other in copy.proposals where other.newest.checked != copy.file.newest.checked {
            let effect =
                other.newest.checked == approved
                ? "Continuing withdraws your approval of it from the gateway."
                : "If this change completes first, that one must be proposed again."
            session.output.remark(
                "Warning: \(other.subjectOfNewest) is also pending, as \(other.proposalName). \(effect)")
        }
    }

    /// An approval has shown that the key opens the share, so it counts as a drill.
    private func recordDrill(of keys: [OwnKey], in quorum: inout QuorumFile) throws(CommandFailure) {
        for key in keys where quorum.present.shares.hasShare(of: key.pair.publicKey) {
            _ = try quorum.drill(as: key, at: session.clock())
        }
    }

    private func tellMachines(of quorum: QuorumFile) async throws {
        guard let before = quorum.serverManifestBeforeFinishedChange else { return }
        quorum.newest.checked.stepsForMove(from: before, file: "").forEach(session.output.remark)
        guard quorum.newest.checked.level.isServer else { return }
        let page = MachinesPage(try await MachineDelivery(quorum, to: address, in: session))
        guard page.needsAttention else { return }
        var rows = LabelledLines()
        page.add(to: &rows)
        rows.lines.forEach(session.output.remark)
        page.remark(file: "", on: session.output)
    }
}

/// For the commands that prepare a change. Through the gateway, a change travels only with its author's approval.
struct AuthorOptions: ParsableArguments {
    @OptionGroup var own: OwnKeyOptions

    @Flag(help: "Approve your own change without asking (only if you don't specify a file).")
    var yes = false

    @OptionGroup var nonces: NonceOptions

    /// Has the author approve the newest manifest, and passes it to the other members.
    func submit(
        _ quorum: QuorumFile, in copy: QuorumCopy, accepted: AttestationOptions, json: Bool, at address: GatewayAddress,
        _ session: CommandSession
    ) async throws {
        try Confirmation.demandPossible(isGiven: yes, in: session)
        _ = try copy.uploads.get()
        guard !copy.lacksNewShares else {
            throw CommandFailure.failed(
                """
                The enclave's members have changed, but your quorum file doesn't have the new shares. Nothing was \
                changed.
                """,
                hint: """
                    Keep all enclaves running. Run renclave status with --url set to the instance that made the \
                    change.
                    """)
        }
        var copy = copy
        copy.file = quorum
        let proposal = try Proposal(quorum.newest.checked, in: copy.path)
        let approval = QuorumApproval(own: own, accepted: accepted, nonces: nonces, address: address, session: session)
        try await approval.approve(copy) { page, _, hasNewMachines in
            page.forEach(session.output.remark)
            if hasNewMachines { session.output.remark(SpokenWords.machineWarning) }
            try Confirmation.ask("Approve this change, and send it to the other members?", isGiven: yes, in: session)
        } say: { result in
            try json ? session.output.json(proposal.json) : session.output.lines([result])
        }
        session.output.remark("Read these words to each member who approves: \(proposal.words.text)")
    }
}

extension QuorumFile {
    /// nil unless the newest manifest is confirmed, and follows one for servers.
    var serverManifestBeforeFinishedChange: CheckedManifest? {
        guard nonceBeforeProposal == nil, let before = manifest(before: newest.checked), before.level.isServer else {
            return nil
        }
        return before
    }

    /// How far the newest manifest is, and what comes next.
    var progress: String {
        let awaited = awaitedApprovers
        guard awaited.isEmpty else { return "Waiting for \(awaited.joined(separator: ", ")) to run: renclave approve" }
        guard pendingChange == nil else {
            return
                "The change has all its approvals, but no enclave has created the new shares yet. Run: renclave status"
        }
        guard manifest(before: newest.checked) == nil else {
            return "The change is approved. To see the remaining steps, run: renclave status"
        }
        let needed = newest.checked.shareSet.threshold
        return "The key is approved. If it isn't loaded yet, any \(needed) members can now run: renclave unlock"
    }

    /// For the chat.
    var notice: String { "\(subjectOfNewest): \(progress)" }
}

extension CheckedManifest {
    /// What people must do by hand when a key on servers changes its level; empty if it doesn't.
    ///
    /// - Parameter file: the end of the command `renclave unlock`.
    func stepsForMove(from before: CheckedManifest, file: String) -> [String] {
        let unlock = "ask the members to run: renclave unlock\(file)"
        if level == .nitro {
            return ["For the Nitro enclave, \(unlock)", "Then, on each server, run: sudo renclave server forget"]
        }
        guard level != before.level else { return [] }
        return ["On each machine, set AUTO_UNLOCK=\(level == .server(.unlocksItself)) and restart. Then \(unlock)"]
    }
}
