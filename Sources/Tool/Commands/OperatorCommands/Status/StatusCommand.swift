// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import GatewayAccess
import Members
import Operations
import PaymentCommands
import Quorum
import Session
import TextFormats

/// `renclave status`
struct StatusCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "status",
        abstract: "Show the status of the gateway, and what you need to do next.",
        discussion: """
            With an invitation, shows your next step, or who you are waiting for.

            One gateway is shown in detail, and several as a table. The table flags enclaves whose quorum key differs \
            from the expected key or, if you expect none, from the first enclave's key. With your quorum file, it also \
            flags enclaves that have different members, a different level or an unlisted machine.

            "Ready" means that a permitted payment would be signed now. The exit status is 0 if every gateway's \
            /readyz succeeds and no enclave is flagged, and 1 otherwise.
            """,
        examples: ["renclave status", "renclave status http://10.0.0.1:3000 http://10.0.0.2:3000 --watch 5"]
    )

    @Argument(help: ArgumentHelp("The gateways' addresses.", valueName: "url"))
    var urls: [String] = []

    @OptionGroup var expected: ExpectedKeyOptions
    @OptionGroup var own: QuorumOptions

    @Option(
        defaultAsFlag: "2",
        parsing: .next,
        help: ArgumentHelp("Repeat every few seconds until interrupted.", valueName: "seconds")
    )
    var watch: String?

    @Option(help: ArgumentHelp("With --watch, stop after this many times.", valueName: "times"))
    var count: Int?

    @Flag(help: "With an invitation: also show the enclave's details.")
    var details = false

    @Flag(help: "Show only the eight words of your quorum file, for a new caller to compare.")
    var words = false

    @Flag(
        help: ArgumentHelp(
            "Print one JSON object per gateway: url, ready, health, enclave, obstacle (null if a payment would be "
                + "signed); for several also same_key and error."))
    var json = false

    /// Members' commands take it. Without it here, the name after it would be refused as an address.
    @Option(name: .customLong("as"), help: .hidden) var member: String?

    @OptionGroup var gateway: GatewayOptions

    func validate() throws {
        guard member == nil else {
            throw ValidationError("status uses no member's key, so it doesn't take --as. Run: renclave status")
        }
        guard named.allSatisfy({ GatewayAddress($0) != nil }) else {
            throw ValidationError("An address \(GatewayAddress.rule).")
        }
        guard named.isEmpty || gateway.url == nil else {
            throw ValidationError("Specify the gateways either as arguments or with --url, not both.")
        }
        guard count == nil || watch != nil, count.map({ $0 > 0 }) ?? true else {
            throw ValidationError("--count requires --watch, and must be at least 1.")
        }
        guard interval.map({ (0...86_400).contains($0) }) ?? true else {
            throw ValidationError("--watch must be between 0 and 86400 seconds.")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        if words { return try await showWords(in: session) }
        let addresses = named.isEmpty ? [try gateway.address(in: session)] : named.compactMap(GatewayAddress.init)
        let pinned = try expected.fingerprint(in: session)
        let expectation = pinned.map { FleetKey.Expectation.pinned(fingerprint: $0) } ?? .any
        guard let interval else { return try await show(addresses, expectation, in: session) }
        var rounds = 1
        while true {
            let status = try await show(addresses, expectation, in: session)
            if let count, rounds >= count { return status }
            rounds += 1
            try await Task.sleep(for: .seconds(interval))
        }
    }

    private func showWords(in session: CommandSession) async throws -> CommandStatus {
        guard let manifest = try await own.manifest(in: session) else { throw QuorumOptions.missing }
        try session.output.lines([SpokenWords(of: manifest).text])
        return .done
    }

    /// The environment may name a file that a ceremony has yet to create.
    private func manifests(in session: CommandSession) throws(CommandFailure) -> [CheckedManifest] {
        guard own.quorum != nil || own.path(in: session).map(MemberFiles.exists) == true else { return [] }
        return try own.savedManifests(in: session)
    }

    private func show(
        _ addresses: [GatewayAddress],
        _ expectation: FleetKey.Expectation,
        in session: CommandSession
    ) async throws -> CommandStatus {
        let synchronized = await own.synchronize(in: session)
        let copy = synchronized?.copy
        // A caller's file on the disk can be behind, until its next payment.
        let history = try copy?.file.confirmed.map(\.checked) ?? manifests(in: session)
        var reminders = Situation.Reminders()
        if let delivery = synchronized?.freezeDelivery { reminders.freezeDeliveries.append(delivery) }
        for address in addresses where synchronized == nil || !named.isEmpty {
            guard let present = history.last else { break }
            let delivery = await Synchronization.exchangeRecords(with: address, under: present, in: session)
            reminders.freezeDeliveries.append(delivery)
        }
        let file = copy?.file ?? own.savedFile(in: session)?.file
        let backup = file.flatMap { BackupRecord(for: $0, in: session).reminder }
        reminders.needsBackup = backup != nil
        let fleet = try await FleetStatus.ask(addresses, expecting: expectation, under: history, in: session)
        // A damaged record is reported after the status.
        let recording = Result {
            guard let key = history.last?.quorumKey else { return }
            try FreezeMemory(quorumKey: key.fingerprint, in: session)
                .learn(from: fleet.members.flatMap { $0.status?.runs ?? [] })
            let rules = RulesMemory(quorumKey: key.fingerprint, in: session)
            _ = try rules.approved(version: rules.highestInForce)
        }
        if watch != nil, !json { try session.output.beginScreen(headed: session.clock().text) }
        if fleet.members.count == 1, let member = fleet.members.first {
            let steps = await steps(at: member, copy, reminders, in: session)
            try show(member, expectation, history, steps, in: session)
        } else if json {
            for member in fleet.members { try session.output.json(member.json(isFleet: true)) }
        } else {
            try session.output.lines(FleetTable(fleet).lines)
        }
        let ends = fleet.members.compactMap { $0.status?.enclave?.rulesValidUntil }
        if let end = ends.max() { session.warnIfRulesEnd(at: end) }
        for status in fleet.members.compactMap(\.status) where !json {
            await status.unconnectedTokenWarnings(in: session).forEach(session.output.remark)
        }
        try recording.get()
        if let file, let former = file.formerMembers(under: file.head.checked) {
            session.output.remark("Warning: \(former.sentence) \(FormerMembers.wayOut)")
        }
        if let backup { session.output.remark(backup) }
        return fleet.isSound && reminders.freezeDeliveries.allSatisfy { $0 == .complete } ? .done : .failed
    }

    private func steps(
        at member: FleetStatus.Member, _ copy: QuorumCopy?, _ reminders: Situation.Reminders, in session: CommandSession
    ) async -> NextSteps? {
        guard !json, let status = member.status, var situation = await Situation(of: status, own: copy, in: session)
        else { return nil }
        situation.reminders = reminders
        if status.isReady { situation.unfinishedPayments = await UnfinishedPayments(in: session) }
        if case .atSigner = situation.unfinishedPayments { situation.nodeOutages = await session.nodeOutages() }
        return NextSteps(in: situation)
    }

    private func show(
        _ member: FleetStatus.Member, _ expectation: FleetKey.Expectation, _ history: [CheckedManifest],
        _ steps: NextSteps?, in session: CommandSession
    ) throws {
        let output = session.output
        var problem = member.failure ?? member.status?.difference
        if json {
            try output.json(member.json(isFleet: expectation != .any))
        } else if let status = member.status {
            let page = StatusPage(
                status, expecting: expectation, hasSameKey: member.hasSameKey, history: history,
                hasSeenManifest: history.last.map { LevelMemory.hasSeen($0, in: session) } ?? false)
            // Until its restart, an enclave has the earlier members. The steps say so.
            let isBehind =
                steps?.lacksNewShares == false
                && history.dropLast().contains { $0.hash == status.enclave?.manifestHash }
            if steps?.isEmpty == false, isBehind, status.placeDifference == nil { problem = member.failure }
            let isExplained = problem == nil && expectation == .any && (status.isReady || steps?.isEmpty == false)
            if let steps, isExplained, !details {
                try output.lines(page.summary(with: steps))
            } else {
                try output.lines(page.lines(with: isExplained || steps?.isEmpty == false ? steps : nil))
            }
        }
        if let problem { output.failure(problem) }
    }
}

extension StatusCommand {
    /// The word after `--watch` is either a number of seconds or the first address.
    private var interval: Int? {
        watch.map { Int($0) ?? 2 }
    }

    private var named: [String] {
        guard let watch, Int(watch) == nil else { return urls }
        return [watch] + urls
    }
}
