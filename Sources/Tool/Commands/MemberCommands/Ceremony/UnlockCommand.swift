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

/// `renclave unlock`
struct UnlockCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "unlock",
        abstract: "Send your share to an enclave so that it can load the quorum key.",
        discussion: """
            Run this after a ceremony, after every enclave restart, and for a new release. The command boots the \
            enclave if it's empty, verifies it, and encrypts your share to it. The required number of members must run \
            it, in any order.

            If you can't reach the gateway, ask a member who can to run the command first and send you their copy of \
            the file. The command then prints a line for you to send back, which that member passes to --add.

            Once the enclave has the key, the command loads the rules that you most recently approved or saw. If they \
            have budgets and the grant was lost, it asks two questions and approves a new grant. It never lifts a \
            freeze. It first compares your records with the audit log, takes any later rules from there, and asks if \
            that leaves a doubt.

            With --from, the key comes from another enclave that already has it, and no shares are needed.
            """,
        examples: ["renclave unlock", "renclave unlock treasury.quorum"]
    )

    @OptionGroup var source: QuorumFileArgument

    @OptionGroup var own: OwnKeyOptions

    @OptionGroup var additions: AdditionOptions
    @OptionGroup var lost: LostGrantOptions
    @OptionGroup var proposals: OpenProposalOptions
    @OptionGroup var restore: RestoreOptions

    @Option(help: ArgumentHelp("Get the key from the enclave behind this gateway.", valueName: "url"))
    var from: String?

    @Option(
        help: ArgumentHelp(
            "Pass the quorum file's words in a script, to accept a machine or level that you haven't approved.",
            valueName: "text"))
    var words: String?

    @OptionGroup var accepted: AttestationOptions

    @OptionGroup var nonces: NonceOptions

    @Flag(help: "Print one JSON object: state, shares_received, threshold, quorum_key_fingerprint, key_check.")
    var json = false

    @OptionGroup var gateway: GatewayOptions

    func validate() throws {
        guard from.map({ GatewayAddress($0) != nil }) ?? true else {
            throw ValidationError("--from \(GatewayAddress.rule).")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        try MemberFiles.demandOneStandardInput([source.file] + own.files + accepted.files)
        let address = try gateway.address(in: session)
        try nonces.demandDirectory(in: session)
        var quorum = try await source.read(through: address, in: session)
        let added = try additions.apply(to: &quorum, in: session)
        try nonces.requireOwnBranch(quorum, in: session)
        if quorum.pendingChange != nil {
            session.output.remark("Note: This quorum file contains an unfinished change of members.")
            session.output.remark(
                "If another member has already finished it, stop here and get their copy of the file.")
        }
        remarkLevel(of: quorum, in: session)
        let rules = RulesRestoring(address: address, session: session)
        if let from = from.flatMap(GatewayAddress.init) {
            // The gateway gets this member's freezes, and a damaged record stops the command, before the key moves.
            try await rules.offer(under: quorum.present.manifest.checked)
            try await checkRestore(of: quorum, at: address, from: from, in: session)
            try await forward(quorum, from: from, to: address, in: session)
            await rules.load(under: quorum.present.manifest.checked)
            return .done
        }
        let unlocking = QuorumUnlocking(address: address, nonces: nonces, accepted: accepted, session: session)
        let grant = GrantAtUnlock(
            exchange: GrantExchange(
                address: address, manifest: quorum.present.manifest.checked, among: quorum.confirmed.map(\.checked),
                session: session),
            session: session, own: own, lost: lost, accepted: accepted)
        // The first member decides which set an enclave expects, so it must be one in which their share opens.
        let hasChoice = quorum.shareSets(for: quorum.head.checked).count > 1 && !nonces.rollback
        let member = hasChoice ? try own.find(for: quorum.head.checked.shareSet, in: session) : nil
        switch try await unlocking.prepare(quorum, opening: member.flatMap { try quorum.checkShare(of: $0) }) {
        case .loaded(let report):
            _ = try await OpenProposals(at: address, under: quorum.present.manifest.checked, in: session)
            try await checkRestore(of: quorum, at: address, in: session)
            try say(report, to: session.output)
            if !added.isEmpty {
                try await rules.offer(under: quorum.present.manifest.checked, with: added)
            }
            let isFrozen = await rules.load(under: quorum.present.manifest.checked)
            if !isFrozen { await grant.complete(by: nil, beside: added.compactMap(\.grant)) }
        case .waiting(let place):
            return try await give(at: place, as: member, beside: added, unlocking, rules, grant)
        case .remote(let place):
            try await send(for: place, rules, grant)
        }
        return .done
    }

    private func give(
        at place: QuorumUnlocking.Place, as known: OwnKey?, beside added: [RemoteShare],
        _ unlocking: QuorumUnlocking, _ rules: RulesRestoring, _ grant: GrantAtUnlock
    ) async throws -> CommandStatus {
        let session = grant.session
        let member = try known ?? own.find(for: place.manifest.checked.shareSet, in: session)
        if member == nil {
            session.output.remark("No share will be sent, because this machine doesn't have a member's key.")
        }
        if member != nil {
            try confirm(place, in: session)
            try await FreezeExchange(at: rules.address, under: place.manifest.checked, in: session).learn()
            try await checkProposals(for: place, at: rules.address, in: session)
        }
        try await checkRestore(of: place.quorum, at: rules.address, in: session)
        let shares = try place.shares(of: member, beside: added, nonces, in: session)
        try await rules.offer(under: place.manifest.checked, with: added)
        let result = shares.isEmpty ? nil : try await unlocking.give(shares, at: place)
        try save(place.quorum, isLoaded: result?.report != nil, in: session)
        let status = try tell(result, at: place, to: session.output)
        let others = added.compactMap(\.grant)
        guard result?.report != nil else {
            await grant.exchange.leave(others + [grant.approval(by: member, setupKey: place.key)].compactMap(\.self))
            return status
        }
        let isFrozen = await rules.load(under: place.manifest.checked)
        if !isFrozen { await grant.complete(by: member, beside: others) }
        return status
    }

    /// Prints the line of a member who does not reach the gateway.
    private func send(for place: QuorumUnlocking.Place, _ rules: RulesRestoring, _ grant: GrantAtUnlock) async throws {
        let session = grant.session
        let member = try own.read(for: place.manifest.checked.shareSet, in: session)
        try confirm(place, in: session)
        try await checkProposals(for: place, at: nil, in: session)
        try await checkRestore(of: place.quorum, at: nil, in: session)
        guard let share = try place.shares(of: member, beside: [], nonces, in: session).first else { return }
        let approval = await grant.approval(by: member, setupKey: place.key, attestedAt: place.attestedAt)
        session.output.remark("Can't reach the gateway. Send this line to the member who sent you the file:")
        let manifest = place.manifest.checked
        var remote = try RemoteShare(sealing: share, manifestHash: manifest.hash, rules: rules.own(under: manifest))
        remote.grant = approval
        remote.freeze = try FreezeMemory(quorumKey: manifest.quorumKey.fingerprint, in: session).read().releasedFreeze
        try session.output.lines([MemberMessage.share(remote).line])
    }

    private func checkProposals(
        for place: QuorumUnlocking.Place, at address: GatewayAddress?, in session: CommandSession
    ) async throws {
        let quorum = place.quorum
        let log = try Restore(under: quorum.confirmed.map(\.checked), file: quorum, at: address, accepted, in: session)
        try await proposals.settle(
            at: address, under: place.manifest.checked, asking: log, logs: lost.logs.spent, in: session)
    }

    /// Also leaves the quorum's changes beside the log, for the next restore.
    private func checkRestore(
        of quorum: QuorumFile, at address: GatewayAddress?, from giver: GatewayAddress? = nil,
        in session: CommandSession
    ) async throws {
        let comparison = try Restore(
            under: quorum.confirmed.map(\.checked), file: quorum, at: address, from: giver, accepted, in: session)
        try await restore.settle(comparison, logs: lost.logs.spent, in: session)
        if let address { await quorum.leaveChanges(at: address, in: session) }
    }

    /// Saves new approvals, and the document of an enclave that still waits.
    private func save(_ quorum: QuorumFile, isLoaded: Bool, in session: CommandSession) throws(CommandFailure) {
        var quorum = quorum
        if isLoaded { quorum.document = nil }
        _ = try quorum.save(to: source.path(in: session), in: session)
    }

    private func tell(
        _ result: ShareDelivery?, at place: QuorumUnlocking.Place, to output: CommandOutput
    ) throws -> CommandStatus {
        if let report = result?.report {
            try say(report, to: output)
            return .done
        }
        for refusal in result?.refusals ?? [] { output.remark(refusal) }
        let received = (try? result?.injection.get()).map { Int($0.received) } ?? place.received
        let threshold = place.manifest.checked.shareSet.threshold
        if json {
            try output.json(
                JSONValue.fields([
                    "state": .string(Phase.waitingForQuorumShards.rawValue), "shares_received": .number(received),
                    "threshold": .number(threshold), "quorum_key_fingerprint": .null, "key_check": .null,
                ]).line)
        } else {
            try output.lines(["The enclave has \(received) of \(threshold) shares"])
        }
        output.remark("Other members must now run: renclave unlock\(source.word)")
        return result?.refusals.isEmpty ?? true ? .done : .failed
    }

    private func say(_ report: EnclaveKeyReport, to output: CommandOutput) throws(OutputError) {
        guard json else {
            // The member's own copy has the key's fingerprint, which the tool has compared.
            return try output.lines(["The key is loaded." + (source.file == nil ? "" : " Key check \(report.keyCheck)")]
            )
        }
        try output.json(
            JSONValue.fields([
                "state": .string(report.state), "shares_received": .null, "threshold": .null,
                "quorum_key_fingerprint": .string(report.fingerprint), "key_check": .string(report.keyCheck),
            ]).line)
    }
}

// MARK: - The level

extension UnlockCommand {
    private func remarkLevel(of quorum: QuorumFile, in session: CommandSession) {
        let manifest = quorum.present.manifest.checked
        guard manifest.level != .trial else { return session.output.remark(ReleaseTrust.trialNote) }
        let isAccepted = LevelMemory.hasSeen(manifest, directory: nonces.state, in: session)
        var rows = LabelledLines()
        rows.addLevel(manifest.level, isAccepted: isAccepted)
        if !isAccepted { rows.addFormerMachines(in: quorum.confirmed.map(\.checked)) }
        rows.lines.forEach(session.output.remark)
    }

    /// Asks about what this member never approved. Every listed machine counts, because peers pass the key on.
    private func confirm(_ place: QuorumUnlocking.Place, in session: CommandSession) throws(CommandFailure) {
        let manifest = place.manifest.checked
        let levels = try nonces.memory(after: place.quorum, in: session).levels(of: manifest, in: session)
        guard !levels.accepts(manifest) else { return }
        let new = levels.newMachines(in: manifest)
        let finding =
            new.isEmpty
            ? "You haven't approved this level: \(manifest.level.words)."
            : "You haven't approved the machine\(new.count == 1 ? "" : "s") \(new.names)."
        guard words != nil || session.input.isTerminal else {
            throw .failed(finding, hint: "Run the command in a terminal, or pass the quorum file's words with --words.")
        }
        let spoken = try SpokenWords(of: manifest)
        let page = QuorumPage(file: place.quorum, manifest: place.manifest, reader: nil, memory: levels, words: spoken)
        for line in try ["", finding] + page.lines() { session.output.remark(line) }
        try spoken.confirm(agreed: words, withMachines: !new.isEmpty, in: session)
    }
}

// MARK: - From another enclave

extension UnlockCommand {
    /// Tells both enclaves of the last change of members. The giver may still have the old manifest, as in a rolling
    /// restart.
    private func tellMembers(
        of quorum: QuorumFile, giver: GatewayClient, taker: GatewayClient, in session: CommandSession
    ) async throws(CommandFailure) {
        let present = quorum.present.manifest.checked
        let giving = try await EnclaveMeeting.begin(with: giver).tellMembers(of: quorum)
        try await EnclaveMeeting.begin(with: taker).requireMembers(of: quorum)
        guard let giving, let difference = giving.difference(from: present) else { return }
        guard !giving.areAhead(of: present) else { throw difference }
        session.output.remark("Warning: \(giver.address.text): \(difference.sentence) Restart it too.")
    }

    private func forward(
        _ quorum: QuorumFile, from giver: GatewayAddress, to taker: GatewayAddress, in session: CommandSession
    ) async throws {
        let trust = try ReleaseTrust(of: quorum.present.manifest.checked, accepted, in: session)
        let report = try await GatewayClient.withClients(of: [giver, taker], in: session) { clients in
            if !nonces.rollback { try await tellMembers(of: quorum, giver: clients[0], taker: clients[1], in: session) }
            let standing = try await EnclaveStanding.ask(clients[1])
            var manifest = try quorum.manifest(for: standing, allowingFormerMembers: nonces.rollback)
            // A server with the key attests its old list of machines until it restarts.
            if standing.key != nil, standing.place.isServer { manifest = quorum.present.manifest }
            try quorum.demandConfirmed(manifest)
            if !nonces.rollback { try quorum.requirePresentPlace(manifest.checked) }
            try nonces.requirePresentMembers(manifest.checked, in: session)
            let source = try await ForwardingSource.ask(
                clients[0], later: OfferedManifest(manifest.envelope),
                succession: quorum.shares(for: manifest.checked)?.commitments,
                expecting: Hex.encode(quorum.genesis.manifest.quorumKey.fingerprint))
            var steps = ForwardingReport(of: taker, output: session.output, json: true)
            _ = try await KeyForwarding(
                source: source, vouching: trust.anyBuild(), confirmed: quorum.confirmed.map(\.checked)
            )
            .forward(from: clients[0], to: clients[1], telling: &steps)
            return try await EnclaveKeyReport.ask(clients[1])
        }
        var saved = quorum
        _ = try saved.save(to: source.path(in: session), in: session)
        try say(report, to: session.output)
    }
}
