// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import GatewayAccess
import Protocol
package import Quorum
import Rules
package import Session
import VerifiedLog

/// Compares what a member would bring to an enclave without rules with the audit log. Nothing tells a restart from a
/// restore of old backups, so every way to give such an enclave its rules passes here.
package struct Restore: Sendable {
    /// The members whose approvals count.
    package let present: CheckedManifest
    private let manifests: [CheckedManifest]
    private let file: QuorumFile?
    private let address: GatewayAddress?
    private let giver: GatewayAddress?
    private let accepted: any AttestationChoices
    private let memory: RulesMemory
    private let session: any ToolSession

    /// - Parameters:
    ///   - manifests: the member's, the oldest first.
    ///   - file: nil for a bare manifest. Changes of members and machines aren't compared then.
    ///   - address: nil if the member doesn't reach the gateway.
    ///   - giver: the gateway of an enclave that forwards the key, and with it any rules.
    package init(
        under manifests: [CheckedManifest], file: QuorumFile? = nil, at address: GatewayAddress?,
        from giver: GatewayAddress? = nil, _ accepted: any AttestationChoices, in session: any ToolSession
    ) throws(CommandFailure) {
        guard let present = manifests.last else { throw .noQuorumFile }
        self.present = present
        self.manifests = manifests
        self.file = file
        self.address = address
        self.giver = giver
        self.accepted = accepted
        self.session = session
        memory = RulesMemory(quorumKey: present.quorumKey.fingerprint, in: session)
    }

    private var gateways: [GatewayAddress] { [address, giver].compactMap(\.self) }

    /// Whether the enclave has rules already.
    package func hasRules() async -> Bool { await holdsRules(at: address) }

    /// Whether the key comes with rules, which the member's share can't keep out.
    package func giverHasRules() async -> Bool { await holdsRules(at: giver) }

    private func holdsRules(at address: GatewayAddress?) async -> Bool {
        guard let address else { return false }
        let standing = try? await GatewayClient.withClient(of: address, in: session) {
            try await EnclaveStanding.ask($0)
        }
        guard standing?.rulesVersion != nil else { return false }
        let proof = await FleetProof(at: address, under: present, in: session)
        return proof.runs.contains { $0.status.rulesValidUntil != nil }
    }

    // MARK: Before a key is loaded

    /// Compares the member's records with the gateways' audit logs, and with these copies of one.
    package func verdict(withLogs files: [String]) async throws -> RestoreVerdict {
        var (fleet, freezes) = (RestoreVerdict.Fleet(), FreezeLog())
        fleet.keepsLog = address != nil && present.level.isServer
        for gateway in gateways {
            let proof = await FleetProof(at: gateway, under: present, in: session)
            fleet.add(proof)
            freezes.merge(proof.freezes)
        }
        var logs = try await read(files.filter { !MemberFiles.isStandardInput($0) })
        if let address {
            do throws(CommandFailure) {
                try await FreezeExchange(at: address, under: present, in: session).learn()
            } catch {
                logs.failure = logs.failure ?? error
            }
        }
        freezes.merge(try FreezeMemory(quorumKey: present.quorumKey.fingerprint, in: session).read().log)
        var backup = RestoreVerdict.Backup(file: file, rules: try memory.newest(), freezes: freezes)
        backup.isRestored = try memory.isFromBackup
        backup.lowestVersion = try memory.lowestAfterRestore
        backup.hasSeenRules = try memory.highestInForce > 0
        return RestoreVerdict(backup, logs: logs, fleet: fleet)
    }

    // MARK: Before rules are loaded

    /// Refuses rules that the audit log shows to have been replaced, unless the enclave can tell that itself.
    package func requireLatest(_ approved: ApprovedRules, allowingUnreadLog: Bool) async throws {
        guard let address else { return }
        let standing = try await GatewayClient.withClient(of: address, in: session) {
            try await EnclaveStanding.ask($0)
        }
        let isAdmitted = approved.rules.version >= UInt64(clamping: standing.lowestRulesVersion ?? 0)
        guard standing.key != nil, isAdmitted, await !hasRules(),
            let later = try await verdict(on: approved, allowingUnreadLog: allowingUnreadLog).laterVersion
        else { return }
        throw CommandFailure.failed(
            "The audit log shows that other rules, with version \(later), were loaded after these. Nothing was sent.",
            hint: "To load the latest rules, run: renclave unlock")
    }

    /// Gives the member's record the latest rules that the audit log proves.
    ///
    /// - Returns: the version of later rules that the log shows, and that the record still lacks.
    func catchUp(allowingUnreadLog: Bool) async throws -> UInt64? {
        let verdict = try await verdict(on: memory.newest(), allowingUnreadLog: allowingUnreadLog)
        try recordProvenRules(of: verdict)
        return verdict.provenLaterRules == nil ? verdict.laterVersion : verdict.missingVersion
    }

    /// What could be read before a failure still counts.
    private func verdict(on rules: ApprovedRules?, allowingUnreadLog: Bool) async throws -> RestoreVerdict {
        let logs = try await read([])
        if let failure = logs.failure, !allowingUnreadLog {
            let hint = "To propose, approve or load rules with only your own records, add --allow-unread-log."
            throw CommandFailure.refused(
                failure.sentence, details: failure.details + [.hint(hint)], cause: failure.cause)
        }
        return RestoreVerdict(.init(file: nil, rules: rules, freezes: FreezeLog()), logs: logs, fleet: .init())
    }

    // MARK: Reading the logs

    private func read(_ files: [String]) async throws -> RestoreVerdict.Logs {
        let companions = LogCompanions(ofFiles: files)
        var (reader, found) = (LoggedChangesReader(), [ApprovedRules]())
        func keep(_ approved: ApprovedRules) {
            if approved.rules.quorumKey == present.quorumKey.fingerprint { found.append(approved) }
        }
        companions.forEachRules(keep)
        for path in try files.flatMap(Self.withRotatedFiles) { try await reader.read(file: path) }
        var unread: [String] = []
        var failure: CommandFailure?
        for gateway in gateways {
            do {
                try await GatewayClient.withClients(of: [gateway], in: session) { clients in
                    unread += try await reader.read(from: clients[0], reporter: session.reporter)
                    try await clients[0].forEachKeptRules(keep)
                }
            } catch let cause as CommandFailure {
                failure = .refused(
                    "Couldn't read the audit log from the gateway. \(cause.sentence)", details: cause.details,
                    cause: cause.cause)
            }
        }
        let known = await LogManifests(own: manifests, file: file, beside: companions, at: address, in: session)
        // Without trust in a release, no entry is verified. Such entries can only make a verdict stricter.
        let attestation = try? RunAttestation(under: known, accepted, isQuiet: true, in: session)
        let changes = await reader.changes(verifiedBy: attestation, since: manifests.first ?? present)
        var logs = RestoreVerdict.Logs(changes: changes, manifests: known)
        logs.isOfThisQuorum = changes.period != nil || !found.isEmpty
        logs.kept = found.compactMap { approved in
            guard approved.isComplete(under: present) || changes.firstLoad(of: approved.rules) != nil else {
                return nil
            }
            let valid = approved.checked(under: present)
            // After a change of members none may be valid, and a record needs one.
            return valid.approvals.isEmpty ? approved : valid
        }
        logs.unread = unread
        logs.failure = failure
        return logs
    }

    /// A new file repeats neither the rules nor an open freeze.
    private static func withRotatedFiles(_ path: String) throws -> [String] {
        if MemberFiles.isDirectory(path) { return try StoredLog.files(in: path) }
        let name = String(path.split(separator: "/").last ?? "")
        let rotated = try StoredLog.all(in: StagedFile.directory(of: path), prefix: "\(name).")
        return rotated.map(\.path) + [path]
    }

    // MARK: Recording the result

    /// Records later rules whose load the log proves. That needs no question: `status` would have done the same.
    package func recordProvenRules(of verdict: RestoreVerdict) throws(CommandFailure) {
        guard let later = verdict.provenLaterRules else { return }
        try memory.rememberInForce(later)
        session.reporter.remark("Note: The audit log has later rules than you had seen active. They replace yours.")
    }

    /// Records the member's decision. It goes with their share, so the enclave enforces it.
    ///
    /// - Parameter acceptsRules: the member's answer. It doesn't count if the log shows something missing.
    package func settle(_ verdict: RestoreVerdict, acceptsRules: Bool) throws(CommandFailure) {
        if verdict.areRulesLater, let rules = verdict.rules { try memory.rememberInForce(rules) }
        let version = verdict.rules?.rules.version ?? 0
        if !verdict.missing.isEmpty {
            try memory.refuseRules(below: verdict.lowestVersion, because: .log)
        } else if !acceptsRules {
            try memory.refuseRules(below: version + 1, because: .answer)
        } else {
            // Only a log that reaches back to these rules can withdraw what an earlier one has shown.
            try memory.admitRules(refusedFor: verdict.rulesLoadedAt == nil ? [.answer] : Refusal.allCases)
        }
        try memory.forgetRestore()
    }
}

extension RestoreVerdict.Fleet {
    fileprivate mutating func add(_ proof: FleetProof) {
        activeVersion = max(activeVersion, proof.runs.map(\.status.lastActive.version).max() ?? 0)
        for stored in proof.stored { storedVersion = max(storedVersion ?? 0, UInt64(clamping: stored.rulesVersion)) }
    }
}

// MARK: What a restore leaves in the record

/// Why a restore refuses rules. Each is the ending of an empty file, whose name is the lowest permitted version.
private enum Refusal: String, CaseIterable {
    case log = ".lowest-by-log"
    case answer = ".lowest-by-answer"
}

extension RulesMemory {
    private static let restored = "restored"

    /// Whether the record was filled from a backup, and hasn't been compared with anything since.
    var isFromBackup: Bool {
        get throws(CommandFailure) { try folder?.has(Self.restored) == true }
    }

    func markAsFromBackup() throws(CommandFailure) { try folder?.write([], to: Self.restored) }

    func forgetRestore() throws(CommandFailure) {
        if try isFromBackup { try folder?.remove(Self.restored) }
    }

    /// The lowest version that a restore has left permitted; 0 without one.
    var lowestAfterRestore: UInt64 {
        get throws(CommandFailure) {
            try (versions(Refusal.log.rawValue) + versions(Refusal.answer.rawValue)).max() ?? 0
        }
    }

    /// Whether a restore has found all rules in the record outdated.
    package var awaitsNewRules: Bool {
        get throws(CommandFailure) { try lowestAfterRestore > highest }
    }

    fileprivate func refuseRules(below version: UInt64, because cause: Refusal) throws(CommandFailure) {
        try folder?.write([], to: "\(version)\(cause.rawValue)")
    }

    fileprivate func admitRules(refusedFor causes: [Refusal]) throws(CommandFailure) {
        for ending in causes.map(\.rawValue) {
            for version in try versions(ending) { try folder?.remove("\(version)\(ending)") }
        }
    }

    /// The way out of ``awaitsNewRules``.
    package static let howToReplaceOutdatedRules =
        "Repeat every later change in rules.json, such as a replaced caller. Then run: renclave rules propose"
}
